/**
 * Spaces out a busy server's queries, so that each carries the edits of many rooms. A query costs the
 * database far more than a record does, and without pauses a server would send them back to back at
 * any load. An idle server is not delayed.
 *
 * The pacer is a token bucket whose interval follows the measured time of a query. That time rises
 * when the database or this process is overloaded, and so the batches grow.
 */
import type { Clock } from '@ds/clock';
import { SharedTimer } from '@ds/internal';

/** The interval as a multiple of the time of a query. */
const INTERVAL_IN_QUERIES = 2;
/** A distant database is slow without being busy, so the interval has a limit. */
export const MAX_INTERVAL_MS = 30;
/** Further queries that need no pause after a quiet period, as when a cursor moves with a keystroke. */
const BURST = 2;
/** The weight of a new sample in the moving average. */
const SMOOTHING = 1 / 4;
const TIMER_RESOLUTION_MS = 1;

export class Pacer {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  #nextMs = Number.NEGATIVE_INFINITY;
  #timer: SharedTimer | undefined;
  #intervalMs = 0;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes the time of one query. */
  observe(queryMs: number): void {
    const wantedMs = Math.min(INTERVAL_IN_QUERIES * queryMs, MAX_INTERVAL_MS);
    this.#intervalMs += SMOOTHING * (wantedMs - this.#intervalMs);
  }

  /** Resolves when the next query is due, for all callers together. */
  wait(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      const leftMs = this.#nextMs - this.#clock.monotonic();
      if (leftMs < TIMER_RESOLUTION_MS || this.#isClosed) this.#release();
      else this.#timer ??= new SharedTimer(this.#clock, leftMs, () => this.#release());
    });
  }

  /** Lets all present and future callers through. */
  close(): void {
    this.#isClosed = true;
    this.#release();
  }

  #release(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const earliestMs = this.#clock.monotonic() - BURST * this.#intervalMs;
    this.#nextMs = Math.max(this.#nextMs, earliestMs) + this.#intervalMs;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
