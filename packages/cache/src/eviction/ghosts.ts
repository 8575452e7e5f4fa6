/**
 * Ghost list for ARC and S3-FIFO: the keys of evicted entries, in FIFO order.
 *
 * Cost: O(1). A plain `Set` would be slower, because finding its first key scans past deleted ones.
 */
export class Ghosts<K> {
  /** The position of each key in the queue. */
  readonly #times = new Map<K, number>();
  /** The keys in eviction order, including those deleted from `#times` since. */
  #queue: K[] = [];
  #taken = 0;

  get size(): number {
    return this.#times.size;
  }

  has(key: K): boolean {
    return this.#times.has(key);
  }

  /** Adds a key, which must not be present. */
  add(key: K): void {
    this.#times.set(key, this.#queue.length);
    this.#queue.push(key);
  }

  delete(key: K): boolean {
    return this.#times.delete(key);
  }

  /** Drops the oldest keys until at most `most` remain. */
  shrinkTo(most: number): void {
    while (this.#times.size > Math.max(0, most)) {
      const key = this.#queue[this.#taken]!;
      if (this.#times.get(key) === this.#taken) this.#times.delete(key);
      this.#taken += 1;
    }
    if (this.#queue.length > 64 + 2 * this.#times.size) this.#compact();
  }

  /** Removes dropped and deleted keys from the queue. */
  #compact(): void {
    this.#queue = this.#queue.filter((key, position) => this.#times.get(key) === position);
    for (const [position, key] of this.#queue.entries()) this.#times.set(key, position);
    this.#taken = 0;
  }
}
