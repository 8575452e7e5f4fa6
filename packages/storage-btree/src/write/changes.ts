/**
 * A sorted change list for a tree: point changes (puts and deletes), and range deletions that are
 * logically applied before them.
 *
 * It keeps its position, so a long list can be applied in slices. It comes from a memtable or a
 * bulk load.
 */
import { compareBytes } from '@ds/storage/internal';

/** Point changes in key order, one per key. */
export interface ChangeCursor {
  readonly valid: boolean;
  /** Holds all keys and values, and must stay unchanged until all changes are applied. */
  readonly bytes: Uint8Array;
  readonly keyStart: number;
  /** The value starts here, directly after its key. */
  readonly keyEnd: number;
  readonly isTombstone: boolean;
  readonly valueEnd: number;
  next(): void;
}

/** The half-open key range [`gte`, `lt`). */
export interface DeletedRange {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array;
}

const FIRST = new Uint8Array(0);

export class Changes {
  readonly cursor: ChangeCursor;
  /** Sorted, and neither overlapping nor adjacent. */
  readonly #ranges: readonly DeletedRange[];
  #index = 0;
  /** Where the unprocessed part of the range at `#index` begins. */
  #from: Uint8Array = FIRST;

  constructor(cursor: ChangeCursor, ranges: readonly DeletedRange[] = []) {
    this.cursor = cursor;
    this.#ranges = ranges;
    this.#enter();
  }

  get isDone(): boolean {
    return !this.cursor.valid && this.#index === this.#ranges.length;
  }

  /** The unprocessed part of the current or next deleted range. */
  get range(): DeletedRange | undefined {
    const range = this.#ranges[this.#index];
    return range && { gte: this.#from, lt: range.lt };
  }

  /** Returns the smallest key with a pending change. Must not be called once done. */
  nextKey(): Uint8Array {
    const isRangeFirst = this.#index < this.#ranges.length && !this.#pointIsBefore(this.#from);
    return isRangeFirst ? this.#from : this.nextPoint();
  }

  /** Returns the key of the next point change, which must exist. */
  nextPoint(): Uint8Array {
    const { bytes, keyStart, keyEnd } = this.cursor;
    return bytes.subarray(keyStart, keyEnd);
  }

  /** Whether a point change remains below `bound`. An undefined bound is unlimited. */
  hasPointBefore(bound: Uint8Array | undefined): boolean {
    return this.cursor.valid && (bound === undefined || this.#pointIsBefore(bound));
  }

  /** Whether the next change is a range deletion that starts below `bound`. */
  hasRangeBefore(bound: Uint8Array | undefined): boolean {
    if (this.#index === this.#ranges.length) return false;
    if (bound !== undefined && compareBytes(this.#from, bound) >= 0) return false;
    return !this.#pointIsBefore(this.#from);
  }

  /** Marks the current range as processed up to `bound`, or entirely if `bound` is undefined. */
  rangeDoneUpTo(bound: Uint8Array | undefined): void {
    const { lt } = this.#ranges[this.#index]!;
    const isOver = bound === undefined || compareBytes(lt, bound) <= 0;
    if (!isOver) this.#from = bound;
    else {
      this.#index += 1;
      this.#enter();
    }
  }

  #enter(): void {
    this.#from = this.#ranges[this.#index]?.gte ?? FIRST;
  }

  #pointIsBefore(bound: Uint8Array): boolean {
    const { valid, bytes, keyStart, keyEnd } = this.cursor;
    if (!valid) return false;
    const shared = Math.min(keyEnd - keyStart, bound.length);
    for (let i = 0; i < shared; i += 1) {
      const difference = bytes[keyStart + i]! - bound[i]!;
      if (difference !== 0) return difference < 0;
    }
    return keyEnd - keyStart < bound.length;
  }
}
