/**
 * Per-machine clocks with a configurable wall-clock offset and drift.
 *
 * Invariant: a timer never fires before its delay has elapsed on the machine's own monotonic clock.
 * If that clock slows down in the meantime, the timer is rescheduled for the remainder.
 */
import type { Clock, Timer } from '@ds/clock';
import { checkDelay } from '@ds/clock/internal';
import type { Owner, SimEvent } from './event-queue.ts';
import { ceilToTick, type Kernel, TICK_MS } from './kernel.ts';

/** A machine's hardware clock, which keeps running across crashes. */
export class MachineClock {
  readonly #kernel: Kernel;
  readonly #wallStartMs: number;
  #offsetMs = 0;
  #rate = 1;
  #baseMs = 0;
  #baseLocalMs = 0;
  #asleepSinceMs: number | undefined;

  constructor(kernel: Kernel, wallStartMs: number) {
    this.#kernel = kernel;
    this.#wallStartMs = wallStartMs;
  }

  /** Milliseconds since the world started, as measured by this clock. */
  get elapsedMs(): number {
    return this.#baseLocalMs + (this.#kernel.now - this.#baseMs) * this.#rate;
  }

  /** The wall-clock reading, in ms since the Unix epoch, including offset and drift. */
  get wallMs(): number {
    return this.#wallStartMs + this.#offsetMs + this.elapsedMs;
  }

  /** Sets the wall clock's offset. The reading jumps immediately. */
  setOffset(offsetMs: number): void {
    if (!Number.isFinite(offsetMs))
      throw new RangeError(`offsetMs must be finite, got ${offsetMs}`);
    this.#offsetMs = offsetMs;
  }

  /** Steps the wall clock forwards or backwards by `byMs`, as NTP or an operator would. */
  step(byMs: number): void {
    this.setOffset(this.#offsetMs + byMs);
  }

  /** Sets the drift of the wall and monotonic clocks. Negative values make them run slow. */
  setDrift(partsPerMillion: number): void {
    if (!(Math.abs(partsPerMillion) <= 500_000)) {
      throw new RangeError(
        `drift must be within ±500000 parts per million, got ${partsPerMillion}`,
      );
    }
    this.#baseLocalMs = this.elapsedMs;
    this.#baseMs = this.#kernel.now;
    this.#rate = 1 + partsPerMillion / 1e6;
  }

  /** Suspends the machine until {@link wake}. */
  sleep(): void {
    this.#asleepSinceMs ??= this.elapsedMs;
  }

  /**
   * Resumes from suspend. The monotonic clock excludes the time suspended; the wall clock includes
   * it.
   */
  wake(): void {
    if (this.#asleepSinceMs === undefined) return;
    const sleptMs = this.elapsedMs - this.#asleepSinceMs;
    this.#asleepSinceMs = undefined;
    this.#baseLocalMs -= sleptMs;
    this.#offsetMs += sleptMs;
  }

  /** Returns the virtual time at which `elapsedMs` reaches `localMs` at the current drift. */
  virtualTime(localMs: number): number {
    if (this.#rate === 1 && this.#baseMs === this.#baseLocalMs) return ceilToTick(localMs);
    const guess = this.#baseMs + (localMs - this.#baseLocalMs) / this.#rate;
    let at = Math.max(this.#kernel.now, ceilToTick(guess));
    while (this.#baseLocalMs + (at - this.#baseMs) * this.#rate < localMs) at += TICK_MS;
    return at;
  }
}

/** The Clock port for one incarnation of a node. Its monotonic time starts at 0 on each boot. */
export class SimClock implements Clock {
  readonly #kernel: Kernel;
  readonly #machineClock: MachineClock;
  readonly #owner: Owner;
  readonly #bootMs: number;

  constructor(kernel: Kernel, machineClock: MachineClock, owner: Owner) {
    this.#kernel = kernel;
    this.#machineClock = machineClock;
    this.#owner = owner;
    this.#bootMs = machineClock.elapsedMs;
  }

  now(): number {
    return this.#machineClock.wallMs;
  }

  monotonic(): number {
    return this.#machineClock.elapsedMs - this.#bootMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    // Compute the deadline on the machine's clock, and not relative to this boot. Converting a
    // boot-relative deadline could round it down. The timer would then always seem early, and be
    // rescheduled indefinitely.
    const { elapsedMs } = this.#machineClock;
    let deadline = elapsedMs + checkDelay(delayMs);
    // After months, the machine's clock is less precise than that of a recent boot, and the sum can
    // absorb a tiny delay. A caller that waits for the remainder would then never see time advance.
    if (delayMs > 0 && deadline === elapsedMs) deadline += elapsedMs * Number.EPSILON;
    let event: SimEvent;
    const wait = (): void => {
      const at = this.#machineClock.virtualTime(deadline);
      event = this.#kernel.scheduleAt('timer', at, this.#owner, expire);
    };
    const expire = (): unknown => {
      if (this.#machineClock.elapsedMs < deadline) return wait();
      return fire();
    };
    wait();
    return { cancel: () => event.cancel() };
  }
}
