/**
 * Redis or Valkey as the shared tier behind an in-memory cache.
 *
 * With `CLIENT TRACKING`, the server pushes an invalidation whenever a key that this process has
 * read changes. The tier opens two connections, one for commands and one for invalidations. It
 * replaces both after any error, so that no command is resent and no reply is mismatched.
 *
 * Invariants:
 * - Data written before the server's last start is never read, because keys include its run id.
 *   Otherwise a server restored from an older snapshot would serve deleted values.
 * - Every entry has a TTL, so unreachable entries expire.
 * - Each entry embeds its key, so a reply to a different request is detected.
 * - Deletions that the server missed are replayed before the next read.
 *
 * Sources: the Redis documentation, "Client-side caching"; for claims, the leases in Nishtala and
 * others, "Scaling Memcache at Facebook", NSDI 2013.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  checkOptions,
  type Fields,
  object,
  positive,
  required,
  text,
  type Validator,
  validator,
} from '@ds/internal';
import { tierUnavailable } from '../diagnostics.ts';
import { CacheError } from '../errors.ts';
import { type Instant, instant, Lease } from '../lease.ts';
import { ConnectionPair, type RedisClient } from './connection-pair.ts';
import type { Found, Taken, Tier } from './tier.ts';

export interface RedisTierOptions {
  /** An `ioredis` client. Only its settings are used, since the tier opens its own connections. */
  readonly redis: RedisClient;
  /** Prefix of all Redis keys. Unrelated caches need different prefixes. @default 'cache' */
  readonly prefix?: string;
  /** How long memory may serve values without contact with the server. @default 5_000 */
  readonly maxStaleMs?: number;
  /** A server that does not respond for this long is marked unavailable. @default 1_000 */
  readonly timeoutMs?: number;
  /**
   * TTL of a load claim: how long other processes wait for a loader that crashed. @default 5_000
   */
  readonly claimMs?: number;
  /** @default systemClock */
  readonly clock?: Clock;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number;
}

const REDIS: Validator<RedisClient> = validator(
  'a client of ioredis for a single server, not a cluster',
  (value) => {
    const client = value as { duplicate?: unknown; call?: unknown; isCluster?: unknown } | null;
    const isClient = typeof client?.duplicate === 'function' && typeof client.call === 'function';
    return isClient && client.isCluster !== true;
  },
);

const FIELDS: Fields<RedisTierOptions> = {
  redis: required(REDIS),
  prefix: text,
  maxStaleMs: positive,
  timeoutMs: positive,
  claimMs: positive,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: validator('a function', (value) => typeof value === 'function'),
};

/** The first character of an entry distinguishes a value from a load claim. */
const VALUE = '=';
const CLAIM = '?';

/** Replaces the claim with the value, then reads the key so that the server tracks it. */
const FILL = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
redis.call('GET', KEYS[1])
return 1`;
/** Extends a claim. Any write ends the tracking of a key, so the script reads it again. */
const RENEW = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[2])
redis.call('GET', KEYS[1])
return 1`;
const RELEASE = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])`;

/**
 * Maximum number of deletions buffered during an outage. Beyond it, the tier is cleared on
 * reconnect.
 */
const MAX_MISSED_DELETIONS = 10_000;
const MAX_RETRY_MS = 2_000;

export class RedisTier implements Tier {
  readonly maxStaleMs: number;
  readonly #options: Required<RedisTierOptions>;
  #lease = new Lease();
  #session: ConnectionPair | undefined;
  #problem: Error | undefined;
  readonly #connected: Promise<void>;
  #listener: (key: string | undefined) => void = () => {};
  #missedDeletions = new Set<string>();
  #missedClear = false;
  #claims = 0;
  /** This process's claims and their next renewal times, by Redis key. */
  readonly #loading = new Map<string, { readonly claim: string; renewAtMs: number }>();
  #retryMs = 0;
  #timer: Timer | undefined;
  #closed = false;

  constructor(options: RedisTierOptions) {
    const given = checkOptions('RedisTier', options, FIELDS);
    const { redis, prefix = 'cache', clock = systemClock, random = Math.random } = given;
    const { maxStaleMs = 5_000, timeoutMs = 1_000, claimMs = 5_000 } = given;
    this.maxStaleMs = maxStaleMs;
    this.#options = { redis, prefix, maxStaleMs, timeoutMs, claimMs, clock, random };
    this.#connected = this.#open();
  }

  get problem(): Error | undefined {
    return this.#problem;
  }

  onChange(listener: (key: string | undefined) => void): void {
    this.#listener = listener;
  }

  get(key: string): Promise<Found | undefined> {
    return this.#use(async (session) => {
      const lease = this.#lease;
      const entry = await session.redis.get(session.nameOf(key));
      return entry?.startsWith(VALUE) ? foundIn(entry, key, session, lease) : undefined;
    });
  }

  take(key: string): Promise<Taken> {
    const { random, claimMs } = this.#options;
    return this.#use(async (session) => {
      const { redis } = session;
      const lease = this.#lease;
      const name = session.nameOf(key);
      for (;;) {
        const entry = await redis.get(name);
        if (entry?.startsWith(CLAIM)) return { type: 'busy' };
        const found = entry === null ? undefined : foundIn(entry, key, session, lease);
        if (found !== undefined) return { type: 'value', ...found };
        // The entry has expired by the local estimate of server time, but Redis has not removed it
        // yet.
        if (entry !== null) await redis.del(name);
        this.#claims += 1;
        const claim = `${CLAIM}${this.#claims}.${Math.floor(random() * 2 ** 48)}`;
        const [set] = await Promise.all([
          redis.set(name, claim, 'PX', Math.ceil(claimMs), 'NX'),
          // Track the key, so that a deletion during the load stops later callers from joining it.
          redis.get(name),
        ]);
        if (set === 'OK') {
          this.#loading.set(name, { claim, renewAtMs: this.#renewalMs() });
          return { type: 'load', claim, lease };
        }
      }
    });
  }

  fill(key: string, claim: string, value: string, ttlMs: number): Promise<boolean> {
    return this.#use(async (session) => {
      const name = session.nameOf(key);
      this.#loading.delete(name);
      const entry = `${VALUE}${Math.round(session.now() + ttlMs)}${headOf(key)}${value}`;
      return (await session.redis.eval(FILL, 1, name, claim, entry, Math.ceil(ttlMs))) === 1;
    });
  }

  release(key: string, claim: string): Promise<void> {
    return this.#use(async (session) => {
      const name = session.nameOf(key);
      this.#loading.delete(name);
      await session.redis.eval(RELEASE, 1, name, claim);
    });
  }

  async delete(key: string): Promise<void> {
    try {
      await this.#use((session) => session.redis.del(session.nameOf(key)));
    } catch (error) {
      if (this.#missedDeletions.size < MAX_MISSED_DELETIONS) this.#missedDeletions.add(key);
      else this.#missedClear = true;
      throw error;
    }
  }

  async clear(): Promise<void> {
    try {
      await this.#use((session) => session.newGeneration());
    } catch (error) {
      this.#missedClear = true;
      throw error;
    }
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#session?.end();
    this.#session = undefined;
    this.#lease.end();
  }

  async #use<T>(work: (session: ConnectionPair) => Promise<T>): Promise<T> {
    // Wait only for the initial connection. During a reconnect, fail fast.
    if (this.#session === undefined && this.#problem === undefined) await this.#connected;
    const session = this.#session;
    if (session === undefined)
      throw unavailableError(this.#problem ?? new Error('the tier is closed'));
    try {
      return await work(session);
    } catch (error) {
      throw unavailableError(error);
    }
  }

  async #open(): Promise<void> {
    const { redis: client, prefix, timeoutMs, random, clock } = this.#options;
    let session: ConnectionPair;
    try {
      session = new ConnectionPair({
        ...{ client, prefix, timeoutMs, random, clock },
        onChange: (key) => this.#listener(key),
        onLost: (error) => this.#lost(error),
      });
    } catch (error) {
      this.#lost(errorOf(error));
      return;
    }
    const timer = clock.setTimer(2 * timeoutMs, () => {
      session.lose(new Error(`no answer within ${2 * timeoutMs} ms`));
    });
    try {
      const openedAt = instant(clock);
      await session.open();
      // More deletions may be buffered during the replay.
      while (this.#missedClear || this.#missedDeletions.size > 0)
        await this.#replayDeletions(session);
      if (this.#closed) session.end();
      if (!session.isEnded) this.#begin(session, openedAt);
    } catch (error) {
      session.lose(errorOf(error));
    } finally {
      timer.cancel();
    }
  }

  #renewalMs(): number {
    return this.#options.clock.monotonic() + this.#options.claimMs / 3;
  }

  /** Renews the claims of long-running loads. */
  #renewClaims({ redis }: ConnectionPair): void {
    const { clock, claimMs } = this.#options;
    for (const [name, load] of this.#loading) {
      if (clock.monotonic() < load.renewAtMs) continue;
      load.renewAtMs = this.#renewalMs();
      // The heartbeat detects a failed connection.
      redis.eval(RENEW, 1, name, load.claim, Math.ceil(claimMs)).catch(() => {});
    }
  }

  #begin(session: ConnectionPair, openedAt: Instant): void {
    // Claims made on the previous connection expire through their TTL.
    this.#loading.clear();
    this.#lease.end();
    this.#lease = new Lease();
    this.#lease.extend(openedAt, this.maxStaleMs);
    // Clear memory: values loaded during the outage may be older than those in Redis.
    if (this.#problem !== undefined) this.#listener(undefined);
    this.#session = session;
    this.#problem = undefined;
    this.#retryMs = 0;
    this.#heartbeat(session);
  }

  /** Replays the deletions that the server missed while it was unavailable. */
  async #replayDeletions(session: ConnectionPair): Promise<void> {
    if (this.#missedClear) {
      await session.newGeneration();
      this.#missedClear = false;
      this.#missedDeletions.clear();
    }
    const owed = [...this.#missedDeletions];
    if (owed.length > 0) await session.redis.del(...owed.map((key) => session.nameOf(key)));
    for (const key of owed) this.#missedDeletions.delete(key);
  }

  /** Pings the server several times per `timeoutMs`, and extends the lease on each reply. */
  #heartbeat(session: ConnectionPair): void {
    const { clock, timeoutMs, maxStaleMs } = this.#options;
    const lease = this.#lease;
    const sentAt = instant(clock);
    let isAnswered = false;
    this.#renewClaims(session);
    session.ping().then(
      () => {
        isAnswered = true;
        lease.extend(sentAt, maxStaleMs);
      },
      (error: Error) => session.lose(error),
    );
    const look = (): void => {
      if (session.isEnded) return;
      if (isAnswered) this.#heartbeat(session);
      else if (clock.monotonic() - sentAt.monotonicMs < timeoutMs) this.#after(timeoutMs / 4, look);
      else session.lose(new Error(`no answer within ${timeoutMs} ms`));
    };
    this.#after(timeoutMs / 4, look);
  }

  #after(delayMs: number, act: () => void): void {
    this.#timer = this.#options.clock.setTimer(delayMs, act);
  }

  /** Marks the server unavailable, and reconnects with exponential backoff. */
  #lost(error: Error): void {
    if (this.#closed) return;
    this.#session = undefined;
    this.#problem = error;
    if (tierUnavailable.hasSubscribers) tierUnavailable.publish({ error });
    this.#timer?.cancel();
    this.#after(this.#retryMs * (0.5 + this.#options.random()), () => void this.#open());
    this.#retryMs = Math.min(MAX_RETRY_MS, 2 * this.#retryMs + 50);
  }
}

/** The header that embeds the key in an entry, to detect mismatched replies. */
function headOf(key: string): string {
  return `:${key.length}:${key}`;
}

/** Parses an entry: `=`, the expiry time on the server's clock, the key header, and the value. */
function foundIn(
  entry: string,
  key: string,
  session: ConnectionPair,
  lease: Lease,
): Found | undefined {
  const head = headOf(key);
  const colon = entry.indexOf(':');
  if (!entry.startsWith(head, colon)) {
    const error = new Error(`the reply for '${key}' belongs to another request`);
    session.lose(error);
    throw error;
  }
  const remainingMs = Number(entry.slice(VALUE.length, colon)) - session.now();
  return remainingMs > 0
    ? { text: entry.slice(colon + head.length), remainingMs, lease }
    : undefined;
}

function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

function unavailableError(cause: unknown): CacheError {
  const message = `Redis is unavailable: ${errorOf(cause).message}`;
  return new CacheError('CACHE_TIER_AWAY', message, { cause });
}
