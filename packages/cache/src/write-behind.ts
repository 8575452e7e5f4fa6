/**
 * Write-behind: changes go to the cache and a queue immediately, and to the database later, in
 * batches.
 *
 * Invariants:
 * - Changes to a key are written in order. Changes that are waiting for the same key are coalesced.
 * - `get` and `fetch` see a change from the moment of the call, even before it is acknowledged or
 *   after the cache evicts it. Concurrent read-modify-write sequences therefore lose no update. A
 *   change that the store rejects is rolled back.
 * - A change is acknowledged once its record in the `store` is durable. After a crash, every
 *   acknowledged change is written at least once.
 * - The database receives the value as it was at `set`, even if the caller mutates it later.
 * - No change is dropped: failed writes are retried until the queue is closed.
 *
 * The queue logic is in write-behind/queue.ts. This file connects it to the clock, the store and
 * the database.
 */

import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  argument,
  backoffMs,
  bindDetached,
  CLOCK,
  callable,
  checkOptions,
  deepCopy,
  type Fields,
  name as filledText,
  integer,
  isStrictJson,
  jitterMs,
  number,
  object,
  offAbort,
  onAbort,
  positive,
  required,
  SharedTimer,
  Shutdown,
  setReplyTimer,
  signal,
  type Validator,
  validator,
  withByteStore,
} from '@ds/internal';
import type { Cache, EntryOptions, FetchOptions, Loader } from './cache.ts';
import { writeFailed } from './diagnostics.ts';
import { CacheError } from './errors.ts';
import { copyOptions, ENTRY_FIELDS } from './loader.ts';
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

/** The options of {@link openWriteBehind}. */
export interface WriteBehindOptions<K, V> {
  /** Serves reads. It has a value once `set` resolves. */
  readonly cache: Cache<K, V>;
  /**
   * Writes a batch to the database, with at most one change per key. Calls never overlap. If it
   * rejects, all its changes are retried, so it must be idempotent. It runs in an empty async
   * context, so pass what it needs of a request in the key or the value.
   */
  readonly write: (changes: readonly Change<K, V>[], signal: AbortSignal) => Promise<unknown>;
  /**
   * Keeps each change until the database has it. Any store of `@ds/storage` works, and `set` resolves
   * when the change is durable there. Keys must be strings or finite numbers, and values must be JSON.
   */
  readonly store: ChangeStore;
  /** Distinguishes queues that share a store. @default 'write-behind' */
  readonly name?: string;
  /** How long changes are collected before a write, in ms. @default 100 */
  readonly delayMs?: number;
  /** Maximum number of changes per call of `write`. @default 500 */
  readonly maxBatch?: number;
  /** Maximum queue length. Further changes reject with `CACHE_QUEUE_FULL`. @default 100_000 */
  readonly maxWaiting?: number;
  /**
   * Called when `write` or the cleanup of the store fails. The operation is retried automatically.
   */
  readonly onError?: (error: unknown, changes: readonly Change<K, V>[]) => void;
  /**
   * The source of time.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** The result of a write-behind queue's `status()`. */
export interface WriteBehindStatus {
  /** Changes that have not reached the database yet. */
  readonly unwritten: number;
  /** Changes that have reached the database since the queue was opened. */
  readonly written: number;
  /** Consecutive failed calls of `write`. */
  readonly failures: number;
  /** The error of the last failed write. */
  readonly lastError: unknown;
}

/** A pending `flush`, which waits for all changes up to an id. */
interface Flush {
  readonly upTo: number;
  settle(error?: unknown): void;
}

const FIELDS: Fields<WriteBehindOptions<never, never>> = {
  cache: required(object<Cache<never, never>>('a Cache', 'get', 'set', 'fetch', 'delete')),
  write: required(callable),
  store: required(
    object<ChangeStore>('a KeyValueStore, such as the result of openLsm', 'range', 'write'),
  ),
  name: filledText,
  delayMs: number(0),
  maxBatch: integer(1),
  maxWaiting: integer(1),
  onError: callable,
  clock: CLOCK,
  random: callable,
};
const CLOSE_FIELDS = { timeoutMs: positive, signal };
const FIRST_RETRY_MS = 100;
const LONGEST_RETRY_MS = 5_000;

/**
 * A queue that acknowledges changes first, and writes them to the database later in batches. It has
 * `set`, `delete`, `get`, `fetch`, `flush`, `status` and `close`.
 */
export type WriteBehind<K, V> = WriteBehindQueue<K, V>;

/**
 * Opens the queue. Changes that a previous queue left in the store are written first.
 *
 * @example
 * ```ts
 * const store = await openLsm('queue'); // from @ds/storage-lsm
 * const counts = await openWriteBehind({ cache, store, write: (changes) => db.saveAll(changes) });
 * await counts.set('visits', 1);
 * await counts.close(); // writes the remaining changes, or rejects with them
 * ```
 */
export async function openWriteBehind<K, V>(
  options: Omit<WriteBehindOptions<K, V>, 'store'> & {
    /** Also the result of `openLsm` or `openBtree`. */
    readonly store: ChangeStore | { handOver(): ChangeStore };
  },
): Promise<WriteBehind<K, V>> {
  const given = withByteStore(
    checkOptions('openWriteBehind', options, FIELDS as Fields<typeof options>),
  );
  return new WriteBehindQueue(given);
}

class WriteBehindQueue<K, V> {
  readonly #options: WriteBehindOptions<K, V>;
  readonly #clock: Clock;
  readonly #queue = new WriteQueue<K, V>();
  readonly #log: ChangeLog<K, V>;
  readonly #aborted = new AbortController();
  /** The loop has the async context of the `set` that started it, but a batch has the changes of all. */
  readonly #write = bindDetached((changes: readonly Queued<K, V>[]) => this.#writeBatch(changes));
  #lastId = 0;
  /** Chains the changes whose log record is being written, so that they are enqueued in order. */
  #entering: Promise<unknown> = Promise.resolve();
  #enteringCount = 0;
  /** For each key, the latest change whose log record is being written. */
  readonly #latestEntering = new Map<K, Queued<K, V>>();
  #isWorking = false;
  /** Ends the current delay before a batch. */
  #wake: (() => void) | undefined;
  #pauseTimer: SharedTimer | undefined;
  readonly #flushes = new Set<Flush>();
  #closing: Shutdown | undefined;
  /**
   * Size of the next batch. It halves after each failure, to isolate a change that always fails.
   */
  #batchSize: number;
  #written = 0;
  #failures = 0;
  #lastError: unknown;

  constructor(options: WriteBehindOptions<K, V>) {
    const { store, name = 'write-behind', clock = recoveringClock() } = options;
    this.#options = options;
    this.#clock = clock;
    this.#batchSize = options.maxBatch ?? 500;
    this.#log = new ChangeLog(store, name);
    try {
      for (const change of this.#log.read()) {
        this.#lastId = change.id;
        this.#enter(change);
        // Records do not store tags, so `deleteTag` would miss this value if it were cached.
        options.cache.delete(change.key);
      }
    } catch (error) {
      this.#log.close();
      throw error;
    }
  }

  /**
   * Queues a change, which `get` and `fetch` see immediately. Resolves when it is acknowledged.
   * @param options the options of the cache entry
   */
  async set(key: K, value: V, options?: EntryOptions): Promise<void> {
    if (value === undefined) {
      throw new TypeError('WriteBehind.set: the value is undefined; use delete() to remove a key');
    }
    if (options !== undefined) checkOptions('WriteBehind.set', options, ENTRY_FIELDS);
    return this.#accept(key, value, options && copyOptions(options));
  }

  /** Like {@link set}, for a deletion. */
  async delete(key: K): Promise<void> {
    return this.#accept(key, undefined);
  }

  /** Returns the key's unwritten change if there is one, and otherwise the cached value. */
  get(key: K): V | undefined {
    const change = this.#latest(key);
    return change === undefined ? this.#options.cache.get(key) : change.value;
  }

  /** Like `Cache.fetch`, but an unwritten change takes precedence over the cache and the loader. */
  async fetch(key: K, load: Loader<K, V>, options?: FetchOptions): Promise<V | undefined> {
    const change = this.#latest(key);
    return change === undefined ? this.#options.cache.fetch(key, load, options) : change.value;
  }

  /** Writes without the batching delay. Resolves when all acknowledged changes are written. */
  async flush(
    options: {
      /** Cancels the wait. The changes are still written. */
      readonly signal?: AbortSignal;
    } = {},
  ): Promise<void> {
    const { signal: given } = checkOptions('WriteBehind.flush', options, { signal });
    given?.throwIfAborted();
    await this.#entering;
    if (this.#queue.isWrittenUpTo(this.#lastId)) return;

    await new Promise<void>((resolve, reject) => {
      const settle = (error?: unknown): void => {
        offAbort(given, leave);
        this.#flushes.delete(flush);
        if (error === undefined) resolve();
        else reject(error);
      };
      const flush = { upTo: this.#lastId, settle };
      const leave = (): void => settle(given?.reason);
      onAbort(given, leave);
      this.#flushes.add(flush);
      this.#wake?.();
    });
  }

  /**
   * Stops accepting changes and writes the remaining ones.
   * @throws {CacheError} `CACHE_UNWRITTEN`, with the remaining changes, after `timeoutMs` (30 s) or an abort
   */
  close(
    options: {
      /**
       * How long to wait for the database.
       * @default 30_000
       */
      readonly timeoutMs?: number;
      /** Ends the wait earlier. The error then has `unconfirmed`, and the reason as its `cause`. */
      readonly signal?: AbortSignal | undefined;
    } = {},
  ): Promise<void> {
    const given = checkOptions('WriteBehind.close', options, CLOSE_FIELDS);
    this.#closing ??= new Shutdown({
      clock: this.#clock,
      error: (_, { cause }) => this.#unwritten(cause),
      untracked: () => this.#remaining().length,
    });
    const shutdown = this.#closing;
    return shutdown.close(given, () => this.#close(given.timeoutMs ?? 30_000, shutdown));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Returns the queue's length and the outcome of its writes. */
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
      throw new CacheError('CACHE_CLOSED', 'the queue is closed and accepts no more changes');
    }
    const { cache, maxWaiting = 100_000 } = this.#options;
    if (this.#queue.size + this.#enteringCount >= maxWaiting) {
      const message = `the queue is full: ${maxWaiting} changes are waiting to be written (maxWaiting)`;
      throw new CacheError('CACHE_QUEUE_FULL', message, { cause: this.#lastError });
    }
    argument('WriteBehind: the key', key, plainKey);
    if (value !== undefined) argument('WriteBehind: the value', value, plainData);

    this.#lastId += 1;
    const change = { id: this.#lastId, key, value, written: deepCopy(value) };
    const recorded = this.#log.append(change);
    // Avoids an unhandled rejection. The promise is awaited below, after earlier changes.
    recorded.catch(() => {});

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
    if (replaced !== undefined) this.#log.outdate([replaced]);
    if (!this.#isWorking) void this.#work();
    else if (this.#queue.waiting >= maxBatch && this.#failures === 0) this.#wake?.();
    else this.#pauseTimer?.check();
  }

  /** Writes batches until the queue is empty, or until a pause, whose end resumes the work. */
  async #work({ isAfterPause = false } = {}): Promise<void> {
    const { delayMs = 100, maxBatch = 500 } = this.#options;
    this.#isWorking = true;
    for (let isDue = isAfterPause; this.#queue.size > 0; isDue = false) {
      const isHurried = this.#flushes.size > 0 || this.#queue.waiting >= maxBatch;
      if (!isDue && this.#failures > 0) return this.#pause(this.#retryMs());
      if (!isDue && !isHurried) return this.#pause(delayMs);
      if (this.#aborted.signal.aborted) return;
      await this.#write(this.#queue.begin(this.#batchSize));
    }
    this.#isWorking = false;
  }

  async #writeBatch(changes: readonly Queued<K, V>[]): Promise<void> {
    const { write, maxBatch = 500 } = this.#options;
    try {
      await write(changes.map(plainChange), this.#aborted.signal);
      this.#queue.succeed();
      this.#log.outdate(changes);
      this.#written += changes.length;
      this.#failures = 0;
      this.#batchSize = Math.min(maxBatch, 2 * this.#batchSize);
    } catch (error) {
      const replaced = this.#queue.fail();
      this.#log.outdate(replaced);
      this.#failures += 1;
      this.#batchSize = Math.ceil(changes.length / 2);
      void this.#report(error, changes);
    }

    await this.#log.clean().catch((error: unknown) => void this.#report(error, []));
    for (const flush of this.#flushes) {
      // Later flushes cover at least the same changes.
      if (!this.#queue.isWrittenUpTo(flush.upTo)) break;
      flush.settle();
    }
  }

  /**
   * Async, so that an exception from `onError` becomes an unhandled rejection and does not stop the
   * queue.
   */
  async #report(error: unknown, changes: readonly Queued<K, V>[]): Promise<void> {
    this.#lastError = error;
    writeFailed.publish({ changes: changes.length, error });
    this.#options.onError?.(error, changes.map(plainChange));
  }

  #retryMs(): number {
    const { random = Math.random } = this.#options;
    return jitterMs(backoffMs(this.#failures - 1, FIRST_RETRY_MS, LONGEST_RETRY_MS), random);
  }

  /** Not a promise: workerd never resumes the code that awaits one after its request has ended. */
  #pause(delayMs: number): void {
    this.#pauseTimer = new SharedTimer(this.#clock, delayMs, () => this.#wake?.());
    this.#wake = () => {
      this.#pauseTimer?.cancel();
      this.#wake = undefined;
      void Promise.resolve().then(() => this.#work({ isAfterPause: true }));
    };
  }

  async #close(timeoutMs: number, shutdown: Shutdown): Promise<void> {
    const late = new AbortController();
    const timer = setReplyTimer(this.#clock, timeoutMs, () => late.abort());
    try {
      await shutdown.waitUnlessAborted(this.flush({ signal: late.signal }));
    } catch {
      throw this.#unwritten(this.#lastError);
    } finally {
      timer.cancel();
      this.#aborted.abort();
      this.#wake?.();
      this.#log.close();
    }
  }

  /** The queued changes, and those that are still on their way into the log. */
  #remaining(): Queued<K, V>[] {
    return [...new Set([...this.#queue, ...this.#latestEntering.values()])];
  }

  /** Builds the `CACHE_UNWRITTEN` error, and rejects pending flushes with it. */
  #unwritten(cause: unknown): CacheError {
    const unwritten = this.#remaining().map(plainChange);
    const error = new CacheError(
      'CACHE_UNWRITTEN',
      `${unwritten.length} changes are not written, and stay in the store`,
      { cause, unwritten },
    );
    for (const flush of this.#flushes) flush.settle(error);
    return error;
  }
}
