/** Per-entry options of `set` and `fetch`. */
import {
  arrayOf,
  callable,
  type Fields,
  isPromise,
  narrowing,
  number,
  positive,
  signal,
  text,
  type Validator,
  validator,
} from '@ds/internal';

/** The options of one entry. */
export interface EntryOptions {
  /** Overrides the cache's `ttlMs`. On a `fetch` hit, the entry keeps its existing TTL. */
  readonly ttlMs?: number;
  /** Tags for `deleteTag` and `expireTag`. */
  readonly tags?: readonly string[] | undefined;
}

/** The options that every cache's `fetch` takes. */
export interface FetchOptions extends EntryOptions {
  /**
   * Cancels this caller's wait. The load is aborted when its last caller cancels, unless the cache
   * has `finishAbandonedLoads`.
   */
  readonly signal?: AbortSignal | undefined;
}

/** Asks a serverless host to keep running until `work` settles. `work` never rejects. */
export type WaitUntil = (work: Promise<unknown>) => void;

/** The options of {@link Cache.fetch} and {@link Cache.fetchMany}. */
export interface CacheFetchOptions extends FetchOptions {
  /** Overrides the cache's `waitUntil`, as in `(work) => ctx.waitUntil(work)`. */
  readonly waitUntil?: WaitUntil | undefined;
}

/** The second argument of a loader. It also serves as the `{ signal }` of any call of these packages. */
export interface LoadContext<V> {
  /** Aborts when the last caller cancels or the load times out. */
  readonly signal: AbortSignal;
  /** The previous value, if it is still retained. Useful for conditional requests. */
  readonly previous: V | undefined;
  /** Sets the TTL of the result or adds tags to it. `ttlMs: 0` prevents caching. */
  keep(options: EntryOptions): void;
}

/** Loads the value of a key after a miss. Its errors reach the callers unchanged. */
export type Loader<K, V> = (key: K, context: LoadContext<V>) => V | Promise<V>;

export const ENTRY_FIELDS: Fields<EntryOptions> = {
  ttlMs: narrowing(positive),
  tags: arrayOf(text),
};
export const KEEP_FIELDS: Fields<EntryOptions> = { ...ENTRY_FIELDS, ttlMs: narrowing(number(0)) };
export const FETCH_FIELDS: Fields<CacheFetchOptions> = {
  ...ENTRY_FIELDS,
  signal,
  waitUntil: callable,
};

/** Rejects a string, which would be iterated as one key per character. */
export const KEYS: Validator<Iterable<never>> = validator(
  'an iterable, such as an array',
  (value) => {
    if (typeof value === 'string') return false;
    return typeof (value as Partial<Iterable<never>> | null)?.[Symbol.iterator] === 'function';
  },
);
/**
 * Rejects two likely mistakes. A promise never matches a later key. `undefined` usually comes from
 * a misspelled property, and would give unrelated callers the same value.
 */
export const KEY: Validator = validator(
  'a value other than undefined or a promise',
  (value) => value !== undefined && !isPromise(value),
);

const NOTHING_TO_LOAD_WITH = new Error('prefetch missed and has no loader');

/** The loader of a prefetch, which only takes a value that another node already has. */
export function noLoader(): never {
  throw NOTHING_TO_LOAD_WITH;
}

/** Whether the error came from {@link noLoader}, which does not count as a failed load. */
export function hadNoLoader(error: unknown): boolean {
  return error === NOTHING_TO_LOAD_WITH;
}

/** Copies the options, because the caller may mutate `tags` while the operation is in flight. */
export function copyOptions(options: EntryOptions): EntryOptions {
  return options.tags === undefined ? options : { ...options, tags: [...options.tags] };
}
