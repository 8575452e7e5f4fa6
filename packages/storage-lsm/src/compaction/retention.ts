/**
 * Decides which entries and range tombstones a flush or compaction keeps.
 *
 * Snapshots divide the sequence numbers into stripes. Within a stripe, only the newest entry of a
 * key is visible, and only if no range tombstone of that stripe deletes it. A point or range
 * tombstone can be dropped if no snapshot is older and no deeper level can hold older data.
 *
 * Entries must arrive in key order, newest first. Cost: O(log snapshots) per entry.
 * kernel/merge.as applies the same rules to an input without range tombstones.
 */
import {
  type Cursor,
  compareRanges,
  LastKey,
  startsBy,
  type TombstoneFragment,
} from '@ds/storage/internal';
import type { KeyExtent } from '../table/key-range.ts';

export interface RetentionOptions {
  /** Sequence numbers of the open snapshots, ascending. */
  readonly snapshots: readonly number[];
  /** All range tombstones of the input. */
  readonly fragments: readonly TombstoneFragment[];
  /** Whether no table below the output level overlaps `extent`. Called only for tombstones. */
  nothingBelow(extent: KeyExtent): boolean;
}

export class Retention {
  readonly #options: RetentionOptions;
  readonly #last = new LastKey();
  /** The stripe of the previous entry. */
  #stripe = -1;
  /** Index of the first fragment that can cover the remaining entries. */
  #fragment = 0;

  constructor(options: RetentionOptions) {
    this.#options = options;
  }

  keeps(entry: Cursor): boolean {
    const stripe = this.#stripeOf(entry.sequence);
    if (!this.#last.is(entry)) this.#last.set(entry);
    else if (stripe === this.#stripe) return false;
    this.#stripe = stripe;
    if (this.#options.fragments.length > 0 && this.#isDeleted(entry, stripe)) return false;
    if (!entry.isTombstone) return true;
    const key = entry.keyBytes.subarray(entry.keyStart, entry.keyEnd);
    return !this.mayDropTombstone(key, stripe === 0);
  }

  /**
   * A snapshot older than the tombstone keeps the deleted value alive, and so may a deeper level.
   * Without the tombstone, that value would reappear.
   */
  mayDropTombstone(key: Uint8Array, seenByAllSnapshots: boolean): boolean {
    const extent = { smallest: key, largest: key, openEnd: false };
    return seenByAllSnapshots && this.#options.nothingBelow(extent);
  }

  /**
   * Yields the range tombstone fragments to keep, with only the sequences still needed by a
   * snapshot or to hide older data.
   */
  *keptFragments(): Generator<TombstoneFragment> {
    const { fragments, nothingBelow } = this.#options;
    for (const { start, end, sequences } of fragments) {
      const extent = { smallest: start, largest: end, openEnd: true };
      const kept = sequences.filter((sequence, i) => {
        const stripe = this.#stripeOf(sequence);
        if (i > 0 && this.#stripeOf(sequences[i - 1]!) === stripe) return false;
        // As for a point tombstone, an older snapshot or a deeper level may hold what it deletes.
        const mayDrop = stripe === 0 && nothingBelow(extent);
        return !mayDrop;
      });
      if (kept.length > 0) yield { start, end, sequences: kept };
    }
  }

  /** Whether a range tombstone hides the entry from every snapshot that could see it. */
  #isDeleted({ keyBytes, keyStart, keyEnd, sequence }: Cursor, stripe: number): boolean {
    const { fragments } = this.#options;
    let fragment = fragments[this.#fragment];
    for (; fragment !== undefined; fragment = fragments[++this.#fragment]) {
      const { end } = fragment;
      if (compareRanges(end, 0, end.length, keyBytes, keyStart, keyEnd) > 0) break;
    }
    if (fragment === undefined || !startsBy(fragment, keyBytes, keyStart, keyEnd)) return false;
    const { sequences } = fragment;
    // Sequences are newest first, so this finds the oldest tombstone that is newer than the entry.
    for (let i = sequences.length - 1; i >= 0; i -= 1) {
      if (sequences[i]! > sequence) return this.#stripeOf(sequences[i]!) === stripe;
    }
    return false;
  }

  /** The stripe of `sequence`: the number of snapshots too old to see it. */
  #stripeOf(sequence: number): number {
    const { snapshots } = this.#options;
    let low = 0;
    let high = snapshots.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (snapshots[middle]! < sequence) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
