/**
 * All of it around one service, in the order that works:
 *
 * ```
 * fallback ( retries ( breaker ( time limit ( bulkhead ( operation )))))
 * ```
 *
 * A retry is a call like any other, so the breaker counts it; when the breaker is open there is no
 * retry. The time limit holds for waiting in the queue as well. An operation that does not heed its
 * signal keeps its place in the bulkhead until it has ended: so the bulkhead tells the truth.
 * Whoever needs another order nests the parts by hand.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  callable,
  checkOperation,
  checkOptions,
  type Fields,
  integer,
  object,
  positive,
  signal as signalKind,
  syncFunction,
  validator,
} from '@ds/internal';
import { ATTEMPTS, attemptOnce, type Operation } from './attempt.ts';
import { Backoff, type BackoffOptions } from './backoff.ts';
import { Bulkhead } from './bulkhead.ts';
import { CircuitBreaker, type CircuitBreakerOptions } from './circuit-breaker.ts';
import { ResilienceError } from './errors.ts';
import { repeat } from './retry.ts';
import { RetryBudget } from './retry-budget.ts';

export interface ResilientOptions {
  /** Gives up an attempt after this many ms. @default 10_000 */
  readonly timeoutMs?: number | undefined;
  /** At most this many attempts. More than one only for what may be done twice. @default 1 */
  readonly attempts?: number | undefined;
  /** The waits between attempts. */
  readonly backoff?: BackoffOptions | undefined;
  /** Whether to try again after an error; answers at once. @default every error */
  readonly retryable?: ((error: unknown) => boolean) | undefined;
  /** A breaker, options for one, or `false` for none. @default one of its own */
  readonly breaker?: CircuitBreaker | CircuitBreakerOptions | false | undefined;
  /** At most this many operations at once. @default no limit */
  readonly maxConcurrent?: number | undefined;
  /** At most this many more wait for a place. @default 0 */
  readonly maxQueue?: number | undefined;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
}

const FIELDS: Fields<ResilientOptions> = {
  timeoutMs: positive,
  attempts: ATTEMPTS,
  backoff: object('options for a Backoff'),
  retryable: syncFunction,
  breaker: validator(
    'a CircuitBreaker, options for one, or false',
    (value) => value === false || (value !== null && typeof value === 'object'),
  ),
  maxConcurrent: integer(1),
  maxQueue: integer(0),
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

export interface CallOptions<F> {
  /** Gives up at once: rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Answers instead, when all has failed. Not asked when the caller has given up. */
  readonly fallback?: ((error: unknown) => F | PromiseLike<F>) | undefined;
}

const CALL_FIELDS: Fields<CallOptions<unknown>> = { signal: signalKind, fallback: callable };

/** Calls one service. Keep it for as long as you call that service: it remembers the failures. */
export interface Resilient {
  <T, F = never>(operation: Operation<T>, options?: CallOptions<F>): Promise<T | F>;
  readonly breaker: CircuitBreaker | undefined;
  readonly bulkhead: Bulkhead | undefined;
}

/**
 * Protects the calls to one service, and the service from its callers.
 *
 * A call rejects with the operation's last error, with a `TimeoutError`, with the signal's reason,
 * or with a {@link ResilienceError} when it was not made.
 */
export function resilient(options: ResilientOptions = {}): Resilient {
  const given = checkOptions('resilient', options, FIELDS);
  const { clock = systemClock, timeoutMs = 10_000, attempts = 1, maxConcurrent, maxQueue } = given;
  const { retryable = () => true, backoff: waits } = given;
  if (maxQueue !== undefined && maxConcurrent === undefined) {
    throw new TypeError('resilient: maxQueue needs maxConcurrent');
  }
  // Wrong options are refused here, and not at the first failure.
  const backoff = (): Backoff => new Backoff(waits);
  backoff();
  const breaker = breakerOf(given.breaker, clock);
  const bulkhead = maxConcurrent ? new Bulkhead({ maxConcurrent, maxQueue }) : undefined;
  const budget = attempts > 1 ? new RetryBudget() : undefined;
  const worthIt = (error: unknown): boolean =>
    !(error instanceof ResilienceError) && breaker?.state !== 'open' && retryable(error);

  async function call<T, F = never>(
    operation: Operation<T>,
    callOptions?: CallOptions<F>,
  ): Promise<T | F> {
    checkOperation('the operation', operation);
    const { signal, fallback } =
      callOptions === undefined ? NO_OPTIONS : checkOptions('the call', callOptions, CALL_FIELDS);
    const placed: Operation<T> = bulkhead
      ? (attempt) => bulkhead.run(() => operation(attempt), { signal: attempt.signal })
      : operation;
    const limits = { clock, timeoutMs, signal };
    const once = (attempt: number): Promise<T> => {
      const limited = (): Promise<T> => attemptOnce(placed, attempt, limits);
      return breaker ? breaker.run(limited, signal && { signal }) : limited();
    };
    const plan = { clock, attempts, signal, budget, retryable: worthIt, backoff };
    try {
      return await (attempts === 1 ? once(1) : repeat(once, plan));
    } catch (error) {
      if (!fallback || signal?.aborted) throw error;
      return fallback(error) as F;
    }
  }
  return Object.assign(call, { breaker, bulkhead });
}

const NO_OPTIONS: CallOptions<never> = {};

function breakerOf(
  given: CircuitBreaker | CircuitBreakerOptions | false | undefined,
  clock: Clock,
): CircuitBreaker | undefined {
  if (given === false) return undefined;
  // Not by `instanceof`: `require` and `import` load a copy of this package each.
  if (given && 'admit' in given) return given;
  return new CircuitBreaker({ clock, ...given });
}
