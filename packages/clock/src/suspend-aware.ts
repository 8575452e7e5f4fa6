/**
 * A monotonic clock that also counts the time for which the host was suspended.
 *
 * On most systems the monotonic clock stops while a laptop sleeps or a virtual machine is paused, so
 * a TTL of 50 minutes can last a night. The wall clock goes on, but it can also be set back. This
 * clock follows the monotonic one, and adds each step by which the wall clock has got ahead of it. A
 * step back takes nothing away. A wall clock that is set forward looks like a suspend, so use this
 * clock only where an early deadline is safe.
 *
 * Cost: one reading of the monotonic clock. The wall clock is read at most once per millisecond, so a
 * suspend is noticed within the first millisecond for which the process runs again.
 */
import type { Clock } from './clock.ts';

const COMPARE_EVERY_MS = 1;
/**
 * Smaller differences are left to add up. Browsers round both clocks to as much as 100 ms, and
 * counting that noise in one direction only would make this clock run fast.
 */
const MIN_STEP_MS = 250;

export class SuspendAwareClock {
  readonly #clock: Pick<Clock, 'now' | 'monotonic'>;
  #suspendedMs = 0;
  #compareAtMs = Number.NEGATIVE_INFINITY;
  /** The wall clock minus the monotonic clock, as of the last step. The first reading is a step back. */
  #offsetMs = Number.POSITIVE_INFINITY;

  constructor(clock: Pick<Clock, 'now' | 'monotonic'>) {
    this.#clock = clock;
  }

  /** Milliseconds since an arbitrary origin. Never decreases. */
  monotonic(): number {
    const monotonicMs = this.#clock.monotonic();
    if (monotonicMs >= this.#compareAtMs) this.#compare(monotonicMs);
    return monotonicMs + this.#suspendedMs;
  }

  #compare(monotonicMs: number): void {
    this.#compareAtMs = monotonicMs + COMPARE_EVERY_MS;
    const offsetMs = this.#clock.now() - monotonicMs;
    const stepMs = offsetMs - this.#offsetMs;
    if (Math.abs(stepMs) < MIN_STEP_MS) return;
    this.#offsetMs = offsetMs;
    if (stepMs > 0) this.#suspendedMs += stepMs;
  }
}
