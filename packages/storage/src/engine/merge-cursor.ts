/**
 * K-way merge of cursors, using a binary heap.
 *
 * The direction is fixed at construction. Cost: a step advances one source and makes up to two
 * comparisons per heap level, or two in total while the same source stays first.
 */
import { type Cursor, compareEntries, compareRanges } from './cursor.ts';

export class MergeCursor {
  readonly #heap: Cursor[];
  readonly #reverse: boolean;

  /** The sources must already be positioned. */
  constructor(sources: readonly Cursor[], reverse: boolean) {
    this.#heap = sources.filter((source) => source.valid);
    this.#reverse = reverse;
    this.#order();
  }

  /** The source whose entry comes next; `undefined` at the end. Move it only with `advance`. */
  get top(): Cursor | undefined {
    return this.#heap[0];
  }

  advance(): void {
    const heap = this.#heap;
    const top = heap[0]!;
    if (this.#reverse) top.previous();
    else top.next();
    if (!top.valid) {
      const last = heap.pop()!;
      if (heap.length === 0) return;
      heap[0] = last;
    }
    if (heap.length > 1) this.#siftDown(0);
  }

  /**
   * Skips deleted keys: seeks to the first entry at or after `key`, or in reverse to the last entry
   * before it. A source with entries newer than `sequence` is not moved, because those entries may
   * have been written after the deletion.
   */
  leap(key: Uint8Array, sequence: number): void {
    const heap = this.#heap;
    let kept = 0;
    for (const source of heap) {
      if (this.#isShortOf(source, key) && sequence >= source.newest) {
        if (this.#reverse) source.seekBefore(key);
        else source.seek(key);
      }
      if (source.valid) heap[kept++] = source;
    }
    heap.length = kept;
    this.#order();
  }

  /** Whether the source has not yet reached `key`. */
  #isShortOf({ keyBytes, keyStart, keyEnd }: Cursor, key: Uint8Array): boolean {
    const order = compareRanges(keyBytes, keyStart, keyEnd, key, 0, key.length);
    return this.#reverse ? order >= 0 : order < 0;
  }

  #order(): void {
    for (let i = (this.#heap.length >> 1) - 1; i >= 0; i -= 1) this.#siftDown(i);
  }

  #siftDown(from: number): void {
    const heap = this.#heap;
    const moving = heap[from]!;
    let at = from;
    for (;;) {
      let child = at * 2 + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && this.#isBefore(heap[child + 1]!, heap[child]!)) child += 1;
      if (!this.#isBefore(heap[child]!, moving)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = moving;
  }

  #isBefore(a: Cursor, b: Cursor): boolean {
    const order = compareEntries(a, b);
    return this.#reverse ? order > 0 : order < 0;
  }
}
