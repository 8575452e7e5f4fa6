/**
 * Finds the range tombstone (the record of a range deletion) that covers each key of a scan. The
 * tombstones are stored as sorted, disjoint fragments. The search starts next to the fragment of
 * the previous key, so a step of the scan costs O(1) and only a seek costs O(log n).
 */
import { compareRanges } from './cursor.ts';
import {
  fragmentIndex,
  newestVisible,
  startsBy,
  type TombstoneFragment,
} from './range-tombstones.ts';

export interface TombstoneProbe {
  /**
   * Sequence of the newest tombstone visible at `sequence` that covers `bytes[start, end)`, or 0.
   */
  newest(bytes: Uint8Array, start: number, end: number, sequence: number): number;
  /** The tombstone found by the last call of `newest`, unless it returned 0. */
  readonly found: FoundRange | undefined;
}

/** Keys from `start` up to but not including `end`, deleted at `sequence`. */
export interface FoundRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly sequence: number;
}

/**
 * Checks whether a range deletion hides an entry. Returns the first probe with a range tombstone
 * that covers the key, is visible to a reader at `sequence`, and is newer than the entry, whose
 * sequence is `found`.
 */
export function coverOf(
  probes: readonly TombstoneProbe[],
  bytes: Uint8Array,
  start: number,
  end: number,
  sequence: number,
  found: number,
): TombstoneProbe | undefined {
  for (const probe of probes) if (probe.newest(bytes, start, end, sequence) > found) return probe;
  return undefined;
}

export class FragmentProbe implements TombstoneProbe {
  readonly #fragments: readonly TombstoneFragment[];
  #index = 0;
  #newest = 0;

  constructor(fragments: readonly TombstoneFragment[]) {
    this.#fragments = fragments;
  }

  get found(): FoundRange | undefined {
    if (this.#newest === 0) return undefined;
    const { start, end } = this.#fragments[this.#index]!;
    return { start, end, sequence: this.#newest };
  }

  newest(bytes: Uint8Array, start: number, end: number, sequence: number): number {
    this.#newest = this.#find(bytes, start, end, sequence);
    return this.#newest;
  }

  #find(bytes: Uint8Array, start: number, end: number, sequence: number): number {
    const at = this.#index;
    if (!this.#isFirst(at, bytes, start, end)) {
      if (this.#isFirst(at + 1, bytes, start, end)) this.#index = at + 1;
      else if (this.#isFirst(at - 1, bytes, start, end)) this.#index = at - 1;
      else this.#index = fragmentIndex(this.#fragments, bytes, start, end);
    }
    const fragment = this.#fragments[this.#index];
    if (fragment === undefined || !startsBy(fragment, bytes, start, end)) return 0;
    return newestVisible(fragment.sequences, sequence);
  }

  /**
   * Whether the fragment at `index` is the first one that ends after the key, and so the only one
   * that can contain it.
   */
  #isFirst(index: number, bytes: Uint8Array, start: number, end: number): boolean {
    const { length } = this.#fragments;
    if (index < 0 || index > length) return false;
    return (
      (index === length || !this.#isBefore(index, bytes, start, end)) &&
      (index === 0 || this.#isBefore(index - 1, bytes, start, end))
    );
  }

  #isBefore(index: number, bytes: Uint8Array, start: number, end: number): boolean {
    const last = this.#fragments[index]!.end;
    return compareRanges(last, 0, last.length, bytes, start, end) <= 0;
  }
}
