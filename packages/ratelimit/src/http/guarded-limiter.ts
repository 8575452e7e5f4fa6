/**
 * Calls arbitrary limiters with a timeout, and validates their results.
 *
 * Invariant: every call settles within `timeoutMs`. A limiter that throws, rejects or times out
 * counts as unavailable, with a throttled warning. A result that is not a decision, and a request's
 * limit that is out of range, are programming errors, and the request is not admitted.
 */

import type { Clock, Timer } from '@ds/clock';
import { argument, isErrorOf, setOutageTimer } from '@ds/internal';
import type { RefundingLimiter } from '../all-of.ts';
import { type CallOptions, isCallOptions } from '../call-options.ts';
import { limitUnavailable } from '../diagnostics.ts';
import { type AsyncLimiter, DECISION, type Decision } from '../limiter.ts';
import { type Reservation, reserve, SEND_ANYWAY } from '../reservations.ts';

export interface GuardedLimiterOptions {
  /** The public function to name in errors. */
  readonly who: string;
  /** The policy's name. */
  readonly name: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/** An outage affects every request, so warn at most once per this interval. */
const WARN_EVERY_MS = 60_000;

export class GuardedLimiter {
  readonly #options: GuardedLimiterOptions;
  #warnAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: GuardedLimiterOptions) {
    this.#options = options;
  }

  /** Returns undefined if the limiter is unavailable. */
  decide(
    limiter: AsyncLimiter,
    key: string,
    cost: number | CallOptions,
    mayBeRefunded: boolean,
  ): Reservation | undefined | Promise<Reservation | undefined> {
    let answer: ReturnType<AsyncLimiter['decide']>;
    try {
      answer = mayBeRefunded ? reserve(limiter, key, cost) : limiter.decide(key, cost as number);
    } catch (error) {
      return this.#failed(error, cost);
    }
    if (typeof (answer as PromiseLike<Decision> | undefined)?.then !== 'function') {
      return this.#checked(answer as Decision);
    }
    return this.#withTimeout(answer as PromiseLike<Decision>).then(
      (decision) => this.#checked(decision),
      (error) => this.#failed(error, cost),
    );
  }

  /** Never rejects or retries, so the limit is not exceeded. The request may stay counted. */
  async refund(limiter: RefundingLimiter, key: string, cost: number | CallOptions): Promise<void> {
    try {
      await this.#finish(limiter.refund(key, cost as number));
    } catch (error) {
      Object(error)[SEND_ANYWAY]?.();
      this.#unavailable(error);
    }
  }

  /** Never rejects. After a failure the reservation expires. */
  async release({ release }: Reservation): Promise<void> {
    try {
      await this.#finish(release?.());
    } catch (error) {
      this.#unavailable(error);
    }
  }

  /** Only this package's limiters get the options of a call, and none reports an outage as a `RangeError`. */
  #failed(error: unknown, call: number | CallOptions): undefined {
    if (isCallOptions(call) && isErrorOf(error, RangeError)) throw error;
    return this.#unavailable(error);
  }

  #checked(decision: Decision): Decision {
    if (DECISION.accepts(decision)) return decision;
    return argument(
      `${this.#options.who}: the result of the limiter's decide()`,
      decision,
      DECISION,
    );
  }

  /** A response may be waiting for this work. */
  #finish(work: void | Promise<void>): Promise<void> | undefined {
    return work === undefined ? undefined : this.#withTimeout(work);
  }

  #withTimeout<Answer>(answer: PromiseLike<Answer>): Promise<Answer> {
    const { clock, timeoutMs } = this.#options;
    let timer: Timer | undefined;
    const end = new Promise<never>((_, reject) => {
      const late = (): void => reject(new Error(`no answer within ${timeoutMs} ms`));
      timer = setOutageTimer(clock, timeoutMs, late);
    });
    return Promise.race([answer, end]).finally(() => timer?.cancel());
  }

  #unavailable(error: unknown): undefined {
    if (limitUnavailable.hasSubscribers) {
      limitUnavailable.publish({ source: 'http', name: this.#options.name, error });
    }
    const nowMs = this.#options.clock.monotonic();
    if (nowMs < this.#warnAtMs) return;
    this.#warnAtMs = nowMs + WARN_EVERY_MS;
    console.warn(`@ds/ratelimit: ${this.#options.who}: the limiter is unavailable:`, error);
  }
}
