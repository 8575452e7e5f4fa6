/**
 * The token bucket and the sliding window of ../algorithms, each in two halves: SQL expressions over
 * a key's row, and the decision that follows from the row's new values.
 *
 * All numbers are integers in a `float8`, so the arithmetic is exactly that of a `RateLimiter`. If the
 * database's clock goes back, time continues from its new reading.
 */
import { windowDecision, windowWaitMs } from '../algorithms/sliding-window.ts';
import { allowance, denial, sizeOf } from '../algorithms/token-bucket.ts';
import type { Decision } from '../limiter.ts';
import type { Policy } from '../policy.ts';

/** A key's usage after a call. */
export interface Usage {
  readonly used: number;
  readonly usedBefore: number;
  /** The ticks since `at`. */
  readonly elapsed: number;
}

/** Expressions for the columns `at`, `used` and `used_before`. */
export interface UsageSql {
  readonly at: string;
  readonly used: string;
  readonly usedBefore: string;
}

export interface PostgresAlgorithm {
  /** Part of every key, so that limiters with different policies never share a row. */
  readonly tag: string;
  /** The `amount` of a cost of 1. */
  readonly unit: number;
  /** The largest `amount` that a key without usage is allowed. */
  readonly capacity: number;
  /** The columns of `row` as they are at the time `now`. */
  aged(row: string): UsageSql;
  /** Whether the aged columns leave room for `amount` at the time `now`. */
  readonly fits: string;
  /** When this usage will have faded completely. */
  idleAt(usage: UsageSql): string;
  decisionOf(usage: Usage, cost: number, allowed: boolean): Decision;
  /** The time until a cost that does not fit now would be allowed. */
  waitMs(usage: Usage, cost: number): number;
}

/** `used` is the debt at the time `at`. */
export function tokenBucket(policy: Policy): PostgresAlgorithm {
  const size = sizeOf(policy);
  const { limit, window, burst, full } = size;
  return {
    tag: `b${limit}/${window / policy.ticksPerMs}/${burst}`,
    unit: window,
    capacity: full,
    aged: (row) => ({
      at: 'now',
      used: `greatest(0, ${row}.used - greatest(0, now - ${row}.at) * ${limit})`,
      usedBefore: '0::float8',
    }),
    fits: `used + amount <= ${full}`,
    idleAt: ({ at, used }) => `${at} + ${used} / ${limit}`,
    decisionOf: ({ used }, cost, allowed) =>
      allowed ? allowance(size, used) : denial(size, used, cost),
    waitMs: ({ used }, cost) => denial(size, used, cost).retryAfterMs,
  };
}

/** `used` is the count of the window that began at `at`, and `used_before` that of the one before. */
export function slidingWindow(policy: Policy): PostgresAlgorithm {
  const { limit, window, ticksPerMs } = policy;
  const countsOf = ({ used, usedBefore, elapsed }: Usage) => ({
    count: used,
    before: usedBefore,
    left: window - elapsed,
  });
  return {
    tag: `w${limit}/${window / ticksPerMs}`,
    unit: 1,
    capacity: limit,
    aged(row) {
      const [at, used, usedBefore] = [`${row}.at`, `${row}.used`, `${row}.used_before`];
      const isSameWindow = `now - ${at} < ${window}`;
      const isNextWindow = `now - ${at} < ${2 * window}`;
      return {
        // A key without usage starts a new window, just as it would after its row was deleted.
        at: `CASE WHEN ${isSameWindow} AND ${used} + ${usedBefore} > 0 THEN least(${at}, now)
          WHEN ${isNextWindow} AND ${used} > 0 THEN ${at} + ${window} ELSE now END`,
        used: `CASE WHEN ${isSameWindow} THEN ${used} ELSE 0 END`,
        usedBefore: `CASE WHEN ${isSameWindow} THEN ${usedBefore}
          WHEN ${isNextWindow} THEN ${used} ELSE 0 END`,
      };
    },
    fits: `used_before * (at + ${window} - now) + (used + amount) * ${window} <= ${limit * window}`,
    idleAt: ({ at, used, usedBefore }) =>
      `${at} + CASE WHEN ${used} > 0 THEN ${2 * window} WHEN ${usedBefore} > 0 THEN ${window} ELSE 0 END`,
    decisionOf: (usage, cost, allowed) => windowDecision(policy, countsOf(usage), cost, allowed),
    waitMs: (usage, cost) => windowWaitMs(policy, countsOf(usage), cost),
  };
}
