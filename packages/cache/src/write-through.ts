/**
 * Writes to the database at once: write-through keeps the new value in the cache, write-around does
 * not, for values that nobody reads soon. (Write-behind has an entry of its own.)
 *
 * Invariants: writes of one key go one after the other, so cache and database agree on the last.
 * When a write fails nobody knows what the database has, so the cache forgets the key.
 */
import { argument, callable, checkOptions, object } from '@ds/internal';
import type { Cache } from './cache.ts';
import { asTheyAre, ENTRY_FIELDS, type EntryOptions } from './loader.ts';

/** Writes one value to the database; `undefined` means that the key is to go. */
export type Write<K, V> = (key: K, value: V | undefined) => Promise<unknown>;

export interface Writer<K, V> {
  /** Resolves when the database has the value. `options` are those of the entry in the cache. */
  set(key: K, value: V, options?: EntryOptions): Promise<void>;
  delete(key: K): Promise<void>;
}

/** The cache has each value as soon as the database has it. */
export function writeThrough<K, V>(cache: Cache<K, V>, write: Write<K, V>): Writer<K, V> {
  return writer('writeThrough', cache, write, (key, value, options) => {
    if (value === undefined) cache.delete(key);
    else cache.set(key, value, options);
  });
}

/** The cache forgets each key as soon as the database has a new value. */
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
  /** The last write of each key that is under way. */
  const last = new Map<K, Promise<void>>();
  const change = async (key: K, value: V | undefined, options?: EntryOptions): Promise<void> => {
    if (options !== undefined) checkOptions(`${name}: set`, options, ENTRY_FIELDS);
    const before = last.get(key);
    const turn = inTurn(before, key, value, options && asTheyAre(options));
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
    // Whoever asked for the one before has heard how it went.
    await before?.catch(() => {});
    try {
      await write(key, value);
    } catch (error) {
      cache.delete(key);
      throw error;
    }
    written(key, value, options);
  };
  return { set: change, delete: (key) => change(key, undefined) };
}
