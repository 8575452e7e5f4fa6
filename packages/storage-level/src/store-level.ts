/**
 * An abstract-level database over any `KeyValueStore`.
 *
 * abstract-level implements encodings, sublevels, hooks, events and deferred open. This file
 * implements its private API: the underscore methods, which receive encoded bytes.
 *
 * ```text
 *  your code, or a module of the Level ecosystem
 *       │  put, get, batch, iterator, sublevel, ...
 *  abstract-level     encodings, sublevel prefixes, hooks, events, deferred open
 *       │  encoded bytes
 *  StoreLevel         put, del, batch, clear ──► one write(batch, { durable })
 *       │             get, has, getMany      ──► store or snapshot
 *       │             iterators ─► RangeCursor ──► ranges over one snapshot
 *  KeyValueStore      MemoryStore, the LSM tree, yours
 * ```
 *
 * Invariants: the database closes the store only if it opened it; each write is one atomic `write`
 * of the store; each iterator reads one snapshot; every error has a Level code.
 *
 * Overhead over the store: encodings, and abstract-level's promises (none for `getSync`).
 *
 * Source: abstract-level 3, "Private API for implementors".
 */

import { systemClock } from '@ds/clock';
import { anything, byteStore, checkOptions } from '@ds/internal';
import type {
  Bounds,
  KeyValueStore,
  Operation,
  Reader,
  TypedView,
  WriteOptions,
} from '@ds/storage';
import { Yielder } from '@ds/storage/internal';
import {
  type AbstractBatchOperation,
  type AbstractBatchOptions,
  type AbstractChainedBatch,
  type AbstractClearOptions,
  type AbstractDelOptions,
  AbstractLevel,
  type AbstractOpenOptions,
  type AbstractPutOptions,
  AbstractSnapshot,
} from 'abstract-level';
import { approximateSize } from './approximate-size.ts';
import { levelError, StoreLevelError } from './errors.ts';
import { readsViews, StoreIterator, StoreKeyIterator, StoreValueIterator } from './iterators.ts';
import { attachOpenError } from './open-errors.ts';
import {
  DATABASE_OPTIONS,
  deletionOf,
  type IteratorOptions,
  type RangeOptions,
  type ReadOptions,
  type StoreLevelOptions,
  type SyncOption,
  storedBounds,
} from './options.ts';
import { RangeCursor } from './range-cursor.ts';
import { toStoredKey } from './stored-key.ts';

class StoreSnapshot extends AbstractSnapshot {
  /** Identifies the store, so that a snapshot of another database can be rejected. */
  readonly store: KeyValueStore;
  readonly reader: Reader;
  readonly #release: () => void;

  constructor(store: KeyValueStore, options: object) {
    const held = store.snapshot();
    // abstract-level expects the owning database or sublevel in `options`; its types omit the
    // parameter.
    super(...([options] as unknown as []));
    this.store = store;
    this.reader = held;
    this.#release = () => held.release();
  }

  /** Called by abstract-level once no read is using the snapshot. */
  protected async _close(): Promise<void> {
    this.#release();
  }
}

/**
 * An open store, which the caller closes, or a function that opens a store, which the database
 * closes.
 */
export type StoreSource = KeyValueStore | (() => KeyValueStore | Promise<KeyValueStore>);

/** A {@link StoreSource} whose store may be the result of `openLsm` or `openBtree`. */
export type ViewSource =
  | KeyValueStore
  | TypedView
  | (() => KeyValueStore | TypedView | Promise<KeyValueStore | TypedView>);

/** A `Reader` with the optional fast paths that some engines provide. */
export interface LevelReader extends Reader {
  /** Whether the key exists. Without it, the adapter calls `get`. */
  has?(key: Uint8Array): boolean;
  /** Returns the value of each key. Without it, the adapter calls `get` for each. */
  getMany?(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
}

/** A batch operation after encoding. */
type EncodedOperation =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: Uint8Array };

const BUFFERED: WriteOptions = { durable: false };
const DURABLE: WriteOptions = { durable: true };

/** How many keys `clear` deletes in one batch when it cannot use `deleteRange`. */
const KEYS_PER_CLEAR = 1_000;

/**
 * A Level database; see abstract-level for its methods.
 *
 * In addition to Level's per-call options, `put`, `del`, `batch` and `clear` accept `sync`. In
 * TypeScript, a parameter of type `AbstractLevel<any, any, any>` rejects every subclass that adds a
 * member, including this one. Let the database type be inferred, or name it:
 * `new EntryStream<string, number, typeof db>(db)`.
 *
 * @example
 * ```ts
 * const db = new StoreLevel(() => openLsm('data'));
 * await db.put('ada', '1815', { sync: true });
 * await db.get('ada'); // '1815'
 * ```
 */
export class StoreLevel<K = string, V = string> extends AbstractLevel<Uint8Array, K, V> {
  readonly #source: ViewSource;
  readonly #exists: StoreLevelOptions['exists'];
  readonly #sync: boolean;
  readonly #yielder: Yielder;
  #store: KeyValueStore | undefined;
  /** What the source function returned, which closes with the database. */
  #owned: KeyValueStore | TypedView | undefined;

  constructor(source: ViewSource, options: StoreLevelOptions<K, V> = {}) {
    // Unknown options may belong to abstract-level hooks, so they are forwarded unchecked.
    const others = Object.fromEntries(Object.keys(Object(options)).map((name) => [name, anything]));
    checkOptions<object>('StoreLevel', options, { ...others, ...DATABASE_OPTIONS });
    const { sync = false, exists, permanence = true, clock = systemClock, ...forward } = options;
    super(manifest(permanence, exists !== undefined), forward);
    if (typeof source !== 'function') checkStore(byteStore(source));
    this.#source = source;
    this.#exists = exists;
    this.#sync = sync;
    this.#yielder = new Yielder(clock);
    attachOpenError(this);
  }

  /**
   * The underlying store, for methods that Level lacks, such as `status()` and `sync()`.
   * @throws {StoreLevelError} `LEVEL_DATABASE_NOT_OPEN`
   */
  get store(): KeyValueStore {
    if (this.#store !== undefined) return this.#store;
    throw new StoreLevelError('LEVEL_DATABASE_NOT_OPEN', 'the database is not open');
  }

  /** Sets a key. Resolves when the write is visible or, with `sync`, durable. */
  override put(key: K, value: V): Promise<void>;
  override put<L = K, W = V>(
    key: L,
    value: W,
    options: AbstractPutOptions<L, W> & SyncOption,
  ): Promise<void>;
  override put(key: K, value: V, options?: AbstractPutOptions<K, V>): Promise<void> {
    return super.put(key, value, options as AbstractPutOptions<K, V>);
  }

  /** Deletes a key. Resolves when the write is visible or, with `sync`, durable. */
  override del(key: K): Promise<void>;
  override del<L = K>(key: L, options: AbstractDelOptions<L> & SyncOption): Promise<void>;
  override del(key: K, options?: AbstractDelOptions<K>): Promise<void> {
    return super.del(key, options as AbstractDelOptions<K>);
  }

  /** Writes an array of operations atomically or, without arguments, starts a chained batch. */
  override batch(): AbstractChainedBatch<this, K, V>;
  override batch(operations: AbstractBatchOperation<this, K, V>[]): Promise<void>;
  override batch<L = K, W = V>(
    operations: AbstractBatchOperation<this, L, W>[],
    options: AbstractBatchOptions<L, W> & SyncOption,
  ): Promise<void>;
  override batch(
    ...call: [] | [AbstractBatchOperation<this, K, V>[], AbstractBatchOptions<K, V>?]
  ): AbstractChainedBatch<this, K, V> | Promise<void> {
    return super.batch(...(call as []));
  }

  /**
   * Deletes all keys or a range, atomically. With `limit` or `snapshot` it deletes individual keys,
   * in atomic batches of 1,000.
   */
  override clear(): Promise<void>;
  override clear<L = K>(options: AbstractClearOptions<L> & SyncOption): Promise<void>;
  override clear(options?: AbstractClearOptions<K>): Promise<void> {
    return super.clear(options as AbstractClearOptions<K>);
  }

  /**
   * Estimates the bytes of the keys from `start` up to, but excluding, `end`, as classic-level does.
   * The LSM tree reports its tables, without recent writes. The B+tree multiplies a sample by the
   * range's count. Other stores add up a range of under 256 entries, and otherwise report their
   * whole size.
   */
  async approximateSize(
    start: K,
    end: K,
    options?: Pick<AbstractDelOptions<K>, 'keyEncoding'>,
  ): Promise<number> {
    if (start === undefined || end === undefined) {
      throw new TypeError('approximateSize: start and end are required');
    }
    if (this.status === 'opening') await this.open({ passive: true });

    // abstract-level accepts any name, an encoding or `undefined`, but has no overload for their union.
    const encoding = this.keyEncoding<K, K>(options?.keyEncoding as never);
    const gte = toStoredKey(encoding.encode(start));
    const lt = toStoredKey(encoding.encode(end));
    try {
      return this.#afterYield(approximateSize(this.store, { gte, lt }));
    } catch (error) {
      throw levelError(error);
    }
  }

  protected async _open(options: AbstractOpenOptions): Promise<void> {
    try {
      await this.#checkExistence(options);
      const source = this.#source;
      const opened = typeof source === 'function' ? await source() : source;
      const store = await bytesOf(opened, opened !== source);
      checkStore(store);
      if (store.status().state === 'closed') {
        throw new StoreLevelError('LEVEL_DATABASE_NOT_OPEN', 'the store has been closed');
      }
      this.#store = store;
      this.#owned = opened === source ? undefined : opened;
    } catch (error) {
      throw levelError(error);
    }
  }

  /** If closing fails, the error is thrown once and the store is still treated as closed. */
  protected async _close(): Promise<void> {
    const owned = this.#owned;
    this.#store = undefined;
    this.#owned = undefined;
    this.#yielder.end();
    try {
      await owned?.close();
    } catch (error) {
      throw levelError(error);
    }
  }

  protected async _get(key: Uint8Array, options: ReadOptions): Promise<Uint8Array | undefined> {
    return this.#afterYield(this._getSync(key, options));
  }

  protected _getSync(key: Uint8Array, options: ReadOptions): Uint8Array | undefined {
    try {
      return this.#reader(options).get(toStoredKey(key));
    } catch (error) {
      throw levelError(error);
    }
  }

  protected async _getMany(
    keys: readonly Uint8Array[],
    options: ReadOptions,
  ): Promise<(Uint8Array | undefined)[]> {
    try {
      const reader = this.#reader(options);
      const stored = keys.map(toStoredKey);
      const values = reader.getMany?.(stored) ?? stored.map((key) => reader.get(key));
      return this.#afterYield(values, keys.length);
    } catch (error) {
      throw levelError(error);
    }
  }

  protected async _has(key: Uint8Array, options: ReadOptions): Promise<boolean> {
    const [isThere = false] = await this._hasMany([key], options);
    return isThere;
  }

  protected async _hasMany(keys: readonly Uint8Array[], options: ReadOptions): Promise<boolean[]> {
    try {
      const reader = this.#reader(options);
      const stored = keys.map(toStoredKey);
      const found = stored.map((key) => reader.has?.(key) ?? reader.get(key) !== undefined);
      return this.#afterYield(found, keys.length);
    } catch (error) {
      throw levelError(error);
    }
  }

  protected _put(key: Uint8Array, value: Uint8Array, options: SyncOption): Promise<void> {
    return this.#write([{ type: 'put', key: toStoredKey(key), value }], options);
  }

  protected _del(key: Uint8Array, options: SyncOption): Promise<void> {
    return this.#write([{ type: 'delete', key: toStoredKey(key) }], options);
  }

  protected _batch(operations: readonly EncodedOperation[], options: SyncOption): Promise<void> {
    const batch = operations.map((operation): Operation => {
      const key = toStoredKey(operation.key);
      return operation.type === 'put'
        ? { type: 'put', key, value: operation.value }
        : { type: 'delete', key };
    });
    return this.#write(batch, options);
  }

  /**
   * Issues one atomic `deleteRange`. With a limit or a snapshot, deletes keys individually, in
   * several batches.
   */
  protected async _clear(options: RangeOptions & SyncOption): Promise<void> {
    const bounds = storedBounds(options);
    if (options.limit < 0 && options.snapshot == null) {
      await this.#write([deletionOf(bounds)], options);
      return;
    }
    const limit = options.limit < 0 ? undefined : options.limit;
    const cursor = this.#cursor(options, { ...bounds, limit, views: true });
    try {
      for (let batch = nextDeletions(cursor); batch.length > 0; batch = nextDeletions(cursor)) {
        await this.#write(batch, options);
      }
    } finally {
      cursor.close();
    }
  }

  protected _iterator(options: IteratorOptions): StoreIterator<this, K, V> {
    const bounds = { ...storedBounds(options), views: readsViews(options) };
    return new StoreIterator(this, options, this.#cursor(options, bounds), this.#yielder);
  }

  protected _keys(options: IteratorOptions): StoreKeyIterator<this, K> {
    const bounds = { ...storedBounds(options), views: true };
    return new StoreKeyIterator(this, options, this.#cursor(options, bounds), this.#yielder);
  }

  protected _values(options: IteratorOptions): StoreValueIterator<this, K, V> {
    const bounds = { ...storedBounds(options), views: true };
    return new StoreValueIterator(this, options, this.#cursor(options, bounds), this.#yielder);
  }

  protected _snapshot(options: object): StoreSnapshot {
    try {
      return new StoreSnapshot(this.store, options);
    } catch (error) {
      throw levelError(error);
    }
  }

  async #checkExistence({ createIfMissing, errorIfExists }: AbstractOpenOptions): Promise<void> {
    if (createIfMissing !== false && errorIfExists !== true) return;
    if (this.#exists === undefined) {
      const message = 'createIfMissing and errorIfExists require the option exists: () => boolean';
      throw new StoreLevelError('LEVEL_NOT_SUPPORTED', message);
    }
    const isThere = await this.#exists();
    if (isThere && errorIfExists === true) {
      throw new StoreLevelError('LEVEL_DATABASE_NOT_OPEN', 'the database already exists');
    }
    if (!isThere && createIfMissing === false) {
      throw new StoreLevelError('LEVEL_DATABASE_NOT_OPEN', 'the database does not exist');
    }
  }

  async #write(batch: readonly Operation[], { sync = this.#sync }: SyncOption): Promise<void> {
    try {
      await this.store.write(batch, sync ? DURABLE : BUFFERED);
      const turn = this.#yielder.due(batch.length);
      if (turn !== undefined) await turn;
    } catch (error) {
      throw levelError(error);
    }
  }

  /** Returns `result`, after yielding to the event loop if a yield is due. */
  #afterYield<T>(result: T, pieces = 1): T | Promise<T> {
    return this.#yielder.due(pieces)?.then(() => result) ?? result;
  }

  #reader({ snapshot }: ReadOptions): LevelReader {
    const { store } = this;
    if (snapshot == null) return store;
    if (snapshot instanceof StoreSnapshot && snapshot.store === store) return snapshot.reader;
    throw new TypeError('the snapshot belongs to another database');
  }

  /** Opens a cursor on the snapshot in `options`, or on a new snapshot that the cursor releases. */
  #cursor(options: ReadOptions, bounds: Bounds): RangeCursor {
    try {
      if (options.snapshot != null) {
        return new RangeCursor(this.#reader(options), bounds, () => {});
      }
      const held = this.store.snapshot();
      return new RangeCursor(held, bounds, () => held.release());
    } catch (error) {
      throw levelError(error);
    }
  }
}

/** Builds the feature manifest, `db.supports`. */
function manifest(
  permanence: boolean,
  canTellExistence: boolean,
): Partial<AbstractLevel<unknown>['supports']> {
  const getSync = { getSync: true }; // Missing from abstract-level's types.
  return {
    ...getSync,
    encodings: { view: true },
    has: true,
    seek: true,
    implicitSnapshots: true,
    explicitSnapshots: true,
    permanence,
    createIfMissing: canTellExistence,
    errorIfExists: canTellExistence,
    additionalMethods: { approximateSize: true },
    signals: { iterators: true },
  };
}

/** Closes a typed view of our own that refuses to hand its store over, so that it keeps no lock. */
async function bytesOf(
  opened: KeyValueStore | TypedView,
  isOwned: boolean,
): Promise<KeyValueStore> {
  try {
    return byteStore(opened);
  } catch (error) {
    if (isOwned) await opened.close();
    throw error;
  }
}

function checkStore(store: KeyValueStore): void {
  if (typeof store?.write === 'function' && typeof store.range === 'function') return;
  throw new TypeError('StoreLevel: source must be a KeyValueStore or a function that opens one');
}

function nextDeletions(cursor: RangeCursor): Operation[] {
  const batch: Operation[] = [];
  while (batch.length < KEYS_PER_CLEAR) {
    const entry = cursor.next();
    if (entry === undefined) break;
    batch.push({ type: 'delete', key: new Uint8Array(entry.key) });
  }
  return batch;
}
