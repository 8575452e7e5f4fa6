/**
 * Bidirectional cursor over the entries of one tree.
 *
 * The key is assembled in the cursor's own buffer and is valid until it moves. The value stays in
 * its pinned page. The previous leaf stays pinned too, because a merging cursor advances this one
 * before its caller has read the previous entry. Overflow values are read on demand. Cost per step:
 * one copy of the key suffix.
 */
import { type Cursor, copyOf, type EntrySpans, viewOf } from '@ds/storage/internal';
import { NodeCursor, release } from '../pages/node-cursor.ts';
import { readOverflow } from '../pages/overflow.ts';
import { OVERFLOW, PAGE_HEADER_BYTES, type Page } from '../pages/page.ts';
import type { Pager } from '../pages/pager.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import type { EntryCursor } from './view.ts';

export class TreeCursor implements Cursor, EntryCursor {
  /** Tree entries have sequence 0, so every memtable entry shadows them. */
  readonly sequence = 0;
  readonly newest = 0;
  readonly isTombstone = false;
  readonly keyStart = 0;
  valid = false;
  keyBytes: Uint8Array = new Uint8Array(64);
  keyEnd = 0;
  readonly #tree: TreeReference;
  readonly #pager: Pager;
  readonly #nodes: NodeCursor;
  #leaf: Page | undefined;
  #leafBefore: Page | undefined;
  #index = 0;
  #tag = 0;
  #valueStart = 0;
  #valueEnd = 0;
  /** The current entry's overflow value, once it has been read. */
  #overflowValue: Uint8Array | undefined;

  constructor(tree: TreeReference, pager: Pager) {
    this.#tree = tree;
    this.#pager = pager;
    this.#nodes = new NodeCursor(pager, tree, 0);
  }

  get spans(): EntrySpans {
    return this;
  }

  first(): void {
    if (this.#isEmpty()) return;
    this.#nodes.first();
    this.#enter(0);
  }

  last(): void {
    if (this.#isEmpty()) return;
    this.#nodes.last();
    this.#enterLast();
  }

  /** Moves to the first entry with a key >= `key`. */
  seek(key: Uint8Array): void {
    if (this.#isEmpty()) return;
    this.#nodes.route(key);
    const leaf = this.#load();
    const found = this.#pager.searchLeaf(leaf, key);
    const index = found < 0 ? ~found : found;
    if (index < leaf.count) this.#enter(index);
    else if (this.#nodes.next()) this.#enter(0);
    else this.valid = false;
  }

  /** Moves to the last entry with a key < `key`. */
  seekBefore(key: Uint8Array): void {
    if (this.#isEmpty()) return;
    this.#nodes.route(key);
    const leaf = this.#load();
    const found = this.#pager.searchLeaf(leaf, key);
    const index = found < 0 ? ~found : found;
    if (index > 0) this.#enter(index - 1);
    else if (this.#nodes.previous()) this.#enterLast();
    else this.valid = false;
  }

  next(): void {
    if (this.#index + 1 < this.#leaf!.count) this.#show(this.#index + 1);
    else if (this.#nodes.next()) this.#enter(0);
    else this.valid = false;
  }

  previous(): void {
    if (this.#index > 0) this.#show(this.#index - 1);
    else if (this.#nodes.previous()) this.#enterLast();
    else this.valid = false;
  }

  /** Returns a copy of the key. */
  key(): Uint8Array {
    return copyOf(this.keyBytes, 0, this.keyEnd);
  }

  /** Returns a view of the key, valid until the cursor moves. */
  keyView(): Uint8Array {
    return viewOf(this.keyBytes, 0, this.keyEnd);
  }

  /** Returns a copy of the value. */
  value(): Uint8Array {
    if (this.#tag === OVERFLOW) return this.#overflow();
    return copyOf(this.#leaf!.bytes, this.#valueStart, this.#valueEnd);
  }

  /** Returns a view of the value in its page, which must not be modified. */
  valueView(): Uint8Array {
    if (this.#tag === OVERFLOW) return this.#overflow();
    return viewOf(this.#leaf!.bytes, this.#valueStart, this.#valueEnd);
  }

  get valueBytes(): Uint8Array {
    return this.#tag === OVERFLOW ? this.#overflow() : this.#leaf!.bytes;
  }

  get valueStart(): number {
    return this.#tag === OVERFLOW ? 0 : this.#valueStart;
  }

  get valueEnd(): number {
    return this.#tag === OVERFLOW ? this.#overflow().length : this.#valueEnd;
  }

  release(): void {
    this.#nodes.release();
    if (this.#leafBefore !== undefined) release(this.#leafBefore);
    if (this.#leaf !== undefined) release(this.#leaf);
    this.#leafBefore = undefined;
    this.#leaf = undefined;
    this.valid = false;
  }

  #overflow(): Uint8Array {
    this.#overflowValue ??= readOverflow(this.#leaf!.bytes, this.#valueStart, this.#pager);
    return this.#overflowValue;
  }

  #isEmpty(): boolean {
    this.valid = false;
    return this.#tree.page === 0;
  }

  #load(): Page {
    const leaf = this.#nodes.load();
    if (leaf === this.#leaf) release(leaf);
    else {
      if (this.#leafBefore !== undefined) release(this.#leafBefore);
      this.#leafBefore = this.#leaf;
      this.#leaf = leaf;
    }
    return leaf;
  }

  #enterLast(): void {
    this.#enter(this.#load().count - 1);
  }

  #enter(index: number): void {
    const { bytes, prefixLength } = this.#load();
    if (this.keyBytes.length < prefixLength) this.keyBytes = new Uint8Array(2 * prefixLength);
    const { keyBytes } = this;
    for (let i = 0; i < prefixLength; i += 1) keyBytes[i] = bytes[PAGE_HEADER_BYTES + i]!;
    this.#show(index);
  }

  /** The buffer starts small, because allocating one for the longest key would slow a short scan. */
  #growKey(length: number): void {
    const grown = new Uint8Array(2 * length);
    grown.set(this.keyBytes);
    this.keyBytes = grown;
  }

  #show(index: number): void {
    const leaf = this.#leaf!;
    leaf.readCell(index);
    const { bytes, keyStart, valueStart, prefixLength } = leaf;
    const moved = prefixLength - keyStart;
    if (this.keyBytes.length < valueStart + moved) this.#growKey(valueStart + moved);
    const { keyBytes } = this;
    for (let i = keyStart; i < valueStart; i += 1) keyBytes[i + moved] = bytes[i]!;
    this.keyEnd = valueStart + moved;
    this.#tag = leaf.tag;
    this.#overflowValue = undefined;
    this.#valueStart = valueStart;
    this.#valueEnd = leaf.valueEnd;
    this.#index = index;
    this.valid = true;
  }
}
