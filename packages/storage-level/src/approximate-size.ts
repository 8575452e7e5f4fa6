/**
 * Estimates the bytes of a key range on any store, without reading more than a sample of it. Query
 * planners, such as quadstore's, ask for many estimates to choose the order of their joins.
 */
import type { KeyRange, KeyValueStore } from '@ds/storage';

const SAMPLE_ENTRIES = 256;

/** What the LSM tree and the B+tree offer beyond a `KeyValueStore`. */
interface EstimatingStore extends KeyValueStore {
  approximateSize?(range: KeyRange): number;
  countRange?(range: KeyRange): number;
}

export function approximateSize(store: EstimatingStore, range: KeyRange): number {
  if (store.approximateSize !== undefined) return store.approximateSize(range);

  let entries = 0;
  let bytes = 0;
  for (const { key, value } of store.range({ ...range, limit: SAMPLE_ENTRIES, views: true })) {
    entries += 1;
    bytes += key.length + value.length;
  }
  if (entries < SAMPLE_ENTRIES) return bytes;

  // Without a count, only an upper bound is known.
  if (store.countRange === undefined) return Math.max(bytes, store.status().bytes);
  return Math.round((bytes / entries) * store.countRange(range));
}
