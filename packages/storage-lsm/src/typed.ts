/** The typed view of `@ds/storage`, with what only the LSM tree has: compaction and size estimates. */
import { checkBounds, halfOpen, type Key, StorageError, type TypedKeyRange } from '@ds/storage';
import { TypedStore } from '@ds/storage/engine';
import type { CompactRangeOptions } from './compaction/manual-compaction.ts';
import type { ReadOnlyLsmStore } from './read-only-store.ts';
import type { LsmStore } from './store.ts';

/** An LSM tree of ordinary keys and values, as `openLsm` returns it. */
export class TypedLsm<
  V = unknown,
  K extends Key = Key,
  Store extends LsmStore | ReadOnlyLsmStore = LsmStore,
> extends TypedStore<V, K, Store> {
  /**
   * Frees the space of the overwritten and deleted entries within `range`, or in the whole store.
   * Reads and writes continue meanwhile.
   * @throws {StorageError} `STORAGE_INVALID_RANGE`, `STORAGE_READ_ONLY`, `STORAGE_CLOSED`,
   *   `STORAGE_FAILED`
   */
  async compactRange(range?: TypedKeyRange, options?: CompactRangeOptions): Promise<void> {
    const store: LsmStore | ReadOnlyLsmStore = this.store;
    const bounds = this.codec.bounds(range);
    checkBounds(bounds);
    if (!('compactRange' in store)) {
      throw new StorageError(
        'STORAGE_READ_ONLY',
        'a store opened with readOnly cannot be compacted',
      );
    }
    const { lower: gte, upper: lt } = halfOpen(bounds);
    await store.compactRange({ gte, lt }, options);
  }

  /**
   * Estimates the bytes that `range` takes on disk. It includes overwritten and deleted entries, and
   * excludes recent writes that are only in the log.
   * @throws {StorageError} `STORAGE_INVALID_RANGE`
   */
  approximateSize(range?: TypedKeyRange): number {
    return this.store.approximateSize(this.codec.bounds(range));
  }
}
