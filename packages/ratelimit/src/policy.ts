/**
 * What a limit says, in whole numbers.
 *
 * Fractions of a millisecond, and of what a key has left, would be rounded again with each request,
 * and some day one too many would be let in. So time counts in whole microseconds (milliseconds
 * where the numbers would become too large), and every sum is a whole number below 2^53.
 */

import type { Clock } from '@ds/clock';
import {
  checkOptions,
  type Fields,
  integer,
  object,
  oneOf,
  positive,
  required,
} from '@ds/internal';

const MS = {
  second: 1_000,
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
  month: 2_592_000_000,
};
export type Period = keyof typeof MS;

export type AlgorithmName =
  | 'token-bucket'
  | 'leaky-bucket'
  | 'gcra'
  | 'fixed-window'
  | 'sliding-window'
  | 'sliding-log';

export interface RateLimiterOptions {
  /** How much a key may take in a period. */
  readonly limit: number;
  /** The period by name; a month has 30 days. Needed unless there is `windowMs`. */
  readonly per?: Period;
  /** The period in ms. */
  readonly windowMs?: number;
  /** How much a key may take at one moment, for the buckets. @default limit */
  readonly burst?: number;
  /**
   * `token-bucket` (the same rule as `leaky-bucket` and `gcra`): refills steadily.
   * `fixed-window`: `limit` in each period, which begins with a key's first request.
   * `sliding-window`: the last period, estimated from two windows.
   * `sliding-log`: the last period exactly; remembers each request. @default 'token-bucket'
   */
  readonly algorithm?: AlgorithmName;
  /**
   * How many keys are remembered. With more at a time, those that took the least are forgotten:
   * see `status().forgotten`. @default 1_000_000
   */
  readonly maxKeys?: number;
  /** @default systemClock */
  readonly clock?: Clock;
}

/** The options of what counts by a bucket, whatever else it does. */
export type BucketOptions = Omit<RateLimiterOptions, 'algorithm'>;

/** A key's log has at most so many entries, of 16 bytes each. */
const MAX_LOG = 10_000;

export const BUCKET_FIELDS: Fields<BucketOptions> = {
  limit: /* @__PURE__ */ required(/* @__PURE__ */ integer(1)),
  per: /* @__PURE__ */ oneOf(...(Object.keys(MS) as Period[])),
  windowMs: positive,
  burst: /* @__PURE__ */ integer(1),
  maxKeys: /* @__PURE__ */ integer(1, 2 ** 24),
  clock: /* @__PURE__ */ object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

const FIELDS: Fields<RateLimiterOptions> = {
  ...BUCKET_FIELDS,
  algorithm: /* @__PURE__ */ oneOf<AlgorithmName>(
    ...(['token-bucket', 'leaky-bucket', 'gcra'] as const),
    ...(['fixed-window', 'sliding-window', 'sliding-log'] as const),
  ),
};

/** A limit in the units of the algorithms. */
export interface Policy {
  readonly limit: number;
  /** The period in ticks. */
  readonly window: number;
  readonly burst: number;
  readonly ticksPerMs: number;
}

/** The period of a limit, which is told in one of two ways. */
export function readPeriodMs(
  who: string,
  per: Period | undefined,
  windowMs: number | undefined,
): number {
  if ((per === undefined) === (windowMs === undefined)) {
    throw new TypeError(`${who}: say for how long: per: 'minute', or windowMs: 10_000`);
  }
  return windowMs ?? MS[per!];
}

/**
 * @param who the function that its user called
 * @throws {TypeError} for options of a wrong type, {RangeError} for impossible ones
 */
export function readPolicy(options: RateLimiterOptions, who = 'RateLimiter'): Policy {
  const { limit, per, windowMs, burst = limit } = checkOptions(who, options, FIELDS);
  const periodMs = readPeriodMs(who, per, windowMs);
  const { algorithm = 'token-bucket' } = options;
  if (options.burst !== undefined && /window|log/.test(algorithm)) {
    throw new TypeError(`${who}: burst is for buckets, not for '${algorithm}'`);
  }
  if (algorithm === 'sliding-log' && limit > MAX_LOG) {
    throw new RangeError(
      `${who}: 'sliding-log' remembers each request, so its limit is at most ${MAX_LOG}`,
    );
  }
  const most = Math.max(limit, burst) * periodMs;
  const ticksPerMs = most * 1_000 < 2 ** 52 ? 1_000 : 1;
  const window = Math.round(periodMs * ticksPerMs);
  if (most >= 2 ** 52 || window < 1) {
    throw new RangeError(`${who}: ${limit} in ${periodMs} ms is beyond what can be counted`);
  }
  return { limit, window, burst, ticksPerMs };
}
