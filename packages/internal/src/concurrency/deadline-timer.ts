/**
 * Serves many deadlines with one timer, armed for the earliest.
 *
 * If that deadline is cancelled or postponed, the timer stays armed: it fires, finds nothing due,
 * and is rearmed.
 *
 * A runtime may drop a pending timer, as workerd does at the end of a request. So setting a
 * deadline that is later than the armed one reads the clock once, and starts a replacement timer if
 * the armed one is overdue (shared-timer.ts).
 */
import { isLate } from './reply-timer.ts';
import { SharedTimer, type TimerSource } from './shared-timer.ts';

export type { TimerSource };

/**
 * Rounding can fire a timer just before its deadline. It is then rearmed for at least this long,
 * because a smaller delay could be rounded to nothing.
 */
const MIN_DELAY_MS = 1e-6;

export class DeadlineTimer {
  readonly #clock: TimerSource;
  readonly #expire: (nowMs: number) => number;
  readonly #awaitsReplies: boolean;
  #timer: SharedTimer | undefined;
  #deadlineMs = Number.POSITIVE_INFINITY;

  /**
   * @param expire handles the deadlines due at `nowMs`, possibly none, and returns the next
   *   deadline or `Infinity`. It may also call {@link set}.
   * @param awaits with `'replies'`, pending input is read before a deadline passes (reply-timer.ts)
   */
  constructor(clock: TimerSource, expire: (nowMs: number) => number, awaits?: 'replies') {
    this.#awaitsReplies = awaits === 'replies';
    this.#clock = clock;
    this.#expire = expire;
  }

  /** Schedules `expire` for the monotonic time `deadlineMs`, unless it is scheduled earlier. */
  set(deadlineMs: number): void {
    if (deadlineMs >= this.#deadlineMs) this.#timer?.check();
    else this.setUnchecked(deadlineMs);
  }

  /** Like {@link set}, for a hot path that reads the clock elsewhere and calls {@link check} there. */
  setUnchecked(deadlineMs: number): void {
    if (deadlineMs >= this.#deadlineMs) return;
    this.#timer?.cancel();
    this.#deadlineMs = deadlineMs;
    const leftMs = deadlineMs - this.#clock.monotonic();
    const delayMs = leftMs > 0 ? Math.max(leftMs, MIN_DELAY_MS) : 0;
    this.#timer = new SharedTimer(this.#clock, delayMs, () => {
      // Read before the wait, during which the event loop may be blocked again.
      const nowMs = this.#clock.monotonic();
      const expire = (): void => {
        this.#deadlineMs = Number.POSITIVE_INFINITY;
        this.set(this.#expire(nowMs));
      };
      if (!this.#awaitsReplies || !isLate(nowMs, deadlineMs)) expire();
      else this.#timer = new SharedTimer(this.#clock, 0, expire);
    });
  }

  /** Replaces the armed timer if it is overdue at `nowMs`, which the caller has just read. */
  check(nowMs: number): void {
    this.#timer?.check(nowMs);
  }

  /** Disarms the timer until the next {@link set}, so that it cannot keep the process alive. */
  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#deadlineMs = Number.POSITIVE_INFINITY;
  }
}
