/** Calls that wait for a condition. They share one timer, and one evaluation per burst of changes. */
import type { Clock } from '@ds/clock';
import { DeadlineTimer, offAbort, onAbort } from '@ds/internal';

export interface Limit {
  /** In monotonic time. */
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
}

interface Waiter extends Limit {
  done(): boolean;
  resolve(isDone: boolean): void;
  reject(error: unknown): void;
  wake(): void;
}

export class Waiters {
  readonly #waiters = new Set<Waiter>();
  readonly #clock: Clock;
  readonly #timer: DeadlineTimer;
  readonly #check: () => void;
  #isScheduled = false;

  /** @param check throws once no wait can succeed any more */
  constructor(clock: Clock, check: () => void) {
    this.#clock = clock;
    this.#check = check;
    this.#timer = new DeadlineTimer(clock, (now) => this.#evaluate(now));
  }

  /** Resolves with true when `done` holds, and with false at the deadline. */
  until(done: () => boolean, { deadline, signal }: Limit): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const waiter = { done, deadline, signal, resolve, reject, wake: () => this.wake() };
      if (this.#settle(waiter, this.#clock.monotonic())) return;
      this.#waiters.add(waiter);
      if (signal) onAbort(signal, waiter.wake);
      this.#timer.set(deadline);
    });
  }

  wake(): void {
    if (this.#isScheduled || this.#waiters.size === 0) return;
    this.#isScheduled = true;
    void Promise.resolve().then(() => {
      this.#isScheduled = false;
      this.#evaluate(this.#clock.monotonic());
    });
  }

  /** Settles every waiter; `check` must throw by now. */
  close(): void {
    this.#evaluate(this.#clock.monotonic());
    this.#timer.cancel();
  }

  #evaluate(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const waiter of this.#waiters) {
      if (this.#settle(waiter, now)) {
        this.#waiters.delete(waiter);
        if (waiter.signal) offAbort(waiter.signal, waiter.wake);
      } else next = Math.min(next, waiter.deadline);
    }
    return next;
  }

  #settle(waiter: Waiter, now: number): boolean {
    try {
      this.#check();
      if (waiter.signal?.aborted) throw waiter.signal.reason;
      const isDone = waiter.done();
      // A timer may fire a rounding error early.
      if (!isDone && now < waiter.deadline - 0.001) return false;
      waiter.resolve(isDone);
    } catch (error) {
      waiter.reject(error);
    }
    return true;
  }
}
