/**
 * Removal stamps let a transaction validate an index query.
 *
 * An absent entry has no version, so an entry could be added and removed between two reads of the
 * index. Therefore a write that removes an entry also rewrites a stamp in its shard, while the
 * entry exists. Entries that two reads agree on, with all stamps unchanged around them, were the
 * only ones in between. Each index has `BUCKETS` stamps per shard, chosen by the first part of the
 * index key, so that most writes do not disturb a query for one value.
 */
import { crc32, toHex } from '@ds/internal';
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

/** Returns `batch` with its stamps. If they do not fit, they are written ahead of it. */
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
    // A record precedes its entries. Its version is replaced once, so the stamp's value is new.
    if (typeof write.if === 'object') replaced = write.if.version;
    if (write.type !== 'delete' || !startsWith(key, ENTRIES)) continue;
    const [indexId, firstPart] = decodeIndexKey(key, ENTRIES.length).parts;
    const stamp = stampKey(Number(indexId), firstPart);
    const value = toBytes('the stamp', `${crc32(key)}/${replaced}`);
    if (!stamps.has(toHex(stamp))) bytes += stamp.length + value.length;
    stamps.set(toHex(stamp), { type: 'put', key: stamp, value });
  }
  if (stamps.size === 0) return batch;
  if (batch.length + stamps.size <= limits.maxBatchWrites && bytes <= limits.maxBatchBytes) {
    return [...batch, ...stamps.values()];
  }
  const options = { signal, ...reserveOption(shard.kv, true) };
  for (const { key, value } of stamps.values()) await shard.kv.put(key, value, options);
  return batch;
}

/** The state of all stamps of an index, or of those for keys that begin with `leading[0]`. */
export async function readStamps(
  router: Router,
  indexId: number,
  leading: readonly IndexPart[],
  signal: AbortSignal,
): Promise<string> {
  const prefix = leading.length > 0 ? stampKey(indexId, leading[0]) : stampPrefix(indexId);
  return router.run({ signal }, async () => {
    // A move changes the epoch, and may take the record to a shard that is not listed here.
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
