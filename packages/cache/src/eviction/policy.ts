/**
 * The interface of eviction policies.
 *
 * A policy identifies an entry by its *slot*, a small integer that is fixed for the entry's
 * lifetime. Its lists can therefore be typed arrays of a few bytes per entry. The cache owns keys
 * and values.
 *
 * Contract:
 * 1. The cache calls `add` for each insert, `hit` for each read or overwrite, and `remove` for each
 *    removal, whatever the cause.
 * 2. `victim` is called only on a non-empty cache and returns one of its entries. The cache removes
 *    that entry before it calls `victim` again.
 * 3. A policy's history of evicted keys is bounded by the cache's capacity.
 */
export abstract class Policy<K> {
  abstract add(slot: number, key: K): void;
  abstract hit(slot: number): void;
  /** Chooses the entry to evict for `incoming`. */
  abstract victim(incoming: K): number;
  /** @param evicted whether {@link victim} chose the entry */
  abstract remove(slot: number, key: K, evicted: boolean): void;
  /** Called when the capacity was changed, before the evictions that follow from that. */
  resized(): void {}
  /** All slots, starting with the likeliest victims, or `undefined` if there is no such order. */
  order(): number[] | undefined {
    return undefined;
  }
  /** Reuses the victim's slot for a new entry. Override it if one step is cheaper than two. */
  replace(slot: number, victim: K, key: K): void {
    this.remove(slot, victim, true);
    this.add(slot, key);
  }
}

/** The constructor argument of a policy. */
export interface PolicyContext {
  /**
   * Capacity in entries. In a cache bounded only by weight it is the current size, so do not store
   * it.
   */
  capacity(): number;
  /** A 32-bit hash of the whole key that was just looked up. */
  hashOf(key: unknown): number;
  /** Whether entries have weights, so that an insert may evict none or several. */
  readonly isWeighted?: boolean;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
}
