/**
 * Caches the clock reading, because reading a clock costs more than a cache lookup.
 *
 * A reading is valid until a 1 ms timer fires. The timer is set on demand, so an idle cache has
 * none.
 *
 * No timer fires while the event loop is blocked, so a reading also expires after
 * {@link MAX_READS_PER_SAMPLE} uses. The cache calls {@link CachedClock.invalidate} after
 * potentially slow work: a load, or the user's code between a miss and the following `set`.
 */
import type { Clock } from '@ds/clock';

const RESOLUTION_MS = 1;
/** A power of two. */
export const MAX_READS_PER_SAMPLE = 4_096;

export class CachedClock {
  readonly #clock: Clock;
  /** NaN when the clock must be read, which makes every comparison false. */
  #nowMs = Number.NaN;
  #reads = 0;
  #hasTimer = false;
  readonly #expire = (): void => {
    this.#hasTimer = false;
    this.invalidate();
  };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Monotonic time, so that wall-clock jumps do not affect expiry. */
  now(): number {
    const nowMs = this.#nowMs;
    this.#reads += 1;
    return nowMs >= 0 && this.#reads < MAX_READS_PER_SAMPLE ? nowMs : this.#read();
  }

  /** A faster `now() < atMs`. It does not count uses of the reading, so the caller must. */
  isBefore(atMs: number): boolean {
    return this.#nowMs < atMs || this.now() < atMs;
  }

  /** Forces the next call to read the clock. */
  invalidate(): void {
    this.#nowMs = Number.NaN;
  }

  #read(): number {
    this.#nowMs = this.#clock.monotonic();
    this.#reads = 0;
    if (!this.#hasTimer) this.#clock.setTimer(RESOLUTION_MS, this.#expire);
    this.#hasTimer = true;
    return this.#nowMs;
  }
}
