/**
 * Lets timers and I/O run during a loop whose journal is in memory and answers in microtasks.
 *
 * A timer is set when a slice begins, and awaited only if the slice ends before it has fired. A
 * journal that does I/O therefore costs no wait. Neither does a manual or simulated clock, which
 * cannot advance without firing the timer.
 */

import type { Clock } from '@ds/clock';
import { SharedTimer } from '@ds/internal';

const SLICE_MS = 20;

export class TimeSlice {
  readonly #clock: Clock;
  readonly #sliceMs: number;
  #timer: SharedTimer | undefined;
  #endMs = Number.NEGATIVE_INFINITY;
  #resume: (() => void) | undefined;

  constructor(clock: Clock, sliceMs: number = SLICE_MS) {
    this.#clock = clock;
    this.#sliceMs = sliceMs;
  }

  /** Returns a promise to await if the loop must yield. */
  due(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonic();
    if (nowMs < this.#endMs) return undefined;
    if (this.#timer?.check()) return new Promise((resolve) => (this.#resume = resolve));
    this.#begin(nowMs);
    return undefined;
  }

  /** Cancels the timer, and resumes a loop that waits for it. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#resume?.();
    this.#resume = undefined;
  }

  #begin(nowMs: number): void {
    this.#endMs = nowMs + this.#sliceMs;
    this.#timer = new SharedTimer(this.#clock, 0, () => {
      const isAwaited = this.#resume !== undefined;
      this.end();
      // The loop resumes now. If its next call began the slice, its first step would not count.
      if (isAwaited) this.#begin(this.#clock.monotonic());
    });
  }
}
