/**
 * A slotted B+tree page: a leaf of entries or a branch of child references, as cells in key order.
 *
 * ```
 *  0  u32  CRC-32 of bytes 4 to the page's end, seeded with the page id
 *  4  u32  page id                       12  u16  length of the shared prefix
 *  8  u8   kind (1 tree, 2 space map)    14  u16  end offset of the cells
 *  9  u8   level: 0 for a leaf           16  u48  entries in the subtree
 * 10  u16  cell count                    22  u16  flags: 1 = subtree has overflow values
 * 24  the prefix shared by all keys of the page, then the cells, contiguously
 *     ... zeros ...                      from the end backwards: u16 offset of each cell
 * ```
 * A cell is a tag, the key suffix and the value. The tag is the value's length: one byte below 128,
 * otherwise two (low 7 bits first, with the high bit set). Tag 16383 marks an overflow value. The
 * suffix has no length field, because the value ends where the next cell starts. Moving a cell to
 * another page thus changes its size by exactly the difference in prefix length, and adjacent cells
 * can be copied as one run of bytes.
 *
 * A branch cell's value is 14 bytes: u32 child page, u32 child CRC, and a u48 holding twice the
 * number of entries under earlier children, plus 1 if the child has overflow values. The CRC in the
 * parent detects lost and misdirected writes.
 *
 * Invariants: keys ascend; a built page is immutable, and its buffer is recycled only when
 * unpinned; a branch's first key equals the lower bound that its parent stores for it.
 *
 * Cost: O(log cells) per search, without allocation. Source: prefix B-trees, Bayer and Unterauer
 * (1977); counted B-trees, Knuth vol. 3, 6.2.3.
 */
import { getU32 } from '@ds/storage/internal';
import { getU16, getU48 } from './numbers.ts';
import { Separators } from './separators.ts';
import type { TreeReference } from './tree-reference.ts';

export const PAGE_HEADER_BYTES = 24;
export const TREE_PAGE = 1;
export const SPACE_PAGE = 2;
export const CHILD_BYTES = 14;
/** The tag of a cell with an overflow value, and the size of its overflow reference. */
export const OVERFLOW = 16_383;
export const OVERFLOW_BYTES = 14;
export const SLOT_BYTES = 2;
/** The frame of a page whose memory is not in the arena. */
export const NO_FRAME = -1;

/** Key and cell size limits for a page size, chosen so that two maximal cells always fit. */
export function pageLimits(pageBytes: number): { maxKeyBytes: number; maxCellBytes: number } {
  const capacity = pageBytes - PAGE_HEADER_BYTES;
  return {
    maxKeyBytes: (capacity >> 2) - CHILD_BYTES - 4,
    maxCellBytes: Math.min((capacity >> 1) - SLOT_BYTES, OVERFLOW - 1),
  };
}

export const tagBytes = (tag: number): number => (tag < 0x80 ? 1 : 2);

export class Page {
  id = 0;
  readonly bytes: Uint8Array;
  /** Its place in the arena, or `NO_FRAME`. */
  readonly frame: number;
  level = 0;
  count = 0;
  prefixLength = 0;
  contentEnd = 0;
  entries = 0;
  hasOverflow = false;
  checksum = 0;
  /** The CLOCK reference bit, set on each use. */
  referenced = true;
  /** Pin count. While it is non-zero, the buffer is not recycled for another page. */
  pins = 0;
  /** Set if the page was evicted while pinned. The last reader to unpin it then recycles it. */
  recycler: { recycle(page: Page): void } | undefined = undefined;
  /** Whether the arena has a search index of this leaf. */
  isIndexed = false;
  /** How often readers have searched this leaf without an index since it was loaded. */
  searches = 0;
  /** The children that are linked to this branch; see {@link link}. */
  #children: (Page | undefined)[] | undefined;
  /** The frames of the linked children that are indexed leaves; see {@link linkFrame}. */
  #childFrames: Int32Array | undefined;
  #parent: Page | undefined;
  #indexInParent = 0;
  /** The calls of `route` before it had `#separators`. */
  #routed = 0;
  #separators: Separators | undefined;
  /** Describes the cell of the last `readCell` or successful `search`. */
  tag = 0;
  keyStart = 0;
  valueStart = 0;
  valueEnd = 0;

  constructor(bytes: Uint8Array, frame: number = NO_FRAME) {
    this.bytes = bytes;
    this.frame = frame;
    // A new frame is empty, and reading it before it is filled would cost an extra page fault.
    if (frame === NO_FRAME) this.reset();
  }

  /** Re-reads the header after `bytes` has been filled with another page. */
  reset(): void {
    const { bytes } = this;
    this.referenced = true;
    this.isIndexed = false;
    this.searches = 0;
    this.#routed = 0;
    this.#separators = undefined;
    this.checksum = getU32(bytes, 0);
    this.id = getU32(bytes, 4);
    this.level = bytes[9]!;
    this.count = getU16(bytes, 10);
    this.prefixLength = getU16(bytes, 12);
    this.contentEnd = getU16(bytes, 14);
    this.entries = getU48(bytes, 16);
    this.hasOverflow = (bytes[22]! & 1) === 1;
  }

  /** Validates the structure of a page whose checksum matched. Returns the defect, if any. */
  fault(): string | undefined {
    const { bytes, count, prefixLength, contentEnd } = this;
    const slotsStart = bytes.length - count * SLOT_BYTES;
    if (bytes[8] !== TREE_PAGE) return 'not a tree page';
    if (contentEnd > slotsStart || PAGE_HEADER_BYTES + prefixLength > contentEnd) {
      return 'prefix, cells and slots overlap';
    }
    let end = PAGE_HEADER_BYTES + prefixLength;
    for (let index = 0; index < count; index += 1) {
      if (this.cellStart(index) < end) return `cell ${index} overlaps the previous cell`;
      end = this.cellStart(index) + 1;
      this.readCell(index);
      if (this.valueStart < this.keyStart) return `cell ${index} has a value longer than the cell`;
      if (this.level > 0 && this.tag !== CHILD_BYTES) {
        return `cell ${index} is not a child reference`;
      }
    }
    return undefined;
  }

  /** Returns the offset of cell `index`, or the end of the last cell for `index === count`. */
  cellStart(index: number): number {
    if (index === this.count) return this.contentEnd;
    const at = this.bytes.length - SLOT_BYTES * (index + 1);
    return this.bytes[at]! | (this.bytes[at + 1]! << 8);
  }

  /**
   * Decodes cell `index` into `tag`, `keyStart`, `valueStart` (the suffix's end) and `valueEnd`.
   */
  readCell(index: number): void {
    const start = this.cellStart(index);
    const end = this.cellStart(index + 1);
    const { bytes } = this;
    const first = bytes[start]!;
    let tag = first;
    let keyStart = start + 1;
    if (first >= 0x80) {
      tag = (first & 0x7f) | (bytes[keyStart]! << 7);
      keyStart += 1;
    }
    this.tag = tag;
    this.keyStart = keyStart;
    this.valueEnd = end;
    this.valueStart = end - (tag === OVERFLOW ? OVERFLOW_BYTES : tag);
  }

  /** Returns a copy of the full key of cell `index`. */
  key(index: number): Uint8Array {
    this.readCell(index);
    const { bytes, prefixLength, keyStart, valueStart } = this;
    const key = new Uint8Array(prefixLength + valueStart - keyStart);
    for (let i = 0; i < prefixLength; i += 1) key[i] = bytes[PAGE_HEADER_BYTES + i]!;
    for (let i = keyStart; i < valueStart; i += 1) key[prefixLength + i - keyStart] = bytes[i]!;
    return key;
  }

  /**
   * Binary search for `key[start, end)` from cell `low` on. On a hit, decodes the cell and returns
   * its index. On a miss, returns the bitwise complement of the insertion point.
   */
  search(key: Uint8Array, start: number, end: number, low = 0): number {
    const order = this.comparePrefix(key, start, end);
    if (order !== 0) return order < 0 ? ~low : ~this.count;
    return this.searchSuffix(key, start + this.prefixLength, end, low, this.count);
  }

  /** 0 if `key[start, end)` begins with the page's prefix, or else its order relative to all cells. */
  comparePrefix(key: Uint8Array, start: number, end: number): number {
    const { bytes, prefixLength } = this;
    const shared = Math.min(prefixLength, end - start);
    for (let i = 0; i < shared; i += 1) {
      const difference = key[start + i]! - bytes[PAGE_HEADER_BYTES + i]!;
      if (difference !== 0) return difference;
    }
    return shared - prefixLength;
  }

  /** Like `search`, for the suffix `key[from, end)` among the cells `[low, high)`. */
  searchSuffix(key: Uint8Array, from: number, end: number, low: number, high: number): number {
    let left = low;
    let right = high;
    while (left < right) {
      const middle = (left + right) >>> 1;
      const order = this.#compareSuffix(middle, key, from, end);
      if (order === 0) return middle;
      if (order < 0) left = middle + 1;
      else right = middle;
    }
    return ~left;
  }

  /** Decodes cell `index`, and compares its key suffix with the suffix `key[start, end)`. */
  #compareSuffix(index: number, key: Uint8Array, start: number, end: number): number {
    this.readCell(index);
    const { bytes, keyStart, valueStart } = this;
    const length = end - start;
    const common = Math.min(length, valueStart - keyStart);
    for (let i = 0; i < common; i += 1) {
      const difference = bytes[keyStart + i]! - key[start + i]!;
      if (difference !== 0) return difference;
    }
    return valueStart - keyStart - length;
  }

  /** Returns the index of the child whose range contains `key[start, end)`. */
  childFor(key: Uint8Array, start: number, end: number): number {
    const found = this.search(key, start, end);
    if (found >= 0) return found;
    return found === -1 ? 0 : ~found - 1;
  }

  /** Like `childFor`, for readers. A branch that serves many of them gets a faster index. */
  route(key: Uint8Array): number {
    if (this.#separators === undefined) {
      this.#routed += 1;
      if (this.#routed > this.count && this.count > 2) this.#separators = new Separators(this);
    }
    const index = this.#separators?.childFor(key) ?? -1;
    return index < 0 ? this.childFor(key, 0, key.length) : index;
  }

  childPage(index: number): number {
    return getU32(this.bytes, this.cellStart(index + 1) - CHILD_BYTES);
  }

  childChecksum(index: number): number {
    return getU32(this.bytes, this.cellStart(index + 1) - CHILD_BYTES + 4);
  }

  /** Counts the entries under children before `index`, or under all for `index === count`. */
  entriesBefore(index: number): number {
    if (index === this.count) return this.entries;
    const both = getU48(this.bytes, this.cellStart(index + 1) - CHILD_BYTES + 8);
    return Math.floor(both / 2);
  }

  /** Child `index`, if it is linked. */
  linkedChild(index: number): Page | undefined {
    return this.#children?.[index];
  }

  /**
   * Points directly at a verified child (pointer swizzling). Both pages must be cached. A child
   * that several versions of a branch share is linked to the last one that loaded it.
   */
  link(index: number, child: Page): void {
    child.#unlinkFromParent();
    child.#parent = this;
    child.#indexInParent = index;
    this.#children ??= new Array<Page | undefined>(this.count);
    this.#children[index] = child;
  }

  /** The frame of child `index` if point reads can search it there, or else `NO_FRAME`. */
  childFrame(index: number): number {
    return this.#childFrames === undefined ? NO_FRAME : this.#childFrames[index]!;
  }

  /** Lets point reads reach this indexed leaf by its frame, for as long as it stays linked. */
  linkFrame(): void {
    const parent = this.#parent;
    if (parent === undefined) return;
    parent.#childFrames ??= new Int32Array(parent.count).fill(NO_FRAME);
    parent.#childFrames[this.#indexInParent] = this.frame;
  }

  /** Removes all links to and from a page that leaves the cache. */
  unlink(): void {
    this.#unlinkFromParent();
    if (this.#children === undefined) return;
    for (const child of this.#children) if (child !== undefined) child.#parent = undefined;
    this.#children = undefined;
    this.#childFrames = undefined;
  }

  #unlinkFromParent(): void {
    const parent = this.#parent;
    if (parent === undefined) return;
    parent.#children![this.#indexInParent] = undefined;
    if (parent.#childFrames !== undefined) parent.#childFrames[this.#indexInParent] = NO_FRAME;
    this.#parent = undefined;
  }

  child(index: number): TreeReference {
    const entries = this.entriesBefore(index + 1) - this.entriesBefore(index);
    return {
      page: this.childPage(index),
      checksum: this.childChecksum(index),
      level: this.level - 1,
      entries,
      hasOverflow: this.childHasOverflow(index),
    };
  }

  childHasOverflow(index: number): boolean {
    return (this.bytes[this.cellStart(index + 1) - CHILD_BYTES + 8]! & 1) === 1;
  }
}
