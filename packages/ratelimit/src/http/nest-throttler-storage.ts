/**
 * A `ThrottlerStorage` for `@nestjs/throttler`. Its guard passes the policy with every request, and
 * a function may compute it. The guard reads only `isBlocked` to decide, and times in seconds.
 */
import { systemClock } from '@ds/clock';
import {
  anyNumber,
  argument,
  CLOCK,
  checkOptions,
  type Fields,
  integer,
  number,
  positive,
  text,
} from '@ds/internal';
import { FallbackLimiter, WHEN_UNAVAILABLE } from '../fallback.ts';
import type { Decision } from '../limiter.ts';
import { isErrorReply, ScriptRunner } from '../redis/client.ts';
import {
  defaultTimeoutMs,
  REDIS_CLIENT,
  RETRY_MS,
  type RedisLimiterOptions,
  UNAVAILABLE,
} from '../redis/redis-limiter.ts';
import { ServerHealth } from '../redis/server-health.ts';
import { Shards } from '../redis/shards.ts';
import { sha1 } from '../sha1.ts';
import { LIMITER_NAME } from '../shared-limiter.ts';
import { TimeoutGuard } from '../timeout-guard.ts';
import { decisionOf, HIT_LOG_SCRIPT, HitLog, type HitPolicy, stepOf } from './hit-log.ts';

/**
 * The options of `new NestThrottlerStorage`, as for `RedisLimiter`. Without a `client`, the counts
 * are in this process's memory. With one, `name` is required.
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
  name: LIMITER_NAME,
  timeoutMs: positive,
  whenUnavailable: WHEN_UNAVAILABLE,
  maxKeys: integer(1, 2 ** 24),
  clock: CLOCK,
};
const LIMIT = number(0, Number.POSITIVE_INFINITY);
const TTL = number(0);
const DURATION = anyNumber;
/** A century stands for any longer time, such as a `blockDuration` of `Infinity`. */
const MAX_MS = 100 * 365 * 86_400_000;
const MAX_KEY_LENGTH = 1_024;

type Decide = (key: string, policy: HitPolicy) => Decision | Promise<Decision>;

/**
 * A storage for `@nestjs/throttler`, with bounded memory or on Redis. Like Nest's own, it is a
 * sliding log in which a key keeps its hits when its limit changes.
 *
 * @example
 * ```ts
 * const storage = new NestThrottlerStorage({ client, name: 'shop' }); // your ioredis or node-redis client
 * ThrottlerModule.forRoot({ throttlers: [{ limit: 100, ttl: 60_000 }], storage });
 * ```
 */
export class NestThrottlerStorage {
  readonly #decide: Decide;

  constructor(options: NestThrottlerStorageOptions = {}) {
    this.#decide = deciderOf(checkOptions('NestThrottlerStorage', options, FIELDS));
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
    if (limit === undefined && throttlerName === undefined) {
      throw new TypeError(
        'NestThrottlerStorage: @nestjs/throttler 5 and older pass no limit: upgrade it to 6.0 or later',
      );
    }
    argument('NestThrottlerStorage: limit', limit, LIMIT);
    argument('NestThrottlerStorage: blockDuration', blockMs, DURATION);
    argument("NestThrottlerStorage: the throttler's name", throttlerName, text);

    // Nest's own storage accepts both ends: a limit of 0 closes a route, and Infinity opens it,
    // as does a ttl of 0.
    if (limit < 1 || ttlMs === 0 || limit >= 2 ** 52) {
      const timeToExpire = seconds(ttlMs);
      return { totalHits: 1, timeToExpire, isBlocked: limit < 1, timeToBlockExpire: timeToExpire };
    }

    const policy = { limit: Math.floor(limit), ttlMs: wholeMs(ttlMs), blockMs: wholeMs(blockMs) };
    // A custom `generateKey` may leave the name out, and may return a key of any length.
    const decision = await this.#decide(shortened(`${throttlerName}:${key}`), policy);
    return {
      totalHits: decision.allowed ? policy.limit - decision.remaining : limit + 1,
      timeToExpire: seconds(decision.resetAfterMs),
      isBlocked: !decision.allowed,
      timeToBlockExpire: seconds(decision.retryAfterMs),
    };
  }
}

function deciderOf(options: NestThrottlerStorageOptions): Decide {
  const { client, maxKeys = 1_000_000, clock = systemClock } = options;
  const local = new HitLog(clock, maxKeys);
  if (client === undefined) return (key, policy) => local.decide(key, policy);

  const name = argument('NestThrottlerStorage: with a client, name', options.name, LIMITER_NAME);
  const { whenUnavailable = 'deny', timeoutMs = defaultTimeoutMs(whenUnavailable) } = options;
  const shards = new Shards(
    client,
    () => new TimeoutGuard(clock, timeoutMs, RETRY_MS, isErrorReply),
  );
  const script = new ScriptRunner(
    { client, shards, health: new ServerHealth(clock) },
    HIT_LOG_SCRIPT,
  );
  const fallback = new FallbackLimiter(
    whenUnavailable,
    { clock, maxKeys },
    { source: 'redis', name },
  );

  return async (key, policy) => {
    try {
      const decision = decisionOf(await script.run(stepOf(`ratelimit:${name}:{${key}}:h`, policy)));
      fallback.noteBlock(key, policy.blockMs > 0 ? decision.retryAfterMs : 0);
      return decision;
    } catch (cause) {
      return fallback.decideWith(() => local.decide(key, policy), key, UNAVAILABLE, cause);
    }
  };
}

/** Long keys may differ only at their end, such as in a token's signature, so they are hashed. */
function shortened(key: string): string {
  return key.length > MAX_KEY_LENGTH ? sha1(key) : key;
}

function wholeMs(ms: number): number {
  return ms > 0 ? Math.ceil(Math.min(ms, MAX_MS)) : 0;
}

function seconds(ms: number): number {
  return Math.ceil(ms / 1_000);
}
