/**
 * A two-tier cache: memory in front of a store that all processes share.
 *
 * Memory serves values while the store is pushing invalidations, and for `maxStaleMs` after the
 * last contact. While the store is unavailable, each process loads values locally and caches them
 * for at most `maxStaleMs`. Memory is cleared on reconnect.
 *
 * Invariant: no process serves a value more than `maxStaleMs` after its deletion, and the deleting
 * process stops serving it immediately.
 *
 * A stored value embeds the versions that its tags had before it was loaded, so it cannot gain a
 * tag later: a deletion in between would be missed. A value that lacks a tag of its caller or of
 * its loader is therefore loaded again, with all its tags.
 *
 * This file has the reads, writes and invalidations. shared-loads.ts runs the loaders.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  arrayOf,
  callable,
  checkOptions,
  deepJsonText,
  type Fields,
  InFlightMap,
  isDenied,
  narrowing,
  number,
  object,
  positive,
  required,
  type SharedPorts,
  sharedByCopies,
  signal as signalKind,
  text,
} from '@ds/internal';
import { Cache, type CacheStatus, type LoadContext, type Loader } from '../cache.ts';
import { CacheError } from '../errors.ts';
import { CACHE_FIELDS, type CacheOptions } from '../options.ts';
import { Retagging } from '../tags.ts';
import { bytesOf, EntryCodec, lacksTag, type MemoryEntry } from './memory-entry.ts';
import { type LoadRequest, SharedLoads } from './shared-loads.ts';
import type { SetOptions, Tier } from './tier.ts';
import { checkedTags, ignoreUnavailable, NO_TAGS, requireMethod } from './tier-calls.ts';

/** Converts values to and from the text in the store. */
export interface Serializer<V> {
  /** Converts a value to the text that is stored. */
  serialize(value: V): string;
  /** The inverse of `serialize`. */
  deserialize(text: string): V;
}

/**
 * The options of `new TieredCache`. Those that it shares with {@link Cache} have the same meaning,
 * except that `maxWeight` needs no `weigh`. It then counts bytes, estimated from the serialized text.
 */
export interface TieredCacheOptions<V>
  extends Pick<
      CacheOptions<string, V>,
      'maxEntries' | 'maxWeight' | 'weigh' | 'loadTimeoutMs' | 'policy' | 'clock' | 'random'
    >,
    SharedPorts {
  /** The shared tier, such as a `RedisTier`. It serves only this cache, and closes with it. */
  readonly tier: Tier;
  /** Time to live, in ms. Every stored value must have one. @default 86_400_000 (one day) */
  readonly ttlMs?: number;
  /**
   * For this long after its TTL, `fetch` returns a value immediately while one process reloads it.
   * A deleted value is never served this way. @default 0
   */
  readonly staleWhileRevalidateMs?: number;
  /**
   * All caches that share the store's keys must use the same format. Change the tier's `prefix`
   * when you change the format.
   * @default JSON, which refuses a value that it would alter, such as a `Date`
   */
  readonly serializer?: Serializer<V>;
}

/** The options of {@link TieredCache.set}. */
export interface TieredSetOptions {
  /** Overrides the cache's `ttlMs`. */
  readonly ttlMs?: number;
  /** Tags for `deleteTag`. `fetch` reloads a value that lacks one of them. */
  readonly tags?: readonly string[] | undefined;
}

/** The options of {@link TieredCache.fetch}. */
export interface TieredFetchOptions extends TieredSetOptions {
  /** Cancels this caller's wait. The load is aborted when its last caller cancels. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The result of {@link TieredCache.status}. Each read counts once: in `hits` if it is fresh in
 * memory, in `staleHits` if it is served stale, and otherwise in `misses`.
 */
export interface TieredCacheStatus extends CacheStatus {
  /** Why the store is unavailable or refuses writes, or undefined while it works. */
  readonly problem: Error | undefined;
  /** Loads whose result was not shared because the store was unavailable. */
  readonly loadsAlone: number;
}

const { maxEntries, maxWeight, weigh, loadTimeoutMs, policy, clock, random } = CACHE_FIELDS;

const FIELDS: Fields<TieredCacheOptions<never>> = {
  maxEntries,
  maxWeight,
  weigh,
  loadTimeoutMs,
  policy,
  clock,
  random,
  onProblem: callable,
  tier: required(
    object<Tier>('a Tier', 'get', 'take', 'fill', 'release', 'delete', 'clear', 'onChange'),
  ),
  ttlMs: narrowing(positive),
  staleWhileRevalidateMs: number(0),
  serializer: object<Serializer<never>>('a Serializer', 'serialize', 'deserialize'),
};
const SET_FIELDS: Fields<TieredSetOptions> = { ttlMs: narrowing(positive), tags: arrayOf(text) };
const FETCH_FIELDS: Fields<TieredFetchOptions> = { ...SET_FIELDS, signal: signalKind };

const JSON_SERIALIZER = { serialize: deepJsonText, deserialize: JSON.parse };
const MAX_REFRESHES = 10_000;
const REFRESH_INTERVAL_MS = 200;
const DAY_MS = 86_400_000;

/** Two caches on one tier would serve each other's values, and only one would get its invalidations. */
const tiersInUse = /* @__PURE__ */ sharedByCopies('cache/tiers-in-use', () => new WeakSet<Tier>());

/**
 * A cache in memory, in front of a store that all processes share, such as Redis. One process at a
 * time loads a key, and a load that started before a deletion or a `set` is not stored. Each
 * invalidation takes constant time.
 *
 * @example
 * ```ts
 * const tier = new RedisTier({ redis, prefix: 'users' }); // your ioredis or node-redis client
 * const users = new TieredCache({ maxEntries: 10_000, ttlMs: 60_000, tier });
 * await users.fetch('user:7', loadUser, { tags: ['team:1'] });
 * await users.deleteTag('team:1');
 * ```
 */
export class TieredCache<V> implements Disposable {
  #memory: Cache<string, MemoryEntry>;
  readonly #memoryOptions: CacheOptions<string, MemoryEntry>;
  readonly #tier: Tier;
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #staleMs: number;
  readonly #codec: EntryCodec<V>;
  readonly #loads: SharedLoads<V>;
  /** Coalesces and times out background refreshes, and spaces them `REFRESH_INTERVAL_MS` apart. */
  readonly #refreshes: Cache<string, true> | undefined;
  /** Store reads in flight. A read is removed when its key changes. */
  readonly #reads = new InFlightMap<string, Promise<MemoryEntry | undefined>>();
  /** Its deletions resolve with whether they succeeded. */
  readonly #retagging = new Retagging<boolean>();
  /** Counted here, because one call may read `#memory` twice, or find an invalid entry in it. */
  readonly #counts = { hits: 0, misses: 0, staleHits: 0 };
  readonly #resetListeners: (() => void)[] = [];
  #closed = false;

  constructor(options: TieredCacheOptions<V>) {
    const fields = FIELDS as Fields<TieredCacheOptions<V>>;
    const given = checkOptions('TieredCache', options, fields);
    const { tier, ttlMs = DAY_MS, weigh: weighValue, onProblem: _, ...rest } = given;
    const { staleWhileRevalidateMs = 0, serializer = JSON_SERIALIZER, ...local } = rest;
    if (tiersInUse.has(tier)) {
      throw new TypeError(
        'TieredCache: the tier belongs to another cache; create a tier for each cache, with a prefix of its own',
      );
    }

    this.#tier = tier;
    this.#staleMs = staleWhileRevalidateMs;
    this.#clock = given.clock ?? systemClock;
    this.#ttlMs = ttlMs;
    this.#codec = new EntryCodec<V>(serializer, this.#clock, this.#staleMs);
    this.#loads = new SharedLoads(tier, this.#codec, this.#clock, this.#staleMs);

    this.#memoryOptions = {
      ...local,
      ...(local.maxWeight !== undefined && { weigh: bytesOf }),
      ...(weighValue && { weigh: (entry, key) => weighValue(entry.value as V, key) }),
    };
    this.#memory = new Cache(this.#memoryOptions);

    if (staleWhileRevalidateMs > 0) {
      requireMethod(this.#tier, 'claimRefresh', 'staleWhileRevalidateMs');
      this.#refreshes = new Cache({
        maxEntries: MAX_REFRESHES,
        ttlMs: REFRESH_INTERVAL_MS,
        clock: this.#clock,
        policy: 'lru' as const,
        ...(given.loadTimeoutMs !== undefined && { loadTimeoutMs: given.loadTimeoutMs }),
      });
    }

    tier.onChange((key) => this.#forget(key));
    tiersInUse.add(tier);
  }

  /** Returns the value from memory if it is valid. Unlike {@link getShared}, it does not contact the store. */
  get(key: string): V | undefined {
    const entry = this.#memory.get(key);
    const isHit = entry?.lease.holds(this.#clock) === true && !this.#codec.isStale(entry);
    this.#counts[isHit ? 'hits' : 'misses'] += 1;
    return isHit ? (entry.value as V) : undefined;
  }

  /**
   * Returns the value from memory or else from the store, so it finds what another process has set.
   * It is undefined if the key is absent or expired, and if only an unavailable store could have it.
   */
  async getShared(key: string): Promise<V | undefined> {
    argument('TieredCache.getShared: the key', key, text);
    this.#checkOpen();
    const entry = this.#memory.get(key);
    const stored = entry?.lease.holds(this.#clock)
      ? entry
      : await (this.#reads.get(key) ?? this.#read(key));
    const isFresh = stored !== undefined && !this.#codec.isStale(stored);
    this.#counts[isFresh && stored === entry ? 'hits' : 'misses'] += 1;
    return isFresh ? (stored.value as V) : undefined;
  }

  /**
   * Returns the value of `key` from memory, from the store, or from `load`, which runs in one
   * process at a time. The value is round-tripped through the serializer, and frozen because
   * callers share it.
   */
  async fetch(key: string, load: Loader<string, V>, options: TieredFetchOptions = {}): Promise<V> {
    argument('TieredCache.fetch: the key', key, text);
    argument('TieredCache.fetch: load', load, callable);
    const given = checkOptions('TieredCache.fetch', options, FETCH_FIELDS);
    const { signal, ttlMs = this.#ttlMs } = given;
    const tags = checkedTags(this.#tier, given);
    this.#checkOpen();
    signal?.throwIfAborted();

    const entry = this.#memory.get(key);
    const stored = entry?.lease.holds(this.#clock)
      ? entry
      : await (this.#reads.get(key) ?? this.#read(key));
    const request = { load, ttlMs, tags };
    if (stored !== undefined && lacksTag(stored, tags)) {
      return this.#reloadWithTags(key, stored, request, signal);
    }

    const isStale = stored !== undefined && this.#codec.isStale(stored);
    if (isStale) this.#counts.staleHits += 1;
    else if (stored !== undefined && stored === entry) this.#counts.hits += 1;
    else this.#counts.misses += 1;
    if (stored !== undefined) {
      if (isStale) this.#refresh(key, request, stored);
      return stored.value as V;
    }

    signal?.throwIfAborted();
    // A load whose lease has ended may have missed a deletion, so this caller starts another one.
    if (this.#loads.hasExpired(key)) this.#memory.delete(key);
    const takeOrLoad = (_: string, context: LoadContext<MemoryEntry>): Promise<MemoryEntry> => {
      return this.#loads.takeOrLoad(key, { ...request, context });
    };
    // The load may be another caller's, or another process's.
    const found = await this.#memory.fetch(key, takeOrLoad, { signal, tags: given.tags });
    if (lacksTag(found, tags)) return this.#reloadWithTags(key, found, request, signal);
    return found.value as V;
  }

  /**
   * Stores a value for all processes. A load of the key that is in flight is not stored. The value
   * must not be `undefined` or `null`.
   * @throws {CacheError} `CACHE_TIER_AWAY` if the store is unavailable. The old value is then
   *   deleted as soon as possible.
   */
  async set(key: string, value: V, options: TieredSetOptions = {}): Promise<void> {
    argument('TieredCache.set: the key', key, text);
    const given = checkOptions('TieredCache.set', options, SET_FIELDS);
    const { ttlMs = this.#ttlMs } = given;
    const tags = checkedTags(this.#tier, given);
    requireMethod(this.#tier, 'set', 'set');
    if (value === undefined || value === null) {
      throw new TypeError(`TieredCache.set: the value must not be ${value}; use delete instead`);
    }
    await this.#write(key, value, ttlMs, { tags });
  }

  /**
   * Deletes the key from memory and from the store, which notifies the other processes.
   * @throws {CacheError} `CACHE_TIER_AWAY` if the store is unavailable
   */
  async delete(key: string): Promise<void> {
    argument('TieredCache.delete: the key', key, text);
    this.#checkOpen();
    await this.#invalidate(key, () => this.#tier.delete(key));
  }

  /** Like {@link delete}, for all values with the tag. */
  async deleteTag(tag: string): Promise<void> {
    argument('TieredCache.deleteTag: the tag', tag, text);
    requireMethod(this.#tier, 'deleteTag', 'deleteTag');
    this.#checkOpen();
    const forget = (): void => {
      this.#memory.deleteTag(tag);
      this.#reads.clear();
    };
    forget();
    await this.#tier.deleteTag!(tag).finally(forget);
  }

  /** Like {@link delete}, for all keys. */
  async clear(): Promise<void> {
    this.#checkOpen();
    await this.#invalidate(undefined, () => this.#tier.clear());
  }

  /** Returns the state and counters of this process, without sending a message. */
  status(): TieredCacheStatus {
    const { problem } = this.#tier;
    return {
      ...this.#memory.status(),
      ...this.#counts,
      problem,
      loadsAlone: this.#loads.loadsAlone,
    };
  }

  /** Closes the cache and its tier. Idempotent. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#tier.close();
    this.#forget(undefined);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  // The next four members implement `HandlerSupport` of next/handler-cache.ts.

  /** The default time to live, for the handler of Next.js. @private */
  get ttlMs(): number {
    return this.#ttlMs;
  }

  /** Bounds memory in bytes, unless it has a `maxWeight`. For the handler of Next.js. @private */
  limitBytes(maxWeight: number): void {
    if (this.#memoryOptions.maxWeight !== undefined) return;
    const bounded = new Cache({ ...this.#memoryOptions, maxWeight, weigh: bytesOf });
    this.#forget(undefined);
    this.#memory = bounded;
  }

  /** Calls `listener` when the store may have lost all its keys. For the handler of Next.js. @private */
  onReset(listener: () => void): void {
    this.#resetListeners.push(listener);
  }

  /** Like {@link set}, unless a greater value is stored. For the handler of Next.js. @private */
  async setMax(key: string, value: V, ttlMs: number = this.#ttlMs): Promise<void> {
    requireMethod(this.#tier, 'set', 'set');
    const keeps = (stored: string): boolean => this.#codec.deserialize(stored) > value;
    await this.#write(key, value, ttlMs, { tags: NO_TAGS, keeps });
  }

  async #write(key: string, value: V, ttlMs: number, options: SetOptions): Promise<void> {
    this.#checkOpen();
    const written = this.#codec.serialize(value);
    await this.#invalidate(key, () => {
      return this.#tier.set!(key, written, ttlMs, { staleMs: this.#staleMs, ...options });
    });
    // Reading it back puts it in memory, and subscribes to its invalidation.
    await this.#read(key);
  }

  /** Deletes a value that lacks a tag of `request`, and fetches it with its tags and those. */
  async #reloadWithTags(
    key: string,
    entry: MemoryEntry,
    { load, ttlMs, tags: wanted }: LoadRequest<V>,
    signal: AbortSignal | undefined,
  ): Promise<V> {
    const { tags, outcome: isDeleted } = await this.#retagging.join(key, entry.tags!, wanted, () =>
      this.#invalidate(key, () => this.#tier.delete(key)).then(
        () => true,
        // A process that may only read cannot replace the stored value.
        (error) => (isDenied(error) ? false : (ignoreUnavailable(error) ?? false)),
      ),
    );
    if (isDeleted) return this.fetch(key, load, { ttlMs, tags, signal });

    // The store may still serve the old value, so it is bypassed.
    this.#counts.misses += 1;
    const loadAlone = (_: string, context: LoadContext<MemoryEntry>): Promise<MemoryEntry> =>
      this.#loads.loadAlone(key, { load, ttlMs, tags, context });
    return (await this.#memory.fetch(key, loadAlone, { signal, tags })).value as V;
  }

  #checkOpen(): void {
    if (this.#closed) throw new CacheError('CACHE_CLOSED', 'the cache is closed');
  }

  async #invalidate(key: string | undefined, write: () => Promise<void>): Promise<void> {
    this.#forget(key);
    try {
      await write();
    } finally {
      // Drop any value that was read from the store during the write.
      this.#forget(key);
    }
  }

  /** Reloads a stale value in the background, unless another process is doing so. */
  #refresh(key: string, request: LoadRequest<V>, stale: MemoryEntry): void {
    const reload = async (_: string, { signal }: LoadContext<true>): Promise<true> => {
      const claim = await this.#tier.claimRefresh!(key);
      if (claim === undefined) return true;
      await this.#loads.refresh(key, claim, request, stale, signal);
      this.#forget(key);
      await this.#read(key);
      return true;
    };
    // A failure is published on `ds:cache:load-failed`, and the stale value stays in use.
    this.#refreshes!.fetch(key, reload).catch(() => {});
  }

  /** Fast path for a memory miss: reads the store without the overhead of setting up a load. */
  async #read(key: string): Promise<MemoryEntry | undefined> {
    const read = async (): Promise<MemoryEntry | undefined> => {
      try {
        const found = await this.#tier.get(key, this.#staleMs).catch(ignoreUnavailable);
        const entry = found && this.#codec.entryOfFound(found);
        // The key changed during the read. Return the value to existing callers, but do not cache
        // it.
        if (this.#reads.get(key) !== reading) return entry;

        const ttlMs = found === undefined ? 0 : found.remainingMs + this.#staleMs;
        const tags = found?.tags?.length ? found.tags : undefined;
        if (ttlMs > 0) this.#memory.set(key, entry!, { ttlMs, tags });
        // Drop the invalid entry in memory. The check avoids invalidating a load in flight.
        else if (this.#memory.has(key)) this.#memory.delete(key);
        return entry;
      } finally {
        if (this.#reads.get(key) === reading) this.#reads.delete(key);
      }
    };

    const reading = read();
    this.#reads.set(key, reading);
    return reading;
  }

  /** Forgets what this process knows about a key, or with `undefined` about all keys. */
  #forget(key: string | undefined): void {
    if (key === undefined) {
      this.#memory.clear();
      this.#reads.clear();
      if (!this.#closed) for (const listener of this.#resetListeners) listener();
    } else {
      this.#memory.delete(key);
      this.#reads.delete(key);
    }
    this.#loads.wakeWaiters(key);
  }
}
