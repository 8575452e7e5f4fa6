/**
 * A two-tier cache: memory in front of a store that all processes share.
 *
 * Memory serves values while the store is pushing invalidations, and for `maxStaleMs` after the
 * last contact. While the store is unavailable, each process loads values locally and caches them
 * for at most `maxStaleMs`. Memory is cleared on reconnect.
 *
 * Invariant: no process serves a value more than `maxStaleMs` after its deletion, and the deleting
 * process stops serving it immediately.
 */

import { type Clock, sleep, systemClock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  deepFreeze,
  type Fields,
  lenientJsonText,
  number,
  object,
  offAbort,
  onAbort,
  positive,
  required,
  signal as signalKind,
  text,
} from '@ds/internal';
import { Cache, type CacheStatus, type LoadContext, type Loader } from '../cache.ts';
import { CacheError } from '../errors.ts';
import { instant, Lease } from '../lease.ts';
import { CACHE_FIELDS, type CacheOptions } from '../options.ts';
import type { Taken, Tier } from './tier.ts';

export interface TieredCacheOptions<V>
  extends Pick<
    CacheOptions<string, V>,
    'maxEntries' | 'maxWeight' | 'weigh' | 'loadTimeoutMs' | 'policy' | 'clock' | 'random'
  > {
  /** The shared tier, such as a `RedisTier`. Closing the cache closes it. */
  readonly tier: Tier;
  /** Time to live, in ms. Every stored value must have one. @default 86_400_000 (one day) */
  readonly ttlMs?: number;
}

export interface TieredFetchOptions {
  /** Overrides the cache's `ttlMs`. */
  readonly ttlMs?: number | undefined;
  /** Cancels this caller's wait. The load is aborted when its last caller cancels. */
  readonly signal?: AbortSignal | undefined;
}

export interface TieredCacheStatus extends CacheStatus {
  /** Why the store is unavailable, or undefined while it is available. */
  readonly problem: Error | undefined;
  /** Loads whose result was not shared because the store was unavailable. */
  readonly loadsAlone: number;
}

interface Held {
  readonly value: unknown;
  readonly lease: Lease;
}

const { maxEntries, maxWeight, weigh, loadTimeoutMs, policy, clock, random } = CACHE_FIELDS;

const FIELDS: Fields<TieredCacheOptions<never>> = {
  ...{ maxEntries, maxWeight, weigh, loadTimeoutMs, policy, clock, random },
  tier: required(
    object<Tier>('a Tier', 'get', 'take', 'fill', 'release', 'delete', 'clear', 'onChange'),
  ),
  ttlMs: positive,
};
const FETCH_FIELDS: Fields<TieredFetchOptions> = { ttlMs: positive, signal: signalKind };
/** The shared tier does not support tags. */
const KEEP_FIELDS: Fields<Pick<TieredFetchOptions, 'ttlMs'>> = { ttlMs: number(0) };

const DAY_MS = 86_400_000;
/** Polling interval for a key that another process is loading, in case its invalidation is lost. */
const POLL_MS = 200;

export class TieredCache<V> implements Disposable {
  readonly #cache: Cache<string, Held>;
  readonly #tier: Tier;
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** Store reads in flight. A read is removed when its key changes. */
  readonly #reads = new Map<string, Promise<Held | undefined>>();
  /** Loads in flight. A load cannot be joined after its lease expires. */
  readonly #finds = new Map<string, Find>();
  /** Wake-up callbacks for keys that another process is loading. */
  readonly #changes = new Map<string, () => void>();
  #loadsAlone = 0;
  #closed = false;

  constructor(options: TieredCacheOptions<V>) {
    const fields = FIELDS as Fields<TieredCacheOptions<V>>;
    const given = checkOptions('TieredCache', options, fields);
    const { tier, ttlMs = DAY_MS, weigh: weighValue, ...local } = given;
    this.#tier = tier;
    this.#clock = given.clock ?? systemClock;
    this.#ttlMs = ttlMs;
    this.#cache = new Cache<string, Held>({
      ...local,
      ...(weighValue && { weigh: (held, key) => weighValue(held.value as V, key) }),
    });
    tier.onChange((key) => this.#changed(key));
  }

  /** Returns the value from memory if it is valid. Does not contact the store. */
  get(key: string): V | undefined {
    const held = this.#cache.get(key);
    return held?.lease.holds(this.#clock) ? (held.value as V) : undefined;
  }

  /**
   * Returns the value of `key` from memory, from the store, or from `load`, which runs in one
   * process at a time. The value is round-tripped through JSON, and frozen because callers share
   * it.
   */
  async fetch(key: string, load: Loader<string, V>, options: TieredFetchOptions = {}): Promise<V> {
    argument('TieredCache.fetch: the key', key, text);
    argument('TieredCache.fetch: load', load, callable);
    const given = checkOptions('TieredCache.fetch', options, FETCH_FIELDS);
    const { signal, ttlMs = this.#ttlMs } = given;
    this.#checkOpen();
    signal?.throwIfAborted();
    const held = this.#cache.get(key);
    if (held?.lease.holds(this.#clock)) return held.value as V;
    const stored = await (this.#reads.get(key) ?? this.#read(key));
    if (stored !== undefined) return stored.value as V;
    signal?.throwIfAborted();
    const running = this.#finds.get(key);
    if (running?.lease.holds(this.#clock) === false) this.#cache.delete(key);
    const find = (_: string, context: LoadContext<Held>): Promise<Held> => {
      return this.#find(key, { load, ttlMs, context });
    };
    return (await this.#cache.fetch(key, find, { signal })).value as V;
  }

  /**
   * Deletes the key from memory and from the store, which notifies the other processes.
   * @throws {CacheError} `CACHE_TIER_AWAY` if the store is unavailable
   */
  async delete(key: string): Promise<void> {
    argument('TieredCache.delete: the key', key, text);
    this.#checkOpen();
    this.#changed(key);
    await this.#tier.delete(key);
    // Drop any value that was read from the store during the deletion.
    this.#changed(key);
  }

  /** Like {@link delete}, for all keys. */
  async clear(): Promise<void> {
    this.#checkOpen();
    this.#changed(undefined);
    await this.#tier.clear();
    this.#changed(undefined);
  }

  status(): TieredCacheStatus {
    const { problem } = this.#tier;
    return { ...this.#cache.status(), problem, loadsAlone: this.#loadsAlone };
  }

  /** Closes the cache and its tier. Idempotent. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#tier.close();
    this.#changed(undefined);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #checkOpen(): void {
    if (this.#closed) throw new CacheError('CACHE_CLOSED', 'the cache is closed');
  }

  /** Fast path for a memory miss: reads the store without the overhead of setting up a load. */
  async #read(key: string): Promise<Held | undefined> {
    const read = async (): Promise<Held | undefined> => {
      try {
        const found = await this.#tier.get(key).catch(ignoreUnavailable);
        const held = found && { value: frozen(found.text), lease: found.lease };
        // The key changed during the read. Return the value to existing callers, but do not cache
        // it.
        if (this.#reads.get(key) !== reading) return held;
        const ttlMs = found?.remainingMs ?? 0;
        if (ttlMs > 0) this.#cache.set(key, held!, { ttlMs });
        // Drop the invalid entry in memory. The check avoids invalidating a load in flight.
        else if (this.#cache.has(key)) this.#cache.delete(key);
        return held;
      } finally {
        if (this.#reads.get(key) === reading) this.#reads.delete(key);
      }
    };
    const reading = read();
    this.#reads.set(key, reading);
    return reading;
  }

  async #find(key: string, work: Work<V>): Promise<Held> {
    const find = { lease: this.#maxStaleLease() };
    this.#finds.set(key, find);
    try {
      return await this.#takeOrLoad(key, work, find);
    } finally {
      if (this.#finds.get(key) === find) this.#finds.delete(key);
    }
  }

  /** Takes the value from the store, or claims the load and runs it. */
  async #takeOrLoad(key: string, work: Work<V>, find: Find): Promise<Held> {
    const { context } = work;
    for (;;) {
      context.signal.throwIfAborted();
      find.lease = this.#maxStaleLease();
      const taken = await this.#tier.take(key).catch(ignoreUnavailable);
      if (taken === undefined) return this.#loadAlone(key, work, find);
      if (taken.type === 'load') {
        find.lease = taken.lease;
        return this.#loadForAll(key, taken, work, find);
      }
      if (taken.type === 'value') {
        context.keep({ ttlMs: taken.remainingMs });
        return { value: frozen(taken.text), lease: taken.lease };
      }
      await this.#untilChanged(key, context.signal);
    }
  }

  /** A lease of `maxStaleMs`, for a value whose invalidation this process may not receive. */
  #maxStaleLease(): Lease {
    const lease = new Lease();
    lease.extend(instant(this.#clock), this.#tier.maxStaleMs);
    return lease;
  }

  async #loadForAll(
    key: string,
    { claim, lease }: Taken & { type: 'load' },
    work: Work<V>,
    find: Find,
  ): Promise<Held> {
    const { signal } = work.context;
    // If the release is lost, the claim expires.
    const release = (): void => void this.#tier.release(key, claim).catch(() => {});
    let loaded: Loaded;
    onAbort(signal, release);
    try {
      loaded = await this.#load(key, work);
    } catch (error) {
      release();
      throw error;
    } finally {
      offAbort(signal, release);
    }
    const { value, text: written, ttlMs } = loaded;
    const stored =
      written === undefined || ttlMs === 0
        ? this.#tier.release(key, claim)
        : this.#tier.fill(key, claim, written, ttlMs);
    if (!(await stored.catch(ignoreUnavailable))) {
      // The value was not stored, for example after a deletion. Only existing callers may receive
      // it.
      find.lease = new Lease();
      work.context.keep({ ttlMs: 0 });
    }
    return { value, lease };
  }

  async #loadAlone(key: string, work: Work<V>, find: Find): Promise<Held> {
    const lease = this.#maxStaleLease();
    find.lease = lease;
    this.#loadsAlone += 1;
    const { value } = await this.#load(key, work);
    return { value, lease };
  }

  async #load(key: string, { load, ttlMs, context }: Work<V>): Promise<Loaded> {
    let keepMs = ttlMs;
    const value = await load(key, {
      signal: context.signal,
      previous: undefined,
      keep: (more) => {
        context.keep(checkOptions('keep', more, KEEP_FIELDS));
        keepMs = more.ttlMs ?? keepMs;
      },
    });
    const isMissing = value === undefined || value === null;
    if (isMissing) keepMs = 0;
    context.keep({ ttlMs: keepMs });
    if (isMissing) return { value, text: undefined, ttlMs: keepMs };
    const written = lenientJsonText(value);
    return { value: frozen(written), text: written, ttlMs: keepMs };
  }

  #changed(key: string | undefined): void {
    if (key === undefined) {
      this.#cache.clear();
      this.#reads.clear();
    } else {
      this.#cache.delete(key);
      this.#reads.delete(key);
    }
    for (const changed of key === undefined ? [...this.#changes.keys()] : [key]) {
      this.#changes.get(changed)?.();
    }
  }

  async #untilChanged(key: string, signal: AbortSignal): Promise<void> {
    const change = new AbortController();
    const end = (): void => change.abort();
    this.#changes.set(key, end);
    onAbort(signal, end);
    await sleep(this.#clock, POLL_MS, change.signal).catch(() => {});
    offAbort(signal, end);
    if (this.#changes.get(key) === end) this.#changes.delete(key);
  }
}

interface Find {
  lease: Lease;
}

interface Work<V> {
  readonly load: Loader<string, V>;
  readonly ttlMs: number;
  readonly context: LoadContext<Held>;
}

interface Loaded {
  /** The value that callers receive. */
  readonly value: unknown;
  /** The serialized value, or undefined if the loader found nothing. */
  readonly text: string | undefined;
  readonly ttlMs: number;
}

function frozen(written: string): unknown {
  const parsed: unknown = JSON.parse(written);
  deepFreeze(parsed);
  return parsed;
}

function ignoreUnavailable(error: unknown): undefined {
  if (error instanceof CacheError && error.code === 'CACHE_TIER_AWAY') return undefined;
  throw error;
}
