/**
 * A lease: the period in which this process may serve values granted by another.
 *
 * It starts when the request was *sent*, so it expires here before it expires at the grantor,
 * whatever the response latency. One lease covers all values from one grantor. Renewal costs a
 * periodic message, and no read waits for it.
 *
 * The monotonic clock stops while the host is suspended, and the wall clock can be set back. The
 * lease therefore expires as soon as either clock says so.
 */
import type { Clock } from '@ds/clock';

/** A reading of both clocks. */
export interface Instant {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

/** Reads both clocks, for `Lease.extend`. */
export function instant(clock: Clock): Instant {
  return { monotonicMs: clock.monotonic(), wallMs: clock.now() };
}

/**
 * For the implementations of `Tier` in other packages.
 * @private
 */
export class Lease {
  #untilMs = Number.NEGATIVE_INFINITY;
  #untilWallMs = Number.NEGATIVE_INFINITY;

  extend(from: Instant, forMs: number): void {
    if (from.monotonicMs + forMs <= this.#untilMs) return;
    this.#untilMs = from.monotonicMs + forMs;
    this.#untilWallMs = from.wallMs + forMs;
  }

  end(): void {
    this.#untilMs = Number.NEGATIVE_INFINITY;
  }

  holds(clock: Clock): boolean {
    return clock.monotonic() < this.#untilMs && clock.now() < this.#untilWallMs;
  }
}
