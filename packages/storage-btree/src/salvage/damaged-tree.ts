/**
 * Reads the intact entries of a damaged tree in key order, and records the ranges that it lacks.
 *
 * | Damaged           | Reported range                         | Entries kept in that range |
 * |-------------------|----------------------------------------|----------------------------|
 * | an overflow value | its key                                | none                       |
 * | a leaf            | the keys between its intact neighbours | none                       |
 * | a branch          | the same                               | those of its intact leaves |
 *
 * The bounds are keys of entries, because a branch's separators are shortened and mean nothing to the
 * user.
 */

import type { Entry } from '@ds/storage';
import { compareBytes, ifReadable, type LostRange, lossOf } from '@ds/storage/internal';
import { ofLevel } from '../pages/node-cursor.ts';
import { readOverflow } from '../pages/overflow.ts';
import { OVERFLOW, type Page } from '../pages/page.ts';
import type { Pager } from '../pages/pager.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import type { Meta } from '../persistence/meta.ts';
import { type FoundLeaf, findLeaves } from './leaf-search.ts';

/** A subtree holds the keys from `lower` up to, but excluding, `upper`. */
interface Span {
  readonly lower: Uint8Array;
  readonly upper: Uint8Array | undefined;
}

interface Cell {
  readonly key: Uint8Array;
  readonly leaf: Page;
  readonly index: number;
}

export class DamagedTree {
  /** Complete once `entries` is exhausted. */
  readonly lost: LostRange[] = [];
  /** Whether `searchAllPages` would have read further leaves. */
  hasSkippedLeaves = false;
  readonly #searchAllPages: boolean;
  readonly #pager: Pager;
  readonly #meta: Meta;
  /** The losses since `#lastKey`, which the next key will bound. */
  readonly #unbounded: LostRange[] = [];
  #lastKey: Uint8Array | undefined;
  /** Searched for at the first damaged branch. */
  #leaves: readonly FoundLeaf[] | undefined;

  /** `pager` must have no cache, so that it never reuses the memory of a loaded page. */
  constructor(pager: Pager, meta: Meta, { searchAllPages }: { searchAllPages: boolean }) {
    this.#searchAllPages = searchAllPages;
    this.#pager = pager;
    this.#meta = meta;
  }

  *entries(): Generator<Entry, void> {
    const { root } = this.#meta;
    if (root.page !== 0) yield* this.#visit(root, { lower: new Uint8Array(0), upper: undefined });
    this.#endLossesAt(undefined);
  }

  *#visit(tree: TreeReference, span: Span): Generator<Entry, void> {
    const pager = this.#pager;
    let page: Page;
    try {
      page = ofLevel(tree.level, pager.load(tree.page, tree.checksum), pager);
    } catch (error) {
      yield* this.#bypass(tree, span, lossOf(error, pager.file.path));
      return;
    }

    if (page.level === 0) {
      yield* this.#entriesOf(page);
      return;
    }
    for (let index = 0; index < page.count; index += 1) {
      const upper = index + 1 < page.count ? page.key(index + 1) : span.upper;
      yield* this.#visit(page.child(index), { lower: page.key(index), upper });
    }
  }

  /**
   * Reads the leaves below a damaged page. Their range is reported even if all are found, because
   * only the checksum in a parent can show that a leaf is not outdated by a lost write.
   */
  *#bypass(tree: TreeReference, span: Span, loss: LostRange): Generator<Entry, void> {
    const gte = this.#lastKey;
    const intact = tree.level === 0 ? [] : this.#leavesWithin(span);
    const leaves = intact.filter(({ isDoubtful }) => this.#searchAllPages || !isDoubtful);
    this.hasSkippedLeaves ||= leaves.length < intact.length;

    let found = 0;
    for (const { key, leaf, index } of this.#cellsOf(leaves)) {
      // Pages carry no version, so of several values for a key, the first readable one is kept.
      if (this.#lastKey !== undefined && compareBytes(key, this.#lastKey) <= 0) continue;
      const value = this.#valueOf(leaf, index, key);
      if (value === undefined) continue;
      this.#endLossesAt(key);
      this.#lastKey = key;
      found += 1;
      yield { key, value };
    }

    const outcome = leaves.some(({ isDoubtful }) => isDoubtful)
      ? `it had ${tree.entries} entries, and ${found} were found in pages that may be outdated`
      : `${found} of its ${tree.entries} entries were found`;
    this.#unbounded.push({ ...loss, gte, reason: `${loss.reason}; ${outcome}` });
  }

  /** Merges leaves in key order. An outdated leaf may overlap many others, and must not hide them. */
  *#cellsOf(leaves: readonly FoundLeaf[]): Generator<Cell, void> {
    const pending: Cell[] = [];
    for (const { tree, firstKey } of leaves) {
      const overlap = pending.findIndex(({ key }) => compareBytes(key, firstKey) >= 0);
      yield* pending.splice(0, overlap < 0 ? pending.length : overlap);

      const leaf = ifReadable(() => this.#pager.load(tree.page, tree.checksum));
      if (leaf === undefined) continue;
      for (let index = 0; index < leaf.count; index += 1) {
        pending.push({ key: leaf.key(index), leaf, index });
      }
      pending.sort((a, b) => compareBytes(a.key, b.key));
    }
    yield* pending;
  }

  #leavesWithin({ lower, upper }: Span): FoundLeaf[] {
    this.#leaves ??= findLeaves(this.#pager, this.#meta);
    return this.#leaves.filter(
      ({ firstKey, lastKey }) =>
        compareBytes(firstKey, lower) >= 0 &&
        (upper === undefined || compareBytes(lastKey, upper) < 0),
    );
  }

  *#entriesOf(leaf: Page): Generator<Entry, void> {
    this.#endLossesAt(leaf.key(0));
    for (let index = 0; index < leaf.count; index += 1) {
      const key = leaf.key(index);
      const value = this.#valueOf(leaf, index, key);
      this.#lastKey = key;
      if (value !== undefined) yield { key, value };
    }
  }

  #valueOf(leaf: Page, index: number, key: Uint8Array): Uint8Array | undefined {
    leaf.readCell(index);
    if (leaf.tag !== OVERFLOW) return leaf.bytes.subarray(leaf.valueStart, leaf.valueEnd);
    try {
      return readOverflow(leaf.bytes, leaf.valueStart, this.#pager);
    } catch (error) {
      this.lost.push({ ...lossOf(error, this.#pager.file.path), gte: key, lte: key });
      return undefined;
    }
  }

  #endLossesAt(lte: Uint8Array | undefined): void {
    for (const loss of this.#unbounded.splice(0)) this.lost.push({ ...loss, lte });
  }
}
