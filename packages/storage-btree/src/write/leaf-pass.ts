/** Merges puts, deletes and range deletions into the leaf level. */
import { compareBytes } from '@ds/storage/internal';
import { freeOverflow, writeOverflow } from '../pages/overflow.ts';
import { OVERFLOW, OVERFLOW_BYTES, type Page, pageLimits, tagBytes } from '../pages/page.ts';
import type { PageWriter } from '../pages/page-writer.ts';
import { type Segment, single } from '../pages/segment.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import type { Changes } from './changes.ts';
import { LeafPacker } from './leaf-packer.ts';
import { LevelPass } from './level-pass.ts';

/** Maximum inserts at one leaf before the slice ends, which bounds the time between yields. */
const MAX_INSERTS_PER_PAGE = 8192;
/** The same for the deletions at all leaves, because each leaf of an index has hundreds of entries. */
const MAX_DELETIONS = 8192;

export class LeafPass extends LevelPass {
  readonly #changes: Changes;
  readonly #maxCellBytes: number;
  #deletions = 0;

  constructor(writer: PageWriter, tree: TreeReference, changes: Changes) {
    super(writer, tree, 0);
    this.#changes = changes;
    this.#maxCellBytes = pageLimits(writer.pageBytes).maxCellBytes;
  }

  protected override hasWork(): boolean {
    return !this.#changes.isDone;
  }

  protected override hasWorkBefore(upper: Uint8Array | undefined): boolean {
    return this.#changes.hasRangeBefore(upper) || this.#changes.hasPointBefore(upper);
  }

  protected override seekWork(): void {
    this.cursor.seek(this.#changes.nextKey());
  }

  protected override takePage(upper: Uint8Array | undefined): boolean {
    // Page 0 is the root of an empty tree.
    if (this.cursor.page === 0) this.#appendOnly();
    else if (this.#canDropUnread(upper)) {
      this.writer.space.free(this.cursor.page);
      this.#changes.rangeDoneUpTo(upper);
    } else this.#merge(this.takeOld(), upper);
    return false;
  }

  /** Fast path for an empty tree, which has no cells to merge or delete. */
  #appendOnly(): void {
    const changes = this.#changes;
    const { cursor } = changes;
    this.#append(MAX_INSERTS_PER_PAGE);
    this.isInterrupted = cursor.valid;
    // The remaining puts are newer than the ranges, so retire the ranges before the next put. A
    // later slice would otherwise delete the entries just added.
    const next = cursor.valid ? changes.nextPoint() : undefined;
    while (changes.hasRangeBefore(next)) changes.rangeDoneUpTo(next);
  }

  /**
   * Whether the leaf can be freed unread: a range covers it, with no point change or overflow
   * value.
   */
  #canDropUnread(upper: Uint8Array | undefined): boolean {
    const changes = this.#changes;
    if (!changes.hasRangeBefore(upper) || this.cursor.hasOverflow) return false;
    const { gte, lt } = changes.range!;
    if (compareBytes(gte, this.cursor.lower()) > 0) return false;
    if (upper === undefined || compareBytes(lt, upper) < 0) return false;
    return !changes.hasPointBefore(upper);
  }

  #merge(page: Page, upper: Uint8Array | undefined): void {
    const changes = this.#changes;
    const { cursor } = changes;
    const isLast = upper === undefined;
    let at = 0;
    let added = 0;

    while (added < MAX_INSERTS_PER_PAGE && this.#deletions < MAX_DELETIONS) {
      if (changes.hasRangeBefore(upper)) {
        at = this.#deleteRange(page, at, upper);
        continue;
      }
      if (!changes.hasPointBefore(upper)) break;

      // Keys after the end of the tree need no search, as in a sequential load.
      if (isLast && at === page.count && changes.range === undefined) {
        added += this.#append(MAX_INSERTS_PER_PAGE - added);
        break;
      }

      // Keep the cells before the changed key, and replace its own.
      const found =
        at === page.count ? ~at : page.search(cursor.bytes, cursor.keyStart, cursor.keyEnd, at);
      // For an absent key, a search returns the bitwise complement of its insertion index.
      const index = found < 0 ? ~found : found;
      this.rebalancer.addRun(page, at, index);
      at = index;
      if (found >= 0) {
        this.#drop(page, index, index + 1);
        at += 1;
      }
      if (cursor.isTombstone) this.#deletions += 1;
      added += this.#put(isLast && at === page.count);
      cursor.next();
    }

    this.isInterrupted = added >= MAX_INSERTS_PER_PAGE || this.#deletions >= MAX_DELETIONS;
    this.rebalancer.addRun(page, at, page.count);
  }

  /**
   * Adds puts after the last key of the tree, until none remain or at least `limit` were added, and
   * returns their number. Once the rebalancer has completed its page, the packer fills the next ones.
   */
  #append(limit: number): number {
    const { rebalancer } = this;
    const { cursor } = this.#changes;
    let packer: LeafPacker | undefined;
    let added = 0;
    while (cursor.valid && added < limit) {
      const cell = cursor.isTombstone ? undefined : this.#inlineCell();
      if (cell === undefined || rebalancer.makeRoomFor(cell)) {
        added += this.#put(true);
        cursor.next();
        continue;
      }
      packer ??= new LeafPacker(cursor, this.writer.pageBytes);
      added += this.#pack(packer, limit - added);
    }
    return added;
  }

  /** Writes full leaves, and leaves the entries of a partial one to the rebalancer. */
  #pack(packer: LeafPacker, limit: number): number {
    let added = 0;
    while (packer.gather()) {
      this.rebalancer.writePacked(packer);
      added += packer.count;
      if (added >= limit) return added;
    }
    for (let i = 0; i < packer.count; i += 1) this.rebalancer.addCell(packer.cell(i));
    return added + packer.count;
  }

  /**
   * Drops the cells that the current range covers and inserts the newer puts within it. Returns the
   * index of the first cell after the range.
   */
  #deleteRange(page: Page, start: number, upper: Uint8Array | undefined): number {
    const changes = this.#changes;
    const { gte, lt } = changes.range!;
    const first = insertionIndex(page, gte, start);
    this.rebalancer.addRun(page, start, first);
    const isOver = upper === undefined || compareBytes(lt, upper) <= 0;
    const end = isOver ? insertionIndex(page, lt, first) : page.count;
    this.#drop(page, first, end);
    const bound = isOver ? lt : upper;
    for (; changes.hasPointBefore(bound); changes.cursor.next()) this.#put(false);
    changes.rangeDoneUpTo(bound);
    return end;
  }

  /** Frees the overflow pages of the removed cells [`from`, `to`). */
  #drop(page: Page, from: number, to: number): void {
    if (!page.hasOverflow) return;
    for (let index = from; index < to; index += 1) {
      page.readCell(index);
      if (page.tag !== OVERFLOW) continue;
      freeOverflow(page.bytes, page.valueStart, this.writer.pageBytes, this.writer.space);
    }
  }

  /** Adds the cursor's entry unless it is a tombstone. Returns the number added, 0 or 1. */
  #put(isAtEnd: boolean): number {
    const { cursor } = this.#changes;
    if (cursor.isTombstone) return 0;
    this.rebalancer.addCell(this.#inlineCell() ?? this.#overflowCell());
    this.rebalancer.spill(isAtEnd);
    return 1;
  }

  /** The cursor's entry as a cell, or `undefined` if its value needs overflow pages. */
  #inlineCell(): Segment | undefined {
    const { bytes, keyStart, keyEnd, valueEnd } = this.#changes.cursor;
    const length = valueEnd - keyEnd;
    if (tagBytes(length) + valueEnd - keyStart > this.#maxCellBytes) return undefined;
    return single(bytes, keyStart, keyEnd, length, bytes, keyEnd, valueEnd);
  }

  /** Writes the cursor's value to overflow pages, and returns the cell that references them. */
  #overflowCell(): Segment {
    const { bytes, keyStart, keyEnd, valueEnd } = this.#changes.cursor;
    const reference = writeOverflow(bytes.subarray(keyEnd, valueEnd), this.writer);
    return single(bytes, keyStart, keyEnd, OVERFLOW, reference, 0, OVERFLOW_BYTES);
  }
}

function insertionIndex(page: Page, key: Uint8Array, from: number): number {
  const found = page.search(key, 0, key.length, from);
  return found < 0 ? ~found : found;
}
