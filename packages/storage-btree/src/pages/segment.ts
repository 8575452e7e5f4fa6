/**
 * A segment is input for a new page: either a run of adjacent cells from an old page, which can
 * usually be copied verbatim, or a single new cell.
 */
import { OVERFLOW, PAGE_HEADER_BYTES, type Page, tagBytes } from './page.ts';

/** Cells [`from`, `to`) of `page`. Without a page, the other fields describe a single cell. */
export interface Segment {
  readonly page: Page | undefined;
  readonly from: number;
  readonly to: number;
  readonly keyBytes: Uint8Array;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly tag: number;
  readonly valueBytes: Uint8Array;
  readonly valueStart: number;
  readonly valueEnd: number;
}

const NOTHING = new Uint8Array(0);

export function run(page: Page, from: number, to: number): Segment {
  return {
    page,
    from,
    to,
    keyBytes: NOTHING,
    keyStart: 0,
    keyEnd: 0,
    tag: 0,
    valueBytes: NOTHING,
    valueStart: 0,
    valueEnd: 0,
  };
}

export function single(
  keyBytes: Uint8Array,
  keyStart: number,
  keyEnd: number,
  tag: number,
  valueBytes: Uint8Array,
  valueStart: number,
  valueEnd: number,
): Segment {
  const page = undefined;
  return {
    page,
    from: 0,
    to: 1,
    keyBytes,
    keyStart,
    keyEnd,
    tag,
    valueBytes,
    valueStart,
    valueEnd,
  };
}

export const cellsIn = ({ from, to }: Segment): number => to - from;

/** Returns the size of cells [`from`, `to`) with uncompressed keys, excluding their slots. */
export function uncompressedBytes(segment: Segment, from: number, to: number): number {
  const { page } = segment;
  if (page === undefined) {
    const { keyStart, keyEnd, tag, valueStart, valueEnd } = segment;
    return tagBytes(tag) + keyEnd - keyStart + valueEnd - valueStart;
  }
  return page.cellStart(to) - page.cellStart(from) + (to - from) * page.prefixLength;
}

/** Returns the length of the common prefix of cell `index`'s key and `key[0, length)`. */
export function sharedWith(
  key: Uint8Array,
  length: number,
  segment: Segment,
  index: number,
): number {
  const { page } = segment;
  if (page === undefined) {
    const { keyBytes, keyStart, keyEnd } = segment;
    return sharedBytes(key, 0, length, keyBytes, keyStart, keyEnd);
  }
  const { bytes, prefixLength } = page;
  const prefixEnd = PAGE_HEADER_BYTES + prefixLength;
  const inPrefix = sharedBytes(key, 0, length, bytes, PAGE_HEADER_BYTES, prefixEnd);
  if (inPrefix < prefixLength || inPrefix === length) return inPrefix;
  page.readCell(index);
  return inPrefix + sharedBytes(key, inPrefix, length, bytes, page.keyStart, page.valueStart);
}

/** Copies the full key of cell `index` to the start of `target` and returns its length. */
export function copyKey(segment: Segment, index: number, target: Uint8Array): number {
  const { page } = segment;
  if (page === undefined) {
    const { keyBytes, keyStart, keyEnd } = segment;
    for (let i = keyStart; i < keyEnd; i += 1) target[i - keyStart] = keyBytes[i]!;
    return keyEnd - keyStart;
  }
  const { bytes, prefixLength } = page;
  page.readCell(index);
  const { keyStart, valueStart } = page;
  for (let i = 0; i < prefixLength; i += 1) target[i] = bytes[PAGE_HEADER_BYTES + i]!;
  for (let i = keyStart; i < valueStart; i += 1) target[prefixLength + i - keyStart] = bytes[i]!;
  return prefixLength + valueStart - keyStart;
}

/** Whether a leaf segment contains an overflow value. */
export function containsOverflow({ page, from, to, tag }: Segment): boolean {
  if (page === undefined) return tag === OVERFLOW;
  if (!page.hasOverflow) return false;
  for (let index = from; index < to; index += 1) {
    page.readCell(index);
    if (page.tag === OVERFLOW) return true;
  }
  return false;
}

/** Returns the length of the common prefix of two byte ranges. */
export function sharedBytes(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  const limit = Math.min(aEnd - aStart, bEnd - bStart);
  let count = 0;
  while (count < limit && a[aStart + count] === b[bStart + count]) count += 1;
  return count;
}
