/**
 * One left-to-right pass that applies sorted changes to a tree level, visiting each page at most
 * once. It returns the page replacements for the level above.
 *
 * Cost: the modified pages, plus a few siblings used for rebalancing.
 */

import { isDamage } from '@ds/storage/internal';
import { NodeCursor } from '../pages/node-cursor.ts';
import type { Page } from '../pages/page.ts';
import type { PageWriter } from '../pages/page-writer.ts';
import type { Pager } from '../pages/pager.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import { type NewChild, PageRebalancer } from './rebalance.ts';

/** A run of adjacent old pages, and the new pages that replace it. */
export interface Replacement {
  /** The lower key bound of the first old page. */
  readonly lower: Uint8Array;
  /** The number of old pages. */
  readonly replaced: number;
  readonly children: readonly NewChild[];
}

/** A page below this fill factor is merged with its right sibling. */
const MIN_FILL = 0.5;
/** Average fill factor at which no more siblings are added. It drops with each page included. */
const TARGET_FILL = 0.92;
const FILL_DECAY_PER_PAGE = 0.06;

export abstract class LevelPass {
  protected readonly cursor: NodeCursor;
  protected readonly rebalancer: PageRebalancer;
  protected readonly writer: PageWriter;
  /** Set when the current page's remaining changes are left for the next pass. */
  protected isInterrupted = false;
  /** Old pages whose cells the rebalancer still references. */
  readonly #taken: Page[] = [];
  /** The current page, if it has been read to see whether it is intact. */
  #sibling: ReturnType<Pager['take']> | undefined;

  constructor(writer: PageWriter, tree: TreeReference, level: number) {
    this.writer = writer;
    this.cursor = new NodeCursor(writer.pager, tree, level);
    this.rebalancer = new PageRebalancer(writer, level);
  }

  /** Runs until no changes remain, `maxPages` have been touched, or the pass is interrupted. */
  run(maxPages: number): Replacement[] {
    const result: Replacement[] = [];
    let touched = 0;
    while (!this.isInterrupted && this.hasWork() && touched < maxPages) {
      this.seekWork();
      const replacement = this.#replaceSome(maxPages - touched);
      for (const page of this.#taken.splice(0)) this.writer.pager.recycle(page);
      touched += replacement.replaced + replacement.children.length;
      result.push(replacement);
    }
    this.cursor.release();
    return result;
  }

  protected abstract hasWork(): boolean;
  /** Whether the next change has a key below `upper`. */
  protected abstract hasWorkBefore(upper: Uint8Array | undefined): boolean;
  /** Moves the cursor to the page of the next change. */
  protected abstract seekWork(): void;
  /**
   * Feeds the current page and its changes to the rebalancer. Returns `true` if the next page must
   * be included too.
   */
  protected abstract takePage(upper: Uint8Array | undefined): boolean;

  /** Loads the current page and frees it for replacement. */
  protected takeOld(): Page {
    const { page: id, checksum } = this.cursor;
    const { page, wasCached } = this.#sibling ?? this.writer.pager.take(id, checksum);
    this.#sibling = undefined;
    // The pages that replace a cached one are cached too.
    if (wasCached) this.rebalancer.keep = true;
    this.writer.space.free(id);
    this.#taken.push(page);
    return page;
  }

  /**
   * Replaces the current page, and following siblings while they have changes or improve the fill.
   */
  #replaceSome(maxPages: number): Replacement {
    const { cursor, rebalancer } = this;
    const lower = cursor.lower();
    rebalancer.begin(lower);
    let replaced = 0;
    for (;;) {
      const upper = cursor.upper();
      const needsNext = this.takePage(upper);
      replaced += 1;
      // Only the last page of a level has no upper bound.
      const isAtEnd = upper === undefined;
      if (needsNext && !isAtEnd) cursor.next();
      else if (isAtEnd || !this.#includesNext(replaced, maxPages)) {
        return { lower, replaced, children: rebalancer.finish(isAtEnd) };
      }
      rebalancer.spill(false);
    }
  }

  /** Moves to the next sibling, and returns whether to replace it in the same run. */
  #includesNext(replaced: number, maxPages: number): boolean {
    if (this.isInterrupted) return false;
    const { cursor } = this;
    try {
      cursor.next();
      const hasWork = this.hasWorkBefore(cursor.upper());
      if (this.#isWellFilled(replaced)) {
        // The fill needs no sibling, so include it only if it must be rewritten anyway.
        return hasWork && replaced + this.rebalancer.written < maxPages;
      }
      // A sibling that only improves the fill is read now, while it can still be left out if
      // damaged.
      if (!hasWork) this.#sibling = this.writer.pager.take(cursor.page, cursor.checksum);
      return true;
    } catch (error) {
      // A damaged page must not fail a write to its neighbour, which stays underfull instead.
      if (isDamage(error)) return false;
      throw error;
    }
  }

  /**
   * Whether the buffered cells fill their new pages well enough without those of another sibling.
   */
  #isWellFilled(replaced: number): boolean {
    const { pages } = this.rebalancer;
    if (pages === 0) return true;
    // `pages` is fractional: cells for 2.4 pages are spread over 3, and fill each to 0.8.
    const fill = pages / Math.ceil(pages);
    if (pages <= 1 && fill >= MIN_FILL) return true;
    return fill >= TARGET_FILL - FILL_DECAY_PER_PAGE * replaced;
  }
}
