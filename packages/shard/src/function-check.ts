/**
 * Refuses to open a store with other functions than those that wrote it.
 *
 * A changed `partitionKey` looks for a record in another slot than it is in, and a changed index
 * function queries other keys than those of the stored entries. Both would report stored records as
 * absent. Functions cannot be compared, so they are run on a sample: the first page of records of
 * each shard. A change that affects none of those goes unnoticed.
 */
import { deadline } from '@ds/clock';
import { ShardError } from './errors.ts';
import type { StoredRecord } from './format/envelope.ts';
import { compare, showKey } from './format/keys.ts';
import type { ListedIndex } from './index-entries/definition.ts';
import { holdsIntent } from './indexes/committed.ts';
import type { Drivers } from './indexes/lifecycle.ts';
import { recordPages } from './indexes/records.ts';
import type { RoutedCall, Router } from './routing/router.ts';

/** How long a shard that is down may delay the opening. */
const PATIENCE_MS = 2_000;

/** @throws {ShardError} `SHARD_MISMATCH` */
export async function checkFunctions(router: Router, drivers: Drivers): Promise<void> {
  const { map, options } = router;
  // By range, a partition key chooses only the boundaries.
  const placesKeys = map.by === 'hash' && map.partitioned;
  const indexes = map.indexes.filter(
    ({ name, scope, state }) =>
      state === 'ready' &&
      options.definitions.has(name) &&
      scope === (options.definitions.get(name)!.scope ?? 'local'),
  );
  if (!placesKeys && indexes.length === 0) return;

  using patience = deadline(router.clock, PATIENCE_MS);
  const call = { signal: patience.signal };
  const records = await sample(router, call);
  if (placesKeys) checkPlacement(router, records);
  await Promise.all(indexes.map((index) => checkIndex(router, drivers, index, records, call)));
}

async function sample(router: Router, call: RoutedCall): Promise<StoredRecord[]> {
  const byShard = Map.groupBy(router.map.ranges, ({ shard }) => shard);
  const pages = await answered(
    Array.from(byShard.values(), async ([first]) => {
      for await (const { records } of recordPages(router, call, first!.start)) return records;
      return [];
    }),
  );
  return pages.flat();
}

function checkPlacement({ layout }: Router, records: readonly StoredRecord[]): void {
  for (const { key: placed } of records) {
    const key = layout.userKey(placed);
    if (compare(layout.place(key), placed) === 0) continue;

    const message = `this partitionKey would not find the stored key ${showKey(key)}; open the store with the function that wrote it, and copy the records to a new store to change it`;
    throw new ShardError('SHARD_MISMATCH', message);
  }
}

async function checkIndex(
  router: Router,
  drivers: Drivers,
  index: ListedIndex,
  records: readonly StoredRecord[],
  call: RoutedCall,
): Promise<void> {
  const settled = records.filter(
    ({ key, value }) => !holdsIntent(router.layout.userKey(key), value),
  );
  const differing = await answered(
    settled.map(async (record) =>
      (await drivers[index.scope].differs(index, record, call)) ? [record] : [],
    ),
  );
  const [record] = differing.flat();
  // A drop removes entries, but the shards reject reads until this router has learned of it.
  const isReady = router.map.indexes.some(({ id, state }) => id === index.id && state === 'ready');
  if (record === undefined || !isReady) return;

  const key = showKey(router.layout.userKey(record.key));
  const message = `the stored entries of index '${index.name}' are not those that its function gives for ${key}; restore the function that built it, or define this one under a new name, build() that index and drop() the old one`;
  throw new ShardError('SHARD_MISMATCH', message);
}

/**
 * The results of the reads that succeed. A failed read proves nothing, and must not keep the other
 * shards from serving. The calls that need its shard report the failure.
 */
async function answered<T>(reads: readonly Promise<T>[]): Promise<T[]> {
  const results = await Promise.allSettled(reads);
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
}
