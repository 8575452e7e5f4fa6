/**
 * The Clock port, a protocol's only source of time.
 *
 * `now` is the wall clock, for display and for timestamps that leave the process; it may jump.
 * `monotonic` is for durations and deadlines; it never decreases and has an arbitrary origin.
 */

import { assertArgument, got } from '@ds/internal';

/** A pending call set by {@link Clock.setTimer}. */
export interface Timer {
  /** Cancels the timer. Does nothing if it has already fired or been cancelled. */
  cancel(): void;
}

/**
 * A source of time and timers.
 *
 * Every implementation must obey these rules, which `@ds/clock/conformance` checks:
 * 1. `monotonic` never decreases. `now` may.
 * 2. A timer fires once, at or after `monotonic() + delayMs`, and never inside `setTimer`.
 * 3. Timers fire in deadline order, and in creation order for equal deadlines.
 * 4. A cancelled timer never fires, even if another timer cancels it at the same instant.
 * 5. A callback that throws does not prevent later timers from firing.
 * 6. A negative or non-finite delay throws a `RangeError`. Any other delay is honoured, however
 *    long.
 */
export interface Clock {
  /** Wall-clock time in ms since the Unix epoch. May jump in either direction. */
  now(): number;
  /**
   * Fractional milliseconds since an arbitrary origin; never decreases. The value is meaningless in
   * another process or after a restart, so store or send `now()` instead.
   */
  monotonic(): number;
  /**
   * Calls `fire` once after `delayMs`. With a delay of 0, it runs after the current task and
   * pending I/O. A pending timer of the system clock keeps a Node process alive.
   * @throws {RangeError} if the delay is negative or not finite
   */
  setTimer(delayMs: number, fire: () => void): Timer;
}

/** Returns `delayMs`, or throws the `RangeError` of rule 6. */
export function checkDelay(delayMs: number): number {
  if (!(Number.isFinite(delayMs) && delayMs >= 0)) {
    throw new RangeError(`a timer's delay must be finite and not negative, ${got(delayMs)}`);
  }
  return delayMs;
}

/** Validates both arguments of `setTimer` and returns `delayMs`. */
export function checkTimer(delayMs: number, fire: () => void): number {
  assertArgument(typeof fire === 'function', 'fire must be a function');
  return checkDelay(delayMs);
}

/** Validates a `clock` option. */
export function checkClock(clock: Pick<Clock, 'now'>): void {
  assertArgument(typeof clock?.now === 'function', 'clock must be a Clock, such as systemClock');
}
