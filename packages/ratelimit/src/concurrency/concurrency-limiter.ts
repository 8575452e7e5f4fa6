/**
 * At most so many calls at a time: a fixed number, or what the backend turns out to take.
 *
 * Whoever finds no place waits for a short while. When more come than can be served, those who
 * would wait in vain are told so at once, the less important ones first. One timer runs while
 * anybody waits.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  checkOperation,
  checkOptions,
  DeadlineTimer,
  type Fields,
  integer,
  object,
  offAbort,
  onAbort,
  oneOf,
  positive,
  required,
  signal as signalKind,
  syncFunction,
} from '@ds/internal';
import { ask } from '../invoke-callback.ts';
import { RateLimitError } from '../errors.ts';
import { Aimd, type AimdOptions } from './aimd.ts';
import { type Priority, WaitingLine } from './wait-queue.ts';

export interface ConcurrencyLimiterOptions {
  /**
   * Calls at a time; a function where that changes, such as with the number of servers, which
   * answers at once; or
   * `'adaptive'`: as many as end well and soon.
   */
  readonly limit: number | (() => number) | 'adaptive';
  /** Where the adaptive limit begins, and between what it stays. */
  readonly adaptive?: AimdOptions;
  /** Calls that may wait. @default 1_000 */
  readonly maxWaiting?: number;
  /** How long a call waits in a burst. @default 100 */
  readonly patienceMs?: number;
  /** How long it waits while there are always others. @default 5 */
  readonly targetMs?: number;
  /** @default systemClock */
  readonly clock?: Clock;
}

export interface RunOptions {
  /** @default 'normal' */
  readonly priority?: Priority;
  /** Ends the waiting; the call itself is yours to end. */
  readonly signal?: AbortSignal;
}

export interface ConcurrencyLimiterStatus {
  readonly limit: number;
  readonly running: number;
  readonly waiting: number;
  /** How many were turned away. */
  readonly shed: number;
}

const LIMIT = integer(1);
/** There may be none for a while, as when all servers are away. */
const PLACES = integer(0);
const FIELDS: Fields<ConcurrencyLimiterOptions> = {
  limit: required({
    words: "a whole number of at least 1, a function that returns one at once, or 'adaptive'",
    accepts: (value) => value === 'adaptive' || syncFunction.accepts(value) || LIMIT.accepts(value),
  }),
  adaptive: object<AimdOptions>('{ initial, min, max, slowMs }'),
  maxWaiting: integer(0, 1_000_000),
  patienceMs: positive,
  targetMs: positive,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};
const ADAPTIVE: Fields<AimdOptions> = {
  initial: LIMIT,
  min: LIMIT,
  max: LIMIT,
  slowMs: positive,
};
const RUN: Fields<RunOptions> = { priority: oneOf('high', 'normal', 'low'), signal: signalKind };

interface Waiter {
  readonly start: () => void;
  readonly refuse: (error: unknown) => void;
}

export class ConcurrencyLimiter {
  readonly #clock: Clock;
  readonly #given: ConcurrencyLimiterOptions['limit'];
  readonly #aimd: Aimd;
  readonly #line: WaitingLine<Waiter>;
  #running = 0;
  #shed = 0;
  readonly #timer: DeadlineTimer;

  constructor(options: ConcurrencyLimiterOptions) {
    const checked = checkOptions('ConcurrencyLimiter', options, FIELDS);
    const { limit, clock = systemClock, maxWaiting = 1_000 } = checked;
    const { patienceMs = 100, targetMs = 5 } = checked;
    const adaptive = checkOptions('ConcurrencyLimiter: adaptive', checked.adaptive, ADAPTIVE);
    const { min = 1, max = 1_000 } = adaptive;
    if (min > max) {
      throw new RangeError(
        `ConcurrencyLimiter: adaptive: min is at most max, got ${min} and ${max}`,
      );
    }
    if (checked.adaptive && limit !== 'adaptive') {
      throw new TypeError("ConcurrencyLimiter: the option adaptive is for limit: 'adaptive'");
    }
    this.#clock = clock;
    this.#timer = new DeadlineTimer(this.#clock, () => {
      this.#admit();
      return Infinity;
    });
    this.#given = limit;
    this.#aimd = new Aimd(adaptive);
    this.#line = new WaitingLine({ maxWaiting, patienceMs, targetMs });
  }

  /**
   * Calls `work` as soon as there is a place, and returns what it returns.
   * @throws {RateLimitError} `RATELIMIT_OVERLOADED` when there is none in time
   */
  async run<Result>(work: () => Result | Promise<Result>, options?: RunOptions): Promise<Result> {
    checkOperation('run: the work', work);
    const { priority = 'normal', signal } = checkOptions('run', options, RUN);
    signal?.throwIfAborted();
    // Whoever waits goes first, also where `limit()` has just grown.
    if (this.#line.length === 0 && this.#running < this.#limit()) this.#running += 1;
    else await this.#wait(priority, signal);
    const startedAtMs = this.#clock.monotonic();
    let isGood = false;
    try {
      const result = await work();
      isGood = true;
      return result;
    } finally {
      this.#aimd.ended(isGood, startedAtMs, this.#clock.monotonic(), this.#running);
      this.#running -= 1;
      this.#admit();
    }
  }

  status(): ConcurrencyLimiterStatus {
    const { length: waiting } = this.#line;
    return { limit: this.#limit(), running: this.#running, waiting, shed: this.#shed };
  }

  #limit(): number {
    const given = this.#given;
    if (given === 'adaptive') return this.#aimd.limit;
    return typeof given === 'number'
      ? given
      : ask('ConcurrencyLimiter', 'limit', given, undefined, PLACES);
  }

  /** Resolves with a place that is taken already, so that nobody else gets it meanwhile. */
  #wait(priority: Priority, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => offAbort(signal, abort);
      const waiter: Waiter = {
        start: () => {
          end();
          resolve();
        },
        refuse: (error) => {
          end();
          reject(error);
        },
      };
      const abort = (): void => {
        this.#line.leave(waiter);
        reject(signal?.reason);
      };
      onAbort(signal, abort);
      const leaver = this.#line.join(waiter, priority, this.#clock.monotonic());
      if (leaver) this.#turnAway(leaver);
      this.#admit();
    });
  }

  #admit(): void {
    const nowMs = this.#clock.monotonic();
    for (const waiter of this.#line.expired(nowMs)) this.#turnAway(waiter);
    try {
      while (this.#line.length > 0 && this.#running < this.#limit()) {
        this.#running += 1;
        this.#line.next(nowMs)!.start();
      }
    } catch (error) {
      // Only `limit()` can fail. That concerns those who wait, and not who has just ended.
      while (this.#line.length > 0) this.#line.next(nowMs)!.refuse(error);
    }
    this.#keepTime();
  }

  #turnAway(waiter: Waiter): void {
    this.#shed += 1;
    const why = 'more calls come than can be served: try again later';
    waiter.refuse(new RateLimitError('RATELIMIT_OVERLOADED', why));
  }

  #keepTime(): void {
    const dueMs = this.#line.expiresAtMs(this.#clock.monotonic());
    if (dueMs === Infinity) this.#timer.cancel();
    else this.#timer.set(dueMs);
  }
}
