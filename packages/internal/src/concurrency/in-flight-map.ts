/**
 * A map of short-lived entries, such as calls in progress.
 *
 * A long-lived `Map` suits them badly. V8 replaces its hash table as entries come and go, and the
 * discarded tables lie in the old generation, where they keep their values alive until a full
 * collection. So nearly every value is promoted, with all that it references. This map regularly
 * moves its entries to a new `Map`, whose tables die young.
 *
 * Cost: amortized O(1) per operation. Listing copies, so the caller may change the map meanwhile.
 */
const MIN_DELETIONS = 32;

export class InFlightMap<Key, Value> {
  #map = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    this.#map.set(key, value);
  }

  delete(key: Key): void {
    this.#map.delete(key);
    if (++this.#deletions < MIN_DELETIONS + 8 * this.#map.size) return;
    this.#deletions = 0;
    this.#map = new Map(this.#map);
  }

  clear(): void {
    this.#map = new Map();
  }

  /** In insertion order. */
  values(): Value[] {
    return [...this.#map.values()];
  }
}
