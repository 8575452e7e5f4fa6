/** Encodes a list of segments as one page. See page.ts for the layout. */
import { RangeCopier } from '@ds/storage/internal';
import { getU48, setU16, setU48 } from './numbers.ts';
import {
  CHILD_BYTES,
  PAGE_HEADER_BYTES,
  type Page,
  SLOT_BYTES,
  TREE_PAGE,
  tagBytes,
} from './page.ts';
import { cellsIn, containsOverflow, type Segment } from './segment.ts';

export interface EncodedPage {
  readonly entries: number;
  readonly hasOverflow: boolean;
}

/**
 * Encodes the page into `bytes`, which must be zeroed except for the page id. All keys must start
 * with `prefix[0, prefixLength)`, and the cells must fit.
 */
export function encodePage(
  bytes: Uint8Array,
  level: number,
  segments: readonly Segment[],
  prefix: Uint8Array,
  prefixLength: number,
): EncodedPage {
  const copier = new RangeCopier();
  let at = putPrefix(bytes, prefix, 0, prefixLength);
  let count = 0;
  let entries = 0;
  let hasOverflow = false;

  for (const segment of segments) {
    const { page } = segment;
    if (page === undefined) at = putSingle(bytes, at, count, segment, prefixLength, copier);
    else if (page.prefixLength === prefixLength) at = putRun(bytes, at, count, page, segment);
    else at = putCells(bytes, at, count, page, segment, prefixLength, copier);

    const cells = cellsIn(segment);
    if (level === 0) {
      entries += cells;
      hasOverflow ||= containsOverflow(segment);
    } else {
      // A branch stores the number of entries before each child, which a copied cell has wrong.
      for (let i = 0; i < cells; i += 1) {
        const countAndFlag = ownCount(segment, i);
        const end = i + 1 < cells ? slotOf(bytes, count + i + 1) : at;
        const flag = countAndFlag % 2;
        setU48(bytes, end - CHILD_BYTES + 8, entries * 2 + flag);
        entries += (countAndFlag - flag) / 2;
        hasOverflow ||= flag === 1;
      }
    }
    count += cells;
  }

  const encoded = { entries, hasOverflow };
  putHeader(bytes, level, count, at, encoded);
  return encoded;
}

/** Stores the keys' common prefix, and returns the offset of the first cell. */
export function putPrefix(
  bytes: Uint8Array,
  source: Uint8Array,
  start: number,
  length: number,
): number {
  setU16(bytes, 12, length);
  for (let i = 0; i < length; i += 1) bytes[PAGE_HEADER_BYTES + i] = source[start + i]!;
  return PAGE_HEADER_BYTES + length;
}

/** Completes the header of a page whose `count` cells end at `cellsEnd`. */
export function putHeader(
  bytes: Uint8Array,
  level: number,
  count: number,
  cellsEnd: number,
  { entries, hasOverflow }: EncodedPage,
): void {
  bytes[8] = TREE_PAGE;
  bytes[9] = level;
  setU16(bytes, 10, count);
  setU16(bytes, 14, cellsEnd);
  setU48(bytes, 16, entries);
  bytes[22] = hasOverflow ? 1 : 0;
}

/** Returns twice the entry count under child `i`, plus 1 if it contains overflow values. */
function ownCount({ page, from, valueBytes, valueStart }: Segment, i: number): number {
  if (page === undefined) return getU48(valueBytes, valueStart + 8);
  const index = from + i;
  const entries = page.entriesBefore(index + 1) - page.entriesBefore(index);
  return entries * 2 + (page.childHasOverflow(index) ? 1 : 0);
}

function slotOf(bytes: Uint8Array, index: number): number {
  const at = bytes.length - SLOT_BYTES * (index + 1);
  return bytes[at]! | (bytes[at + 1]! << 8);
}

export function setSlot(bytes: Uint8Array, index: number, start: number): void {
  setU16(bytes, bytes.length - SLOT_BYTES * (index + 1), start);
}

/** Copies a run of cells in one operation, for pages with equal prefix lengths. */
function putRun(
  bytes: Uint8Array,
  at: number,
  firstIndex: number,
  page: Page,
  { from, to }: Segment,
): number {
  const start = page.cellStart(from);
  const end = page.cellStart(to);
  bytes.set(page.bytes.subarray(start, end), at);
  const moved = at - start;
  for (let index = from; index < to; index += 1) {
    setSlot(bytes, firstIndex + index - from, page.cellStart(index) + moved);
  }
  return end + moved;
}

/** Copies cells one by one, adjusting each key suffix to the new prefix length. */
function putCells(
  bytes: Uint8Array,
  start: number,
  firstIndex: number,
  page: Page,
  { from, to }: Segment,
  prefixLength: number,
  copier: RangeCopier,
): number {
  const { bytes: source, prefixLength: oldLength } = page;
  let at = start;
  for (let index = from; index < to; index += 1) {
    setSlot(bytes, firstIndex + index - from, at);
    page.readCell(index);
    at = putTag(bytes, at, page.tag);
    for (let i = prefixLength; i < oldLength; i += 1) bytes[at++] = source[PAGE_HEADER_BYTES + i]!;
    const restStart = page.keyStart + Math.max(0, prefixLength - oldLength);
    copier.copy(source, restStart, page.valueEnd, bytes, at);
    at += page.valueEnd - restStart;
  }
  return at;
}

function putSingle(
  bytes: Uint8Array,
  start: number,
  index: number,
  segment: Segment,
  prefixLength: number,
  copier: RangeCopier,
): number {
  const { keyBytes, keyStart, keyEnd, tag, valueBytes, valueStart, valueEnd } = segment;
  setSlot(bytes, index, start);
  let at = putTag(bytes, start, tag);
  for (let i = keyStart + prefixLength; i < keyEnd; i += 1) bytes[at++] = keyBytes[i]!;
  copier.copy(valueBytes, valueStart, valueEnd, bytes, at);
  return at + valueEnd - valueStart;
}

export function putTag(bytes: Uint8Array, at: number, tag: number): number {
  if (tagBytes(tag) === 1) {
    bytes[at] = tag;
    return at + 1;
  }
  bytes[at] = (tag & 0x7f) | 0x80;
  bytes[at + 1] = tag >>> 7;
  return at + 2;
}
