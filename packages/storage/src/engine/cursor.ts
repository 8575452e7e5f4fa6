/**
 * The cursor interface shared by memtables, tables, levels and their merges.
 *
 * Entries are ordered by key, then by descending sequence. A cursor exposes its entry as offsets
 * into shared buffers, so moving does not allocate. The key is valid until the cursor moves; the
 * value's bytes never change.
 */
export interface Cursor {
  readonly valid: boolean;
  readonly keyBytes: Uint8Array;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly sequence: number;
  readonly isTombstone: boolean;
  readonly valueBytes: Uint8Array;
  readonly valueStart: number;
  readonly valueEnd: number;
  /** Upper bound on the sequences of the cursor's entries. */
  readonly newest: number;
  first(): void;
  last(): void;
  /** Moves to the first entry whose key is at or after `key`. */
  seek(key: Uint8Array): void;
  /** Moves to the last entry whose key is before `key`. */
  seekBefore(key: Uint8Array): void;
  next(): void;
  previous(): void;
}

/** A cursor as a parameter type. Without `newest`, its entries may have any sequence. */
export type CursorInput = Omit<Cursor, 'newest'> & { readonly newest?: number };

export const NO_BYTES: Uint8Array = new Uint8Array(0);

/** Orders `a[aStart, aEnd)` and `b[bStart, bEnd)` as unsigned bytes. */
export function compareRanges(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  const aLength = aEnd - aStart;
  const bLength = bEnd - bStart;
  const shared = Math.min(aLength, bLength);
  for (let i = 0; i < shared; i += 1) {
    const difference = a[aStart + i]! - b[bStart + i]!;
    if (difference !== 0) return difference;
  }
  return aLength - bLength;
}

/** Compares the current entries of two cursors: by key, then newest first. */
export function compareEntries(a: CursorInput, b: CursorInput): number {
  return (
    compareRanges(a.keyBytes, a.keyStart, a.keyEnd, b.keyBytes, b.keyStart, b.keyEnd) ||
    b.sequence - a.sequence
  );
}
