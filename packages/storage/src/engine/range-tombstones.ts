/**
 * Fragmented range tombstones: sorted, disjoint key ranges, each with the sequences at which it was
 * deleted, in descending order. An entry is deleted if its fragment has a newer sequence that is
 * visible to the reader.
 *
 * Overlapping ranges are split on insertion, so a lookup is one binary search: O(log fragments).
 *
 * Source: the fragmented range tombstones of RocksDB ("DeleteRange: A New Native RocksDB
 * Operation", 2018).
 */
import { compareBytes } from '../bytes.ts';
import { compareRanges } from './cursor.ts';

export interface TombstoneFragment {
  readonly start: Uint8Array;
  /** Exclusive. */
  readonly end: Uint8Array;
  /** Sequences of the deletions, newest first. Never empty. */
  readonly sequences: readonly number[];
}

/** Maximum number of fragments to spread into the arguments of `splice`. */
const MANY = 1000;

export const NO_FRAGMENTS: readonly TombstoneFragment[] = [];

/** The index of the first fragment that does not end at or before `bytes[start, end)`. */
export function fragmentIndex(
  fragments: readonly TombstoneFragment[],
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  let low = 0;
  let high = fragments.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const last = fragments[middle]!.end;
    if (compareRanges(last, 0, last.length, bytes, start, end) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Whether the fragment starts at or before the key `bytes[start, end)`. */
export function startsBy(
  { start: first }: TombstoneFragment,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  return compareRanges(first, 0, first.length, bytes, start, end) <= 0;
}

/** The newest of descending `sequences` that is not newer than `sequence`; 0 for none. */
export function newestVisible(sequences: readonly number[], sequence: number): number {
  for (const each of sequences) if (each <= sequence) return each;
  return 0;
}

/** The newest tombstone over `key` that is not newer than `sequence`; 0 for none. */
export function coveringSequence(
  fragments: readonly TombstoneFragment[],
  key: Uint8Array,
  sequence: number,
): number {
  if (fragments.length === 0) return 0;
  const fragment = fragments[fragmentIndex(fragments, key, 0, key.length)];
  if (fragment === undefined || !startsBy(fragment, key, 0, key.length)) return 0;
  return newestVisible(fragment.sequences, sequence);
}

/**
 * The range tombstones of a memtable.
 *
 * Cost: an insert is O(log fragments) plus shifting the later array elements. Older tombstones that
 * no reader can distinguish from it are merged into it. Arrays returned by `view` never change.
 */
export class RangeTombstones {
  #fragments: TombstoneFragment[] = [];
  #isShared = false;

  /** Returns an immutable snapshot of the fragments. */
  view(): readonly TombstoneFragment[] {
    this.#isShared = true;
    return this.#fragments;
  }

  get isEmpty(): boolean {
    return this.#fragments.length === 0;
  }

  coveringSequence(key: Uint8Array, sequence: number): number {
    return coveringSequence(this.#fragments, key, sequence);
  }

  /**
   * Records the deletion of the non-empty range `[start, end)`. `sequence` must exceed all earlier
   * ones. `newestSnapshot` is the sequence of the newest open snapshot, or 0. No reader can tell
   * apart the deletions made after that snapshot, so they can be merged with this one.
   */
  add(start: Uint8Array, end: Uint8Array, sequence: number, newestSnapshot: number): void {
    const from = fragmentIndex(this.#fragments, start, 0, start.length);
    const replaced = new FragmentRun();
    let at = start;
    let to = from;
    for (; to < this.#fragments.length; to += 1) {
      const fragment = this.#fragments[to]!;
      if (compareBytes(fragment.start, end) >= 0) break;
      const { sequences } = fragment;
      const kept = sequences.filter((each) => each <= newestSnapshot);

      // Before the overlap lies a part of only the old fragment, or of only the new range.
      if (compareBytes(fragment.start, start) < 0) replaced.push(fragment.start, start, sequences);
      else if (compareBytes(at, fragment.start) < 0) replaced.push(at, fragment.start, [sequence]);

      const first = compareBytes(fragment.start, at) > 0 ? fragment.start : at;
      const isWithin = compareBytes(fragment.end, end) <= 0;
      at = isWithin ? fragment.end : end;
      replaced.push(first, at, [sequence, ...kept]);
      if (!isWithin) replaced.push(end, fragment.end, sequences);
    }
    if (compareBytes(at, end) < 0) replaced.push(at, end, [sequence]);

    if (this.#isShared || replaced.fragments.length > MANY) {
      const before = this.#fragments.slice(0, from);
      const behind = this.#fragments.slice(to);
      this.#fragments = before.concat(replaced.fragments, behind);
      this.#isShared = false;
    } else this.#fragments.splice(from, to - from, ...replaced.fragments);
  }
}

/** Builds a sorted fragment list, coalescing adjacent fragments that have the same sequences. */
export class FragmentRun {
  readonly fragments: TombstoneFragment[] = [];

  push(start: Uint8Array, end: Uint8Array, sequences: readonly number[]): void {
    const last = this.fragments.at(-1);
    const continues =
      last !== undefined &&
      last.sequences.length === sequences.length &&
      last.sequences.every((each, i) => each === sequences[i]) &&
      compareBytes(last.end, start) === 0;
    if (continues) this.fragments[this.fragments.length - 1] = { ...last, end };
    else this.fragments.push({ start, end, sequences });
  }
}

/** Merges the fragments of several sources into one list. Cost: O(n log n) plus the overlaps. */
export function mergeFragments(
  sources: readonly (readonly TombstoneFragment[])[],
): readonly TombstoneFragment[] {
  const filled = sources.filter((source) => source.length > 0);
  if (filled.length <= 1) return filled[0] ?? NO_FRAGMENTS;

  // Between two neighbouring bounds, the same fragments cover every key.
  const starts = filled.flat().sort((a, b) => compareBytes(a.start, b.start));
  const cuts = starts.flatMap(({ start, end }) => [start, end]).sort(compareBytes);
  const run = new FragmentRun();
  let open: TombstoneFragment[] = [];
  let next = 0;
  for (let i = 0; i + 1 < cuts.length; i += 1) {
    const start = cuts[i]!;
    const end = cuts[i + 1]!;
    if (compareBytes(start, end) === 0) continue;

    open = open.filter((fragment) => compareBytes(fragment.end, start) > 0);
    while (next < starts.length && compareBytes(starts[next]!.start, start) <= 0) {
      open.push(starts[next]!);
      next += 1;
    }
    if (open.length === 0) continue;

    const sequences = new Set(open.flatMap((fragment) => fragment.sequences));
    run.push(
      start,
      end,
      [...sequences].sort((a, b) => b - a),
    );
  }
  return run.fragments;
}
