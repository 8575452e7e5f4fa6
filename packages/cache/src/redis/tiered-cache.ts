/**
 * A cache in memory, over a store that all processes share.
 *
 * Memory answers first. It may do so for as long as the store tells of every change, and for the
 * store's `maxStaleMs` after it was last heard of. When the store is away, each process loads for
 * itself, and keeps values no longer than that either. When it is back, all of them are forgotten.
 *
 * Invariant: no value is served for longer than `maxStaleMs` after it was deleted, by whomever, and
 * none at all by the process that has deleted it.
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
  /** The store beneath, such as a `RedisTier`. The cache closes it. */
  readonly tier: Tier;
  /** How long a value is good. Everything in the store has a time. @default a day */
  readonly ttlMs?: number;
}

export interface TieredFetchOptions {
  /** Instead of the cache's `ttlMs`. */
  readonly ttlMs?: number | undefined;
  /** Stops waiting. The load itself stops when nobody waits for it any more. */
  readonly signal?: AbortSignal | undefined;
}

export interface TieredCacheStatus extends CacheStatus {
  /** Why the store is away; undefined while it is there. */
  readonly problem: Error | undefined;
  /** Loads by this process whose result went to nobody else, since the store was away. */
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
/** Without tags: the store knows none. */
const KEEP_FIELDS: Fields<Pick<TieredFetchOptions, 'ttlMs'>> = { ttlMs: number(0) };

const DAY_MS = 86_400_000;
/** Looks at a key that somebody else is loading, should word of it be lost. */
const LOOK_AGAIN_MS = 200;

export class TieredCache<V> implements Disposable {
  readonly #cache: Cache<string, Held>;
  readonly #tier: Tier;
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** Reads of the store under way; without those whose keys have changed since. */
  readonly #reads = new Map<string, Promise<Held | undefined>>();
  /** Loads under way. Once its lease has run out, nobody may join a load. */
  readonly #finds = new Map<string, Find>();
  /** Ends the waiting for a key that somebody else is loading. */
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

  /** What memory has and may serve now, without asking the store. */
  get(key: string): V | undefined {
    const held = this.#cache.get(key);
    return held?.lease.holds(this.#clock) ? (held.value as V) : undefined;
  }

  /**
   * The value of `key`, from memory, from the store, or else from `load`, which one process at a
   * time runs. The value is what JSON makes of it, and frozen, since callers share it.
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
   * Deletes the key here and in the store, from which the other processes hear of it.
   * @throws {CacheError} `CACHE_TIER_AWAY` when the store does not answer
   */
  async delete(key: string): Promise<void> {
    argument('TieredCache.delete: the key', key, text);
    this.#checkOpen();
    this.#changed(key);
    await this.#tier.delete(key);
    // What was taken from the store meanwhile.
    this.#changed(key);
  }

  /** As {@link delete}, for everything. */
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

  /** Closes the tier as well. Idempotent. */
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
    if (this.#closed) throw new CacheError('CACHE_CLOSED', 'this cache was closed');
  }

  /** The store's value, which most misses of memory find: without what a load needs. */
  async #read(key: string): Promise<Held | undefined> {
    const read = async (): Promise<Held | undefined> => {
      try {
        const found = await this.#tier.get(key).catch(ifAway);
        const held = found && { value: frozen(found.text), lease: found.lease };
        // What has changed meanwhile is for those alone who had asked before.
        if (this.#reads.get(key) !== reading) return held;
        const ttlMs = found?.remainingMs ?? 0;
        if (ttlMs > 0) this.#cache.set(key, held!, { ttlMs });
        // What memory has cannot be served any more. A load under way is another matter.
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
    const find = { lease: this.#unheard() };
    this.#finds.set(key, find);
    try {
      return await this.#takeOrLoad(key, work, find);
    } finally {
      if (this.#finds.get(key) === find) this.#finds.delete(key);
    }
  }

  /** The value from the store, or loaded as the store says. */
  async #takeOrLoad(key: string, work: Work<V>, find: Find): Promise<Held> {
    const { context } = work;
    for (;;) {
      context.signal.throwIfAborted();
      find.lease = this.#unheard();
      const taken = await this.#tier.take(key).catch(ifAway);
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

  /** For what may become old from now on without a word from the store. */
  #unheard(): Lease {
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
    // Should this be lost, the claim runs out by itself.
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
    if (!(await stored.catch(ifAway))) {
      // What was deleted meanwhile is for those alone who had asked before.
      find.lease = new Lease();
      work.context.keep({ ttlMs: 0 });
    }
    return { value, lease };
  }

  async #loadAlone(key: string, work: Work<V>, find: Find): Promise<Held> {
    const lease = this.#unheard();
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
    await sleep(this.#clock, LOOK_AGAIN_MS, change.signal).catch(() => {});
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
  /** As everybody gets it. */
  readonly value: unknown;
  /** As the store keeps it; absent when the loader has found nothing. */
  readonly text: string | undefined;
  readonly ttlMs: number;
}

function frozen(written: string): unknown {
  const parsed: unknown = JSON.parse(written);
  deepFreeze(parsed);
  return parsed;
}

function ifAway(error: unknown): undefined {
  if (error instanceof CacheError && error.code === 'CACHE_TIER_AWAY') return undefined;
  throw error;
}
