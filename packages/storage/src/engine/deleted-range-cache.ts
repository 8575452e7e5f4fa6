/**
 * Remembers ranges of keys in which every key is deleted, so that readers do not walk over the same
 * tombstones twice.
 *
 * A program that takes the first key and deletes it, again and again, as for a queue, would pass
 * the tombstones of all earlier keys each time. So a reader that has passed many dead keys in a row
 * notes them as a gap. The next reader that comes to a dead key in the gap continues at its end. A
 * key that is written into a gap cuts it in two.
 *
 * A gap is worth as much as the number of keys that were passed in it, and each half of a cut gap
 * counts half. So a store that fills up again soon forgets its gaps, and writes are then as fast as
 * if there had never been any.
 *
 * A reader of an older snapshot can use only gaps that are older than its snapshot. Joining a large
 * old gap with a small new one would make the large one useless for such readers. So neighbours are
 * joined only when they are worth about the same, like the tables of a log-structured merge-tree.
 *
 * Invariants: gaps are in order and share no key; no key in one has lived since its `since`.
 * Cost: a search among the gaps for each key that is written, and nothing while there are none.
 */
import { compareBytes, laterKey, successor } from '../bytes.ts';
import type { BoundedBatch } from './bounded-batch.ts';
import { compareRanges } from './cursor.ts';

export interface DeletedRange {
  readonly start: Uint8Array;
  /** The first key after it. */
  readonly end: Uint8Array;
  /** Readers of an earlier sequence may see keys in it. */
  readonly since: number;
  /** About how many dead keys a reader need not pass. */
  readonly worth: number;
}

/** A gap of fewer dead keys costs more to remember than to pass. */
export const MIN_CACHED_STEPS = 16;
/** The worth of the gap that a deleted range makes, as an estimate. */
const WORTH_OF_RANGE = 1024;
/** If there are more gaps than this, those that are worth less than the average are forgotten. */
const MOST_GAPS = 4096;

export class DeletedRangeCache {
  #gaps: DeletedRange[] = [];
  /** The sequence of the newest operation: a reader at it sees the present. */
  lastSequence: number;

  constructor(lastSequence: number) {
    this.lastSequence = lastSequence;
  }

  get count(): number {
    return this.#gaps.length;
  }

  /** Takes note of a batch; `lastSequence` is that of its last operation. */
  written(batch: BoundedBatch, lastSequence: number): void {
    this.lastSequence = lastSequence;
    for (const operation of batch) {
      if (operation.type === 'put') {
        if (this.#gaps.length > 0) this.#cut(operation.key);
      } else if (operation.type === 'deleteRange') {
        const [start, end] = [new Uint8Array(operation.gte), new Uint8Array(operation.lt)];
        this.add({ start, end, since: lastSequence, worth: WORTH_OF_RANGE });
      }
    }
  }

  /**
   * The gap around the key `bytes[0, length)`, if a known one is valid for a reader of `sequence`.
   */
  around(
    bytes: Uint8Array,
    length: number,
    sequence: number,
  ): Pick<DeletedRange, 'start' | 'end'> | undefined {
    const index = this.#indexFor(bytes, length);
    const gap = this.#gaps[index];
    if (gap === undefined || gap.since > sequence) return undefined;
    if (compareRanges(gap.start, 0, gap.start.length, bytes, 0, length) > 0) return undefined;
    let [first, last] = [index, index];
    while (this.#touches(first - 1) && this.#gaps[first - 1]!.since <= sequence) first -= 1;
    while (this.#touches(last) && this.#gaps[last + 1]!.since <= sequence) last += 1;
    return { start: this.#gaps[first]!.start, end: this.#gaps[last]!.end };
  }

  /** Adds a gap, joined with those that it overlaps. */
  add(gap: DeletedRange): void {
    if (compareBytes(gap.start, gap.end) >= 0) return;
    const from = this.#indexFor(gap.start, gap.start.length);
    let to = from;
    let merged = gap;
    for (; to < this.#gaps.length; to += 1) {
      const other = this.#gaps[to]!;
      if (compareBytes(other.start, gap.end) >= 0) break;
      merged = union(merged, other);
    }
    this.#gaps.splice(from, to - from, merged);
    let index = from;
    for (; this.#isWorthJoining(index - 1, index); index -= 1) this.#join(index - 1);
    while (this.#isWorthJoining(index + 1, index)) this.#join(index);
    if (this.#gaps.length > MOST_GAPS) this.#forget();
  }

  /** Whether gap `index` ends where the next begins. */
  #touches(index: number): boolean {
    const [gap, next] = [this.#gaps[index], this.#gaps[index + 1]];
    return gap !== undefined && next !== undefined && compareBytes(gap.end, next.start) === 0;
  }

  #isWorthJoining(other: number, index: number): boolean {
    if (!this.#touches(Math.min(other, index))) return false;
    return this.#gaps[other]!.worth <= 2 * this.#gaps[index]!.worth;
  }

  #join(index: number): void {
    this.#gaps.splice(index, 2, union(this.#gaps[index]!, this.#gaps[index + 1]!));
  }

  #cut(key: Uint8Array): void {
    const index = this.#indexFor(key, key.length);
    const gap = this.#gaps[index];
    if (gap === undefined || compareBytes(key, gap.start) < 0) return;
    const { start, end, since } = gap;
    const worth = gap.worth / 2;
    if (worth < MIN_CACHED_STEPS) {
      this.#gaps.splice(index, 1);
      return;
    }
    const behind = successor(key);
    const halves = [
      { start, end: behind.subarray(0, key.length), since, worth },
      { start: behind, end, since, worth },
    ].filter((half) => compareBytes(half.start, half.end) < 0);
    this.#gaps.splice(index, 1, ...halves);
  }

  /** The index of the first gap that ends behind the key. */
  #indexFor(bytes: Uint8Array, length: number): number {
    let low = 0;
    let high = this.#gaps.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { end } = this.#gaps[middle]!;
      if (compareRanges(end, 0, end.length, bytes, 0, length) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #forget(): void {
    const total = this.#gaps.reduce((sum, { worth }) => sum + worth, 0);
    const average = total / this.#gaps.length;
    this.#gaps = this.#gaps.filter(({ worth }) => worth > average);
  }
}

function union(a: DeletedRange, b: DeletedRange): DeletedRange {
  return {
    start: laterKey(a.start, b.start) === a.start ? b.start : a.start,
    end: laterKey(a.end, b.end),
    since: Math.max(a.since, b.since),
    worth: a.worth + b.worth,
  };
}
