/**
 * Redis, or Valkey, as the store beneath a cache in memory.
 *
 * The server remembers which keys this process has read, and pushes word of each change (`CLIENT
 * TRACKING`). That takes two connections: one for commands, one that listens. Both are this tier's
 * own, made anew after any trouble, so that no command is sent twice and no answer meets the wrong
 * question.
 *
 * Invariants:
 *  - What was written before the server started is never read: keys carry the server's run id. A
 *    server that comes back with an older snapshot would otherwise serve what was deleted since.
 *  - Everything in the store has a time, so what nobody reads any more goes by itself.
 *  - Each entry holds its own key. An answer that belongs to another question is an error.
 *  - A deletion that did not reach the server is made up for before anything is read again.
 *
 * Sources: the Redis documentation, "Client-side caching"; Nishtala and others, "Scaling Memcache
 * at Facebook", NSDI 2013, for claims (there: leases).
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
import { tierAway } from '../diagnostics.ts';
import { CacheError } from '../errors.ts';
import { type Instant, instant, Lease } from '../lease.ts';
import { type RedisClient, Session } from './connection-pair.ts';
import type { Found, Taken, Tier } from './tier.ts';

export interface RedisTierOptions {
  /** A client of `ioredis`. Only its settings are used: the tier opens connections of its own. */
  readonly redis: RedisClient;
  /** Begins every key in Redis. Caches with other contents need another one. @default 'cache' */
  readonly prefix?: string;
  /** How long memory may answer without word from the server. @default 5_000 */
  readonly maxStaleMs?: number;
  /** A server that is silent for this long is away. @default 1_000 */
  readonly timeoutMs?: number;
  /** How long others wait for a process that has died while it loaded. @default 5_000 */
  readonly claimMs?: number;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
}

const REDIS: Validator<RedisClient> = validator(
  'a client of ioredis, and not of a cluster',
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

/** What was loaded begins so, and a claim so. */
const VALUE = '=';
const CLAIM = '?';

/** Stores a value in place of the claim, and reads it, so that its next change is told. */
const FILL = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
redis.call('GET', KEYS[1])
return 1`;
/** A load under way goes on. Any change ends the tracking of the key, so it is read anew. */
const RENEW = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[2])
redis.call('GET', KEYS[1])
return 1`;
const RELEASE = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])`;

/** Deletions kept for a server that is away; with more, everything is deleted. */
const MAX_OWED = 10_000;
const MAX_RETRY_MS = 2_000;

export class RedisTier implements Tier {
  readonly maxStaleMs: number;
  readonly #options: Required<RedisTierOptions>;
  #lease = new Lease();
  #session: Session | undefined;
  #problem: Error | undefined;
  readonly #connected: Promise<void>;
  #listener: (key: string | undefined) => void = () => {};
  #owed = new Set<string>();
  #owesAll = false;
  #claims = 0;
  /** What this process is loading: the claim by its name in Redis, and when to renew it. */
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
        // One whose time is up, by this clock, is about to go.
        if (entry !== null) await redis.del(name);
        this.#claims += 1;
        const claim = `${CLAIM}${this.#claims}.${Math.floor(random() * 2 ** 48)}`;
        const [set] = await Promise.all([
          redis.set(name, claim, 'PX', Math.ceil(claimMs), 'NX'),
          // So that a deletion during the load is told: callers who come after it must not join.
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
      if (this.#owed.size < MAX_OWED) this.#owed.add(key);
      else this.#owesAll = true;
      throw error;
    }
  }

  async clear(): Promise<void> {
    try {
      await this.#use((session) => session.forgetAll());
    } catch (error) {
      this.#owesAll = true;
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

  async #use<T>(work: (session: Session) => Promise<T>): Promise<T> {
    // Only the first connection is waited for.
    if (this.#session === undefined && this.#problem === undefined) await this.#connected;
    const session = this.#session;
    if (session === undefined) throw away(this.#problem ?? new Error('it was closed'));
    try {
      return await work(session);
    } catch (error) {
      throw away(error);
    }
  }

  async #open(): Promise<void> {
    const { redis: client, prefix, timeoutMs, random, clock } = this.#options;
    let session: Session;
    try {
      session = new Session({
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
      // More may come while these are made up for.
      while (this.#owesAll || this.#owed.size > 0) await this.#makeUp(session);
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

  /** The claims of loads that take long. */
  #renewClaims({ redis }: Session): void {
    const { clock, claimMs } = this.#options;
    for (const [name, load] of this.#loading) {
      if (clock.monotonic() < load.renewAtMs) continue;
      load.renewAtMs = this.#renewalMs();
      // When the connection fails, `ping` tells.
      redis.eval(RENEW, 1, name, load.claim, Math.ceil(claimMs)).catch(() => {});
    }
  }

  #begin(session: Session, openedAt: Instant): void {
    // Claims of an earlier life run out by themselves.
    this.#loading.clear();
    this.#lease.end();
    this.#lease = new Lease();
    this.#lease.extend(openedAt, this.maxStaleMs);
    // What was loaded while the server was away may be older than what others have stored.
    if (this.#problem !== undefined) this.#listener(undefined);
    this.#session = session;
    this.#problem = undefined;
    this.#retryMs = 0;
    this.#beat(session);
  }

  /** Deletes what could not be deleted while the server was away. */
  async #makeUp(session: Session): Promise<void> {
    if (this.#owesAll) {
      await session.forgetAll();
      this.#owesAll = false;
      this.#owed.clear();
    }
    const owed = [...this.#owed];
    if (owed.length > 0) await session.redis.del(...owed.map((key) => session.nameOf(key)));
    for (const key of owed) this.#owed.delete(key);
  }

  /** Asks for a sign of life a few times in each `timeoutMs`. */
  #beat(session: Session): void {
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
      if (isAnswered) this.#beat(session);
      else if (clock.monotonic() - sentAt.monotonicMs < timeoutMs) this.#after(timeoutMs / 4, look);
      else session.lose(new Error(`no answer within ${timeoutMs} ms`));
    };
    this.#after(timeoutMs / 4, look);
  }

  #after(delayMs: number, act: () => void): void {
    this.#timer = this.#options.clock.setTimer(delayMs, act);
  }

  /** Begins anew, after a pause that grows. */
  #lost(error: Error): void {
    if (this.#closed) return;
    this.#session = undefined;
    this.#problem = error;
    if (tierAway.hasSubscribers) tierAway.publish({ error });
    this.#timer?.cancel();
    this.#after(this.#retryMs * (0.5 + this.#options.random()), () => void this.#open());
    this.#retryMs = Math.min(MAX_RETRY_MS, 2 * this.#retryMs + 50);
  }
}

/** Each entry names its key, so that it cannot be taken for another's. */
function headOf(key: string): string {
  return `:${key.length}:${key}`;
}

/** What an entry says: `=`, when its time is up by the server's clock, its key, and the value. */
function foundIn(entry: string, key: string, session: Session, lease: Lease): Found | undefined {
  const head = headOf(key);
  const colon = entry.indexOf(':');
  if (!entry.startsWith(head, colon)) {
    const error = new Error(`the server's answer for '${key}' is that of another question`);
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

function away(cause: unknown): CacheError {
  const message = `Redis does not answer: ${errorOf(cause).message}`;
  return new CacheError('CACHE_TIER_AWAY', message, { cause });
}
