/**
 * The leaky bucket as a queue: lets one through after the other, evenly, however they come.
 *
 * For calls of a service that allows so many a second, and refuses the others. Whoever gives up
 * leaves the line, and all behind move up. One timer runs while anybody waits.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  checkOptions,
  type Fields,
  integer,
  object,
  offAbort,
  onAbort,
  signal as signalKind,
} from '@ds/internal';
import { RateLimitError } from './errors.ts';
import { BUCKET_FIELDS, type BucketOptions, readPolicy } from './policy.ts';

export interface ShaperOptions extends Pick<BucketOptions, 'limit' | 'per' | 'windowMs' | 'clock'> {
  /** How many may wait; who comes then is refused. @default 1_000 */
  readonly maxWaiting?: number;
}

export interface WaitOptions {
  readonly signal?: AbortSignal;
}

const { limit, per, windowMs } = BUCKET_FIELDS;
const FIELDS: Fields<ShaperOptions> = {
  ...{ limit, per, windowMs },
  maxWaiting: integer(0, 1_000_000),
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};
const WAIT: Fields<WaitOptions> = { signal: signalKind };

const MOST_LATE_MS = 20;

export class Shaper {
  /** Time from one to the next. */
  readonly #gapMs: number;
  readonly #maxWaiting: number;
  readonly #clock: Clock;
  /** In the order in which they came. */
  readonly #line = new Set<() => void>();
  #nextAtMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(options: ShaperOptions) {
    const {
      maxWaiting = 1_000,
      clock = systemClock,
      ...rest
    } = checkOptions('Shaper', options, FIELDS);
    const policy = readPolicy(rest, 'Shaper');
    this.#gapMs = policy.window / policy.ticksPerMs / policy.limit;
    this.#maxWaiting = maxWaiting;
    this.#clock = clock;
  }

  get waiting(): number {
    return this.#line.size;
  }

  /**
   * Resolves when it is the caller's turn.
   * @throws {RateLimitError} `RATELIMIT_OVERLOADED` when too many wait already
   */
  async turn(options?: WaitOptions): Promise<void> {
    const { signal } = checkOptions('turn', options, WAIT);
    signal?.throwIfAborted();
    const nowMs = this.#clock.monotonic();
    if (this.#line.size === 0 && nowMs >= this.#nextAtMs) {
      this.#nextAtMs = nowMs + this.#gapMs;
      return;
    }
    if (this.#line.size >= this.#maxWaiting) {
      throw new RateLimitError('RATELIMIT_OVERLOADED', `${this.#maxWaiting} wait already`);
    }
    await new Promise<void>((resolve, reject) => {
      const start = (): void => {
        offAbort(signal, abort);
        resolve();
      };
      const abort = (): void => {
        this.#line.delete(start);
        reject(signal?.reason);
      };
      onAbort(signal, abort);
      this.#line.add(start);
      this.#keepTime(nowMs);
    });
  }

  #keepTime(nowMs: number): void {
    if (this.#timer || this.#line.size === 0) return;
    this.#timer = this.#clock.setTimer(Math.max(0, this.#nextAtMs - nowMs), () => {
      this.#timer = undefined;
      this.#admit(this.#clock.monotonic());
    });
  }

  /**
   * Timers are often a little late: whose turn has come meanwhile goes now, or the rate would be
   * too low. After a longer pause, as when the event loop was busy, that would be a burst, which
   * the service behind refuses: those wait on.
   */
  #admit(nowMs: number): void {
    this.#nextAtMs = Math.max(this.#nextAtMs, nowMs - MOST_LATE_MS);
    for (const start of this.#line) {
      if (this.#nextAtMs > nowMs) break;
      this.#line.delete(start);
      this.#nextAtMs += this.#gapMs;
      start();
    }
    this.#keepTime(nowMs);
  }
}
