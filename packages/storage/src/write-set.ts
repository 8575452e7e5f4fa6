/**
 * Pending puts and deletes over a reader. Reads see them, and `operations` returns them as one
 * batch. The reader is never modified, and size limits are the caller's to check.
 *
 * Cost: one map entry per changed key. The first range read sorts the changed keys; later ones cost
 * only the changes that they pass, so a short read of a wide range is cheap.
 */
import { argument, byteString, bytes, callable, SortedKeys, show } from '@ds/internal';
import { compareBytes } from './bytes.ts';
import { halfOpen } from './key-range.ts';
import type { Bounds, DeleteRange, Entry, Operation, Reader } from './key-value-store.ts';
import type { Transaction } from './transaction.ts';
import { checkBounds } from './validate.ts';

interface Change {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/**
 * A range read in progress. It fetches the write set's pending changes a page at a time, and sees
 * them as they were when the read began.
 */
interface OpenRange {
  /** The keys that it has yet to fetch; undefined once it has all. */
  unread: { lower: string; upper: string | undefined } | undefined;
  readonly reverse: boolean;
  page: Change[];
  position: number;
  /** The former changes of the keys that were written since its start. */
  formers: Map<string, Change | undefined> | undefined;
}

type Undo = readonly [text: string, former: Change | undefined];

/** Shared and never mutated. Allocation would dominate the cost of a set without writes. */
const NO_CHANGES = new Map<string, Change>();
const NO_UNDO: Undo[] = [];
const FIRST_PAGE_CHANGES = 4;

/** Not `slice`, which does not copy a Node `Buffer`. */
const newBuffer = (source: Uint8Array): Uint8Array => new Uint8Array(source);

/**
 * Buffers puts and deletes over a store, a snapshot or another write set. Reads see the pending
 * writes merged over the reader. It never modifies the reader, and checks no size limits.
 *
 * @example
 * ```ts
 * const writes = new WriteSet(store);
 * writes.put(key, value);
 * writes.get(key); // the pending value
 * await store.write(writes.operations());
 * ```
 */
export class WriteSet implements Transaction {
  readonly #reader: Reader;
  readonly #copy: (source: Uint8Array) => Uint8Array;
  #changes = NO_CHANGES;
  /** Sorted keys of `#changes`. Built on the first range read, since most sets have none. */
  #order: SortedKeys | undefined;
  /** The range reads that have yet to fetch some changes. */
  #openRanges: Set<OpenRange> | undefined;
  /** Undo log since the savepoint; undefined without a savepoint. */
  #undo: Undo[] | undefined;

  /** @param copy copies pending keys and values on input and output, for example into a pool */
  constructor(reader: Reader, copy: (source: Uint8Array) => Uint8Array = newBuffer) {
    if (typeof reader?.get !== 'function' || typeof reader.range !== 'function') {
      throw new TypeError(`WriteSet: the reader must have get and range, got ${show(reader)}`);
    }
    this.#reader = reader;
    argument('WriteSet: copy', copy, callable);
    this.#copy = copy;
  }

  /** The number of keys with a pending put or delete. */
  get size(): number {
    return this.#changes.size;
  }

  /** Whether `key` has a pending put or delete. */
  has(key: Uint8Array): boolean {
    return this.#changeOf(argument('has: the key', key, bytes)) !== undefined;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const change = this.#changeOf(argument('get: the key', key, bytes));
    return change === undefined ? this.#reader.get(key) : change.value && this.#copy(change.value);
  }

  /** Iterates once over the entries as of the start of the loop, regardless of later writes. */
  *range(bounds: Bounds = {}): Iterable<Entry> {
    checkBounds(bounds);
    // Pending deletes hide stored entries, so the reader must not apply the limit.
    const { limit = Number.POSITIVE_INFINITY, ...unlimited } = bounds;
    let left = limit;
    if (left === 0) return;

    const changes = this.#open(unlimited);
    let atLimit: Entry | undefined;
    try {
      const stored = this.#reader.range(unlimited);
      for (const entry of changes ? this.#merge(stored, changes) : stored) {
        left -= 1;
        if (left === 0) {
          const { key, value } = entry;
          atLimit = bounds.views ? { key: this.#copy(key), value: this.#copy(value) } : entry;
          break;
        }
        yield entry;
      }
    } finally {
      if (changes) this.#openRanges?.delete(changes);
    }

    // Yielded after the reader's scan has ended, because the caller may never ask for another.
    if (atLimit !== undefined) yield atLimit;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    argument('put: the key', key, bytes);
    argument('put: the value', value, bytes);
    this.#record(this.#copy(key), this.#copy(value));
  }

  delete(key: Uint8Array): void {
    this.#record(this.#copy(argument('delete: the key', key, bytes)), undefined);
  }

  /** Like `put`, or `delete` if `value` is undefined, but takes ownership instead of copying. */
  set(key: Uint8Array, value: Uint8Array | undefined): void {
    argument('set: the key', key, bytes);
    if (value !== undefined) argument('set: the value', value, bytes);
    this.#record(key, value);
  }

  /** Marks the state that `rollBack` restores. Replaces the previous savepoint. */
  savepoint(): void {
    this.#undo = NO_UNDO;
  }

  /** Discards the changes since the savepoint, or all changes if there is none. */
  rollBack(): void {
    for (const range of this.#openRanges ?? []) this.#fetch(range, Number.POSITIVE_INFINITY);
    if (this.#undo === undefined) {
      this.#changes = NO_CHANGES;
      this.#order = undefined;
      return;
    }
    for (const [text, former] of this.#undo.reverse()) {
      if (former === undefined) {
        this.#order?.delete(text);
        this.#changes.delete(text);
      } else this.#changes.set(text, former);
    }
    this.#undo = NO_UNDO;
  }

  /** The last change of each key, in order of first write. The buffers must not be modified. */
  operations(): Exclude<Operation, DeleteRange>[] {
    const operations: Exclude<Operation, DeleteRange>[] = [];
    for (const { key, value } of this.#changes.values()) {
      operations.push(value === undefined ? { type: 'delete', key } : { type: 'put', key, value });
    }
    return operations;
  }

  #record(key: Uint8Array, value: Uint8Array | undefined): void {
    if (this.#changes === NO_CHANGES) this.#changes = new Map();
    if (this.#undo === NO_UNDO) this.#undo = [];
    const text = byteString(key);
    const former = this.#changes.get(text);
    if (former === undefined) this.#order?.add(text);
    if (this.#openRanges !== undefined) this.#preserve(text, former);
    this.#undo?.push([text, former]);
    this.#changes.set(text, { key, value });
  }

  #changeOf(key: Uint8Array): Change | undefined {
    return this.#changes.size === 0 ? undefined : this.#changes.get(byteString(key));
  }

  #preserve(text: string, former: Change | undefined): void {
    for (const range of this.#openRanges!) {
      range.formers ??= new Map();
      if (!range.formers.has(text)) range.formers.set(text, former);
    }
  }

  /** Undefined if no change is within `bounds`. */
  #open(bounds: Bounds): OpenRange | undefined {
    if (this.#changes.size === 0) return undefined;
    this.#order ??= new SortedKeys(this.#changes.keys());
    const { lower, upper } = halfOpen(bounds);
    const unread = { lower: lower ? byteString(lower) : '', upper: upper && byteString(upper) };
    const reverse = bounds.reverse === true;
    const range: OpenRange = { unread, reverse, page: [], position: 0, formers: undefined };
    this.#fetch(range, FIRST_PAGE_CHANGES);
    if (range.unread) this.#openRanges = (this.#openRanges ?? new Set()).add(range);
    return range.page.length > 0 ? range : undefined;
  }

  /** Adds up to `count` changes to the page of `range`. */
  #fetch(range: OpenRange, count: number): void {
    const { unread: span, reverse, page, formers } = range;
    const end = page.length + count;
    for (const text of this.#order!.within({ span: span!, reverse })) {
      const change = formers?.has(text) ? formers.get(text) : this.#changes.get(text);
      if (change === undefined || page.push(change) < end) continue;
      if (reverse) span!.upper = text;
      else span!.lower = `${text}\0`;
      return;
    }
    range.unread = undefined;
    this.#openRanges?.delete(range);
  }

  /** The next change of `range`. Each page is twice as long as the one before. */
  #next(range: OpenRange): Change | undefined {
    const { length } = range.page;
    if (range.position === length && range.unread) {
      range.page = [];
      range.position = 0;
      this.#fetch(range, 2 * length);
    }
    return range.page[range.position++];
  }

  /**
   * Merges the stored entries with the pending changes, both in the scan's order. If both have a
   * key, the change wins.
   */
  *#merge(stored: Iterable<Entry>, changes: OpenRange): Iterable<Entry> {
    const order = changes.reverse ? -1 : 1;
    let change = this.#next(changes);
    for (const entry of stored) {
      let isReplaced = false;
      for (; change !== undefined && !isReplaced; change = this.#next(changes)) {
        const { key, value } = change;
        const distance = order * compareBytes(key, entry.key);
        if (distance > 0) break;
        isReplaced = distance === 0;
        if (value !== undefined) yield { key: this.#copy(key), value: this.#copy(value) };
      }
      if (!isReplaced) yield entry;
    }
    for (; change !== undefined; change = this.#next(changes)) {
      const { key, value } = change;
      if (value !== undefined) yield { key: this.#copy(key), value: this.#copy(value) };
    }
  }
}
