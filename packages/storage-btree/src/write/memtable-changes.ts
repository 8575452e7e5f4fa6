/**
 * Presents a memtable as a change list: the newest entry of each key in key order, and its range
 * deletions. No key or value is copied.
 */
import { type Cursor, compareBytes, FragmentProbe, type Memtable } from '@ds/storage/internal';
import type { DeletedRange } from './changes.ts';
import { type ChangeCursor, Changes } from './changes.ts';

export function changesOf(memtable: Memtable): Changes {
  const ranges = deletedRanges([memtable], memtable.lastSequence);
  return new Changes(new NewestCursor(memtable), ranges);
}

class NewestCursor implements ChangeCursor {
  readonly #entries: Cursor;
  readonly #probe: FragmentProbe | undefined;
  readonly bytes: Uint8Array;
  valid = false;
  keyStart = 0;
  keyEnd = 0;
  isTombstone = false;
  valueEnd = 0;

  constructor(memtable: Memtable) {
    const { tombstones } = memtable;
    this.#entries = memtable.cursor();
    this.#probe = tombstones.isEmpty ? undefined : new FragmentProbe(tombstones.view());
    this.#entries.first();
    this.bytes = memtable.data;
    this.next();
  }

  next(): void {
    const entries = this.#entries;
    this.valid = false;
    while (entries.valid && !this.valid) this.#take();
  }

  /** Consumes all versions of one key. Emits the newest (first) unless a newer range covers it. */
  #take(): void {
    const entries = this.#entries;
    const { keyStart, keyEnd, sequence } = entries;
    // The sequence of the newest range deletion that covers the key, or 0.
    const deleted =
      this.#probe?.newest(entries.keyBytes, keyStart, keyEnd, Number.MAX_SAFE_INTEGER) ?? 0;
    if (deleted < sequence) {
      this.valid = true;
      this.keyStart = keyStart;
      this.keyEnd = keyEnd;
      this.isTombstone = entries.isTombstone;
      this.valueEnd = entries.valueEnd;
    }
    do entries.next();
    while (entries.valid && this.#isSameKey(keyStart, keyEnd));
  }

  #isSameKey(start: number, end: number): boolean {
    const { keyBytes, keyStart, keyEnd } = this.#entries;
    if (keyEnd - keyStart !== end - start) return false;
    // Backwards, because adjacent keys tend to share a prefix.
    for (let i = end - start - 1; i >= 0; i -= 1) {
      if (keyBytes[keyStart + i] !== keyBytes[start + i]) return false;
    }
    return true;
  }
}

/**
 * Merges the ranges deleted up to `sequence` into a sorted list of disjoint, non-adjacent ranges.
 */
export function deletedRanges(memtables: readonly Memtable[], sequence: number): DeletedRange[] {
  const fragments = memtables
    .flatMap(({ tombstones }) => tombstones.view())
    .filter(({ sequences }) => sequences.some((each) => each <= sequence))
    .sort((a, b) => compareBytes(a.start, b.start));
  const result: { gte: Uint8Array; lt: Uint8Array }[] = [];
  for (const { start, end } of fragments) {
    const last = result.at(-1);
    if (last === undefined || compareBytes(start, last.lt) > 0) {
      result.push({ gte: start, lt: end });
    } else if (compareBytes(last.lt, end) < 0) last.lt = end;
  }
  return result;
}
