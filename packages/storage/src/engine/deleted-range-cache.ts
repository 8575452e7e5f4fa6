/**
 * Caches key ranges that contain only deleted keys, so that scans do not reread the same
 * tombstones.
 *
 * A queue workload, which repeatedly reads and deletes the first key, would otherwise scan all
 * earlier tombstones each time. A scan that passes many consecutive deleted keys records them as a
 * gap, and later scans seek past it. A put into a gap splits it.
 *
 * A gap's weight (`worth`) is the number of keys that were passed in it, and a split gives each
 * part half. Light gaps are dropped, so a store that refills soon has no gaps and no write
 * overhead.
 *
 * A snapshot can use only gaps older than itself. Joining a large old gap with a small new one
 * would make the large one unusable for older snapshots, so neighbours are joined only if their
 * weights are similar, as in size-tiered compaction.
 *
 * Invariants: gaps are sorted and disjoint; no key in a gap has been live since its `since`. Cost:
 * one binary search per put, and none while the cache is empty.
 */
import { compareBytes, laterKey, successor } from '../bytes.ts';
import type { BoundedBatch } from './bounded-batch.ts';
import { compareRanges } from './cursor.ts';

export interface DeletedRange {
  readonly start: Uint8Array;
  /** Exclusive. */
  readonly end: Uint8Array;
  /** Readers at an earlier sequence may still see live keys in the range. */
  readonly since: number;
  /** Approximate number of deleted keys that a reader can skip. */
  readonly worth: number;
}

/** A gap with fewer deleted keys costs more to cache than to scan. */
export const MIN_CACHED_STEPS = 16;
/** Estimated weight of the gap created by a range deletion. */
const WORTH_OF_RANGE = 1024;
/** Above this many gaps, those of at most average weight are evicted. */
const MAX_GAPS = 4096;

export class DeletedRangeCache {
  #gaps: DeletedRange[] = [];
  /** The sequence of the latest write. */
  lastSequence: number;

  constructor(lastSequence: number) {
    this.lastSequence = lastSequence;
  }

  get count(): number {
    return this.#gaps.length;
  }

  /** Updates the cache for a written batch whose last operation has `lastSequence`. */
  written(batch: BoundedBatch, lastSequence: number): void {
    this.lastSequence = lastSequence;
    for (const operation of batch) {
      if (operation.type === 'put') {
        if (this.#gaps.length > 0) this.#cut(operation.key);
      } else if (operation.type === 'deleteRange') {
        const start = new Uint8Array(operation.gte);
        const end = new Uint8Array(operation.lt);
        this.add({ start, end, since: lastSequence, worth: WORTH_OF_RANGE });
      }
    }
  }

  /**
   * Returns the cached range of deleted keys that contains the key `bytes[0, length)`. Returns
   * undefined if there is none, or if a reader at `sequence` may still see keys in it.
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
    let first = index;
    let last = index;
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
    if (this.#gaps.length > MAX_GAPS) this.#evict();
  }

  /** Whether gap `index` ends where the next begins. */
  #touches(index: number): boolean {
    const gap = this.#gaps[index];
    const next = this.#gaps[index + 1];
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

  /** Index of the first gap that ends after the key. */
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

  #evict(): void {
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
