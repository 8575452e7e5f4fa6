/**
 * Moves tree pages to lower page ids, so that compaction can truncate the file.
 *
 * Pages are copied without repacking. Only the fixed-size page id and checksum in each parent
 * change.
 * Cost: reads all branches, and the leaves that are above the limit or have overflow values. Writes
 * the moved pages and their ancestors.
 */

import { setU32 } from '@ds/storage/internal';
import { loadNode, release } from '../pages/node-cursor.ts';
import { overflowPages, readOverflow, writeOverflow } from '../pages/overflow.ts';
import { CHILD_BYTES, OVERFLOW, type Page } from '../pages/page.ts';
import type { PageWriter } from '../pages/page-writer.ts';
import type { Pager } from '../pages/pager.ts';
import type { TreeReference } from '../pages/tree-reference.ts';

/**
 * Moves up to about `maxPages` pages from above `limit` to free pages, and returns the new tree.
 */
export function relocate(
  tree: TreeReference,
  limit: number,
  maxPages: number,
  pager: Pager,
  writer: PageWriter,
): TreeReference {
  const moved = new Relocation(limit, maxPages, pager, writer).move(tree);
  writer.flush();
  return moved;
}

class Relocation {
  readonly #limit: number;
  readonly #pager: Pager;
  readonly #writer: PageWriter;
  /** How many more pages may be moved. */
  #left: number;

  constructor(limit: number, maxPages: number, pager: Pager, writer: PageWriter) {
    this.#limit = limit;
    this.#left = maxPages;
    this.#pager = pager;
    this.#writer = writer;
  }

  move(tree: TreeReference): TreeReference {
    const isHigh = tree.page > this.#limit;
    if (tree.page === 0 || !this.#mayMove()) return tree;
    if (tree.level === 0 && !tree.hasOverflow && !isHigh) return tree;
    const page = loadNode(this.#pager, tree.page, tree.checksum, tree.level);
    try {
      return this.#movePage(tree, page, isHigh);
    } finally {
      release(page);
    }
  }

  #movePage(tree: TreeReference, page: Page, isHigh: boolean): TreeReference {
    const changed = tree.level > 0 ? this.#moveChildren(page) : this.#moveValues(page);
    if (changed === undefined && !isHigh) return tree;
    const { space } = this.#writer;
    space.free(tree.page);
    const { id, bytes } = this.#writer.begin();
    bytes.set(changed ?? page.bytes);
    // A page stores its own id at offset 4, where the copy has put the old one.
    setU32(bytes, 4, id);
    this.#left -= 1;
    return { ...tree, page: id, checksum: this.#writer.finish(id, bytes, tree.level > 0) };
  }

  /** Relocates a branch's children. Returns its updated bytes, or `undefined` if none moved. */
  #moveChildren(page: Page): Uint8Array | undefined {
    let bytes: Uint8Array | undefined;
    for (let index = 0; index < page.count && this.#mayMove(); index += 1) {
      const child = page.child(index);
      const moved = this.move(child);
      if (moved === child) continue;
      bytes ??= page.bytes.slice();
      // The reference to the child ends its cell, and begins with the page id and the checksum.
      const at = page.cellStart(index + 1) - CHILD_BYTES;
      setU32(bytes, at, moved.page);
      setU32(bytes, at + 4, moved.checksum);
    }
    return bytes;
  }

  /**
   * Relocates a leaf's overflow values. Returns its updated bytes, or `undefined` if none moved.
   */
  #moveValues(page: Page): Uint8Array | undefined {
    let bytes: Uint8Array | undefined;
    const pager = this.#pager;
    const { space, pageBytes } = this.#writer;
    for (let index = 0; page.hasOverflow && index < page.count && this.#mayMove(); index += 1) {
      page.readCell(index);
      if (page.tag !== OVERFLOW) continue;
      const { valueStart } = page;
      const { first, count } = overflowPages(page.bytes, valueStart, pageBytes);
      if (first + count - 1 <= this.#limit || !space.hasRunBelow(first, count)) continue;
      const value = readOverflow(page.bytes, valueStart, pager);
      bytes ??= page.bytes.slice();
      bytes.set(writeOverflow(value, this.#writer), valueStart);
      space.free(first, count);
      this.#left -= count;
    }
    return bytes;
  }

  #mayMove(): boolean {
    return this.#left > 0 && this.#writer.space.hasRunBelow(this.#limit + 1, 1);
  }
}
