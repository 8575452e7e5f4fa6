/**
 * One limit for all processes that share a Redis or Valkey: a token bucket for each key, decided by
 * one script in one round trip.
 *
 * Whoever was refused is refused here for up to a second, without asking, if no token comes before.
 * While the server does not answer, a stated policy decides, and one call at a time tries whether
 * it is back.
 */

import { type Clock, systemClock } from '@ds/clock';
import { checkOptions, type Fields, name, positive, required, validator } from '@ds/internal';
import { allowance, type BucketSize, MAX_DEBT, refusal, sizeOf } from '../algorithms/token-bucket.ts';
import { RateLimitError } from '../errors.ts';
import type { AsyncLimiter, Decision } from '../limiter.ts';
import { BUCKET_FIELDS, type BucketOptions, readPolicy } from '../policy.ts';
import { checkKeyAndCost } from '../rate-limiter.ts';
import { Substitute, WHEN_AWAY, type WhenAway } from '../fallback.ts';
import { type RedisClient, ScriptRunner, type Step } from './client.ts';
import { Patience } from './timeout-guard.ts';
import { scriptOf } from './script.ts';
import { Shield } from './deny-cache.ts';

export interface RedisLimiterOptions extends BucketOptions {
  /** Of `ioredis` or `redis`, connected, for one server or a cluster. It stays yours to close. */
  readonly client: RedisClient;
  /** Tells limits on one server apart. @default 'default' */
  readonly name?: string;
  /** How long a decision waits for the server. @default 250 */
  readonly timeoutMs?: number;
  /** How long the server is left alone after it did not answer. @default 1_000 */
  readonly retryMs?: number;
  /** What decides while the server does not answer. @default 'alone' */
  readonly whenAway?: WhenAway;
}

export interface RedisLimiterStatus {
  /** Whether the server answered when it was last asked. */
  readonly isAway: boolean;
  /** How many were refused without asking the server. */
  readonly shielded: number;
  /** How much was allowed by `whenAway`: the shared limit does not hold for it. */
  readonly allowedAlone: number;
}

const FIELDS: Fields<RedisLimiterOptions> = {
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
  whenAway: WHEN_AWAY,
};

const UNAVAILABLE = 'the Redis server does not answer, or cannot count now';

export class RedisLimiter implements AsyncLimiter {
  readonly policy: AsyncLimiter['policy'];
  readonly #script: ScriptRunner;
  readonly #prefix: string;
  readonly #clock: Clock;
  readonly #size: BucketSize;
  readonly #shield: Shield;
  readonly #substitute: Substitute;
  readonly #patience: Patience;
  #refusedHere = 0;

  constructor(options: RedisLimiterOptions) {
    const checked = checkOptions('RedisLimiter', options, FIELDS);
    const { limit, per, windowMs, burst, maxKeys = 1_000_000, clock = systemClock } = checked;
    const bucket = { limit, per, windowMs, burst, maxKeys, clock } as BucketOptions;
    const policy = readPolicy(bucket, 'RedisLimiter');
    this.policy = { limit, windowMs: policy.window / policy.ticksPerMs };
    this.#prefix = `ratelimit:${checked.name ?? 'default'}:`;
    this.#clock = clock;
    this.#size = sizeOf(policy);
    this.#shield = new Shield(maxKeys);
    this.#substitute = new Substitute(checked.whenAway ?? 'alone', bucket);
    this.#patience = new Patience(clock, checked.timeoutMs ?? 250, checked.retryMs ?? 1_000);
    this.#script = new ScriptRunner(checked.client, scriptOf(this.#size), this.#patience);
  }

  /** @throws {RateLimitError} `RATELIMIT_UNAVAILABLE`, with `whenAway: 'refuse'` */
  decide(key: string, cost = 1): Promise<Decision> {
    return this.#ask(key, cost, true);
  }

  /** What `decide` would answer. Takes nothing. */
  peek(key: string, cost = 1): Promise<Decision> {
    return this.#ask(key, cost, false);
  }

  /** Gives back what was taken and not used. */
  async refund(key: string, cost = 1): Promise<void> {
    checkKeyAndCost(key, cost);
    await this.#charge(key, -cost);
  }

  /** Takes `cost` also where that is beyond the limit, as after a failed login. */
  async penalize(key: string, cost = 1): Promise<void> {
    checkKeyAndCost(key, cost);
    await this.#charge(key, cost);
  }

  /** Makes a key as good as new. */
  async reset(key: string): Promise<void> {
    checkKeyAndCost(key, 0);
    await this.#charge(key, Number.NEGATIVE_INFINITY);
  }

  status(): RedisLimiterStatus {
    const { isAway } = this.#patience;
    return { isAway, shielded: this.#refusedHere, allowedAlone: this.#substitute.allowed };
  }

  async #ask(key: string, cost: number, isTaking: boolean): Promise<Decision> {
    checkKeyAndCost(key, cost);
    const { window, full, refillPerMs } = this.#size;
    const nowMs = this.#clock.monotonic();
    const shieldedMs = isTaking && cost > 0 ? this.#shield.emptyForMs(key, nowMs) : 0;
    if (shieldedMs > 0) return this.#shielded(shieldedMs, cost);
    let reply: number;
    try {
      reply = await this.#run(key, cost * window, isTaking ? 'take' : 'look');
    } catch (cause) {
      return this.#substitute[isTaking ? 'decide' : 'peek'](key, cost, UNAVAILABLE, cause);
    }
    if (reply >= 0) return allowance(this.#size, isTaking ? reply : reply - cost * window);
    const debt = -1 - reply;
    const emptyForMs = (debt + window - full) / refillPerMs;
    if (emptyForMs > 0) this.#shield.refused(key, nowMs, emptyForMs);
    return refusal(this.#size, debt, cost);
  }

  /** From how long a key has no token follows its debt. */
  #shielded(leftMs: number, cost: number): Decision {
    this.#refusedHere += 1;
    const { window, full, refillPerMs } = this.#size;
    return refusal(this.#size, full - window + leftMs * refillPerMs, cost);
  }

  async #charge(key: string, cost: number): Promise<void> {
    const change = Math.max(-MAX_DEBT, Math.min(MAX_DEBT, cost * this.#size.window));
    this.#shield.forget(key);
    try {
      await this.#run(key, change, 'force');
    } catch (cause) {
      throw new RateLimitError('RATELIMIT_UNAVAILABLE', UNAVAILABLE, { cause });
    } finally {
      // A refusal that was on its way has arrived meanwhile, and is outdated.
      this.#shield.forget(key);
    }
  }

  #run(key: string, change: number, how: Step['how']): Promise<number> {
    this.#patience.mayAsk();
    // Braces: in a cluster all that concerns one key of yours lies on one server.
    return this.#script.run({ key: `${this.#prefix}{${key}}`, change, how });
  }
}
