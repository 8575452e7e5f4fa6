/**
 * Trying again, with an end: by a number of attempts, by a deadline, or both.
 *
 * Only the caller knows whether doing the operation twice is safe, and which errors are worth it:
 * `retryable` says so. What fails for good rejects with the operation's own last error, so that
 * code which matches on errors reads the same with and without retries.
 *
 * Invariants: one attempt at a time; no timer and no listener is left behind when it settles.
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
import { judge } from './classify-error.ts';
import { RetryBudget } from './retry-budget.ts';

export interface RetryOptions {
  /** @default systemClock */
  readonly clock?: Clock;
  /** The waits between attempts: its own `Backoff` (reset on success), or options for a new one. */
  readonly backoff?: Backoff | BackoffOptions;
  /** At most this many attempts. Needed unless there is `deadlineMs`. */
  readonly attempts?: number;
  /** Gives up after this many ms in all. Needed unless there is `attempts`. */
  readonly deadlineMs?: number;
  /** Gives up an attempt after this many ms, and counts it as failed. @default no limit */
  readonly timeoutMs?: number;
  /** Bounds the retries of all who share it; without one to spare, the last error is the answer. */
  readonly budget?: RetryBudget;
  /** Gives up at once: rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Whether to try again after `error`; answers at once. @default every error */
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
    throw new RangeError('retry: it has to end: give attempts, deadlineMs, or both');
  }
  const backoff = given.backoff instanceof Backoff ? given.backoff : new Backoff(given.backoff);
  const once = (attempt: number, leftMs: number): Promise<T> =>
    attemptOnce(operation, attempt, { clock, signal, timeoutMs: Math.min(timeoutMs, leftMs) });
  const plan = { clock, signal, deadlineMs, budget, retryable, attempts, backoff: () => backoff };
  const result = await repeat(once, plan);
  backoff.reset();
  return result;
}

/** What {@link repeat} goes by; all of it has been checked. */
export interface RetryPlan {
  readonly clock: Clock;
  readonly attempts: number;
  readonly deadlineMs?: number | undefined;
  readonly signal: AbortSignal | undefined;
  readonly budget: RetryBudget | undefined;
  readonly retryable: (error: unknown) => boolean;
  /** Asked for after the first failure, since most calls have none. */
  readonly backoff: () => Backoff;
}

/** Calls `once` until it succeeds or the plan ends, with the time left until the deadline. */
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
      if (attempt >= attempts || !judge('retryable', retryable, error)) throw error;
      waits ??= backoff();
      const delayMs = waits.nextMs();
      if (clock.monotonic() + delayMs >= endsAt) throw error;
      if (budget?.take() === false) throw error;
      await sleep(clock, delayMs, signal);
    }
  }
}
