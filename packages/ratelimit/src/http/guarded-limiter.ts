/**
 * Asks a limiter about a request, whoever made it and wherever it counts.
 *
 * Invariant: there is an answer within a stated time. A limiter that throws, rejects or takes
 * longer is unavailable, which is told by a warning now and then. One that answers with something
 * else than a decision is a mistake, and admits nobody.
 */

import type { Clock, Timer } from '@ds/clock';
import { argument } from '@ds/internal';
import { type AsyncLimiter, DECISION, type Decision } from '../limiter.ts';

export interface AskedLimiterOptions {
  readonly limiter: AsyncLimiter;
  /** Whom to name when the limiter answers wrongly. */
  readonly who: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/** A limiter that is away is away for every request: one warning for all of this time. */
const WARN_EVERY_MS = 60_000;

export class AskedLimiter {
  readonly #options: AskedLimiterOptions;
  #warnAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: AskedLimiterOptions) {
    this.#options = options;
  }

  /** Undefined when the limiter cannot answer. */
  decide(key: string, cost: number): Decision | undefined | Promise<Decision | undefined> {
    const { limiter } = this.#options;
    let answer: ReturnType<AsyncLimiter['decide']>;
    try {
      answer = limiter.decide(key, cost);
    } catch (error) {
      return this.#unavailable(error);
    }
    if (typeof (answer as PromiseLike<Decision> | undefined)?.then !== 'function') {
      return this.#checked(answer as Decision);
    }
    return this.#inTime(answer as PromiseLike<Decision>).then(
      (decision) => this.#checked(decision),
      (error) => this.#unavailable(error),
    );
  }

  #checked(decision: Decision): Decision {
    if (DECISION.accepts(decision)) return decision;
    return argument(
      `${this.#options.who}: what the limiter's decide() returns`,
      decision,
      DECISION,
    );
  }

  #inTime(answer: PromiseLike<Decision>): Promise<Decision> {
    const { clock, timeoutMs } = this.#options;
    let timer: Timer | undefined;
    const end = new Promise<never>((_, reject) => {
      const late = (): void => reject(new Error(`no answer within ${timeoutMs} ms`));
      timer = clock.setTimer(timeoutMs, late);
    });
    return Promise.race([answer, end]).finally(() => timer?.cancel());
  }

  #unavailable(error: unknown): undefined {
    const nowMs = this.#options.clock.monotonic();
    if (nowMs < this.#warnAtMs) return;
    this.#warnAtMs = nowMs + WARN_EVERY_MS;
    console.warn(`@ds/ratelimit: ${this.#options.who}: the limiter cannot answer:`, error);
  }
}
