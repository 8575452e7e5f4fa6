/**
 * The time of a cache, which one reading of the clock serves for a while.
 *
 * Reading a clock costs more than a lookup. So a reading counts until a timer of 1 ms has fired.
 * The timer is set only when somebody asks, so an idle cache has none.
 *
 * While the event loop is kept busy no timer fires. So a reading serves only {@link MOST_ANSWERS},
 * and the cache calls {@link Time.renew} after what may have taken long: a load, and whatever its
 * user did between a miss and the `set` that follows.
 */
import type { Clock } from '@ds/clock';

const RESOLUTION_MS = 1;
export const MOST_ANSWERS = 4_096;

export class Time {
  readonly #clock: Clock;
  /** NaN when the clock has to be read: no comparison with it is true. */
  #nowMs = Number.NaN;
  #answers = 0;
  #hasTimer = false;
  readonly #expire = (): void => {
    this.#hasTimer = false;
    this.renew();
  };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** By the clock's monotonic reading, so that a wall clock that jumps expires nothing. */
  now(): number {
    const nowMs = this.#nowMs;
    this.#answers += 1;
    return nowMs >= 0 && this.#answers < MOST_ANSWERS ? nowMs : this.#read();
  }

  /** As `now() < atMs`, and quicker when that is so: the caller has to count those answers. */
  isBefore(atMs: number): boolean {
    return this.#nowMs < atMs || this.now() < atMs;
  }

  /** The next who asks reads the clock. */
  renew(): void {
    this.#nowMs = Number.NaN;
  }

  #read(): number {
    this.#nowMs = this.#clock.monotonic();
    this.#answers = 0;
    if (!this.#hasTimer) this.#clock.setTimer(RESOLUTION_MS, this.#expire);
    this.#hasTimer = true;
    return this.#nowMs;
  }
}
