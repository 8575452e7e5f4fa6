/**
 * Yields to the event loop after the thread has been busy for a few milliseconds.
 *
 * Awaiting a resolved promise only queues a microtask, so a loop of awaited writes or a long scan
 * would starve timers and I/O. Such code calls {@link Yielder.due} after each unit of work and
 * awaits the result. Idle time does not count as busy, so nothing waits while a test's clock stands still.
 *
 * Cost: a subtraction per call, a clock read every 16 calls, and one event-loop turn every 5 ms.
 */

import type { Clock } from '@ds/clock';
import { yieldingClock } from '@ds/clock/internal';
import { TimeSlice } from '@ds/internal';

/** The clock methods that a {@link Yielder} uses. */
export type YielderClock = Pick<Clock, 'monotonic' | 'setTimer'>;

const HELD_MS = 5;
const PIECES_PER_CLOCK_READ = 16;

/** Makes a long loop yield to the event loop every few milliseconds. */
export class Yielder {
  readonly #slice: TimeSlice | undefined;
  #pieces = PIECES_PER_CLOCK_READ;

  /** Without a clock it never yields, which leaves scheduling to a simulator. */
  constructor(clock: YielderClock | undefined) {
    this.#slice = clock && new TimeSlice(yieldingClock(clock), HELD_MS);
  }

  /**
   * Counts `pieces` units of work. Returns a promise to await if a yield is due, otherwise
   * `undefined`.
   */
  due(pieces = 1): Promise<void> | undefined {
    this.#pieces -= pieces;
    return this.#pieces > 0 ? undefined : this.#checkClock();
  }

  /** The pending yield, if any. */
  get turn(): Promise<void> | undefined {
    return this.#slice?.turn;
  }

  /** Cancels the timer, and resumes the loops that wait for it. The owner's `close` calls this. */
  end(): void {
    this.#slice?.end();
  }

  #checkClock(): Promise<void> | undefined {
    this.#pieces = this.#slice ? PIECES_PER_CLOCK_READ : Number.POSITIVE_INFINITY;
    return this.#slice?.due();
  }
}

/** Async iterator over a synchronous one that periodically yields to the event loop. */
export class YieldingIterator<T> implements AsyncIterableIterator<T> {
  readonly #entries: Iterator<T>;
  readonly #yielder: Yielder;

  constructor(entries: Iterator<T>, pace: Yielder) {
    this.#entries = entries;
    this.#yielder = pace;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<T>> {
    const turn = this.#yielder.due();
    if (turn !== undefined) await turn;
    return this.#entries.next();
  }

  async return(value?: unknown): Promise<IteratorResult<T>> {
    return this.#entries.return?.(value) ?? { done: true, value };
  }

  async throw(error: unknown): Promise<never> {
    await this.return();
    throw error;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }
}
