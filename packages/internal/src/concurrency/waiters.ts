/**
 * Calls that wait for a condition. The owner of the state calls `check` or `wake` after a change,
 * so there is no polling. All deadlines share one timer.
 *
 * Cost: one evaluation per waiter and check; nothing without waiters.
 */
import { DeadlineTimer, type TimerSource } from './deadline-timer.ts';
import { InFlightMap } from './in-flight-map.ts';
import { offAbort, onAbort } from './on-abort.ts';

export interface WaitLimit {
  /** In monotonic time. Requires a clock. */
  readonly deadline?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface Waiter {
  readonly holds: () => boolean;
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
  readonly resolve: (holds: boolean) => void;
  readonly reject: (error: unknown) => void;
  abort: (() => void) | undefined;
}

export class Waiters {
  readonly #waiters = new InFlightMap<Waiter, Waiter>();
  readonly #clock: TimerSource | undefined;
  readonly #timer: DeadlineTimer | undefined;
  readonly #guard: (() => void) | undefined;
  #closed: { readonly reason: unknown } | undefined;
  #isScheduled = false;

  /** @param guard throws once no wait can succeed any more */
  constructor(clock?: TimerSource, guard?: () => void) {
    this.#clock = clock;
    this.#guard = guard;
    this.#timer = clock && new DeadlineTimer(clock, () => this.check());
  }

  get size(): number {
    return this.#waiters.size;
  }

  /**
   * Resolves with true when `holds`, and with false at the deadline. Rejects if `holds` throws or
   * the signal aborts.
   */
  until(holds: () => boolean, limit: WaitLimit = {}): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const { deadline = Number.POSITIVE_INFINITY, signal } = limit;
      const waiter: Waiter = { holds, deadline, signal, resolve, reject, abort: undefined };
      if (this.#settle(waiter, this.#clock?.monotonic() ?? 0)) return;
      this.#waiters.set(waiter, waiter);
      if (signal) onAbort(signal, (waiter.abort = () => this.#settle(waiter, 0)));
      this.#timer?.set(deadline);
    });
  }

  /** Evaluates the conditions now. Returns the earliest remaining deadline. */
  check(): number {
    let next = Number.POSITIVE_INFINITY;
    if (this.#waiters.size === 0) return next;
    const now = this.#clock?.monotonic() ?? 0;
    for (const waiter of this.#waiters.values()) {
      if (!this.#settle(waiter, now)) next = Math.min(next, waiter.deadline);
    }
    return next;
  }

  /** Evaluates the conditions in a microtask, once for a burst of changes. */
  wake(): void {
    if (this.#isScheduled || this.#waiters.size === 0) return;
    this.#isScheduled = true;
    void Promise.resolve().then(() => {
      this.#isScheduled = false;
      this.check();
    });
  }

  rejectAll(reason: unknown): void {
    for (const waiter of this.#waiters.values()) {
      this.#remove(waiter);
      waiter.reject(reason);
    }
    this.#timer?.cancel();
  }

  /** Also rejects later waits, because a caller may be between two of them. */
  close(reason: unknown): void {
    this.#closed = { reason };
    this.rejectAll(reason);
  }

  #settle(waiter: Waiter, now: number): boolean {
    try {
      this.#guard?.();
      if (waiter.signal?.aborted) throw waiter.signal.reason;
      if (this.#closed) throw this.#closed.reason;
      const holds = waiter.holds();
      // A timer may fire a rounding error early.
      if (!holds && now < waiter.deadline - 0.001) return false;
      waiter.resolve(holds);
    } catch (error) {
      waiter.reject(error);
    }
    this.#remove(waiter);
    return true;
  }

  #remove(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    if (waiter.abort) offAbort(waiter.signal, waiter.abort);
  }
}
