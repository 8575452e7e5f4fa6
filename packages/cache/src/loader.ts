/** What `fetch` is given: a function that loads, and what to do with its result. */
import {
  arrayOf,
  type Fields,
  number,
  positive,
  signal,
  text,
  type Validator,
  validator,
} from '@ds/internal';

export interface EntryOptions {
  /** Instead of the cache's `ttlMs`. A value that `fetch` finds in memory keeps the time it has. */
  readonly ttlMs?: number | undefined;
  /** For `deleteTag` and `expireTag`. */
  readonly tags?: readonly string[] | undefined;
}

export interface FetchOptions extends EntryOptions {
  /** Stops waiting. The load itself stops when nobody waits for it any more. */
  readonly signal?: AbortSignal | undefined;
}

/** What a loader is told. */
export interface LoadContext<V> {
  /** Aborts when nobody waits any more, or when the load takes too long. */
  readonly signal: AbortSignal;
  /** The value whose time is up, if it is still here: for loaders that ask "has it changed?". */
  readonly previous: V | undefined;
  /**
   * Keeps the result for another time, or under more tags, which only the loader knows. `ttlMs: 0`
   * keeps nothing.
   */
  keep(options: EntryOptions): void;
}

export type Loader<K, V> = (key: K, context: LoadContext<V>) => V | Promise<V>;

export const ENTRY_FIELDS: Fields<EntryOptions> = { ttlMs: positive, tags: arrayOf(text) };
export const KEEP_FIELDS: Fields<EntryOptions> = { ...ENTRY_FIELDS, ttlMs: number(0) };
export const FETCH_FIELDS: Fields<FetchOptions> = { ...ENTRY_FIELDS, signal };

/** Not a text: one key given as it is would become a key for each of its characters. */
export const KEYS: Validator<Iterable<never>> = validator(
  'something to loop over, such as an array',
  (value) => {
    if (typeof value === 'string') return false;
    return typeof (value as Partial<Iterable<never>> | null)?.[Symbol.iterator] === 'function';
  },
);
/**
 * No two promises are equal, so what is kept under one is never found again. And whoever asks for
 * `undefined` has misspelt the name of a key, and would get what the others got who did.
 */
export const KEY: Validator = validator(
  'a value that is there already',
  (value) => value !== undefined && !(value instanceof Promise),
);

const NOTHING_TO_LOAD_WITH = new Error('this was asked for without a loader');

/** For whoever asks only whether somebody else has the value. */
export function noLoader(): never {
  throw NOTHING_TO_LOAD_WITH;
}

/** Then nothing was loaded, so nothing has failed. */
export function hadNoLoader(error: unknown): boolean {
  return error === NOTHING_TO_LOAD_WITH;
}

/** The options as they are now: their caller may change the list of tags while a load runs. */
export function asTheyAre(options: EntryOptions): EntryOptions {
  return options.tags === undefined ? options : { ...options, tags: [...options.tags] };
}
