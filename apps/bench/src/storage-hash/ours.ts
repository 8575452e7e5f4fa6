/** `@ds/storage-hash` as it is, on the machine's files. */
import { nodeFileSystem } from '@ds/storage/node';
import { openHashStore } from '@ds/storage-hash';
import { ownVersion } from '../contender.ts';
import { engineOf, type OpenEngine, runEngine } from '../storage-lsm/workload.ts';

await runEngine({
  name: '@ds/storage-hash',
  version: ownVersion('@ds/storage-hash'),
  configuration: 'defaults',
  open,
});

async function open(directory: string): Promise<OpenEngine> {
  const store = await openHashStore({ directory, fileSystem: nodeFileSystem() });
  return engineOf(store);
}
