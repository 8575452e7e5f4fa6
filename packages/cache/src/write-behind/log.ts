/**
 * The changes of a queue in a key-value store, so that a crash loses none that was acknowledged.
 *
 * Each change is one record; docs/format.md draws it. A record goes when its change was written, or
 * when a later change of the same key has taken its place.
 *
 * Why no older value comes back after a crash: batches reach the disk in the order in which they
 * were written. So a record that has gone for good took all earlier records of its key along.
 */
import { deepCopy } from '@ds/internal';
import { CacheError } from '../errors.ts';
import type { Queued } from './queue.ts';

/** The part of a `KeyValueStore` of `@ds/storage` that is needed. */
export interface ChangeStore {
  range(bounds: { readonly prefix: Uint8Array }): Iterable<{
    readonly key: Uint8Array;
    readonly value: Uint8Array;
  }>;
  write(
    batch: readonly (
      | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
      | { readonly type: 'delete'; readonly key: Uint8Array }
    )[],
    options?: { readonly durable?: boolean },
  ): Promise<void>;
}

/** "wb", and the version. */
const HEADER = Uint8Array.of(0x77, 0x62, 1);
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
/** The names under which each store has an open log; two logs would overwrite each other. */
const open = new WeakMap<ChangeStore, Set<string>>();
const ID_BYTES = 8;
const MOST_NAME_BYTES = 255;

export class ChangeLog<K, V> {
  readonly #store: ChangeStore;
  readonly #name: string;
  readonly #prefix: Uint8Array;
  /** Records that are not needed any more; they go in one batch, in order. */
  #outdated: number[] = [];

  constructor(store: ChangeStore, name: string) {
    const text = new TextEncoder().encode(name);
    if (text.length > MOST_NAME_BYTES)
      throw new RangeError(`the queue's name is too long: ${name}`);
    const names = open.get(store) ?? new Set();
    if (names.has(name)) {
      throw new TypeError(`the queue '${name}' is open already; close it, or choose another name`);
    }
    open.set(store, names.add(name));
    this.#store = store;
    this.#name = name;
    // With its length in front, no name's prefix begins another's.
    this.#prefix = Uint8Array.of(text.length, ...text);
  }

  /** Lets the next one have the name. */
  close(): void {
    open.get(this.#store)?.delete(this.#name);
  }

  /** What was acknowledged and is not known to be written, in order. */
  *read(): Generator<Queued<K, V>, void, undefined> {
    for (const { key, value } of this.#store.range({ prefix: this.#prefix })) {
      const id = new DataView(key.buffer, key.byteOffset + this.#prefix.length).getBigUint64(0);
      if (!HEADER.every((byte, index) => value[index] === byte)) {
        const message = `record ${id} of the queue '${this.#name}' is none that this version reads`;
        throw new CacheError('CACHE_FORMAT', message);
      }
      const [changed, now] = JSON.parse(decoder.decode(value.subarray(HEADER.length)));
      yield { id: Number(id), key: changed, value: now, written: deepCopy(now) };
    }
  }

  /** Resolves when the change would survive a power cut. */
  append({ id, key, value }: Queued<K, V>): Promise<void> {
    const change = value === undefined ? [key] : [key, value];
    const text = new TextEncoder().encode(JSON.stringify(change));
    const record = new Uint8Array(HEADER.length + text.length);
    record.set(HEADER);
    record.set(text, HEADER.length);
    return this.#store.write([{ type: 'put', key: this.#keyOf(id), value: record }], {
      durable: true,
    });
  }

  /** The changes' records are not needed any more. */
  outdate(changes: Iterable<Queued<K, V>>): void {
    for (const { id } of changes) this.#outdated.push(id);
  }

  /**
   * Removes outdated records, one call at a time. Not durable: a record that comes back after a
   * crash is only written once more.
   */
  async clean(): Promise<void> {
    const ids = this.#outdated;
    if (ids.length === 0) return;
    this.#outdated = [];
    try {
      await this.#store.write(ids.map((id) => ({ type: 'delete', key: this.#keyOf(id) })));
    } catch (error) {
      this.#outdated = [...ids, ...this.#outdated];
      throw error;
    }
  }

  #keyOf(id: number): Uint8Array {
    const key = new Uint8Array(this.#prefix.length + ID_BYTES);
    key.set(this.#prefix);
    new DataView(key.buffer).setBigUint64(this.#prefix.length, BigInt(id));
    return key;
  }
}
