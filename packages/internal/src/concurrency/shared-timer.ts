/**
 * A timer that later callers rely on, such as the one that ends a batch, and that survives its loss.
 *
 * A host may drop a pending timer: workerd does at the end of a request, and so does a test that
 * restores the real timers. Code that sets a timer "unless one is pending" would then wait forever.
 * So each caller that joins a {@link SharedTimer} checks it, and sets a backup if it is overdue. The
 * original is kept, because it may only be late. The first of the two to fire cancels the other.
 *
 * `recoveringClock` of `@ds/clock` recovers all timers of an object, including those of loops that no
 * caller joins. But it replaces the system clock, so it does nothing for a clock that the user
 * supplies, and it is several times the size of this class, which counts in a small bundle.
 *
 * Cost: one clock reading per caller.
 */

/** The subset of `Clock` in `@ds/clock`, which this package cannot import. */
export interface TimerSource {
  monotonic(): number;
  setTimer(delayMs: number, fire: () => void): { cancel(): void };
}

/** Without `monotonic`, a lost timer goes unnoticed. Some public options accept such a clock. */
type Source = Pick<TimerSource, 'setTimer'> & Partial<TimerSource>;

/** Limits the rate of backups while the event loop is merely busy. */
const OVERDUE_MS = 20;

export class SharedTimer {
  readonly #clock: Source;
  readonly #delayMs: number;
  readonly #callback: () => void;
  readonly #fire = (): void => {
    // Cancelling is not enough: a timer cannot be cancelled through another set of host functions.
    if (!this.#isPending) return;
    this.cancel();
    this.#callback.call(undefined);
  };
  /** Undefined if a user's clock returns no handle. Such a timer fires, and is then ignored. */
  readonly #original: { cancel(): void } | undefined;
  #backup: { cancel(): void } | undefined;
  #setAtMs: number;
  #dueMs: number;
  #isPending = true;

  constructor(clock: Source, delayMs: number, fire: () => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#callback = fire;
    this.#setAtMs = clock.monotonic?.() ?? 0;
    this.#dueMs = this.#setAtMs + delayMs;
    this.#original = clock.setTimer(delayMs, this.#fire);
  }

  /**
   * Sets a backup if the timer may be lost.
   * @param readMs the clock's monotonic time, if the caller has just read it
   */
  check(readMs?: number): this {
    if (!this.#isPending) return this;
    const nowMs = readMs ?? this.#clock.monotonic?.() ?? 0;
    // Time runs backwards when a test replaces the clock, which also drops the timers.
    const isReplaced = nowMs < this.#setAtMs;
    if (!isReplaced && nowMs < this.#dueMs + OVERDUE_MS) return this;
    const delayMs = isReplaced ? this.#delayMs : 0;
    this.#setAtMs = nowMs;
    this.#dueMs = nowMs + delayMs;
    this.#backup?.cancel();
    this.#backup = this.#clock.setTimer(delayMs, this.#fire);
    return this;
  }

  cancel(): void {
    this.#isPending = false;
    this.#original?.cancel();
    this.#backup?.cancel();
  }
}
