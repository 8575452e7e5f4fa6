/**
 * Lets timers and I/O run during a loop whose steps may all finish in microtasks.
 *
 * A timer is set when a slice begins, and awaited only if the slice ends before it has fired. A loop
 * that does I/O, or that was idle, therefore costs no wait. Neither does a loop under a test's or a
 * simulator's clock, which cannot advance without firing the timer.
 */
import { SharedTimer, type TimerSource } from './shared-timer.ts';

export class TimeSlice {
  readonly #clock: TimerSource;
  readonly #sliceMs: number;
  #timer: SharedTimer | undefined;
  #endMs = Number.NEGATIVE_INFINITY;
  /** Set while loops wait for the timer. They all share it. */
  #turn: Promise<void> | undefined;
  #resume: (() => void) | undefined;

  constructor(clock: TimerSource, sliceMs = 20) {
    this.#clock = clock;
    this.#sliceMs = sliceMs;
  }

  /** Returns a promise to await if the loop must yield. */
  due(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonic();
    if (nowMs < this.#endMs) return undefined;
    if (this.#timer?.check(nowMs)) {
      return (this.#turn ??= new Promise((resolve) => (this.#resume = resolve)));
    }
    this.#begin(nowMs);
    return undefined;
  }

  /** The pending yield, if any. */
  get turn(): Promise<void> | undefined {
    if (this.#turn) this.#timer?.check();
    return this.#turn;
  }

  /** Cancels the timer, and resumes the loops that wait for it. */
  end(): void {
    this.#timer?.cancel();
    this.#resume?.();
    this.#timer = this.#turn = this.#resume = undefined;
  }

  #begin(nowMs: number): void {
    this.#endMs = nowMs + this.#sliceMs;
    this.#timer = new SharedTimer(this.#clock, 0, () => {
      const isAwaited = this.#turn !== undefined;
      this.end();
      // The loop resumes now. If its next call began the slice, its first step would not count.
      if (isAwaited) this.#begin(this.#clock.monotonic());
    });
  }
}
