/** `@ds/storage-btree` as it is, on the machine's files. */
import { nodeFileSystem } from '@ds/storage/node';
import { openBtreeStore } from '@ds/storage-btree';
import { ownVersion } from '../contender.ts';
import type { Put } from '../storage-lsm/records.ts';
import {
  type EngineOptions,
  engineOf,
  type OpenEngine,
  runEngine,
} from '../storage-lsm/workload.ts';

await runEngine({
  name: '@ds/storage-btree',
  version: ownVersion('@ds/storage-btree'),
  configuration: 'defaults; cached: a cache of 2 GiB',
  open,
  caches: true,
});

async function open(
  directory: string,
  { cached = false, cacheBytes }: EngineOptions = {},
): Promise<OpenEngine> {
  const store = await openBtreeStore({
    directory,
    fileSystem: nodeFileSystem(),
    ...(cacheBytes !== undefined && { cacheBytes }),
    ...(cached && { cacheBytes: 2 * 1024 * 1024 * 1024 }),
  });
  return { ...engineOf(store), loadSorted: (batches) => store.bulkLoad(entriesOf(batches)) };
}

function* entriesOf(batches: Iterable<readonly Put[]>): Generator<Put> {
  for (const batch of batches) yield* batch;
}
