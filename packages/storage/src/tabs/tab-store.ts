/** The store that a page sees: checks and copies the arguments, and hands the call to its client. */
import { argument, callable, checkOptions, flag, show } from '@ds/internal';
import { StorageError } from '../errors.ts';
import {
  encodeBounds,
  type Key,
  type TypedBounds,
  type TypedDeleteRange,
  type TypedKeyRange,
} from '../typed/keys.ts';
import type { TypedEntry } from '../typed/reader.ts';
import type { TypedOperation, TypedWriteOptions } from '../typed/store.ts';
import type { Encoding } from '../typed/values.ts';
import { checkBounds, durableByDefault, isDurable } from '../validate.ts';
import type { StoreClient } from './client.ts';
import type { WatchEvent } from './protocol.ts';
import { copyKey, copyRange, toWireBatch } from './wire-batch.ts';

type Durability = Pick<TypedWriteOptions, 'durable'>;

interface ConnectionSettings {
  readonly encoding: Encoding;
  readonly readOnly: boolean;
  readonly durable: boolean;
}

/** The options of {@link TabStore.watch}. */
export interface TabWatchOptions {
  /**
   * Merges the batches that arrive together, or while a promise that the listener returned is
   * pending, into one event. Set it if the listener reads the whole range again.
   * @default false
   */
  readonly merge?: boolean | undefined;
}

/**
 * An ordered map that all tabs of the origin share, as `connectBtree` and `connectLsm` return it.
 * A write that has resolved is stored exactly once, and every later read in any tab sees it. The
 * writes of one connection are applied in the order of their calls. Methods copy their arguments
 * before they return, and reject instead of throwing. `V` and `K` are not checked at run time.
 */
export class TabStore<V = unknown, K extends Key = Key> implements AsyncDisposable {
  /** How the values are stored. */
  readonly encoding: Encoding;
  readonly #client: StoreClient;
  readonly #name: string;
  readonly #isReadOnly: boolean;
  readonly #isDurable: boolean;
  readonly #stopHost: (() => Promise<void>) | undefined;
  #closing: Promise<void> | undefined;

  /** @internal Use `connectBtree` or `connectLsm`. */
  constructor(
    client: StoreClient,
    name: string,
    { encoding, readOnly, durable }: ConnectionSettings,
    stopHost?: () => Promise<void>,
  ) {
    this.#client = client;
    this.#name = name;
    this.encoding = encoding;
    this.#isReadOnly = readOnly;
    this.#isDurable = durable;
    this.#stopHost = stopHost;
  }

  /** Resolves with the key's value, or `undefined`. */
  async get(key: K): Promise<V | undefined> {
    return (await this.#open().call({ type: 'get', key: copyKey(key) })) as V | undefined;
  }

  /** Resolves with whether the key has a value, which is not transferred. */
  async has(key: K): Promise<boolean> {
    return (await this.#open().call({ type: 'has', key: copyKey(key) })) as boolean;
  }

  /** Resolves with the value of each key, or `undefined`, all from the same state of the store. */
  async getMany(keys: readonly K[]): Promise<(V | undefined)[]> {
    if (!Array.isArray(keys)) {
      const message = `getMany takes an array of keys, got ${show(keys)}`;
      throw new StorageError('STORAGE_INVALID_ARGUMENT', message);
    }
    return (await this.#open().call({ type: 'getMany', keys: Array.from(keys, copyKey) })) as V[];
  }

  /**
   * Resolves with the entries within `bounds` in key order, all from the same state of the store.
   * They arrive in one message, so read a large range in pages, with `limit` and `gt`.
   */
  async range(bounds: TypedBounds = {}): Promise<TypedEntry<V, K>[]> {
    const entries = await this.#open().call({ type: 'range', bounds: copyBounds(bounds) });
    return entries as TypedEntry<V, K>[];
  }

  /** Like {@link range}, without the values. */
  async keys(bounds: TypedBounds = {}): Promise<K[]> {
    return (await this.#open().call({ type: 'keys', bounds: copyBounds(bounds) })) as K[];
  }

  /**
   * Sets a key. Resolves when that would survive a power loss or, with `durable: false`, the crash
   * of any tab.
   */
  put(key: K, value: V, options?: Durability): Promise<void> {
    return this.write([{ type: 'put', key, value }], options);
  }

  /** Deletes a key, if it is present. */
  delete(key: K, options?: Durability): Promise<void> {
    return this.write([{ type: 'delete', key }], options);
  }

  /** Deletes the keys within `range`. */
  async deleteRange(range: TypedDeleteRange, options?: Durability): Promise<void> {
    await this.write([{ ...range, type: 'deleteRange' }], options);
  }

  /** Applies a batch atomically. An invalid batch changes nothing. */
  async write(batch: readonly TypedOperation<V, K>[], options?: Durability): Promise<void> {
    const client = this.#openForWriting();
    const durable = this.#needsSync(options);
    await client.call({ type: 'write', batch: toWireBatch(this.encoding, batch), durable });
  }

  /**
   * Atomically replaces a key's value with the result of `change`, and resolves with that result.
   * `change` gets `undefined` for an absent key. It is called again whenever another tab has changed
   * the key first, so it must be synchronous and have no side effects. If it throws, nothing is
   * written. Later calls of this connection wait for the update.
   * @throws {StorageError} as {@link put} does
   * @example
   * ```ts
   * const db = await connectBtree<number>('counters');
   * const visits = await db.update('visits', (count = 0) => count + 1);
   * ```
   */
  async update(key: K, change: (value: V | undefined) => V, options?: Durability): Promise<V> {
    const client = this.#openForWriting();
    argument('update: the function', change, callable);
    const copy = copyKey(key);
    const write = { type: 'write', durable: this.#needsSync(options) } as const;
    let value!: V;
    await client.call({ ...write, batch: [], condition: { key: copy } }, (current) => {
      value = change(current.value as V | undefined);
      if (value === undefined || typeof Object(value).then === 'function') {
        const message = `update: the function must return the new value synchronously, got ${show(value)}`;
        throw new StorageError('STORAGE_INVALID_VALUE', message);
      }
      const batch = toWireBatch(this.encoding, [{ type: 'put', key: copy, value }]);
      return { ...write, batch, condition: { key: copy, stored: current.stored } };
    });
    return value;
  }

  /**
   * Calls `listener` after each later write of any tab to the keys within `range`; `{}` means all
   * keys. Returns the function that ends the watch. To miss nothing, watch first and then read.
   * @throws {StorageError} `STORAGE_INVALID_RANGE`, `STORAGE_CLOSED`, `STORAGE_CLEARED`
   */
  watch(
    range: TypedKeyRange,
    listener: (event: WatchEvent<K>) => unknown,
    options?: TabWatchOptions,
  ): () => void {
    const copy = copyBounds(range ?? null);
    if ('limit' in copy || 'reverse' in copy) {
      throw new StorageError('STORAGE_INVALID_RANGE', 'a watch takes no limit and no reverse');
    }
    argument('watch: the listener', listener, callable);
    const { merge } = checkOptions('watch', options, { merge: flag });
    return this.#open().watch(copy, listener as (event: WatchEvent) => unknown, merge);
  }

  /** Resolves once all earlier writes are durable. */
  async sync(): Promise<void> {
    await this.#open().call({ type: 'write', batch: [], durable: true });
  }

  /**
   * Waits for pending calls, syncs the store and ends this connection. Other tabs continue;
   * if there are none, the store's files are closed by then. Idempotent. A page need not call it before it unloads.
   */
  close(): Promise<void> {
    this.#closing ??= this.sync()
      .then(this.#stopHost)
      .catch((error: unknown) => {
        // Nothing is left to sync.
        if ((error as StorageError).code !== 'STORAGE_CLEARED') throw error;
      })
      .finally(() => this.#client.end(this.#closed()));
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #needsSync(options: Durability | undefined): boolean {
    return isDurable(this.#isDurable ? durableByDefault(options) : options);
  }

  #open(): StoreClient {
    if (this.#closing !== undefined) throw this.#closed();
    return this.#client;
  }

  #openForWriting(): StoreClient {
    const client = this.#open();
    if (!this.#isReadOnly) return client;
    const message = `${this.#name} is read-only; connect without readOnly to write`;
    throw new StorageError('STORAGE_READ_ONLY', message, { path: this.#name });
  }

  #closed(): StorageError {
    const path = this.#name;
    return new StorageError('STORAGE_CLOSED', `the connection to ${path} is closed`, { path });
  }
}

function copyBounds(bounds: TypedBounds): TypedBounds {
  checkBounds(encodeBounds(bounds));
  return copyRange(bounds);
}
