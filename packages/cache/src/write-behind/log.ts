/**
 * Write-ahead log of a write-behind queue, in a key-value store. It preserves acknowledged changes
 * across a crash.
 *
 * Each change is one record (see docs/format.md). A record is deleted once its change is written or
 * superseded by a later change to the same key.
 *
 * A crash cannot resurrect an older value, because the store persists batches in order: if the
 * deletion of a record is durable, so are the deletions of all earlier records of its key.
 */
import { deepCopy, sharedByCopies } from '@ds/internal';
import { CacheError } from '../errors.ts';
import type { Queued } from './queue.ts';

/** The subset of `KeyValueStore` from `@ds/storage` that the log uses. */
export interface ChangeStore {
  /** Iterates over the entries with a prefix, in key order. */
  range(bounds: { readonly prefix: Uint8Array }): Iterable<{
    readonly key: Uint8Array;
    readonly value: Uint8Array;
  }>;
  /** Applies a batch atomically. */
  write(
    batch: readonly (
      | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
      | { readonly type: 'delete'; readonly key: Uint8Array }
    )[],
    options?: {
      /** Whether the batch must survive a power failure before the promise resolves. */
      readonly durable?: boolean;
    },
  ): Promise<void>;
}

/** The magic bytes "wb" and the format version. */
const HEADER = Uint8Array.of(0x77, 0x62, 1);
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
/** Names of the open logs in each store. Two logs with one name would overwrite each other. */
const open = /* @__PURE__ */ sharedByCopies(
  'cache/write-behind-logs',
  () => new WeakMap<ChangeStore, Set<string>>(),
);
const ID_BYTES = 8;
const MOST_NAME_BYTES = 255;

export class ChangeLog<K, V> {
  readonly #store: ChangeStore;
  readonly #name: string;
  readonly #prefix: Uint8Array;
  /** Ids of obsolete records, in order. They are deleted in one batch. */
  #outdated: number[] = [];

  constructor(store: ChangeStore, name: string) {
    const text = new TextEncoder().encode(name);
    if (text.length > MOST_NAME_BYTES) {
      throw new RangeError(`the queue's name is too long: ${name}`);
    }
    const names = open.get(store) ?? new Set();
    if (names.has(name)) {
      throw new TypeError(`the queue '${name}' is open already; close it, or choose another name`);
    }
    open.set(store, names.add(name));
    this.#store = store;
    this.#name = name;
    // The length byte ensures that no log's prefix is a prefix of another's.
    this.#prefix = Uint8Array.of(text.length, ...text);
  }

  /** Releases the name. */
  close(): void {
    open.get(this.#store)?.delete(this.#name);
  }

  /** Yields, in order, the acknowledged changes that may not have been written. */
  *read(): Generator<Queued<K, V>, void, undefined> {
    for (const { key, value } of this.#store.range({ prefix: this.#prefix })) {
      const id = new DataView(key.buffer, key.byteOffset + this.#prefix.length).getBigUint64(0);
      if (!HEADER.every((byte, index) => value[index] === byte)) {
        const message = `record ${id} of the queue '${this.#name}' has an unknown format: open it with the version that wrote it`;
        throw new CacheError('CACHE_FORMAT', message);
      }
      const [changed, now] = JSON.parse(decoder.decode(value.subarray(HEADER.length)));
      yield { id: Number(id), key: changed, value: now, written: deepCopy(now) };
    }
  }

  /** Resolves when the change is durable. */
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

  /** Marks the records of these changes as obsolete. */
  outdate(changes: Iterable<Queued<K, V>>): void {
    for (const { id } of changes) this.#outdated.push(id);
  }

  /**
   * Deletes obsolete records. Calls must not overlap. The deletion need not be durable: a record
   * that reappears after a crash only causes a duplicate write.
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
