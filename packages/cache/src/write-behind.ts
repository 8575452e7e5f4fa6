/**
 * Write-behind: changes are in the cache and in a queue at once, and in the database a little
 * later, in batches.
 *
 * Invariants:
 *  - A key's changes are written in their order. Those that come while one waits become one.
 *  - `get` and `fetch` see a change from the call on, also before it is acknowledged, and when the
 *    cache has let it go and the database does not have it yet. So of two who add to one value at
 *    the same time, neither undoes what the other did. One that the store refuses is taken back.
 *  - With a `store`, a change is acknowledged when its record is on disk. After a crash whatever
 *    was acknowledged is written, some of it for the second time.
 *  - The database gets each value as it was when it was set, though its owner changes it later.
 *  - Nothing is dropped: what the database refuses is tried again until it is closed.
 *
 * The rules of the queue are in write-behind/queue.ts; this file connects them to time, store and
 * database.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  deepCopy,
  type Fields,
  name as filledText,
  integer,
  isStrictJson,
  number,
  object,
  offAbort,
  onAbort,
  positive,
  required,
  signal,
  type Validator,
  validator,
} from '@ds/internal';
import type { Cache, EntryOptions, FetchOptions, Loader } from './cache.ts';
import { CacheError } from './errors.ts';
import { asTheyAre, ENTRY_FIELDS } from './loader.ts';
import { ChangeLog, type ChangeStore } from './write-behind/log.ts';
import { type Change, plainChange, type Queued, WriteQueue } from './write-behind/queue.ts';

export { CacheError, type CacheErrorCode } from './errors.ts';
export type { Change, ChangeStore };

const plainData: Validator<unknown> = /* @__PURE__ */ validator(
  'plain data, which JSON can hold: null, true, false, finite numbers, strings, arrays, objects',
  isStrictJson,
);

/** Object keys are compared by identity, which does not survive a restart. */
const plainKey: Validator<unknown> = /* @__PURE__ */ validator(
  'a string or a finite number',
  (value) => typeof value === 'string' || Number.isFinite(value),
);

export interface WriteBehindOptions<K, V> {
  readonly cache: Cache<K, V>;
  /**
   * Writes changes to the database, at most one for each key; one call at a time. When it rejects,
   * all of them are written again, so writing a value twice has to do no harm.
   */
  readonly write: (changes: readonly Change<K, V>[], signal: AbortSignal) => Promise<unknown>;
  /** Keeps the queue through a crash: any store of `@ds/storage`. @default memory alone */
  readonly store?: ChangeStore;
  /** Tells several queues in one store apart. @default 'write-behind' */
  readonly name?: string;
  /** How long changes are gathered before they are written, in ms. @default 100 */
  readonly delayMs?: number;
  /** At most this many changes go into one call of `write`. @default 500 */
  readonly maxBatch?: number;
  /** When so many changes wait, another one is refused. @default 100_000 */
  readonly maxWaiting?: number;
  /** Hears of each call that failed, of `write` or of the store. It is tried again by itself. */
  readonly onError?: (error: unknown, changes: readonly Change<K, V>[]) => void;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
}

export interface WriteBehindStatus {
  /** Changes that are not in the database yet. */
  readonly unwritten: number;
  readonly written: number;
  /** Calls of `write` that failed since the last that went well. */
  readonly failures: number;
  readonly lastError: unknown;
}

/** Somebody who waits until all changes up to a number are written. */
interface Flush {
  readonly upTo: number;
  settle(error?: unknown): void;
}

const FIELDS: Fields<WriteBehindOptions<never, never>> = {
  cache: required(object<Cache<never, never>>('a Cache', 'get', 'set', 'fetch', 'delete')),
  write: required(callable),
  store: object<ChangeStore>('a KeyValueStore', 'range', 'write'),
  name: filledText,
  delayMs: number(0),
  maxBatch: integer(1),
  maxWaiting: integer(1),
  onError: callable,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: callable,
};
const CLOSE_FIELDS = { timeoutMs: positive };
const FIRST_RETRY_MS = 100;
const LONGEST_RETRY_MS = 5_000;

export type WriteBehind<K, V> = WriteBehindQueue<K, V>;

/** Opens the queue; what a former one has left in the store is written first. */
export async function openWriteBehind<K, V>(
  options: WriteBehindOptions<K, V>,
): Promise<WriteBehind<K, V>> {
  const given = checkOptions('openWriteBehind', options, FIELDS as Fields<typeof options>);
  return new WriteBehindQueue(given);
}

class WriteBehindQueue<K, V> {
  readonly #options: WriteBehindOptions<K, V>;
  readonly #clock: Clock;
  readonly #queue = new WriteQueue<K, V>();
  readonly #log: ChangeLog<K, V> | undefined;
  readonly #aborted = new AbortController();
  #lastId = 0;
  /** Changes whose record is being written; they are taken in, in order. */
  #entering: Promise<unknown> = Promise.resolve();
  #enteringCount = 0;
  /** The latest of these for each key. */
  readonly #latestEntering = new Map<K, Queued<K, V>>();
  #isWorking = false;
  /** Ends the present wait before a batch. */
  #wake: (() => void) | undefined;
  #flushes: Flush[] = [];
  #closing: Promise<void> | undefined;
  /** The size of the next batch: less after a failure, until the change to blame is alone. */
  #most: number;
  #written = 0;
  #failures = 0;
  #lastError: unknown;

  constructor(options: WriteBehindOptions<K, V>) {
    const { store, name = 'write-behind', clock = systemClock } = options;
    this.#options = options;
    this.#clock = clock;
    this.#most = options.maxBatch ?? 500;
    if (store === undefined) return;
    this.#log = new ChangeLog(store, name);
    try {
      for (const change of this.#log.read()) {
        this.#lastId = change.id;
        this.#enter(change);
        // Its record has no tags, so in the cache `deleteTag` would not find it.
        options.cache.delete(change.key);
      }
    } catch (error) {
      this.#log.close();
      throw error;
    }
  }

  /**
   * `get` and `fetch` see the change at once; resolves when it is acknowledged.
   * @param options those of the entry in the cache
   */
  async set(key: K, value: V, options?: EntryOptions): Promise<void> {
    if (value === undefined) throw new TypeError('WriteBehind.set: the value is undefined');
    if (options !== undefined) checkOptions('WriteBehind.set', options, ENTRY_FIELDS);
    return this.#accept(key, value, options && asTheyAre(options));
  }

  /** As {@link set}: the key is gone at once, and gone from the database a little later. */
  async delete(key: K): Promise<void> {
    return this.#accept(key, undefined);
  }

  /** The value that is not written yet, or else the cache's. */
  get(key: K): V | undefined {
    const change = this.#latest(key);
    return change === undefined ? this.#options.cache.get(key) : change.value;
  }

  /** As `Cache.fetch`; asks the database only for keys without a change that it does not have. */
  async fetch(key: K, load: Loader<K, V>, options?: FetchOptions): Promise<V | undefined> {
    const change = this.#latest(key);
    return change === undefined ? this.#options.cache.fetch(key, load, options) : change.value;
  }

  /** Writes now, without waiting for more; resolves when all that was acknowledged is written. */
  async flush(options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    const { signal: given } = checkOptions('WriteBehind.flush', options, { signal });
    given?.throwIfAborted();
    await this.#entering;
    if (this.#queue.isWrittenUpTo(this.#lastId)) return;
    await new Promise<void>((resolve, reject) => {
      const settle = (error?: unknown): void => {
        offAbort(given, leave);
        this.#flushes = this.#flushes.filter((other) => other !== flush);
        if (error === undefined) resolve();
        else reject(error);
      };
      const flush = { upTo: this.#lastId, settle };
      const leave = (): void => settle(given?.reason);
      onAbort(given, leave);
      this.#flushes.push(flush);
      this.#wake?.();
    });
  }

  /**
   * Accepts nothing more, and writes all that is left.
   * @throws {CacheError} `CACHE_UNWRITTEN`, with the changes, when that is not done in `timeoutMs`
   *   (30 s)
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    const { timeoutMs = 30_000 } = checkOptions('WriteBehind.close', options, CLOSE_FIELDS);
    this.#closing ??= this.#close(timeoutMs);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  status(): WriteBehindStatus {
    return {
      unwritten: this.#queue.size,
      written: this.#written,
      failures: this.#failures,
      lastError: this.#lastError,
    };
  }

  #latest(key: K): Queued<K, V> | undefined {
    return this.#latestEntering.get(key) ?? this.#queue.latest(key);
  }

  async #accept(key: K, value: V | undefined, options?: EntryOptions): Promise<void> {
    if (this.#closing !== undefined) {
      throw new CacheError('CACHE_CLOSED', 'the queue is closed and takes no more changes');
    }
    const { cache, maxWaiting = 100_000 } = this.#options;
    if (this.#queue.size + this.#enteringCount >= maxWaiting) {
      const message = `${maxWaiting} changes wait to be written; no more are taken`;
      throw new CacheError('CACHE_QUEUE_FULL', message, { cause: this.#lastError });
    }
    if (this.#log !== undefined) {
      argument('WriteBehind: with a store, a key', key, plainKey);
      if (value !== undefined) argument('WriteBehind: with a store, a value', value, plainData);
    }
    this.#lastId += 1;
    const change = { id: this.#lastId, key, value, written: deepCopy(value) };
    const recorded = this.#log?.append(change);
    // Its failure is heard below, when it is this change's turn.
    recorded?.catch(() => {});
    const before = this.#entering;
    this.#enteringCount += 1;
    this.#latestEntering.set(key, change);
    const entered = (async () => {
      await before;
      try {
        await recorded;
      } finally {
        this.#enteringCount -= 1;
        if (this.#latestEntering.get(key) === change) this.#latestEntering.delete(key);
      }
      this.#enter(change);
      if (value === undefined) cache.delete(key);
      else cache.set(key, value, options);
    })();
    this.#entering = entered.catch(() => {});
    return entered;
  }

  #enter(change: Queued<K, V>): void {
    const { maxBatch = 500 } = this.#options;
    const replaced = this.#queue.add(change);
    if (replaced !== undefined) this.#log?.outdate([replaced]);
    if (!this.#isWorking) void this.#work();
    else if (this.#queue.waiting >= maxBatch && this.#failures === 0) this.#wake?.();
  }

  /** Writes batch after batch until nothing is left. */
  async #work(): Promise<void> {
    const { delayMs = 100, maxBatch = 500 } = this.#options;
    this.#isWorking = true;
    while (this.#queue.size > 0) {
      const isHurried = this.#flushes.length > 0 || this.#queue.waiting >= maxBatch;
      if (this.#failures > 0) await this.#pause(this.#retryMs());
      else if (!isHurried) await this.#pause(delayMs);
      if (this.#aborted.signal.aborted) return;
      await this.#writeBatch(this.#queue.begin(this.#most));
    }
    this.#isWorking = false;
  }

  async #writeBatch(changes: readonly Queued<K, V>[]): Promise<void> {
    const { write, maxBatch = 500 } = this.#options;
    try {
      await write(changes.map(plainChange), this.#aborted.signal);
      this.#queue.succeed();
      this.#log?.outdate(changes);
      this.#written += changes.length;
      this.#failures = 0;
      this.#most = Math.min(maxBatch, 2 * this.#most);
    } catch (error) {
      const replaced = this.#queue.fail();
      this.#log?.outdate(replaced);
      this.#failures += 1;
      this.#most = Math.ceil(changes.length / 2);
      void this.#report(error, changes);
    }
    await this.#log?.clean().catch((error: unknown) => void this.#report(error, []));
    for (const flush of this.#flushes) {
      if (this.#queue.isWrittenUpTo(flush.upTo)) flush.settle();
    }
  }

  /** Whatever a listener throws is an unhandled rejection, and does not stop the queue. */
  async #report(error: unknown, changes: readonly Queued<K, V>[]): Promise<void> {
    this.#lastError = error;
    this.#options.onError?.(error, changes.map(plainChange));
  }

  #retryMs(): number {
    const { random = Math.random } = this.#options;
    const mostMs = Math.min(LONGEST_RETRY_MS, FIRST_RETRY_MS * 2 ** (this.#failures - 1));
    return mostMs * (0.5 + random() / 2);
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(delayMs, () => this.#wake?.());
      this.#wake = () => {
        timer.cancel();
        this.#wake = undefined;
        resolve();
      };
    });
  }

  async #close(timeoutMs: number): Promise<void> {
    const late = new AbortController();
    const timer = this.#clock.setTimer(timeoutMs, () => late.abort());
    try {
      await this.flush({ signal: late.signal });
    } catch {
      throw this.#unwritten();
    } finally {
      timer.cancel();
      this.#aborted.abort();
      this.#wake?.();
      this.#log?.close();
    }
  }

  /** Tells what is left, also to those who wait for it to be written. */
  #unwritten(): CacheError {
    const unwritten = [...this.#queue].map(plainChange);
    const where = this.#log === undefined ? 'and are lost' : 'and stay in the store';
    const error = new CacheError(
      'CACHE_UNWRITTEN',
      `${unwritten.length} changes are not written, ${where}`,
      { cause: this.#lastError, unwritten },
    );
    for (const flush of this.#flushes) flush.settle(error);
    return error;
  }
}
