/** A walk over all pages of a tree, which checks each against its parent and counts them. */
import { compareBytes } from '@ds/storage/internal';
import { overflowPages, readOverflow } from './overflow.ts';
import { OVERFLOW, Page } from './page.ts';
import type { Pager } from './pager.ts';
import type { TreeReference } from './tree-reference.ts';

/** Statistics of a verified tree. */
export interface TreeReport {
  /** The number of keys. */
  readonly entries: number;
  /** The number of leaf pages. */
  readonly leaves: number;
  /** The number of branch pages. */
  readonly branches: number;
  /** The number of overflow pages, which hold values too large for a leaf. */
  readonly outsidePages: number;
  /** The average leaf fill factor, from 0 to 1. */
  readonly leafFill: number;
}

/** The pages of `tree`, all of which it reads and checks. */
export function pagesOf(tree: TreeReference, pager: Pager): Iterable<number> {
  const walk = new Walk(pager);
  if (tree.page !== 0) Array.from(walk.visit(tree, undefined, undefined));
  return walk.seen;
}

export class Walk {
  readonly #pager: Pager;
  readonly seen: Set<number> = new Set();
  #entries = 0;
  #leaves = 0;
  #branches = 0;
  #overflowPages = 0;
  #leafBytes = 0;

  constructor(pager: Pager) {
    this.#pager = pager;
  }

  report(): TreeReport {
    const capacity = this.#leaves * this.#pager.file.pageBytes;
    return {
      entries: this.#entries,
      leaves: this.#leaves,
      branches: this.#branches,
      outsidePages: this.#overflowPages,
      leafFill: capacity === 0 ? 0 : this.#leafBytes / capacity,
    };
  }

  use(id: number): void {
    if (this.seen.has(id)) throw this.#pager.corruption(id, `page ${id} is used twice`);
    this.seen.add(id);
  }

  /**
   * Checks a subtree whose keys must be in [`lower`, `upper`). Yields the work done since the last
   * yield, in units of one lookup.
   */
  *visit(
    tree: TreeReference,
    lower: Uint8Array | undefined,
    upper: Uint8Array | undefined,
  ): Generator<number, void> {
    const pager = this.#pager;
    this.use(tree.page);
    const page = new Page(pager.read(tree.page, tree.checksum));

    this.#check(page, page.fault() === undefined, page.fault() ?? '');
    this.#check(page, page.level === tree.level, `unexpected level ${page.level}`);
    this.#check(
      page,
      page.entries === tree.entries,
      'the entry count differs from that in its parent',
    );
    this.#check(
      page,
      page.hasOverflow === tree.hasOverflow,
      'the overflow flag differs from that in its parent',
    );
    this.#check(page, page.count > 0, 'the page is empty');

    for (let index = 0; index < page.count; index += 1) {
      const key = page.key(index);
      const isAbove = lower === undefined || compareBytes(key, lower) >= 0;
      const isAfter = index === 0 || compareBytes(page.key(index - 1), key) < 0;
      const isBelow = upper === undefined || compareBytes(key, upper) < 0;
      this.#check(page, isAbove && isAfter && isBelow, `key ${index} is out of order`);
    }

    yield page.count;
    if (page.level === 0) this.#leaf(page);
    else yield* this.#branch(page, lower, upper);
  }

  *#branch(
    page: Page,
    lower: Uint8Array | undefined,
    upper: Uint8Array | undefined,
  ): Generator<number, void> {
    this.#branches += 1;
    const first = page.key(0);
    const isBound = lower === undefined ? first.length === 0 : compareBytes(first, lower) === 0;
    this.#check(page, isBound, 'the first key differs from the lower bound in its parent');
    for (let index = 0; index < page.count; index += 1) {
      const from = index === 0 ? lower : page.key(index);
      const to = index + 1 < page.count ? page.key(index + 1) : upper;
      yield* this.visit(page.child(index), from, to);
    }
  }

  #leaf(page: Page): void {
    const pager = this.#pager;
    this.#leaves += 1;
    this.#entries += page.count;
    this.#check(page, page.entries === page.count, 'the entry count differs from the cell count');
    this.#leafBytes += page.contentEnd + page.count * 2;

    let hasOverflow = false;
    for (let index = 0; index < page.count; index += 1) {
      page.readCell(index);
      if (page.tag !== OVERFLOW) continue;
      hasOverflow = true;
      const { valueStart } = page;
      const { first, count } = overflowPages(page.bytes, valueStart, page.bytes.length);
      for (let id = first; id < first + count; id += 1) this.use(id);
      this.#overflowPages += count;
      readOverflow(page.bytes, valueStart, pager);
    }
    this.#check(
      page,
      page.hasOverflow === hasOverflow,
      'the overflow flag does not match the cells',
    );
  }

  #check(page: Page, isRight: boolean, reason: string): void {
    if (!isRight) throw this.#pager.corruption(page.id, `page ${page.id}: ${reason}`);
  }
}
