/**
 * Write-through and write-around: both update the database before resolving. Write-through then
 * caches the new value. Write-around invalidates the key, which suits values that are rarely read
 * soon. For write-behind, see `@ds/cache/write-behind`.
 *
 * Invariants: writes to a key are serialized, so the cache and the database agree on the last one.
 * A failed write leaves the database state unknown, so the key is invalidated.
 */
import { argument, callable, checkOptions, object } from '@ds/internal';
import type { Cache } from './cache.ts';
import { copyOptions, ENTRY_FIELDS, type EntryOptions } from './loader.ts';

/** Writes one value to the database. `undefined` means delete the key. */
export type Write<K, V> = (key: K, value: V | undefined) => Promise<unknown>;

/**
 * Writes to the database and keeps a cache in step, from {@link writeThrough} or
 * {@link writeAround}.
 */
export interface Writer<K, V> {
  /** Resolves once the database has the value. It must not be `undefined`. `options` apply to the cache entry. */
  set(key: K, value: V, options?: EntryOptions): Promise<void>;
  /** Resolves once the key is gone from the database and the cache. */
  delete(key: K): Promise<void>;
}

/**
 * Returns a writer that caches each value after writing it to the database.
 *
 * @example
 * ```ts
 * const users = writeThrough(cache, (id, user) => (user ? db.save(id, user) : db.remove(id)));
 * await users.set(7, { name: 'Ada' });
 * ```
 */
export function writeThrough<K, V>(cache: Cache<K, V>, write: Write<K, V>): Writer<K, V> {
  return writer('writeThrough', cache, write, (key, value, options) => {
    if (value === undefined) cache.delete(key);
    else cache.set(key, value, options);
  });
}

/** Returns a writer that invalidates each key after writing it to the database. */
export function writeAround<K, V>(cache: Cache<K, V>, write: Write<K, V>): Writer<K, V> {
  return writer('writeAround', cache, write, (key) => cache.delete(key));
}

const CACHE = object<Cache<never, never>>('a Cache', 'get', 'set', 'fetch', 'delete');

function writer<K, V>(
  name: string,
  cache: Cache<K, V>,
  write: Write<K, V>,
  written: (key: K, value: V | undefined, options: EntryOptions | undefined) => void,
): Writer<K, V> {
  argument(`${name}: the cache`, cache, CACHE);
  argument(`${name}: the function`, write, callable);
  /** The latest pending write of each key. */
  const last = new Map<K, Promise<void>>();
  const change = async (key: K, value: V | undefined, options?: EntryOptions): Promise<void> => {
    if (options !== undefined) checkOptions(`${name}: set`, options, ENTRY_FIELDS);
    const before = last.get(key);
    const turn = inTurn(before, key, value, options && copyOptions(options));
    last.set(key, turn);
    try {
      await turn;
    } finally {
      if (last.get(key) === turn) last.delete(key);
    }
  };
  const inTurn = async (
    before: Promise<void> | undefined,
    key: K,
    value: V | undefined,
    options: EntryOptions | undefined,
  ): Promise<void> => {
    // The previous write's error goes to its own caller.
    await before?.catch(() => {});
    try {
      await write(key, value);
    } catch (error) {
      cache.delete(key);
      throw error;
    }
    written(key, value, options);
  };
  return {
    async set(key, value, options) {
      // `write` would take it for a deletion.
      if (value === undefined) {
        throw new TypeError(`${name}: set: the value is undefined; use delete() to remove a key`);
      }
      await change(key, value, options);
    },
    delete: (key) => change(key, undefined),
  };
}
