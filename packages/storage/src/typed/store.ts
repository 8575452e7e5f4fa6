/** The typed view of a whole store. It only translates: every guarantee is the store's own. */
import { argument, keyValueStore } from '@ds/internal';
import type {
  Entry,
  KeyValueStore,
  Operation,
  Snapshot,
  WriteOptions,
} from '../key-value-store.ts';
import {
  decodeKey,
  encodeDeleteRange,
  encodeKey,
  type Key,
  type TypedDeleteRange,
} from './keys.ts';
import { TypedReader } from './reader.ts';
import {
  decodeValue,
  type Encoding,
  encodeValue,
  encodingOf,
  type TypedOptions,
  type ValueOf,
} from './values.ts';

/** One change in a batch: a put, a delete, or the deletion of a range. */
export type TypedOperation<V = unknown, K extends Key = Key> =
  | {
      readonly type: 'put';
      /** The key to set. */
      readonly key: K;
      /** Its new value. */
      readonly value: V;
    }
  | {
      readonly type: 'delete';
      /** The key to delete. */
      readonly key: K;
    }
  | ({ readonly type: 'deleteRange' } & TypedDeleteRange);

/** A point-in-time view of a typed store. Holds resources until released. */
export class TypedSnapshot<V = unknown, K extends Key = Key>
  extends TypedReader<V, K>
  implements Disposable
{
  readonly #snapshot: Snapshot;

  /** @internal Use `snapshot` of the store. */
  constructor(snapshot: Snapshot, encoding: Encoding) {
    super(snapshot, encoding);
    this.#snapshot = snapshot;
  }

  /** Releases the snapshot; later reads throw `STORAGE_CLOSED`. Idempotent. */
  release(): void {
    this.#snapshot.release();
  }

  [Symbol.dispose](): void {
    this.release();
  }
}

/**
 * An ordered map of ordinary keys and values. Reads are synchronous. Writes reject and never
 * throw, and encode their arguments before they return, so the caller may then modify those.
 */
export class TypedStore<
    V = unknown,
    K extends Key = Key,
    Store extends KeyValueStore = KeyValueStore,
  >
  extends TypedReader<V, K>
  implements AsyncDisposable
{
  /** The store of bytes below this view, for its status, backups and maintenance. */
  readonly store: Store;
  readonly #afterClose: (() => Promise<void>) | undefined;
  #closing: Promise<void> | undefined;

  /** @internal Use `typedStore`, or an engine's opener. */
  constructor(store: Store, encoding: Encoding, afterClose?: () => Promise<void>) {
    super(store, encoding);
    this.store = store;
    this.#afterClose = afterClose;
    checkEncoding(store, encoding);
  }

  /** Sets a key. Resolves when that is visible or, with `durable`, would survive a power loss. */
  put(key: K, value: V, options?: WriteOptions): Promise<void> {
    let operation: Operation;
    try {
      operation = { type: 'put', key: encodeKey(key), value: encodeValue(this.encoding, value) };
    } catch (error) {
      return Promise.reject(error);
    }
    return this.store.write([operation], options);
  }

  /** Deletes a key, if it is present. */
  delete(key: K, options?: WriteOptions): Promise<void> {
    return this.write([{ type: 'delete', key }], options);
  }

  /** Deletes the keys within `range`. */
  async deleteRange(range: TypedDeleteRange, options?: WriteOptions): Promise<void> {
    await this.store.write([encodeDeleteRange(range)], options);
  }

  /** Applies a batch atomically. An invalid batch changes nothing. */
  write(batch: readonly TypedOperation<V, K>[], options?: WriteOptions): Promise<void> {
    try {
      // What is not a batch or an operation is left for the store to reject.
      const encoded = Array.isArray(batch) ? batch.map((each) => this.#encode(each)) : batch;
      return this.store.write(encoded as Operation[], options);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Returns a point-in-time reader, which the caller must release. Supports `using`. */
  snapshot(): TypedSnapshot<V, K> {
    return new TypedSnapshot(this.store.snapshot(), this.encoding);
  }

  /** Resolves once all earlier writes are durable. */
  sync(): Promise<void> {
    return this.store.sync();
  }

  /** Waits for pending writes, syncs them and closes the store. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.store.close().finally(this.#afterClose);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Keeps unknown fields, so that the store rejects them. */
  #encode(operation: TypedOperation<V, K>): Operation {
    switch (operation?.type) {
      case 'put': {
        const key = encodeKey(operation.key);
        return { ...operation, key, value: encodeValue(this.encoding, operation.value) };
      }
      case 'delete':
        return { ...operation, key: encodeKey(operation.key) };
      case 'deleteRange':
        return encodeDeleteRange(operation);
      default:
        return operation;
    }
  }
}

/**
 * Decodes one entry. Under a wrong encoding, `get` would otherwise miss every key of raw bytes, and
 * writes would mix two encodings. A store for which a range is expensive offers `anyEntry`.
 */
function checkEncoding(
  store: KeyValueStore & { anyEntry?(): Entry | undefined },
  encoding: Encoding,
): void {
  const [entry] = store.anyEntry ? [store.anyEntry()] : store.range({ limit: 1 });
  if (entry === undefined) return;
  decodeKey(entry.key);
  decodeValue(encoding, entry.value);
}

/**
 * Returns a typed view of any store. Closing the view closes the store.
 * @throws {StorageError} `STORAGE_WRONG_ENCODING` if the store's data has another encoding
 *
 * @example
 * ```ts
 * const users = typedStore<{ name: string }>(new MemoryStore());
 * await users.put(['user', 7], { name: 'Ada' });
 * for (const { key, value } of users.range({ prefix: ['user'] })) console.log(key, value.name);
 * ```
 */
export function typedStore<V = unknown, K extends Key = Key, E extends Encoding = 'json'>(
  store: KeyValueStore,
  options?: TypedOptions<E>,
): TypedStore<ValueOf<E, V>, K> {
  argument('typedStore: the store', store, keyValueStore('snapshot', 'sync'));
  return new TypedStore(store, encodingOf('typedStore', options));
}
