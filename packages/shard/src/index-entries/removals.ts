/**
 * Lets a transaction check that the result of an index query has not changed.
 *
 * Reading the index twice is not enough. An absent entry has no version, so an entry could be added
 * and removed between the two reads without a trace. A write that removes an entry therefore also
 * rewrites a key in its shard, called a removal stamp, no later than the removal. If two reads
 * return the same entries, and no stamp has changed from before the first to after the second, no
 * other entry existed in between.
 *
 * Each index has `BUCKETS` stamps per shard. The first part of the index key chooses the stamp, so
 * that most writes do not disturb a query for one value.
 */
import { crc32 } from '@ds/internal';
import type { Write } from '@ds/kv';
import { concat, startsWith, toBytes } from '../format/keys.ts';
import { systemKey } from '../format/layout.ts';
import type { Route, Router } from '../routing/router.ts';
import { reserveOption } from '../shards.ts';
import { decodeIndexKey, encodeLeadingParts, type IndexPart } from './encoding.ts';

const BUCKETS = 64;
const ENTRIES = /* @__PURE__ */ systemKey('index');

export function stampPrefix(indexId: number): Uint8Array {
  return systemKey('removal', encodeLeadingParts(BigInt(indexId)));
}

function stampKey(indexId: number, firstPart: IndexPart = null): Uint8Array {
  return concat(
    stampPrefix(indexId),
    Uint8Array.of(crc32(encodeLeadingParts(firstPart)) % BUCKETS),
  );
}

/**
 * Returns `batch` with a write of the removal stamp for each index entry that it deletes. If the
 * batch has no room for the stamps, they are written to the shard first.
 */
export async function stampRemovals(
  { limits }: Router,
  { shard }: Route,
  batch: readonly Write[],
  signal: AbortSignal | undefined,
): Promise<readonly Write[]> {
  const stamps = new Map<string, { type: 'put'; key: Uint8Array; value: Uint8Array }>();
  let bytes = 0;
  let replaced = '';
  for (const write of batch) {
    const key = write.key as Uint8Array;
    bytes += key.length + (write.type === 'put' ? write.value.length : 0);
    // In the batch, a record comes before its index entries. Each version of a record is replaced
    // only once, so a stamp that includes the replaced version always gets a new value.
    if (typeof write.if === 'object') replaced = write.if.version;
    if (write.type !== 'delete' || !startsWith(key, ENTRIES)) continue;
    const [indexId, firstPart] = decodeIndexKey(key, ENTRIES.length).parts;
    const stamp = stampKey(Number(indexId), firstPart);
    const value = toBytes('the stamp', `${crc32(key)}/${replaced}`);
    if (!stamps.has(stamp.toHex())) bytes += stamp.length + value.length;
    stamps.set(stamp.toHex(), { type: 'put', key: stamp, value });
  }
  if (stamps.size === 0) return batch;
  if (batch.length + stamps.size <= limits.maxBatchWrites && bytes <= limits.maxBatchBytes) {
    return [...batch, ...stamps.values()];
  }
  const options = { signal, ...reserveOption(shard.kv, true) };
  for (const { key, value } of stamps.values()) await shard.kv.put(key, value, options);
  return batch;
}

/**
 * Reads the versions of an index's removal stamps in all shards, as one string to compare. With
 * `leading`, it reads only the stamp for index keys that begin with `leading[0]`.
 */
export async function readStamps(
  router: Router,
  indexId: number,
  leading: readonly IndexPart[],
  signal: AbortSignal,
): Promise<string> {
  const prefix = leading.length > 0 ? stampKey(indexId, leading[0]) : stampPrefix(indexId);
  return router.run({ signal }, async () => {
    // The result includes the map's epoch, so that any move changes it. A move could otherwise take
    // a record to a shard whose stamps are not read here.
    const { epoch, ranges } = router.map;
    const states = await Promise.all(
      [...new Set(ranges.map(({ shard }) => shard))].map(async (id) => {
        const { kv } = await router.shard(id);
        const { entries } = await kv.range({ prefix }, { consistency: 'linearizable', signal });
        return entries.map(({ version }) => version);
      }),
    );
    return JSON.stringify([epoch, states]);
  });
}
