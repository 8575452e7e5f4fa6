/**
 * Retries, bounded by a number of attempts, a deadline, or both.
 *
 * Only the caller knows whether the operation is idempotent and which errors are transient, and
 * states that with `retryable`. The final rejection is the operation's own last error, so error
 * handling is the same with and without retries.
 *
 * Invariants: one attempt runs at a time, and no timer or listener outlives the call.
 */

import { type Clock, sleep, systemClock } from '@ds/clock';
import {
  checkOperation,
  checkOptions,
  type Fields,
  object,
  positive,
  signal as signalKind,
  syncFunction,
  validator,
} from '@ds/internal';
import { ATTEMPTS, attemptOnce, type Operation } from './attempt.ts';
import { Backoff, type BackoffOptions } from './backoff.ts';
import { classifyError } from './classify-error.ts';
import { RetryBudget } from './retry-budget.ts';

export interface RetryOptions {
  /** @default systemClock */
  readonly clock?: Clock;
  /** Delays between attempts: a `Backoff`, which is reset on success, or options for a new one. */
  readonly backoff?: Backoff | BackoffOptions;
  /** Maximum number of attempts. Required unless `deadlineMs` is set. */
  readonly attempts?: number;
  /** Total time limit in ms. Required unless `attempts` is set. */
  readonly deadlineMs?: number;
  /** Timeout per attempt, in ms. A timed-out attempt counts as failed. @default no limit */
  readonly timeoutMs?: number;
  /** A shared retry budget. When it is exhausted, the call rejects with the last error. */
  readonly budget?: RetryBudget;
  /** Cancels the call, which rejects immediately with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Whether to retry after `error`. Must be synchronous. @default every error */
  readonly retryable?: (error: unknown) => boolean;
}

const FIELDS: Fields<RetryOptions> = {
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  backoff: object('a Backoff, or options for one'),
  attempts: {
    ...ATTEMPTS,
    accepts: (value) => value === Number.POSITIVE_INFINITY || ATTEMPTS.accepts(value),
  },
  deadlineMs: positive,
  timeoutMs: positive,
  budget: validator('a RetryBudget', (value) => value instanceof RetryBudget),
  signal: signalKind,
  retryable: syncFunction,
};

/**
 * Resolves with the first success of `operation`.
 *
 * Rejects with the operation's last error when attempts or time are used up (also when the next
 * wait would end after the deadline) or when it is not `retryable`; with a `TimeoutError` when the
 * deadline passes during an attempt; with the signal's reason on abort.
 * @throws {RangeError} when neither `attempts` nor `deadlineMs` bounds it.
 */
export async function retry<T>(operation: Operation<T>, options: RetryOptions): Promise<T> {
  checkOperation('retry: the operation', operation);
  const given = checkOptions('retry', options, FIELDS);
  const { clock = systemClock, signal, deadlineMs, budget, retryable = () => true } = given;
  const { attempts = Number.POSITIVE_INFINITY, timeoutMs = Number.POSITIVE_INFINITY } = given;
  if (deadlineMs === undefined && attempts === Number.POSITIVE_INFINITY) {
    throw new RangeError('retry: retries must be bounded: pass attempts, deadlineMs, or both');
  }
  const backoff = given.backoff instanceof Backoff ? given.backoff : new Backoff(given.backoff);
  const once = (attempt: number, leftMs: number): Promise<T> =>
    attemptOnce(operation, attempt, { clock, signal, timeoutMs: Math.min(timeoutMs, leftMs) });
  const plan = { clock, signal, deadlineMs, budget, retryable, attempts, backoff: () => backoff };
  const result = await repeat(once, plan);
  backoff.reset();
  return result;
}

/** Validated options of {@link repeat}. */
export interface RetryPlan {
  readonly clock: Clock;
  readonly attempts: number;
  readonly deadlineMs?: number | undefined;
  readonly signal: AbortSignal | undefined;
  readonly budget: RetryBudget | undefined;
  readonly retryable: (error: unknown) => boolean;
  /** Called after the first failure, because most calls never need a backoff. */
  readonly backoff: () => Backoff;
}

/**
 * Calls `once`, passing the time left until the deadline, until it succeeds or the plan is
 * exhausted.
 */
export async function repeat<T>(
  once: (attempt: number, leftMs: number) => Promise<T>,
  { clock, attempts, deadlineMs, signal, budget, retryable, backoff }: RetryPlan,
): Promise<T> {
  const endsAt = deadlineMs === undefined ? Infinity : clock.monotonic() + deadlineMs;
  budget?.call();
  let waits: Backoff | undefined;
  for (let attempt = 1; ; attempt += 1) {
    try {
      const leftMs = endsAt === Infinity ? Infinity : Math.max(0, endsAt - clock.monotonic());
      return await once(attempt, leftMs);
    } catch (error) {
      signal?.throwIfAborted();
      if (attempt >= attempts || !classifyError('retryable', retryable, error)) throw error;
      waits ??= backoff();
      const delayMs = waits.nextMs();
      if (clock.monotonic() + delayMs >= endsAt) throw error;
      if (budget?.take() === false) throw error;
      await sleep(clock, delayMs, signal);
    }
  }
}
