/**
 * A rate limit shared through Redis or Valkey: one token bucket per key, updated by a Lua script in
 * one round trip.
 *
 * A denial is cached locally until the next token is due, for at most one second. While the server
 * is unavailable, the `whenUnavailable` fallback decides, and periodic probes detect recovery.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  checkOptions,
  type Fields,
  name,
  positive,
  renameOptions,
  required,
  validator,
} from '@ds/internal';
import {
  allowance,
  type BucketSize,
  denial,
  MAX_DEBT,
  sizeOf,
} from '../algorithms/token-bucket.ts';
import type { WhenAway } from '../deprecated.ts';
import { RateLimitError } from '../errors.ts';
import { FallbackLimiter, WHEN_UNAVAILABLE, type WhenUnavailable } from '../fallback.ts';
import type { AsyncLimiter, Decision } from '../limiter.ts';
import { BUCKET_FIELDS, type BucketOptions, readPolicy } from '../policy.ts';
import { checkKeyAndCost } from '../rate-limiter.ts';
import { type RedisClient, ScriptRunner, type Step } from './client.ts';
import { DenyCache } from './deny-cache.ts';
import { scriptOf } from './script.ts';
import { TimeoutGuard } from './timeout-guard.ts';

export interface RedisLimiterOptions extends BucketOptions {
  /**
   * A connected `ioredis` or `redis` client, for a single server or a cluster. The caller closes
   * it.
   */
  readonly client: RedisClient;
  /** Distinguishes limiters that share a server. @default 'default' */
  readonly name?: string;
  /** How long a decision waits for the server. @default 250 */
  readonly timeoutMs?: number;
  /** Interval between probes of an unavailable server. @default 1_000 */
  readonly retryMs?: number;
  /** The fallback while the server is unavailable. @default 'local' */
  readonly whenUnavailable?: WhenUnavailable;
  /** @deprecated Use `whenUnavailable`. */
  readonly whenAway?: WhenAway;
}

export interface RedisLimiterStatus {
  /** Whether the server is marked unavailable. */
  readonly isAway: boolean;
  /** Requests denied from the local cache, without a round trip. */
  readonly shielded: number;
  /** Total cost allowed by the `whenUnavailable` fallback, outside the shared limit. */
  readonly allowedAlone: number;
}

const FIELDS: Fields<Omit<RedisLimiterOptions, 'whenAway'>> = {
  ...BUCKET_FIELDS,
  client: required(
    validator<RedisClient>(
      "a client of 'ioredis' or 'redis'",
      (value) =>
        typeof (value as { eval?: unknown } | null)?.eval === 'function' &&
        ['evalsha', 'evalSha'].some((method) => method in (value as object)),
    ),
  ),
  name,
  timeoutMs: positive,
  retryMs: positive,
  whenUnavailable: WHEN_UNAVAILABLE,
};

const UNAVAILABLE = 'the Redis server is unreachable or rejected the command';

export class RedisLimiter implements AsyncLimiter {
  readonly policy: AsyncLimiter['policy'];
  readonly #script: ScriptRunner;
  readonly #prefix: string;
  readonly #clock: Clock;
  readonly #size: BucketSize;
  readonly #denyCache: DenyCache;
  readonly #fallback: FallbackLimiter;
  readonly #guard: TimeoutGuard;
  #refusedHere = 0;

  constructor(options: RedisLimiterOptions) {
    const renamed = renameOptions('RedisLimiter', options, { whenAway: 'whenUnavailable' });
    const checked = checkOptions('RedisLimiter', renamed, FIELDS);
    const { limit, per, windowMs, burst, maxKeys = 1_000_000, clock = systemClock } = checked;
    const bucket = { limit, per, windowMs, burst, maxKeys, clock } as BucketOptions;
    const policy = readPolicy(bucket, 'RedisLimiter');
    this.policy = { limit, windowMs: policy.window / policy.ticksPerMs };
    this.#prefix = `ratelimit:${checked.name ?? 'default'}:`;
    this.#clock = clock;
    this.#size = sizeOf(policy);
    this.#denyCache = new DenyCache(maxKeys);
    this.#fallback = new FallbackLimiter(checked.whenUnavailable ?? 'local', bucket);
    this.#guard = new TimeoutGuard(clock, checked.timeoutMs ?? 250, checked.retryMs ?? 1_000);
    this.#script = new ScriptRunner(checked.client, scriptOf(this.#size), this.#guard);
  }

  /** @throws {RateLimitError} `RATELIMIT_UNAVAILABLE`, with `whenUnavailable: 'deny'` */
  decide(key: string, cost = 1): Promise<Decision> {
    return this.#ask(key, cost, true);
  }

  /** Like `decide`, but consumes nothing. */
  peek(key: string, cost = 1): Promise<Decision> {
    return this.#ask(key, cost, false);
  }

  /** Returns cost that was consumed but not used. */
  async refund(key: string, cost = 1): Promise<void> {
    checkKeyAndCost(key, cost);
    await this.#charge(key, -cost);
  }

  /** Consumes `cost` even beyond the limit, for example after a failed login. */
  async penalize(key: string, cost = 1): Promise<void> {
    checkKeyAndCost(key, cost);
    await this.#charge(key, cost);
  }

  /** Clears the key's usage. */
  async reset(key: string): Promise<void> {
    checkKeyAndCost(key, 0);
    await this.#charge(key, Number.NEGATIVE_INFINITY);
  }

  status(): RedisLimiterStatus {
    const { isUnavailable: isAway } = this.#guard;
    return { isAway, shielded: this.#refusedHere, allowedAlone: this.#fallback.allowed };
  }

  async #ask(key: string, cost: number, isTaking: boolean): Promise<Decision> {
    checkKeyAndCost(key, cost);
    const { window, full, refillPerMs } = this.#size;
    const nowMs = this.#clock.monotonic();
    const shieldedMs = isTaking && cost > 0 ? this.#denyCache.emptyForMs(key, nowMs) : 0;
    if (shieldedMs > 0) return this.#cachedDenial(shieldedMs, cost);
    let reply: number;
    try {
      reply = await this.#run(key, cost * window, isTaking ? 'take' : 'look');
    } catch (cause) {
      return this.#fallback[isTaking ? 'decide' : 'peek'](key, cost, UNAVAILABLE, cause);
    }
    if (reply >= 0) return allowance(this.#size, isTaking ? reply : reply - cost * window);
    const debt = -1 - reply;
    const emptyForMs = (debt + window - full) / refillPerMs;
    if (emptyForMs > 0) this.#denyCache.add(key, nowMs, emptyForMs);
    return denial(this.#size, debt, cost);
  }

  /** Builds a denial, deriving the bucket's debt from the time until its next token. */
  #cachedDenial(leftMs: number, cost: number): Decision {
    this.#refusedHere += 1;
    const { window, full, refillPerMs } = this.#size;
    return denial(this.#size, full - window + leftMs * refillPerMs, cost);
  }

  async #charge(key: string, cost: number): Promise<void> {
    const change = Math.max(-MAX_DEBT, Math.min(MAX_DEBT, cost * this.#size.window));
    this.#denyCache.forget(key);
    try {
      await this.#run(key, change, 'force');
    } catch (cause) {
      throw new RateLimitError('RATELIMIT_UNAVAILABLE', UNAVAILABLE, { cause });
    } finally {
      // A denial that was in flight may have been cached meanwhile, and is now outdated.
      this.#denyCache.forget(key);
    }
  }

  #run(key: string, change: number, how: Step['how']): Promise<number> {
    this.#guard.throwIfUnavailable();
    // The braces are a hash tag, which puts all limits of one key on the same cluster node.
    return this.#script.run({ key: `${this.#prefix}{${key}}`, change, how });
  }
}
