/**
 * Restricts reads and writes to the keys with one prefix, so that named trees can share a B+tree.
 *
 * Cost: one copy of each key passed in, and none for keys returned. A count needs two rank queries.
 */
import {
  type Batch,
  type Bounds,
  checkKey,
  type Entry,
  type EntryRange,
  type KeyRange,
  type Limits,
  type Operation,
} from '@ds/storage';
import { checkBounds, checkKeys, halfOpen } from '@ds/storage/internal';
import type { BtreeReader } from '../read/view-reader.ts';

export class Prefix {
  readonly bytes: Uint8Array;
  /** The smallest key greater than all keys with the prefix. */
  readonly end: Uint8Array;

  /** `bytes` must contain a byte below 255. */
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    let length = bytes.length;
    while (bytes[length - 1] === 255) length -= 1;
    this.end = bytes.slice(0, length);
    this.end[length - 1]! += 1;
  }

  /** Prepends the prefix to `key`. */
  before(key: Uint8Array): Uint8Array {
    const { bytes } = this;
    const whole = new Uint8Array(bytes.length + key.length);
    whole.set(bytes);
    whole.set(key, bytes.length);
    return whole;
  }

  /** Translates a range to half-open bounds in the shared tree. */
  range(range: KeyRange): { readonly gte: Uint8Array; readonly lt: Uint8Array } {
    const { lower, upper } = halfOpen(range);
    return {
      gte: lower ? this.before(lower) : this.bytes,
      lt: upper ? this.before(upper) : this.end,
    };
  }

  bounds({ reverse, limit, views, ...range }: Bounds): Bounds {
    return { ...this.range(range), reverse, limit, views };
  }

  batch(batch: Batch): Operation[] {
    return batch.map((operation): Operation => {
      return operation.type === 'deleteRange'
        ? { type: 'deleteRange', ...this.range(operation) }
        : { ...operation, key: this.before(operation.key) };
    });
  }

  entry({ key, value }: Entry): Entry {
    return { key: key.subarray(this.bytes.length), value };
  }
}

export class PrefixedReader implements BtreeReader {
  readonly #reader: BtreeReader;
  readonly #prefix: Prefix;
  /** Limits for unprefixed keys. */
  readonly #limits: Limits;
  readonly #check: () => void;

  /** `check` throws if the handle is closed. `reader` itself checks whether the store is closed. */
  constructor(reader: BtreeReader, prefix: Prefix, limits: Limits, check: () => void) {
    this.#reader = reader;
    this.#prefix = prefix;
    this.#limits = limits;
    this.#check = check;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#check();
    checkKey(key, this.#limits);
    return this.#reader.get(this.#prefix.before(key));
  }

  has(key: Uint8Array): boolean {
    this.#check();
    checkKey(key, this.#limits);
    return this.#reader.has(this.#prefix.before(key));
  }

  getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    this.#check();
    checkKeys(keys, this.#limits);
    return this.#reader.getMany(keys.map((key) => this.#prefix.before(key)));
  }

  range(bounds: Bounds = {}): EntryRange {
    this.#check();
    checkBounds(bounds);
    const prefix = this.#prefix;
    const check = this.#check;
    const range = this.#reader.range(prefix.bounds(bounds));
    return {
      [Symbol.iterator]: () => {
        this.#check();
        return new StrippedIterator(range[Symbol.iterator](), prefix, this.#check);
      },
      [Symbol.asyncIterator]: async function* () {
        check();
        for await (const entry of range) {
          yield prefix.entry(entry);
          check();
        }
      },
    };
  }

  countRange(bounds: Bounds = {}): number {
    this.#check();
    checkBounds(bounds);
    return this.#reader.countRange(this.#prefix.bounds(bounds));
  }

  rank(key: Uint8Array): number {
    this.#check();
    checkKey(key, this.#limits);
    return this.countRange({ lt: key });
  }

  at(position: number): Entry | undefined {
    if (!(position >= 0 && position < this.countRange())) return undefined;
    const before = this.#reader.countRange({ lt: this.#prefix.bytes });
    const entry = this.#reader.at(before + position);
    return entry && this.#prefix.entry(entry);
  }
}

class StrippedIterator implements IterableIterator<Entry> {
  readonly #entries: Iterator<Entry>;
  readonly #prefix: Prefix;
  readonly #check: () => void;

  constructor(entries: Iterator<Entry>, prefix: Prefix, check: () => void) {
    this.#entries = entries;
    this.#prefix = prefix;
    this.#check = check;
  }

  [Symbol.iterator](): IterableIterator<Entry> {
    return this;
  }

  next(): IteratorResult<Entry> {
    this.#check();
    const result = this.#entries.next();
    return result.done ? result : { done: false, value: this.#prefix.entry(result.value) };
  }

  return(): IteratorResult<Entry> {
    this.#entries.return?.();
    return { done: true, value: undefined };
  }
}
