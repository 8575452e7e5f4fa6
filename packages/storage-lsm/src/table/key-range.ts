/**
 * The key range of a table, compaction or request: from `smallest` to `largest`, both inclusive
 * unless `openEnd` is set. Open ends come from range tombstones, whose end is exclusive.
 */

import { countWhile } from '@ds/internal';
import { compareBytes } from '@ds/storage/internal';

export interface KeyExtent {
  /** The first key of the range. */
  readonly smallest: Uint8Array;
  /** The last key of the range. */
  readonly largest: Uint8Array;
  /** Whether `largest` is excluded. */
  readonly openEnd: boolean;
}

/** Whether all keys of `extent` sort before `key`. */
export function endsBefore({ largest, openEnd }: KeyExtent, key: Uint8Array): boolean {
  const order = compareBytes(largest, key);
  return order < 0 || (order === 0 && openEnd);
}

/** Whether the two share a key. */
export function overlap(a: KeyExtent, b: KeyExtent): boolean {
  return !endsBefore(a, b.smallest) && !endsBefore(b, a.smallest);
}

/** Compares ranges by their ends. At the same key, an exclusive end sorts first. */
export function compareEnds(a: KeyExtent, b: KeyExtent): number {
  return compareBytes(a.largest, b.largest) || Number(b.openEnd) - Number(a.openEnd);
}

/** Whether `inner` lies within `outer`. */
export function contains(outer: KeyExtent, inner: KeyExtent): boolean {
  return compareBytes(outer.smallest, inner.smallest) <= 0 && compareEnds(inner, outer) <= 0;
}

/** The smallest range that covers all of `extents`, which must not be empty. */
export function extentOf(extents: readonly KeyExtent[]): KeyExtent {
  let first = extents[0]!;
  let last = extents[0]!;
  for (const extent of extents) {
    if (compareBytes(extent.smallest, first.smallest) < 0) first = extent;
    if (compareEnds(extent, last) > 0) last = extent;
  }
  return { smallest: first.smallest, largest: last.largest, openEnd: last.openEnd };
}

/** Merges overlapping ranges, and returns them sorted and disjoint. */
export function unionOf(extents: readonly KeyExtent[]): KeyExtent[] {
  const union: KeyExtent[] = [];
  for (const extent of [...extents].sort((a, b) => compareBytes(a.smallest, b.smallest))) {
    const last = union.at(-1);
    if (last !== undefined && overlap(last, extent)) {
      union[union.length - 1] = extentOf([last, extent]);
    } else union.push(extent);
  }
  return union;
}

/** Whether `extent` overlaps any range of `union`, which must be sorted and disjoint. */
export function unionOverlaps(union: readonly KeyExtent[], extent: KeyExtent): boolean {
  const first = union[countWhile(union, (range) => endsBefore(range, extent.smallest))];
  return first !== undefined && overlap(first, extent);
}
