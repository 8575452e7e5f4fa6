/**
 * Traffic shaper (the leaky bucket as a queue): releases callers at an even rate, regardless of how
 * they arrive.
 *
 * Use it to call a rate-limited service. A cancelled caller leaves the queue without using a turn.
 * One timer runs while the queue is not empty.
 */

import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  CLOCK,
  checkOptions,
  type Fields,
  integer,
  offAbort,
  onAbort,
  SharedTimer,
  signal as signalKind,
} from '@ds/internal';
import { RateLimitError } from './errors.ts';
import { BUCKET_FIELDS, type BucketOptions, readPolicy } from './policy.ts';

/** The options of `new Shaper`. */
export interface ShaperOptions extends Pick<BucketOptions, 'limit' | 'per' | 'windowMs' | 'clock'> {
  /** Maximum queue length. Further calls are rejected. @default 1_000 */
  readonly maxWaiting?: number;
}

/** The result of {@link Shaper.status}. */
export interface ShaperStatus {
  /** Number of calls in the queue. */
  readonly waiting: number;
  /** Number of calls rejected because the queue was full. */
  readonly shed: number;
}

/** The options of {@link Shaper.turn}. */
export interface WaitOptions {
  /** Cancels the wait, which rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

const FIELDS: Fields<ShaperOptions> = {
  limit: BUCKET_FIELDS.limit,
  per: BUCKET_FIELDS.per,
  windowMs: BUCKET_FIELDS.windowMs,
  maxWaiting: integer(0, 1_000_000),
  clock: CLOCK,
};
const WAIT: Fields<WaitOptions> = { signal: signalKind };

const MOST_LATE_MS = 20;

/**
 * Spaces calls evenly, for example to a rate-limited service. Await {@link turn} before each call.
 *
 * @example
 * ```ts
 * const shaper = new Shaper({ limit: 5, per: 'second' });
 * for (const url of urls) {
 *   await shaper.turn();
 *   await download(url);
 * }
 * ```
 */
export class Shaper {
  /** Interval between two releases. */
  readonly #gapMs: number;
  readonly #maxWaiting: number;
  readonly #clock: Clock;
  /** Waiting callers in FIFO order. */
  readonly #queue = new Set<() => void>();
  #nextAtMs = Number.NEGATIVE_INFINITY;
  #timer: SharedTimer | undefined;
  #shed = 0;

  constructor(options: ShaperOptions) {
    const {
      maxWaiting = 1_000,
      clock = recoveringClock(),
      ...rest
    } = checkOptions('Shaper', options, FIELDS);
    const policy = readPolicy(rest, 'Shaper');
    this.#gapMs = policy.window / policy.ticksPerMs / policy.limit;
    this.#maxWaiting = maxWaiting;
    this.#clock = clock;
  }

  /** Number of calls in the queue. */
  get waiting(): number {
    return this.#queue.size;
  }

  /** Returns the queue's length and the number of rejected calls. */
  status(): ShaperStatus {
    return { waiting: this.#queue.size, shed: this.#shed };
  }

  /**
   * Resolves when the caller may proceed.
   * @throws {RateLimitError} `RATELIMIT_OVERLOADED` if the queue is full
   */
  async turn(options?: WaitOptions): Promise<void> {
    const { signal } = checkOptions('turn', options, WAIT);
    signal?.throwIfAborted();
    this.#timer?.check();

    const nowMs = this.#clock.monotonic();
    if (this.#queue.size === 0 && nowMs >= this.#nextAtMs) {
      this.#nextAtMs = nowMs + this.#gapMs;
      return;
    }

    if (this.#queue.size >= this.#maxWaiting) {
      this.#shed += 1;
      throw new RateLimitError(
        'RATELIMIT_OVERLOADED',
        `the queue is full: ${this.#maxWaiting} calls are waiting`,
      );
    }

    await new Promise<void>((resolve, reject) => {
      const start = (): void => {
        offAbort(signal, abort);
        resolve();
      };
      const abort = (): void => {
        this.#queue.delete(start);
        if (this.#queue.size === 0) {
          this.#timer?.cancel();
          this.#timer = undefined;
        }
        reject(signal?.reason);
      };

      onAbort(signal, abort);
      this.#queue.add(start);
      this.#armTimer(nowMs);
    });
  }

  #armTimer(nowMs: number): void {
    if (this.#timer || this.#queue.size === 0) return;
    this.#timer = new SharedTimer(this.#clock, Math.max(0, this.#nextAtMs - nowMs), () => {
      this.#timer = undefined;
      this.#admit(this.#clock.monotonic());
    });
  }

  /**
   * Releases all callers that are due, since late timers would otherwise lower the rate. Catch-up
   * is limited to `MOST_LATE_MS`, so that a long event-loop stall does not cause a burst.
   */
  #admit(nowMs: number): void {
    this.#nextAtMs = Math.max(this.#nextAtMs, nowMs - MOST_LATE_MS);
    for (const start of this.#queue) {
      if (this.#nextAtMs > nowMs) break;
      this.#queue.delete(start);
      this.#nextAtMs += this.#gapMs;
      start();
    }
    this.#armTimer(nowMs);
  }
}
