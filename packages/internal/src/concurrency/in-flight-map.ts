/**
 * A map of short-lived entries, such as calls in progress.
 *
 * A long-lived `Map` suits them badly. V8 replaces its hash table as entries come and go, and the
 * discarded tables lie in the old generation, where they keep their values alive until a full
 * collection. So nearly every value is promoted, with all that it references. This map regularly
 * moves its entries to a new `Map`, whose tables die young.
 *
 * Cost: amortized O(1) per operation.
 */
const MIN_DELETIONS = 32;

export class InFlightMap<Key, Value> {
  #map = new Map<Key, Value>();
  #deletions = 0;
  /** The loops in progress. They would miss all later changes if the entries moved to a new `Map`. */
  #loops = 0;

  get size(): number {
    return this.#map.size;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    this.#map.set(key, value);
  }

  delete(key: Key): void {
    this.#map.delete(key);
    if (++this.#deletions < MIN_DELETIONS + 8 * this.#map.size || this.#loops > 0) return;
    this.#deletions = 0;
    this.#map = new Map(this.#map);
  }

  clear(): void {
    if (this.#loops > 0) this.#map.clear();
    else this.#map = new Map();
  }

  /** A copy, in insertion order. */
  values(): Value[] {
    return [...this.#map.values()];
  }

  /** Like a loop over a `Map`, this skips entries that are deleted meanwhile, and visits added ones. */
  *[Symbol.iterator](): Generator<[Key, Value]> {
    this.#loops += 1;
    try {
      yield* this.#map;
    } finally {
      this.#loops -= 1;
    }
  }
}
