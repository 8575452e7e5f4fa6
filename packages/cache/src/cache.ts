/**
 * A bounded cache in this process.
 *
 * No timer runs for an entry: whoever reads an entry looks at its time, and whoever writes looks at
 * others, too, so that what has expired does not stay for long.
 *
 * Invariants:
 *  - There are never more entries, nor more weight, than the options say.
 *  - What was deleted is never served again, not even by a load that had begun before.
 *  - A value whose time is up is served only by `fetch`, and only as the two `stale` options allow.
 *
 * Cost: O(1) for everything but `clear` and tags. The clock is read once in a while: see time.ts.
 */

import { systemClock } from '@ds/clock';
import { argument, callable, checkOptions, deepFreeze, type Fields, text } from '@ds/internal';
import { type BatchLoader, batched } from './batch-load.ts';
import type { CacheStatus } from './cache-status.ts';
import { loadFailed } from './diagnostics.ts';
import { Durations } from './latency-histogram.ts';
import { isDueEarly } from './early-refresh.ts';
import { Entries } from './entries.ts';
import {
  ENTRY_FIELDS,
  type EntryOptions,
  FETCH_FIELDS,
  type FetchOptions,
  hadNoLoader,
  KEEP_FIELDS,
  KEY,
  KEYS,
  type LoadContext,
  type Loader,
} from './loader.ts';
import { type Load, Loads } from './single-flight.ts';
import { CACHE_FIELDS, type CacheOptions } from './options.ts';
import { MOST_ANSWERS, Time } from './cached-clock.ts';

export type { CacheStatus, EntryOptions, FetchOptions, LoadContext, Loader };

const NEVER = Number.POSITIVE_INFINITY;
const SWEPT = 1_000;
const SWEEP_EVERY_MS = 1;
/** Entries that live this long may lose what their value took to make, which saves time. */
const LONG_TTL_MS = 10_000;

export class Cache<K, V> {
  readonly #entries: Entries<K, V>;
  readonly #loads: Loads<K, V>;
  readonly #time: Time;
  readonly #options: CacheOptions<K, V>;
  readonly #random: () => number;
  readonly #ttlMs: number;
  /** Whether each read begins the time of its entry anew. */
  readonly #slides: boolean;
  /** How long each entry lives in all; only for options that go by it. */
  readonly #lifetimes: number[] | undefined;
  /** How long a value is kept after its time, in ms. */
  readonly #graceMs: number;
  /** Neither weights nor listeners, and one time for all. */
  readonly #isPlain: boolean;
  #hits = 0;
  #misses = 0;
  #staleHits = 0;
  #started = 0;
  #failed = 0;
  readonly #durations = new Durations();
  #hand = 0;
  #sweptAtMs = -NEVER;

  constructor(options: CacheOptions<K, V>) {
    const fields = CACHE_FIELDS as Fields<CacheOptions<K, V>>;
    const given = checkOptions('Cache', options, fields);
    const { maxEntries = NEVER, maxWeight = NEVER, random = Math.random, onRemove } = given;
    if (maxEntries === NEVER && maxWeight === NEVER) {
      throw new TypeError('Cache needs a bound: give maxEntries, or maxWeight and weigh');
    }
    if ((maxWeight === NEVER) !== (given.weigh === undefined)) {
      throw new TypeError('Cache: maxWeight and weigh go together');
    }
    const { clock = systemClock, policy = 'adaptive', loadTimeoutMs = 30_000 } = given;
    this.#options = given;
    this.#entries = new Entries({ maxEntries, maxWeight, policy, random, onRemove });
    this.#loads = new Loads(clock, loadTimeoutMs);
    this.#time = new Time(clock);
    this.#random = random;
    this.#ttlMs = given.ttlMs ?? NEVER;
    const { weigh, sliding = false, ttlJitter = 0 } = given;
    this.#slides = sliding;
    if (sliding || given.refreshAheadMs) this.#lifetimes = [];
    const isPlain = (weigh ?? onRemove ?? this.#lifetimes) === undefined && ttlJitter === 0;
    this.#isPlain = isPlain && !given.freeze;
    if (this.#ttlMs !== NEVER) this.#entries.keepTimes();
    this.#graceMs = Math.max(given.staleWhileRevalidateMs ?? 0, given.staleIfErrorMs ?? 0);
  }

  /** How many entries there are; some may have expired and not been noticed yet. */
  get size(): number {
    return this.#entries.size;
  }

  get(key: K): V | undefined {
    const entries = this.#entries;
    const slot = entries.index.find(key);
    if (slot < 0 || (entries.timed && !this.#time.isBefore(entries.expiresAt(slot)))) {
      return this.#miss(slot);
    }
    if (this.#slides) this.#slide(slot);
    this.#hits += 1;
    if (this.#hits % MOST_ANSWERS === 0) this.#time.renew();
    entries.touch(slot);
    return entries.valueAt(slot);
  }

  /** Also removes what nobody may be served any more. */
  #miss(slot: number): undefined {
    this.#misses += 1;
    if (this.#ttlMs < LONG_TTL_MS) this.#time.renew();
    if (slot < 0) return;
    this.#removeIfExpired(slot, this.#time.now());
    this.#entries.tell();
  }

  /**
   * Keeps `value` under `key`.
   * @returns whether it was kept: `false` when it weighs more than the whole cache may
   */
  set(key: K, value: V, options?: EntryOptions): boolean {
    if (
      this.#isPlain &&
      options === undefined &&
      this.#loads.size + this.#entries.tags.size === 0
    ) {
      // Nearly all writes end here, so here is nothing that some caches do not need.
      if (!this.#entries.timed) {
        this.#entries.put(key, value);
      } else {
        const now = this.#sweepOnce();
        this.#entries.setExpiry(this.#entries.put(key, value), now + this.#ttlMs);
      }
      return true;
    }
    if (options !== undefined) checkOptions('Cache.set', options, ENTRY_FIELDS);
    if (this.#loads.size > 0) this.#loads.outdate(key);
    const kept = this.#store(key, value, options);
    this.#entries.tell();
    return kept;
  }

  /** Whether `get` would find the key; a look that does not count as use. */
  has(key: K): boolean {
    return this.remainingMs(key) > 0;
  }

  /** As `get`, but does not count as use. */
  peek(key: K): V | undefined {
    return this.has(key) ? this.#entries.valueAt(this.#entries.index.find(key)) : undefined;
  }

  /** How long the key is still served, in ms; `Infinity` without a time, 0 when it is not there. */
  remainingMs(key: K): number {
    const slot = this.#entries.index.find(key);
    const remainingMs = slot < 0 ? 0 : this.#remaining(slot);
    if (remainingMs > 0) return remainingMs;
    this.#time.renew();
    return 0;
  }

  /**
   * The key is never served again, nor what is being loaded for it. Returns whether it was there.
   */
  delete(key: K): boolean {
    this.#loads.outdate(key);
    const slot = this.#entries.index.find(key);
    if (slot < 0) return false;
    const wasFresh = this.#remaining(slot) > 0;
    this.#entries.remove(slot, 'deleted');
    this.#entries.tell();
    return wasFresh;
  }

  /**
   * The key's time is up now: the next `fetch` loads anew. Unlike after `delete`, the old value may
   * still be served as `staleWhileRevalidateMs` and `staleIfErrorMs` allow.
   */
  expire(key: K): boolean {
    this.#loads.outdate(key);
    const slot = this.#entries.index.find(key);
    if (slot < 0 || this.#remaining(slot) <= 0) return false;
    this.#entries.keepTimes();
    this.#entries.setExpiry(slot, this.#time.now());
    return true;
  }

  /** {@link delete} for every entry with this tag. Returns how many there were. */
  deleteTag(tag: string): number {
    argument('Cache.deleteTag: the tag', tag, text);
    this.#loads.outdateTag(tag);
    const slots = this.#entries.tags.slotsOf(tag);
    for (const slot of slots) {
      this.#loads.outdate(this.#entries.index.keyAt(slot));
      this.#entries.remove(slot, 'deleted');
    }
    this.#entries.tell();
    return slots.length;
  }

  /** {@link expire} for every entry with this tag. Returns how many there were. */
  expireTag(tag: string): number {
    argument('Cache.expireTag: the tag', tag, text);
    this.#loads.outdateTag(tag);
    this.#entries.keepTimes();
    const slots = this.#entries.tags.slotsOf(tag);
    for (const slot of slots) {
      this.#loads.outdate(this.#entries.index.keyAt(slot));
      this.#entries.setExpiry(slot, Math.min(this.#time.now(), this.#entries.expiresAt(slot)));
    }
    return slots.length;
  }

  /** {@link delete} for all. */
  clear(): void {
    this.#loads.outdateAll();
    const { index } = this.#entries;
    for (let slot = 0; slot < index.places; slot += 1) {
      if (index.has(slot)) this.#entries.remove(slot, 'deleted');
    }
    this.#entries.tell();
  }

  /** The entries that `get` would find, in no order that means anything. */
  *entries(): Generator<[K, V], void, undefined> {
    const { index } = this.#entries;
    for (let slot = 0; slot < index.places; slot += 1) {
      if (!index.has(slot) || this.#remaining(slot) <= 0) continue;
      yield [index.keyAt(slot), this.#entries.valueAt(slot)];
    }
  }

  [Symbol.iterator](): Generator<[K, V], void, undefined> {
    return this.entries();
  }

  /**
   * The value of `key`, loaded by `load` if it is not here. However many ask at once, one load
   * runs, and its result is kept under the tags of all of them, for the shortest `ttlMs` that any
   * of them gave. Rejects with the loader's error, or with the reason of `signal`.
   */
  async fetch(key: K, load: Loader<K, V>, options: FetchOptions = {}): Promise<V> {
    argument('Cache.fetch: load', load, callable);
    checkOptions('Cache.fetch', options, FETCH_FIELDS);
    options.signal?.throwIfAborted();
    const slot = this.#entries.index.find(key);
    if (slot >= 0 && options.tags !== undefined) this.#entries.tags.add(slot, options.tags);
    const remainingMs = slot < 0 ? -NEVER : this.#remaining(slot);
    if (slot >= 0 && remainingMs > 0) {
      this.#hits += 1;
      this.#entries.touch(slot);
      this.#slide(slot);
      const value = this.#entries.valueAt(slot);
      const { meanMs } = this.#durations;
      const lifetimeMs = this.#lifetimes?.[slot] ?? NEVER;
      if (isDueEarly(remainingMs, lifetimeMs, meanMs, this.#options, this.#random)) {
        this.#refresh(key, load, options);
      }
      return value;
    }
    if (slot >= 0 && -remainingMs < (this.#options.staleWhileRevalidateMs ?? 0)) {
      this.#staleHits += 1;
      const value = this.#entries.valueAt(slot);
      this.#refresh(key, load, options);
      return value;
    }
    this.#misses += 1;
    this.#time.renew();
    return this.#loadOrFallBack(key, load, options);
  }

  /**
   * The values of many keys. Those that are neither here nor being loaded are loaded by one call of
   * `load`; a key that its result does not have is absent from the result.
   */
  async fetchMany(
    keys: Iterable<K>,
    load: BatchLoader<K, V>,
    options: FetchOptions = {},
  ): Promise<Map<K, V>> {
    argument('Cache.fetchMany: load', load, callable);
    const wanted = [...new Set<K>(argument('Cache.fetchMany: keys', keys, KEYS))];
    const one = batched(load) as Loader<K, V>;
    const values = await Promise.all(wanted.map((key) => this.fetch(key, one, options)));
    const found = wanted.map((key, index): [K, V] => [key, values[index]!]);
    return new Map(found.filter(([, value]) => value !== undefined));
  }

  status(): CacheStatus {
    const { size, weight, removals } = this.#entries;
    return {
      entries: size,
      weight,
      hits: this.#hits,
      misses: this.#misses,
      staleHits: this.#staleHits,
      loads: this.#started,
      failedLoads: this.#failed,
      loading: this.#loads.size,
      meanLoadMs: this.#durations.meanMs,
      p50LoadMs: this.#durations.percentileMs(0.5),
      p99LoadMs: this.#durations.percentileMs(0.99),
      removals: { ...removals },
    };
  }

  /** Begins the time of an entry anew, where times slide. */
  #slide(slot: number): void {
    if (!this.#slides || !this.#entries.timed) return;
    this.#entries.setExpiry(slot, this.#time.now() + (this.#lifetimes![slot] ?? NEVER));
  }

  #remaining(slot: number): number {
    const expiresAt = this.#entries.expiresAt(slot);
    return expiresAt === NEVER ? NEVER : expiresAt - this.#time.now();
  }

  #removeIfExpired(slot: number, now: number): void {
    if (now >= this.#entries.expiresAt(slot) + this.#graceMs) this.#entries.remove(slot, 'expired');
  }

  #store(key: K, value: V, options: EntryOptions | undefined): boolean {
    if (this.#options.freeze) deepFreeze(value);
    const ttlMs = options?.ttlMs ?? this.#ttlMs;
    if (ttlMs !== NEVER) this.#entries.keepTimes();
    if (ttlMs < LONG_TTL_MS) this.#time.renew();
    const now = this.#entries.timed ? this.#sweepOnce() : 0;
    const { weigh } = this.#options;
    const slot =
      weigh === undefined
        ? this.#entries.put(key, value)
        : this.#entries.putWeighed(key, value, weigh);
    if (slot < 0) return false;
    if (this.#entries.timed) {
      const { ttlJitter = 0 } = this.#options;
      const lifetimeMs = ttlJitter === 0 ? ttlMs : ttlMs * (1 - ttlJitter * this.#random());
      this.#entries.setExpiry(slot, now + lifetimeMs);
      if (this.#lifetimes !== undefined) this.#lifetimes[slot] = lifetimeMs;
    }
    if (options?.tags !== undefined || this.#entries.tags.size > 0) {
      this.#entries.tags.set(slot, options?.tags ?? []);
    }
    return true;
  }

  /**
   * Removes what has expired: looks at {@link SWEPT} entries, in turn, once for each ms in which
   * something is written. Returns the time.
   */
  #sweepOnce(): number {
    const now = this.#time.now();
    if (now - this.#sweptAtMs >= SWEEP_EVERY_MS) this.#sweep(now);
    return now;
  }

  #sweep(now: number): void {
    this.#sweptAtMs = now;
    const { places } = this.#entries.index;
    for (let left = Math.min(SWEPT, places); left > 0; left -= 1) {
      this.#hand = this.#hand + 1 < places ? this.#hand + 1 : 0;
      if (now >= this.#entries.expiresAt(this.#hand)) this.#removeIfExpired(this.#hand, now);
    }
  }

  async #loadOrFallBack(key: K, load: Loader<K, V>, options: FetchOptions): Promise<V> {
    const running = this.#join(key, options) ?? this.#start(key, load, options);
    // Which tags the value has is known only when it is there.
    const isLate = running.deletedTags.size > 0;
    try {
      const value = await this.#loads.wait(running, options.signal);
      return isLate && running.outdated ? await this.fetch(key, load, options) : value;
    } catch (error) {
      options.signal?.throwIfAborted();
      const slot = this.#entries.index.find(key);
      if (slot >= 0 && -this.#remaining(slot) < (this.#options.staleIfErrorMs ?? 0)) {
        this.#staleHits += 1;
        return this.#entries.valueAt(slot);
      }
      // A refresh that hung, and that this caller has only met, says nothing about his own loader.
      const hung = running.inBackground && error === running.controller.signal.reason;
      if (hung) return this.#loadOrFallBack(key, load, options);
      throw error;
    }
  }

  /** The load of `key` that is under way, which then keeps its result as `options` say, too. */
  #join(key: K, options: EntryOptions): Load<K, V> | undefined {
    const running = this.#loads.get(key);
    running?.keepAs(this.#ttlMs, options);
    return running;
  }

  /** Loads in the background; a failure is counted and published, and the old value stays. */
  #refresh(key: K, load: Loader<K, V>, { signal: _, ...options }: FetchOptions): void {
    if (this.#join(key, options) === undefined) this.#start(key, load, options, true);
  }

  #start(key: K, load: Loader<K, V>, options: EntryOptions, inBackground = false): Load<K, V> {
    argument('Cache.fetch: the key', key, KEY);
    const startedMs = this.#time.now();
    this.#started += 1;
    let ttlMs: number | undefined;
    const run = (started: Load<K, V>): V | Promise<V> => {
      started.inBackground = inBackground;
      started.keepAs(this.#ttlMs, options);
      const slot = this.#entries.index.find(key);
      const previous = slot < 0 ? undefined : this.#entries.valueAt(slot);
      const keep = (more: EntryOptions): void => {
        const { tags = [], ...told } = checkOptions('keep', more, KEEP_FIELDS);
        ttlMs = told.ttlMs ?? ttlMs;
        for (const tag of tags) started.tags.add(tag);
      };
      return load(key, { signal: started.controller.signal, previous, keep });
    };
    const running = this.#loads.start(key, run, (value, loaded) => {
      this.#time.renew();
      this.#durations.note(this.#time.now() - startedMs);
      const tags = [...loaded.tags];
      loaded.outdated = tags.some((tag) => loaded.deletedTags.has(tag));
      if (!loaded.outdated) this.#storeLoaded(key, value, { ttlMs: ttlMs ?? loaded.ttlMs, tags });
    });
    running.promise.catch((error: unknown) => {
      if (hadNoLoader(error)) return;
      this.#failed += 1;
      if (loadFailed.hasSubscribers) loadFailed.publish({ key, error });
    });
    return running;
  }

  #storeLoaded(key: K, value: V, options: EntryOptions): void {
    const isMissing = value === undefined || value === null;
    const ttlMs = isMissing ? (this.#options.missingTtlMs ?? 0) : options.ttlMs;
    if (ttlMs !== 0 && options.ttlMs !== 0) {
      this.#store(key, value, { ...options, ttlMs });
    } else {
      const slot = this.#entries.index.find(key);
      if (slot >= 0) this.#entries.remove(slot, 'replaced');
    }
    this.#entries.tell();
  }
}
