/**
 * Sorted index of a write set's keys, for range reads.
 *
 * Cost: O(log n) to find the start of a range, plus one step per key. An insertion shifts the later
 * keys, which takes a few microseconds with tens of thousands of keys.
 */

import { countWhile } from '@ds/internal';
import { compareBytes } from './bytes.ts';
import { withinBounds } from './key-range.ts';
import type { Bounds } from './key-value-store.ts';

export class KeyOrder {
  readonly #keys: Uint8Array[];

  /** @param keys must be distinct */
  constructor(keys: Iterable<Uint8Array>) {
    this.#keys = [...keys].sort(compareBytes);
  }

  /** Adds a key, which must be absent. */
  add(key: Uint8Array): void {
    this.#keys.splice(this.#firstFrom(key), 0, key);
  }

  /** Removes a key, which must be present. */
  remove(key: Uint8Array): void {
    this.#keys.splice(this.#firstFrom(key), 1);
  }

  /** The keys within `bounds`, ascending unless `bounds.reverse` is set. */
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

  /** Index of the first key that is not less than `key`. */
  #firstFrom(key: Uint8Array): number {
    return countWhile(this.#keys, (other) => compareBytes(other, key) < 0);
  }
}
