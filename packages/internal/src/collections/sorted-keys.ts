/**
 * The keys of a `Map` in order, so that a range costs only the keys that it passes. Owners build it
 * at their first range, since most transactions have none.
 */

import { countWhile } from './binary-search.ts';

/** Keys are strings with one code unit per byte, so that `<` orders them as bytes. */
type Key = string;

interface Scan {
  /** The keys in `[lower, upper)`. An undefined `upper` is above every key. */
  readonly span: { readonly lower: Key; readonly upper: Key | undefined };
  readonly reverse: boolean;
}

/** A chunk is halved above this size, which bounds the keys that an insertion shifts. */
const MAX_CHUNK = 512;

export class SortedKeys {
  /** Sorted, and none is empty. */
  readonly #chunks: Key[][] = [];

  /** @param keys must be distinct */
  constructor(keys: Iterable<Key>) {
    const sorted = [...keys].sort();
    for (let at = 0; at < sorted.length; at += MAX_CHUNK) {
      this.#chunks.push(sorted.slice(at, at + MAX_CHUNK));
    }
  }

  /** Does nothing if `key` is present. */
  add(key: Key): void {
    const [index, at] = this.#locate(key);
    const chunk = this.#chunks[index];
    if (chunk === undefined) this.#chunks.push([key]);
    else if (chunk[at] !== key) {
      chunk.splice(at, 0, key);
      if (chunk.length > MAX_CHUNK) this.#chunks.splice(index + 1, 0, chunk.splice(MAX_CHUNK / 2));
    }
  }

  /** `key` must be present. */
  delete(key: Key): void {
    const [index, at] = this.#locate(key);
    const chunk = this.#chunks[index]!;
    chunk.splice(at, 1);
    if (chunk.length === 0) this.#chunks.splice(index, 1);
  }

  /** The keys of the scan's span in its direction. The set must not change during the loop. */
  *within({ span, reverse }: Scan): Generator<Key> {
    const chunks = this.#chunks;
    const step = reverse ? -1 : 1;
    const start = reverse ? span.upper : span.lower;
    let [index, at] = this.#locate(start);
    if (reverse) at -= 1;
    for (let chunk = chunks[index]; chunk !== undefined;) {
      for (; at >= 0 && at < chunk.length; at += step) {
        const key = chunk[at]!;
        if (key < span.lower || (span.upper !== undefined && key >= span.upper)) return;
        yield key;
      }
      index += step;
      chunk = chunks[index];
      at = reverse && chunk ? chunk.length - 1 : 0;
    }
  }

  /** The chunk and position at which `key` is or belongs. `undefined` is above every key. */
  #locate(key: Key | undefined): [index: number, at: number] {
    const chunks = this.#chunks;
    const isBelow = (other: Key): boolean => key === undefined || other < key;
    const index = Math.min(
      countWhile(chunks, (chunk) => isBelow(chunk.at(-1)!)),
      Math.max(0, chunks.length - 1),
    );
    const chunk = chunks[index] ?? [];
    return [index, countWhile(chunk, isBelow)];
  }
}
