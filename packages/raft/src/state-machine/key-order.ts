/**
 * The changed keys in their order, for ranges among them.
 *
 * Cost: O(log n) to find where a range begins, and a step for each key that it yields; a new key
 * moves those behind it, which takes some microseconds among tens of thousands.
 */
import { type Bounds, compareBytes, withinBounds } from '@ds/storage';

export class KeyOrder {
  readonly #keys: Uint8Array[];

  /** @param keys each once */
  constructor(keys: Iterable<Uint8Array>) {
    this.#keys = [...keys].sort(compareBytes);
  }

  /** Adds a key that is not there yet. */
  add(key: Uint8Array): void {
    this.#keys.splice(this.#firstFrom(key), 0, key);
  }

  /** Removes a key that is there. */
  remove(key: Uint8Array): void {
    this.#keys.splice(this.#firstFrom(key), 1);
  }

  /** The keys within `bounds`, in their order, or in the other one if `bounds` say so. */
  within(bounds: Bounds): Uint8Array[] {
    const { gt, gte, prefix, reverse } = bounds;
    const starts = [gt, gte, prefix].flatMap((start) => start ?? []);
    const keys = this.#keys;
    let start = Math.max(0, ...starts.map((key) => this.#firstFrom(key)));
    const first = keys[start];
    if (gt !== undefined && first !== undefined && compareBytes(first, gt) === 0) start += 1;
    let end = start;
    while (end < keys.length && withinBounds(keys[end]!, bounds)) end += 1;
    const found = keys.slice(start, end);
    return reverse ? found.reverse() : found;
  }

  /** Where the first key stands that is not below `key`. */
  #firstFrom(key: Uint8Array): number {
    let [low, high] = [0, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.#keys[middle]!, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
