/**
 * Level's entry, key and value iterators, implemented over a {@link RangeCursor}.
 *
 * Results belong to the caller and are copied exactly once: by the store if both key and value are
 * requested, and otherwise by the iterator, from a view.
 */
import type { Entry } from '@ds/storage';
import type { Yielder } from '@ds/storage/internal';
import { AbstractIterator, AbstractKeyIterator, AbstractValueIterator } from 'abstract-level';
import { StoreLevelError } from './errors.ts';
import type { IteratorOptions } from './options.ts';
import type { RangeCursor } from './range-cursor.ts';
import { fromStoredKey, toStoredKey } from './stored-key.ts';

type EncodedEntry = [key: Uint8Array | undefined, value: Uint8Array | undefined];

/** Whether an iterator reads views, because it needs only keys or only values. */
export function readsViews({ keys = true, values = true }: IteratorOptions): boolean {
  return !(keys && values);
}

export class StoreIterator<D, K, V> extends AbstractIterator<D, K, V> {
  readonly #steps: Steps<EncodedEntry>;

  constructor(db: D, options: IteratorOptions, cursor: RangeCursor, yielder: Yielder) {
    super(db, options as object);
    this.#steps = new Steps({ cursor, yielder, signal: options.signal }, entryPicker(options));
  }

  protected _next(): Promise<EncodedEntry | undefined> {
    return this.#steps.next();
  }

  protected _nextv(size: number): Promise<EncodedEntry[]> {
    return this.#steps.take(size);
  }

  protected _seek(target: Uint8Array): void {
    this.#steps.seek(target);
  }

  protected async _close(): Promise<void> {
    this.#steps.close();
  }
}

export class StoreKeyIterator<D, K> extends AbstractKeyIterator<D, K> {
  readonly #steps: Steps<Uint8Array>;

  constructor(db: D, options: IteratorOptions, cursor: RangeCursor, yielder: Yielder) {
    super(db, options as object);
    this.#steps = new Steps({ cursor, yielder, signal: options.signal }, copyKey);
  }

  protected _next(): Promise<Uint8Array | undefined> {
    return this.#steps.next();
  }

  protected _nextv(size: number): Promise<Uint8Array[]> {
    return this.#steps.take(size);
  }

  protected _seek(target: Uint8Array): void {
    this.#steps.seek(target);
  }

  protected async _close(): Promise<void> {
    this.#steps.close();
  }
}

export class StoreValueIterator<D, K, V> extends AbstractValueIterator<D, K, V> {
  readonly #steps: Steps<Uint8Array>;

  constructor(db: D, options: IteratorOptions, cursor: RangeCursor, yielder: Yielder) {
    super(db, options as object);
    this.#steps = new Steps({ cursor, yielder, signal: options.signal }, copyValue);
  }

  protected _next(): Promise<Uint8Array | undefined> {
    return this.#steps.next();
  }

  protected _nextv(size: number): Promise<Uint8Array[]> {
    return this.#steps.take(size);
  }

  protected _seek(target: Uint8Array): void {
    this.#steps.seek(target);
  }

  protected async _close(): Promise<void> {
    this.#steps.close();
  }
}

interface StepsOptions {
  readonly cursor: RangeCursor;
  readonly yielder: Yielder;
  readonly signal: AbortSignal | null | undefined;
}

/** Iteration logic shared by the three iterators. `pick` selects the part of an entry to return. */
class Steps<T> {
  readonly #cursor: RangeCursor;
  readonly #yielder: Yielder;
  readonly #signal: AbortSignal | null | undefined;
  readonly #pick: (entry: Entry) => T;

  constructor({ cursor, yielder: pace, signal }: StepsOptions, pick: (entry: Entry) => T) {
    this.#cursor = cursor;
    this.#yielder = pace;
    this.#signal = signal;
    this.#pick = pick;
  }

  async next(): Promise<T | undefined> {
    const turn = this.#yielder.due();
    if (turn !== undefined) await turn;
    if (this.#signal != null) await this.#throwIfAborted(this.#signal);
    const entry = this.#cursor.next();
    return entry && this.#pick(entry);
  }

  async take(size: number): Promise<T[]> {
    if (this.#signal != null) await this.#throwIfAborted(this.#signal);
    const items: T[] = [];
    while (items.length < size) {
      const turn = this.#yielder.due();
      if (turn !== undefined) await turn;
      const entry = this.#cursor.next();
      if (entry === undefined) break;
      items.push(this.#pick(entry));
    }
    return items;
  }

  /**
   * Waits for one microtask, then throws if `signal` is aborted. The store's reads are synchronous,
   * so this is the only place where an abort can take effect: right after the call, or between the
   * batches of `all()`.
   */
  async #throwIfAborted(signal: AbortSignal): Promise<void> {
    await undefined;
    if (!signal.aborted) return;
    const options = { cause: signal.reason };
    throw new StoreLevelError('LEVEL_ABORTED', 'the read was aborted', options);
  }

  seek(target: Uint8Array): void {
    this.#cursor.seek(new Uint8Array(toStoredKey(target)));
  }

  close(): void {
    this.#cursor.close();
  }
}

function entryPicker(options: IteratorOptions): (entry: Entry) => EncodedEntry {
  const { keys = true, values = true } = options;
  if (keys && values) return ({ key, value }) => [fromStoredKey(key), value];
  return (entry) => [keys ? copyKey(entry) : undefined, values ? copyValue(entry) : undefined];
}

function copyKey({ key }: Entry): Uint8Array {
  return new Uint8Array(fromStoredKey(key));
}

function copyValue({ value }: Entry): Uint8Array {
  return new Uint8Array(value);
}
