/**
 * Notices that this machine was suspended. Its monotonic clock may have stood still meanwhile, and
 * the wall clock did not, or was set right since: so the two have moved apart.
 *
 * A wall clock that is set looks the same, and costs a leader one round of heartbeats; also one
 * that is set back, since that could hide how long the machine slept. A virtual machine that was
 * frozen is not noticed before its wall clock is set right.
 */
import type { Clock } from '@ds/clock';

/** Far below what a lease allows for, and above what two readings differ by. */
const TOLERANCE_MS = 3;

export class SuspendDetector {
  readonly #clock: Clock;
  #offsetMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetMs = clock.now() - clock.monotonic();
  }

  /** Whether more time may have passed since the last call than the monotonic clock tells. */
  wasSuspended(): boolean {
    const offsetMs = this.#clock.now() - this.#clock.monotonic();
    if (Math.abs(offsetMs - this.#offsetMs) <= TOLERANCE_MS) return false;
    this.#offsetMs = offsetMs;
    return true;
  }
}
