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
 */

import { type Clock, sleep, systemClock } from '@ds/clock';
import {
  argument,
  arrayOf,
  callable,
  checkOptions,
  deepFreeze,
  type Fields,
  isDenied,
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
import { KEEP_FIELDS } from '../loader.ts';
import { CACHE_FIELDS, type CacheOptions } from '../options.ts';
import { carriesAll, Retagging, unionOf } from '../tags.ts';
import { LONE_SURROGATE } from './entry.ts';
import type { Found, SetOptions, Stamp, Taken, Tier } from './tier.ts';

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
  > {
  /** The shared tier, such as a `RedisTier`. Closing the cache closes it. */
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
   * @default JSON
   */
  readonly serializer?: Serializer<V>;
}

/** The options of {@link TieredCache.set}. */
export interface TieredSetOptions {
  /** Overrides the cache's `ttlMs`. */
  readonly ttlMs?: number | undefined;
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

interface Held {
  readonly value: unknown;
  /** The length of the serialized value. */
  readonly length: number;
  readonly lease: Lease;
  /** Undefined for a result that is not cached, and so needs no tags. */
  readonly tags: readonly string[] | undefined;
  /** When the value becomes stale, on the monotonic clock. Set only if stale values are kept. */
  readonly staleAtMs?: number;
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
  tier: required(
    object<Tier>('a Tier', 'get', 'take', 'fill', 'release', 'delete', 'clear', 'onChange'),
  ),
  ttlMs: positive,
  staleWhileRevalidateMs: number(0),
  serializer: object<Serializer<never>>('a Serializer', 'serialize', 'deserialize'),
};
const SET_FIELDS: Fields<TieredSetOptions> = { ttlMs: positive, tags: arrayOf(text) };
const FETCH_FIELDS: Fields<TieredFetchOptions> = { ...SET_FIELDS, signal: signalKind };

const JSON_SERIALIZER = { serialize: lenientJsonText, deserialize: JSON.parse };
const NO_TAGS: readonly string[] = [];
const MAX_REFRESHES = 10_000;
/** A loader that names new tags in this many runs in a row gives a result that is not stored. */
const MAX_LOADER_RUNS = 3;
/** Bounds the tags of a value whose loader names new ones in every background refresh. */
const MAX_INHERITED_TAGS = 1_000;
/** Roughly what an entry takes in memory besides its key and value. */
const ENTRY_BYTES = 300;
const DAY_MS = 86_400_000;
/** Polling interval for a key that another process is loading, in case its invalidation is lost. */
const POLL_MS = 200;

/**
 * A cache in memory, in front of a store that all processes share, such as Redis. One process at a
 * time loads a key, and a load that started before a deletion or a `set` is not stored. Each
 * invalidation takes constant time.
 *
 * @example
 * ```ts
 * const tier = new RedisTier({ redis }); // your ioredis or node-redis client
 * const users = new TieredCache({ maxEntries: 10_000, ttlMs: 60_000, tier });
 * await users.fetch('user:7', loadUser, { tags: ['team:1'] });
 * await users.deleteTag('team:1');
 * ```
 */
export class TieredCache<V> implements Disposable {
  #cache: Cache<string, Held>;
  readonly #memoryOptions: CacheOptions<string, Held>;
  readonly #tier: Tier;
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #staleMs: number;
  readonly #serializer: Serializer<V>;
  /** Coalesces and times out background refreshes, and spaces them `POLL_MS` apart. */
  readonly #refreshes: Cache<string, true> | undefined;
  /** Store reads in flight. A read is removed when its key changes. */
  readonly #reads = new Map<string, Promise<Held | undefined>>();
  /** Loads in flight. A load cannot be joined after its lease expires. */
  readonly #finds = new Map<string, Find>();
  /** Its deletions resolve with whether they succeeded. */
  readonly #retagging = new Retagging<boolean>();
  /** Wake-up callbacks for keys that another process is loading. */
  readonly #changes = new Map<string, () => void>();
  /** Counted here, because one call may read `#cache` twice, or find an invalid entry in it. */
  readonly #counts = { hits: 0, misses: 0, staleHits: 0 };
  readonly #resetListeners: (() => void)[] = [];
  #loadsAlone = 0;
  #closed = false;

  constructor(options: TieredCacheOptions<V>) {
    const fields = FIELDS as Fields<TieredCacheOptions<V>>;
    const given = checkOptions('TieredCache', options, fields);
    const { tier, ttlMs = DAY_MS, weigh: weighValue, ...rest } = given;
    const { staleWhileRevalidateMs = 0, serializer = JSON_SERIALIZER, ...local } = rest;
    this.#tier = tier;
    this.#staleMs = staleWhileRevalidateMs;
    this.#serializer = serializer;
    this.#clock = given.clock ?? systemClock;
    this.#ttlMs = ttlMs;
    this.#memoryOptions = {
      ...local,
      ...(local.maxWeight !== undefined && { weigh: bytesOf }),
      ...(weighValue && { weigh: (held, key) => weighValue(held.value as V, key) }),
    };
    this.#cache = new Cache(this.#memoryOptions);
    if (staleWhileRevalidateMs > 0) {
      this.#require('claimRefresh', 'staleWhileRevalidateMs');
      this.#refreshes = new Cache({
        maxEntries: MAX_REFRESHES,
        ttlMs: POLL_MS,
        clock: this.#clock,
        policy: 'lru' as const,
        ...(given.loadTimeoutMs !== undefined && { loadTimeoutMs: given.loadTimeoutMs }),
      });
    }
    tier.onChange((key) => this.#changed(key));
  }

  /** The default time to live, for the handler of Next.js. @private */
  get ttlMs(): number {
    return this.#ttlMs;
  }

  /** Bounds memory in bytes, unless it has a `maxWeight`. For the handler of Next.js. @private */
  limitBytes(maxWeight: number): void {
    if (this.#memoryOptions.maxWeight !== undefined) return;
    const bounded = new Cache({ ...this.#memoryOptions, maxWeight, weigh: bytesOf });
    this.#changed(undefined);
    this.#cache = bounded;
  }

  /** Calls `listener` when the store may have lost all its keys. For the handler of Next.js. @private */
  onReset(listener: () => void): void {
    this.#resetListeners.push(listener);
  }

  /** Returns the value from memory if it is valid. Unlike {@link getShared}, it does not contact the store. */
  get(key: string): V | undefined {
    const held = this.#cache.get(key);
    const isHit = held?.lease.holds(this.#clock) === true && !this.#isStale(held);
    this.#counts[isHit ? 'hits' : 'misses'] += 1;
    return isHit ? (held.value as V) : undefined;
  }

  /**
   * Returns the value from memory or else from the store, so it finds what another process has set.
   * It is undefined if the key is absent or expired, and if only an unavailable store could have it.
   */
  async getShared(key: string): Promise<V | undefined> {
    argument('TieredCache.getShared: the key', key, text);
    this.#checkOpen();
    const held = this.#cache.get(key);
    const stored = held?.lease.holds(this.#clock)
      ? held
      : await (this.#reads.get(key) ?? this.#read(key));
    const isFresh = stored !== undefined && !this.#isStale(stored);
    this.#counts[isFresh && stored === held ? 'hits' : 'misses'] += 1;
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
    const tags = this.#tagsOf(given);
    this.#checkOpen();
    signal?.throwIfAborted();
    const held = this.#cache.get(key);
    const stored = held?.lease.holds(this.#clock)
      ? held
      : await (this.#reads.get(key) ?? this.#read(key));
    const request = { load, ttlMs, tags };
    if (stored !== undefined && lacksTag(stored, tags)) {
      return this.#reloadWithTags(key, stored, request, signal);
    }
    const isStale = stored !== undefined && this.#isStale(stored);
    if (isStale) this.#counts.staleHits += 1;
    else if (stored !== undefined && stored === held) this.#counts.hits += 1;
    else this.#counts.misses += 1;
    if (stored !== undefined) {
      if (isStale) this.#refresh(key, request, stored);
      return stored.value as V;
    }
    signal?.throwIfAborted();
    const running = this.#finds.get(key);
    if (running?.lease.holds(this.#clock) === false) this.#cache.delete(key);
    const find = (_: string, context: LoadContext<Held>): Promise<Held> => {
      return this.#find(key, { ...request, context });
    };
    // The load may be another caller's, or another process's.
    const found = await this.#cache.fetch(key, find, { signal, tags: given.tags });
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
    const [{ ttlMs = this.#ttlMs }, tags] = [given, this.#tagsOf(given)];
    this.#require('set', 'set');
    if (value === undefined || value === null) {
      throw new TypeError(`TieredCache.set: the value must not be ${value}; use delete instead`);
    }
    await this.#write(key, value, ttlMs, { tags });
  }

  /** Like {@link set}, unless a greater value is stored. For the handler of Next.js. @private */
  async setMax(key: string, value: V, ttlMs: number = this.#ttlMs): Promise<void> {
    this.#require('set', 'set');
    const keeps = (stored: string): boolean => this.#deserialize(stored) > value;
    await this.#write(key, value, ttlMs, { tags: NO_TAGS, keeps });
  }

  async #write(key: string, value: V, ttlMs: number, options: SetOptions): Promise<void> {
    this.#checkOpen();
    const written = this.#serialize(value);
    await this.#invalidate(key, () => {
      return this.#tier.set!(key, written, ttlMs, { staleMs: this.#staleMs, ...options });
    });
    // Reading it back puts it in memory, and subscribes to its invalidation.
    await this.#read(key);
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
    this.#require('deleteTag', 'deleteTag');
    this.#checkOpen();
    const forget = (): void => {
      this.#cache.deleteTag(tag);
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
    return { ...this.#cache.status(), ...this.#counts, problem, loadsAlone: this.#loadsAlone };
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

  /** Deletes a value that lacks a tag of `request`, and fetches it with its tags and those. */
  async #reloadWithTags(
    key: string,
    held: Held,
    { load, ttlMs, tags: wanted }: LoadRequest<V>,
    signal: AbortSignal | undefined,
  ): Promise<V> {
    const { tags, outcome: isDeleted } = await this.#retagging.join(key, held.tags!, wanted, () =>
      this.#invalidate(key, () => this.#tier.delete(key)).then(
        () => true,
        // A process that may only read cannot replace the stored value.
        (error) => (isDenied(error) ? false : (ignoreUnavailable(error) ?? false)),
      ),
    );
    if (isDeleted) return this.fetch(key, load, { ttlMs, tags, signal });
    // The store may still serve the old value, so it is bypassed.
    this.#counts.misses += 1;
    const loadAlone = (_: string, context: LoadContext<Held>): Promise<Held> =>
      this.#loadAlone(key, { load, ttlMs, tags, context }, { lease: new Lease() });
    return (await this.#cache.fetch(key, loadAlone, { signal, tags })).value as V;
  }

  #checkOpen(): void {
    if (this.#closed) throw new CacheError('CACHE_CLOSED', 'the cache is closed');
  }

  #require(method: keyof Tier, feature: string): void {
    if (typeof this.#tier[method] !== 'function')
      throw new TypeError(`TieredCache: the tier must implement ${method} to support ${feature}`);
  }

  #tagsOf({ tags }: TieredSetOptions): readonly string[] {
    if (tags === undefined || tags.length === 0) return NO_TAGS;
    this.#require('stamp', 'tags');
    return [...tags];
  }

  async #invalidate(key: string | undefined, write: () => Promise<void>): Promise<void> {
    this.#changed(key);
    try {
      await write();
    } finally {
      // Drop any value that was read from the store during the write.
      this.#changed(key);
    }
  }

  #serialize(value: V): string {
    const written: unknown = this.#serializer.serialize(value);
    if (typeof written === 'string' && !LONE_SURROGATE.test(written)) return written;
    const got = typeof written === 'string' ? 'half of a surrogate pair' : typeof written;
    throw new TypeError(`serializer.serialize must return valid Unicode text, got ${got}`);
  }

  #deserialize(written: string): V {
    const value = this.#serializer.deserialize(written);
    deepFreeze(value);
    return value;
  }

  #hold(
    { value, text: written = '' }: Pick<Loaded, 'value' | 'text'>,
    lease: Lease,
    remainingMs: number,
    tags: readonly string[],
  ): Held {
    const { length } = written;
    if (this.#staleMs === 0) return { value, length, lease, tags };
    return { value, length, lease, tags, staleAtMs: this.#clock.monotonic() + remainingMs };
  }

  #holdFound({ text: written, lease, remainingMs, tags = NO_TAGS }: Found): Held {
    return this.#hold(
      { value: this.#deserialize(written), text: written },
      lease,
      remainingMs,
      tags,
    );
  }

  #isStale({ staleAtMs }: Held): boolean {
    return staleAtMs !== undefined && this.#clock.monotonic() >= staleAtMs;
  }

  /** Reloads a stale value in the background, unless another process is doing so. */
  #refresh(key: string, request: LoadRequest<V>, stale: Held): void {
    const tier = this.#tier;
    const reload = async (_: string, { signal }: LoadContext<true>): Promise<true> => {
      const claim = await tier.claimRefresh!(key);
      if (claim === undefined) return true;
      const context = { signal, previous: stale.value as V };
      const stamp = await this.#stamp(stale.tags!, request.ttlMs);
      const stamped = await this.#loadStamped(key, request, context, stale.tags!, stamp);
      signal.throwIfAborted();
      await this.#store(key, claim, stamped.loaded, stamped.stamp);
      this.#changed(key);
      await this.#read(key);
      return true;
    };
    // A failure is published on `ds:cache:load-failed`, and the stale value stays in use.
    this.#refreshes!.fetch(key, reload).catch(() => {});
  }

  async #stamp(tags: readonly string[], ttlMs: number): Promise<Stamp | undefined> {
    return tags.length === 0 ? undefined : this.#tier.stamp!(tags, ttlMs + this.#staleMs);
  }

  /** Runs the loader until every tag that it names was stamped before it ran. */
  async #loadStamped(
    key: string,
    request: LoadRequest<V>,
    context: Omit<LoadContext<V>, 'keep'>,
    tags: readonly string[],
    stamp: Stamp | undefined,
  ): Promise<Stamped> {
    const inherited = tags.slice(0, MAX_INHERITED_TAGS);
    for (let runs = 1; ; runs += 1) {
      const loaded = await this.#load(key, request, context);
      const isStorable = loaded.text !== undefined && loaded.ttlMs > 0;
      if (!isStorable || carriesAll(tags, loaded.tags)) return { loaded, tags, stamp };
      // The store does not tell the tags of other callers from those of earlier loads.
      tags = unionOf([...inherited, ...request.tags], loaded.tags);
      stamp = await this.#stamp(tags, request.ttlMs).catch(ignoreUnavailable);
      if (stamp === undefined || runs === MAX_LOADER_RUNS) {
        return { loaded: { ...loaded, ttlMs: 0 }, tags, stamp };
      }
      context.signal.throwIfAborted();
    }
  }

  /** Fills or releases a claim. Returns whether the value was stored. */
  async #store(key: string, claim: string, loaded: Loaded, stamp?: Stamp): Promise<boolean> {
    const { text: written, ttlMs } = loaded;
    if (written !== undefined && ttlMs > 0)
      return this.#tier.fill(key, claim, written, ttlMs, { staleMs: this.#staleMs, stamp });
    await this.#tier.release(key, claim);
    return false;
  }

  /** Fast path for a memory miss: reads the store without the overhead of setting up a load. */
  async #read(key: string): Promise<Held | undefined> {
    const read = async (): Promise<Held | undefined> => {
      try {
        const found = await this.#tier.get(key, this.#staleMs).catch(ignoreUnavailable);
        const held = found && this.#holdFound(found);
        // The key changed during the read. Return the value to existing callers, but do not cache
        // it.
        if (this.#reads.get(key) !== reading) return held;
        const ttlMs = found === undefined ? 0 : found.remainingMs + this.#staleMs;
        const tags = found?.tags?.length ? found.tags : undefined;
        if (ttlMs > 0) this.#cache.set(key, held!, { ttlMs, tags });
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
        context.keep({ ttlMs: taken.remainingMs + this.#staleMs, tags: taken.tags });
        return this.#holdFound(taken);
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
    let stamped: Stamped;
    onAbort(signal, release);
    try {
      let stamp: Stamp | undefined;
      if (work.tags.length > 0) {
        stamp = await this.#stamp(work.tags, work.ttlMs).catch(ignoreUnavailable);
        if (stamp === undefined) {
          release();
          return await this.#loadAlone(key, work, find);
        }
        find.lease = stamp.lease;
      }
      const context = { signal, previous: undefined };
      stamped = await this.#loadStamped(key, work, context, work.tags, stamp);
    } catch (error) {
      release();
      throw error;
    } finally {
      offAbort(signal, release);
    }
    const { loaded, tags, stamp } = stamped;
    const held = this.#hold(loaded, stamp?.lease ?? lease, loaded.ttlMs, tags);
    work.context.keep({ ttlMs: loaded.ttlMs + this.#staleMs, tags });
    const isStored = await this.#store(key, claim, loaded, stamp).catch((error) => {
      // A server that is out of memory refuses the value, but still releases the claim.
      release();
      return ignoreUnavailable(error);
    });
    if (isStored) return held;
    // The value was not stored, for example after a deletion. Only existing callers may receive it.
    find.lease = new Lease();
    work.context.keep({ ttlMs: 0 });
    return { ...held, tags: undefined };
  }

  async #loadAlone(key: string, work: Work<V>, find: Find): Promise<Held> {
    const { context } = work;
    const lease = this.#maxStaleLease();
    find.lease = lease;
    this.#loadsAlone += 1;
    const loaded = await this.#load(key, work, { signal: context.signal, previous: undefined });
    context.keep({ ttlMs: loaded.ttlMs, tags: loaded.tags });
    const tags = loaded.ttlMs > 0 ? unionOf(work.tags, loaded.tags) : undefined;
    return { value: loaded.value, length: loaded.text?.length ?? 0, lease, tags };
  }

  async #load(
    key: string,
    { load, ttlMs }: LoadRequest<V>,
    context: Omit<LoadContext<V>, 'keep'>,
  ): Promise<Loaded> {
    let keepMs = ttlMs;
    const tags: string[] = [];
    const value = await load(key, {
      ...context,
      keep: (more) => {
        const given = checkOptions('keep', more, KEEP_FIELDS);
        keepMs = given.ttlMs ?? keepMs;
        for (const tag of this.#tagsOf(given)) tags.push(tag);
      },
    });
    if (value === undefined || value === null) return { value, text: undefined, ttlMs: 0, tags };
    const written = this.#serialize(value);
    return { value: this.#deserialize(written), text: written, ttlMs: keepMs, tags };
  }

  #changed(key: string | undefined): void {
    if (key === undefined) {
      this.#cache.clear();
      this.#reads.clear();
      if (!this.#closed) for (const listener of this.#resetListeners) listener();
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

interface LoadRequest<V> {
  readonly load: Loader<string, V>;
  readonly ttlMs: number;
  readonly tags: readonly string[];
}

interface Work<V> extends LoadRequest<V> {
  readonly context: LoadContext<Held>;
}

interface Loaded {
  /** The value that callers receive. */
  readonly value: unknown;
  /** The serialized value, or undefined if the loader found nothing. */
  readonly text: string | undefined;
  readonly ttlMs: number;
  /** The tags that the loader named. */
  readonly tags: readonly string[];
}

interface Stamped {
  readonly loaded: Loaded;
  readonly tags: readonly string[];
  readonly stamp: Stamp | undefined;
}

function bytesOf({ length }: Held, key: string): number {
  return ENTRY_BYTES + key.length + length;
}

function lacksTag(held: Held, tags: readonly string[]): boolean {
  return held.tags !== undefined && !carriesAll(held.tags, tags);
}

function ignoreUnavailable(error: unknown): undefined {
  if (error instanceof CacheError && error.code === 'CACHE_TIER_AWAY') return undefined;
  throw error;
}
