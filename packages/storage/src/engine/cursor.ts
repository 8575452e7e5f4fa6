/**
 * The cursor interface shared by memtables, tables, levels and their merges.
 *
 * Entries are ordered by key, then by descending sequence. A cursor exposes its entry as offsets
 * into shared buffers, so moving does not allocate. The key is valid until the cursor moves; the
 * value's bytes never change.
 */
export interface Cursor {
  /** Whether the cursor is at an entry. If not, the other fields are meaningless. */
  readonly valid: boolean;
  /** The buffer that holds the key, in `[keyStart, keyEnd)`. */
  readonly keyBytes: Uint8Array;
  /** The offset of the key's first byte. */
  readonly keyStart: number;
  /** The offset after the key's last byte. */
  readonly keyEnd: number;
  /** The sequence number of the write that made the entry. */
  readonly sequence: number;
  /** Whether the entry is a deletion, without a value. */
  readonly isTombstone: boolean;
  /** The buffer that holds the value, in `[valueStart, valueEnd)`. */
  readonly valueBytes: Uint8Array;
  /** The offset of the value's first byte. */
  readonly valueStart: number;
  /** The offset after the value's last byte. */
  readonly valueEnd: number;
  /** Upper bound on the sequences of the cursor's entries. */
  readonly newest: number;
  /** Moves to the first entry, if there is one. */
  first(): void;
  /** Moves to the last entry, if there is one. */
  last(): void;
  /** Moves to the first entry whose key is at or after `key`. */
  seek(key: Uint8Array): void;
  /** Moves to the last entry whose key is before `key`. */
  seekBefore(key: Uint8Array): void;
  /** Moves forward by one entry. Past the last, `valid` is false. */
  next(): void;
  /** Moves back by one entry. Before the first, `valid` is false. */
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
