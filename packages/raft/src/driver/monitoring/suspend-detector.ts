/**
 * Detects a host suspend from a change in the offset between the wall clock and the monotonic
 * clock. The monotonic clock may stop during a suspend; the wall clock runs on or is corrected.
 *
 * A wall-clock step looks the same and costs the leader one heartbeat round. Backward steps count
 * too, because they could mask a suspend. A frozen virtual machine is not detected until its wall
 * clock is corrected.
 */
import type { Clock } from '@ds/clock';

/** Far below a lease's drift margin, and above the jitter between two clock readings. */
const TOLERANCE_MS = 3;

export class SuspendDetector {
  readonly #clock: Clock;
  #offsetMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetMs = clock.now() - clock.monotonic();
  }

  /** Whether more time may have passed since the last call than the monotonic clock shows. */
  wasSuspended(): boolean {
    const offsetMs = this.#clock.now() - this.#clock.monotonic();
    if (Math.abs(offsetMs - this.#offsetMs) <= TOLERANCE_MS) return false;
    this.#offsetMs = offsetMs;
    return true;
  }
}
