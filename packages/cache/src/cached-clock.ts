/**
 * Reuses a clock reading within a synchronous burst of calls, because reading a clock costs more
 * than a cache lookup.
 *
 * Outside a burst, every call reads the clock. Every {@link READS_PER_BURST}th reading starts a
 * burst, which spreads the cost of starting one. The first of these events ends it:
 * - The next microtask checkpoint, so a reading never outlives the task that took it. A timer
 *   cannot guarantee that: workerd drops timers at the end of a request, and so does a test that
 *   restores the real ones. Neither drops a promise reaction.
 * - A 1 ms timer. It fires first only when a test advances a fake clock synchronously.
 *
 * Neither happens while the event loop is blocked, so a reading also expires after
 * {@link MAX_READS_PER_SAMPLE} uses. The cache calls {@link CachedClock.invalidate} after
 * potentially slow work: a load, or the user's code between a miss and the following `set`.
 */
import type { Clock } from '@ds/clock';

const RESOLUTION_MS = 1;
const READS_PER_BURST = 128;
const MAX_READS_PER_SAMPLE = 4_096;

export class CachedClock {
  readonly #clock: Clock;
  /** NaN when the clock must be read, which makes every comparison false. */
  #nowMs = Number.NaN;
  #reads = 0;
  /** 0 during a burst. */
  #readsUntilBurst = READS_PER_BURST;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Monotonic time, so that wall-clock jumps do not affect expiry. */
  now(): number {
    const nowMs = this.#nowMs;
    this.#reads += 1;
    return nowMs >= 0 && this.#reads < MAX_READS_PER_SAMPLE ? nowMs : this.#read();
  }

  /** A faster `now() < atMs`. */
  isBefore(atMs: number): boolean {
    return (this.#nowMs < atMs && ++this.#reads < MAX_READS_PER_SAMPLE) || this.now() < atMs;
  }

  /** Forces the next call to read the clock. */
  invalidate(): void {
    this.#nowMs = Number.NaN;
  }

  #read(): number {
    const nowMs = this.#clock.monotonic();
    this.#reads = 0;
    if (this.#readsUntilBurst > 1) {
      this.#readsUntilBurst -= 1;
      return nowMs;
    }
    if (this.#readsUntilBurst === 1) this.#startBurst();
    this.#nowMs = nowMs;
    return nowMs;
  }

  #startBurst(): void {
    const end = (): void => {
      timer.cancel();
      this.#readsUntilBurst = READS_PER_BURST;
      this.invalidate();
    };
    const timer = this.#clock.setTimer(RESOLUTION_MS, end);
    // Not `queueMicrotask`, which fake timers replace.
    void Promise.resolve().then(end);
    this.#readsUntilBurst = 0;
  }
}
