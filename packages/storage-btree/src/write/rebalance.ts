/**
 * Page splitting and merging: redistributes the cells of adjacent old pages, with their changes,
 * over new pages.
 *
 * A page that still fits and is full enough is rewritten alone. Otherwise siblings are added until
 * the cells fill the new pages well and evenly. Splitting one page into two leaves both half full,
 * whereas splitting three into four leaves them three quarters full. Pages at the right edge are
 * packed full, because an append is usually followed by more appends.
 *
 * Invariants: cells arrive in key order; every written page fits and has at least one cell.
 * Cost: linear in the cells moved. Runs with an unchanged prefix are copied in one operation.
 * Source: B*-trees, Knuth vol. 3, 6.2.4.
 */

import { setU32 } from '@ds/storage/internal';
import { setU48 } from '../pages/numbers.ts';
import { CHILD_BYTES, PAGE_HEADER_BYTES, type Page, SLOT_BYTES } from '../pages/page.ts';
import { type EncodedPage, encodePage } from '../pages/page-encoder.ts';
import type { PageWriter } from '../pages/page-writer.ts';
import {
  copyKey,
  run,
  type Segment,
  sharedWith,
  single,
  uncompressedBytes,
} from '../pages/segment.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import type { LeafPacker } from './leaf-packer.ts';

/** A new page and the lower bound of its keys. */
export interface NewChild {
  readonly key: Uint8Array;
  readonly tree: TreeReference;
}

/** Fill factor for pages that may receive inserts later, that is, all but the right edge. */
const LOOSE_FILL = 0.9;
/** Buffered cells, in pages, above which `spill` starts writing. */
const MAX_PAGES_HELD = 8;

export class PageRebalancer {
  readonly #writer: PageWriter;
  readonly #level: number;
  readonly #capacity: number;
  #segments: Segment[] = [];
  #count = 0;
  /**
   * The size of the buffered cells with whole keys: before prefix compression, and without slots.
   */
  #wholeBytes = 0;
  /** The key of the first buffered cell, in the first `#firstLength` bytes. */
  #firstKey = new Uint8Array(64);
  #firstLength = 0;
  #lower: Uint8Array = new Uint8Array(0);
  #children: NewChild[] = [];
  /** The last key of the previous new page, used to compute the next separator. */
  #lastKey = new Uint8Array(64);
  #lastLength = 0;
  /** Whether to cache the new pages: true for branches, and if a replaced page was cached. */
  keep = false;

  constructor(writer: PageWriter, level: number) {
    this.#writer = writer;
    this.#level = level;
    this.#capacity = writer.pageBytes - PAGE_HEADER_BYTES;
  }

  begin(lower: Uint8Array): void {
    this.#lower = lower;
    this.#children = [];
    this.keep = this.#level > 0;
  }

  /** Pages written since `begin`. */
  get written(): number {
    return this.#children.length;
  }

  /** The fractional number of pages that the buffered cells need, given their common prefix. */
  get pages(): number {
    if (this.#count === 0) return 0;
    const prefix = this.#sharedPrefix();
    return this.#bytesWith(prefix) / (this.#capacity - prefix);
  }

  addRun(page: Page, from: number, to: number): void {
    if (from >= to) return;
    let first = from;
    if (this.#count === 0) {
      const segment = run(page, from, from + 1);
      this.#setFirst(segment);
      if (this.#level > 0 && this.#children.length === 0) {
        // The first child inherits the lower bound, and thus the key range of removed left
        // siblings.
        const child = page.child(from);
        this.#add(childSegment(this.#lower, child));
        this.#setFirst(this.#segments[0]!);
        first += 1;
        if (first === to) return;
      }
    }
    this.#add(run(page, first, to));
  }

  addCell(cell: Segment): void {
    this.#add(cell);
    if (this.#count === 1) this.#setFirst(cell);
  }

  addChild({ key, tree }: NewChild): void {
    const isFirst = this.#count === 0 && this.#children.length === 0;
    this.addCell(childSegment(isFirst ? this.#lower : key, tree));
  }

  /** Writes pages early if the buffered cells exceed `MAX_PAGES_HELD`. */
  spill(isAtEnd: boolean): void {
    if (this.#wholeBytes < MAX_PAGES_HELD * this.#capacity) return;
    const fill = isAtEnd ? 1 : LOOSE_FILL;
    while (this.pages > MAX_PAGES_HELD / 2) this.#writePage(this.#capacity * fill);
  }

  /**
   * At the right edge, writes the pages that are too full to take `cell` as well. Returns whether
   * buffered cells remain, whose page `cell` should then join.
   */
  makeRoomFor(cell: Segment): boolean {
    const cellBytes = uncompressedBytes(cell, 0, 1) + SLOT_BYTES;
    while (this.#count > 0) {
      const prefix = sharedWith(this.#firstKey, this.#firstLength, cell, 0);
      if (this.#bytesWith(prefix) + cellBytes <= this.#capacity) return true;
      this.#writePage(this.#capacity);
    }
    return false;
  }

  /** Writes the leaf that `packer` has filled. No cells may be buffered. */
  writePacked(packer: LeafPacker): void {
    this.#setFirst(packer.cell(0));
    const { id, bytes } = this.#writer.begin();
    packer.encode(bytes);
    const encoded = { entries: packer.count, hasOverflow: false };
    this.#finishPage(id, bytes, encoded, packer.cell(packer.count - 1));
  }

  /** Writes all buffered cells and returns the pages created since `begin`. */
  finish(isAtEnd: boolean): NewChild[] {
    while (this.#count > 0) {
      const { pages } = this;
      const share = isAtEnd || pages <= 1 ? 1 : pages / Math.ceil(pages);
      this.#writePage(this.#capacity * share);
    }
    return this.#children;
  }

  #add(segment: Segment): void {
    this.#segments.push(segment);
    this.#count += segment.to - segment.from;
    this.#wholeBytes += uncompressedBytes(segment, segment.from, segment.to);
  }

  #setFirst(segment: Segment): void {
    this.#firstKey = roomFor(this.#firstKey, segment);
    this.#firstLength = copyKey(segment, segment.from, this.#firstKey);
  }

  /** The keys are sorted, so all share the prefix that the first and the last one share. */
  #sharedPrefix(): number {
    const last = this.#segments[this.#segments.length - 1]!;
    return sharedWith(this.#firstKey, this.#firstLength, last, last.to - 1);
  }

  /** The size of the buffered cells and their slots, with `prefix` bytes removed from each key. */
  #bytesWith(prefix: number): number {
    return this.#wholeBytes + this.#count * (SLOT_BYTES - prefix);
  }

  /** Writes one page from the first buffered cells, filling it to about `target` bytes. */
  #writePage(target: number): void {
    const { taken, prefix } = this.#takeFirst(target);
    const { id, bytes } = this.#writer.begin();
    const encoded = encodePage(bytes, this.#level, taken, this.#firstKey, prefix);
    this.#finishPage(id, bytes, encoded, taken[taken.length - 1]!);
    if (this.#count > 0) this.#setFirst(this.#segments[0]!);
  }

  /** Records an encoded page, whose last cell is in `last`, as a child for the level above. */
  #finishPage(id: number, bytes: Uint8Array, encoded: EncodedPage, last: Segment): void {
    const { entries, hasOverflow } = encoded;
    const key = this.#separator();
    const checksum = this.#writer.finish(id, bytes, this.keep);
    const level = this.#level;
    this.#children.push({ key, tree: { page: id, checksum, level, entries, hasOverflow } });
    this.#lastKey = roomFor(this.#lastKey, last);
    this.#lastLength = copyKey(last, last.to - 1, this.#lastKey);
  }

  /** Returns the next page's lower bound. For leaves it is the shortest distinguishing prefix. */
  #separator(): Uint8Array {
    if (this.#children.length === 0) return this.#lower;
    const length = this.#level === 0 ? this.#sharedWithLast() + 1 : this.#firstLength;
    return this.#firstKey.slice(0, length);
  }

  #sharedWithLast(): number {
    const limit = Math.min(this.#firstLength, this.#lastLength);
    let shared = 0;
    while (shared < limit && this.#firstKey[shared] === this.#lastKey[shared]) shared += 1;
    return shared;
  }

  /**
   * Removes the cells for one page from the buffer. `prefix` is the length that their keys share.
   */
  #takeFirst(target: number): { taken: Segment[]; prefix: number } {
    const all = this.#sharedPrefix();
    if (this.#bytesWith(all) <= Math.min(target, this.#capacity - all)) {
      const taken = this.#segments;
      this.#segments = [];
      this.#count = 0;
      this.#wholeBytes = 0;
      return { taken, prefix: all };
    }
    return this.#takePart(target, all);
  }

  /**
   * The leading segments that stay below `target` bytes even if their keys share only `minPrefix`
   * bytes. They need no comparison of keys.
   */
  #surelyFitting(
    target: number,
    minPrefix: number,
  ): { used: number; count: number; whole: number } {
    const segments = this.#segments;
    let used = 0;
    let count = 0;
    let whole = 0;
    for (; used < segments.length; used += 1) {
      const segment = segments[used]!;
      const wholeThen = whole + uncompressedBytes(segment, segment.from, segment.to);
      const countThen = count + segment.to - segment.from;
      if (wholeThen + countThen * (SLOT_BYTES - minPrefix) + minPrefix >= target) break;
      whole = wholeThen;
      count = countThen;
    }
    return { used, count, whole };
  }

  /**
   * `#takeFirst` for a buffer that exceeds `target`. The totals are of what it has taken so far:
   * `used` segments, with `count` cells of `whole` bytes before prefix compression.
   */
  #takePart(target: number, minPrefix: number): { taken: Segment[]; prefix: number } {
    let { used, count, whole } = this.#surelyFitting(target, minPrefix);
    const taken = this.#segments.slice(0, used);
    const last = taken.at(-1);
    let prefix = this.#firstLength;
    if (last !== undefined) prefix = sharedWith(this.#firstKey, prefix, last, last.to - 1);
    /**
     * Adds cells [`from`, `to`) to the running totals if the page then stays within `limit` bytes.
     */
    const fits = (segment: Segment, from: number, to: number, limit: number): boolean => {
      const shared = Math.min(
        prefix,
        sharedWith(this.#firstKey, this.#firstLength, segment, to - 1),
      );
      const wholeThen = whole + uncompressedBytes(segment, from, to);
      const countThen = count + to - from;
      if (wholeThen + countThen * (SLOT_BYTES - shared) + shared > limit) return false;
      prefix = shared;
      whole = wholeThen;
      count = countThen;
      return true;
    };
    const full = (): boolean => whole + count * (SLOT_BYTES - prefix) + prefix >= target;
    while (used < this.#segments.length) {
      const segment = this.#segments[used]!;
      const { page, from, to } = segment;
      if (count > 0 && full()) break;
      // A segment without a page is a single cell. It cannot be split, so it may exceed the target.
      if (fits(segment, from, to, page === undefined ? this.#capacity : target)) {
        taken.push(segment);
        used += 1;
        continue;
      }
      if (page === undefined) break;
      // Splits a run of an old page: takes its cells one by one, and leaves the rest in the buffer.
      let end = from;
      while (end < to && (count === 0 || !full()) && fits(segment, end, end + 1, this.#capacity)) {
        end += 1;
      }
      if (end > from) taken.push(run(page, from, end));
      if (end === to) used += 1;
      else this.#segments[used] = run(page, end, to);
      if (end < to) break;
    }
    this.#segments.splice(0, used);
    this.#count -= count;
    this.#wholeBytes -= whole;
    return { taken, prefix };
  }
}

function roomFor(buffer: Uint8Array, { page, keyStart, keyEnd }: Segment): Uint8Array<ArrayBuffer> {
  // A page-sized buffer fits any key.
  const needed = page === undefined ? keyEnd - keyStart : page.bytes.length;
  const current = buffer as Uint8Array<ArrayBuffer>;
  return needed <= current.length ? current : new Uint8Array(needed);
}

/**
 * A branch cell. Its value is the child's page id (u32), its checksum (u32), and the entry count of
 * its subtree (u48), shifted to leave the lowest bit for whether that has overflow values.
 */
function childSegment(key: Uint8Array, tree: TreeReference): Segment {
  const value = new Uint8Array(CHILD_BYTES);
  setU32(value, 0, tree.page);
  setU32(value, 4, tree.checksum);
  // In the encoded page, this count becomes the total of the earlier children (pages/page.ts).
  setU48(value, 8, tree.entries * 2 + (tree.hasOverflow ? 1 : 0));
  return single(key, 0, key.length, CHILD_BYTES, value, 0, CHILD_BYTES);
}
