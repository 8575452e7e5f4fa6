/**
 * Pending puts and deletes over a reader. Reads see them, and `operations` returns them as one
 * batch. The reader is never modified, and size limits are the caller's to check.
 *
 * Cost: one map entry per changed key. The first range read sorts the changed keys; later ones cost
 * only the changes within their bounds.
 */
import { argument, byteString, bytes, callable, show } from '@ds/internal';
import { compareBytes } from './bytes.ts';
import { KeyOrder } from './key-order.ts';
import type { Bounds, DeleteRange, Entry, Operation, Reader } from './key-value-store.ts';
import type { Transaction } from './transaction.ts';
import { checkBounds } from './validate.ts';

interface Change {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

type Undo = readonly [text: string, former: Change | undefined];

/** Shared and never mutated. Allocation would dominate the cost of a set without writes. */
const NO_CHANGES = new Map<string, Change>();
const NO_UNDO: Undo[] = [];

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
  #order: KeyOrder | undefined;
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
    const changes = this.#changesWithin(unlimited);
    const stored = this.#reader.range(unlimited);
    const entries = changes.length === 0 ? stored : this.#merge(stored, changes, bounds.reverse);
    for (const entry of entries) {
      yield entry;
      left -= 1;
      if (left === 0) return;
    }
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
    if (this.#undo === undefined) {
      this.#changes = NO_CHANGES;
      this.#order = undefined;
      return;
    }
    for (const [text, former] of this.#undo.reverse()) {
      if (former === undefined) {
        this.#order?.remove(this.#changes.get(text)!.key);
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
    if (former === undefined) this.#order?.add(key);
    this.#undo?.push([text, former]);
    this.#changes.set(text, { key, value });
  }

  #changeOf(key: Uint8Array): Change | undefined {
    return this.#changes.size === 0 ? undefined : this.#changes.get(byteString(key));
  }

  #changesWithin(bounds: Bounds): Change[] {
    if (this.#changes.size === 0) return [];
    this.#order ??= new KeyOrder(Array.from(this.#changes.values(), ({ key }) => key));
    return this.#order.within(bounds).map((key) => this.#changeOf(key)!);
  }

  /** Merges two sequences of the same order. A change replaces a stored entry with its key. */
  *#merge(stored: Iterable<Entry>, changes: readonly Change[], reverse = false): Iterable<Entry> {
    const order = reverse ? -1 : 1;
    let at = 0;
    for (const entry of stored) {
      let isReplaced = false;
      for (; at < changes.length && !isReplaced; at += 1) {
        const { key, value } = changes[at]!;
        const distance = order * compareBytes(key, entry.key);
        if (distance > 0) break;
        isReplaced = distance === 0;
        if (value !== undefined) yield { key: this.#copy(key), value: this.#copy(value) };
      }
      if (!isReplaced) yield entry;
    }
    for (const { key, value } of changes.slice(at)) {
      if (value !== undefined) yield { key: this.#copy(key), value: this.#copy(value) };
    }
  }
}
