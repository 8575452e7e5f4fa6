/** `@ds/storage-lsm` as it is, on the machine's files. */
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore, snappyCodec } from '@ds/storage-lsm';
import { workerCompactor } from '@ds/storage-lsm/node';
import { ownVersion } from '../contender.ts';
import { type EngineOptions, engineOf, type OpenEngine, runEngine } from './workload.ts';

await runEngine({
  name: '@ds/storage-lsm',
  version: ownVersion('@ds/storage-lsm'),
  configuration: 'defaults, merging in a worker thread; compressed: Snappy',
  open: openOurs,
  compresses: false,
});

async function openOurs(
  directory: string,
  { compressed = false }: EngineOptions = {},
): Promise<OpenEngine> {
  const store = await openLsmStore({
    directory,
    fileSystem: nodeFileSystem(),
    compactor: workerCompactor(),
    ...(compressed && { compression: snappyCodec() }),
  });
  return engineOf(store);
}
