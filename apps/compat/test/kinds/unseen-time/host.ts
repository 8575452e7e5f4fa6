/** A manual clock on which time can also pass without any timer firing. */
import type { Clock, Timer } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';

export class Host implements Clock {
  readonly #clock = new ManualClock({ wallMs: Date.now() });
  #blockedMs = 0;

  now(): number {
    return this.#clock.now();
  }

  monotonic(): number {
    return this.#clock.monotonic() + this.#blockedMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    return this.#clock.setTimer(delayMs, fire);
  }

  /** Only the wall clock runs, apart from the millisecond that waking takes. */
  suspend(durationMs: number): void {
    this.#clock.setWall(this.now() + durationMs);
    this.#blockedMs += 1;
  }

  /** Both clocks run, as during synchronous work, and the timers are late. */
  block(durationMs: number): void {
    this.#clock.setWall(this.now() + durationMs);
    this.#blockedMs += durationMs;
  }

  run(durationMs: number): Promise<void> {
    return this.#clock.run(durationMs);
  }

  /** Lets time pass in small steps until `promise` has settled. */
  async until<T>(promise: T | Promise<T>): Promise<T> {
    let isSettled = false;
    const settling = Promise.allSettled([promise]).then(() => (isSettled = true));
    await this.run(0);
    while (!isSettled) await this.run(10);
    await settling;
    return promise;
  }
}
