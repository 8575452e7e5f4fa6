/**
 * A `ThrottlerStorage` for `@nestjs/throttler`. Its guard passes the policy with every request, so
 * this keeps one limiter per policy. It reads only `isBlocked` to decide, and times in seconds.
 */
import {
  anyNumber,
  argument,
  CLOCK,
  checkOptions,
  type Fields,
  integer,
  name,
  number,
  positive,
  text,
} from '@ds/internal';
import { WHEN_UNAVAILABLE } from '../fallback.ts';
import type { AsyncLimiter } from '../limiter.ts';
import { MAX_LOG } from '../policy.ts';
import { RateLimiter } from '../rate-limiter.ts';
import { REDIS_CLIENT, RedisLimiter, type RedisLimiterOptions } from '../redis/redis-limiter.ts';

/**
 * The options of `new NestThrottlerStorage`, as for `RedisLimiter`. Without a `client`, the counts
 * are in this process's memory.
 */
export type NestThrottlerStorageOptions = Partial<
  Pick<
    RedisLimiterOptions,
    'client' | 'name' | 'timeoutMs' | 'whenUnavailable' | 'maxKeys' | 'clock'
  >
>;

/** The `ThrottlerStorageRecord` of `@nestjs/throttler`. */
export interface ThrottlerRecord {
  /** The key's usage, including this request. */
  readonly totalHits: number;
  /** Seconds until the whole limit is available. */
  readonly timeToExpire: number;
  /** Whether the request is denied. */
  readonly isBlocked: boolean;
  /** Seconds until a denied request may be retried. */
  readonly timeToBlockExpire: number;
}

const FIELDS: Fields<NestThrottlerStorageOptions> = {
  client: REDIS_CLIENT,
  name,
  timeoutMs: positive,
  whenUnavailable: WHEN_UNAVAILABLE,
  maxKeys: integer(1, 2 ** 24),
  clock: CLOCK,
};
const [LIMIT, TTL, DURATION] = [number(0, Number.POSITIVE_INFINITY), number(0), anyNumber];
/** A century stands for a `blockDuration` of `Infinity`. */
const MAX_BLOCK_MS = 100 * 365 * 86_400_000;

/** Evicting a limiter would reset its counts, so a further policy is an error instead. */
const MAX_POLICIES = 1_000;

/**
 * A storage for `@nestjs/throttler`, with bounded memory or on Redis. In memory it is a sliding log,
 * like Nest's own. On Redis, and for limits above 10,000, it is a token bucket.
 *
 * @example
 * ```ts
 * const storage = new NestThrottlerStorage({ client }); // your ioredis or node-redis client
 * ThrottlerModule.forRoot({ throttlers: [{ limit: 100, ttl: 60_000 }], storage });
 * ```
 */
export class NestThrottlerStorage {
  readonly #options: NestThrottlerStorageOptions;
  readonly #limiters = new Map<string, AsyncLimiter>();

  constructor(options: NestThrottlerStorageOptions = {}) {
    this.#options = checkOptions('NestThrottlerStorage', options, FIELDS);
  }

  /** Called by Nest's guard for each request and throttler. A `blockMs` of 0 starts no block. */
  async increment(
    key: string,
    ttlMs: number,
    limit: number,
    blockMs: number,
    throttlerName: string,
  ): Promise<ThrottlerRecord> {
    argument('NestThrottlerStorage: the key', key, text);
    argument('NestThrottlerStorage: ttl', ttlMs, TTL);
    argument('NestThrottlerStorage: limit', limit, LIMIT);
    argument('NestThrottlerStorage: blockDuration', blockMs, DURATION);
    argument("NestThrottlerStorage: the throttler's name", throttlerName, text);
    // Nest's own storage accepts both ends: a limit of 0 closes a route, and Infinity opens it,
    // as does a ttl of 0.
    if (limit < 1 || ttlMs === 0 || limit * ttlMs >= 2 ** 52) {
      const timeToExpire = seconds(ttlMs);
      return { totalHits: 1, timeToExpire, isBlocked: limit < 1, timeToBlockExpire: timeToExpire };
    }
    const limiter = this.#limiterOf(Math.floor(limit), ttlMs, Math.min(blockMs, MAX_BLOCK_MS));
    // A custom `generateKey` may leave the name out, and may return a key of any length.
    const decision = await limiter.decide(`${throttlerName}:${key}`.slice(0, 1_024));
    return {
      totalHits: decision.allowed ? limiter.policy.limit - decision.remaining : limit + 1,
      timeToExpire: seconds(decision.resetAfterMs),
      isBlocked: !decision.allowed,
      timeToBlockExpire: seconds(decision.retryAfterMs),
    };
  }

  #limiterOf(limit: number, windowMs: number, blockMs: number): AsyncLimiter {
    const id = `${limit} ${windowMs} ${blockMs}`;
    const known = this.#limiters.get(id);
    if (known !== undefined) return known;
    if (this.#limiters.size === MAX_POLICIES) {
      throw new RangeError(
        `NestThrottlerStorage: the throttlers have more than ${MAX_POLICIES} different limits: use fewer`,
      );
    }
    const { client, name = 'nestjs', timeoutMs: _, whenUnavailable: __, ...common } = this.#options;
    const policy = { ...common, limit, windowMs, ...(blockMs > 0 && { blockMs }) };
    const limiter = client
      ? new RedisLimiter({ ...this.#options, ...policy, client, name })
      : new RateLimiter({ ...policy, algorithm: limit > MAX_LOG ? 'token-bucket' : 'sliding-log' });
    this.#limiters.set(id, limiter);
    return limiter;
  }
}

function seconds(ms: number): number {
  return Math.ceil(ms / 1_000);
}
