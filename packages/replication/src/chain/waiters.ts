/** Calls that wait for a condition. Deadlines are checked with the conditions, and need no timer. */
import type { Clock } from '@ds/clock';
import { offAbort, onAbort } from '@ds/internal';

export class Waiters {
  readonly #clock: Clock;
  readonly #checks = new Set<(now: number) => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves with true when `holds`, or false after `deadline`. Rejects if `holds` throws. */
  until(holds: () => boolean, deadline: number, signal: AbortSignal | undefined): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        this.#checks.delete(check);
        offAbort(signal, abort);
      };
      const abort = (): void => {
        end();
        reject(signal?.reason);
      };
      const check = (now: number): void => {
        try {
          const isMet = holds();
          if (!isMet && now < deadline) return;
          resolve(isMet);
        } catch (error) {
          reject(error);
        }
        end();
      };
      signal?.throwIfAborted();
      onAbort(signal, abort);
      this.#checks.add(check);
      check(this.#clock.monotonic());
    });
  }

  check(): void {
    if (this.#checks.size === 0) return;
    const now = this.#clock.monotonic();
    for (const check of this.#checks) check(now);
  }
}
