/**
 * Applies a timeout to Redis calls, and fails fast while the server is marked unavailable.
 *
 * All calls have the same timeout, so they expire in FIFO order and share one timer.
 */

import type { Clock } from '@ds/clock';
import { DeadlineTimer } from '@ds/internal';

interface Wait {
  readonly endsAtMs: number;
  end(error: Error): void;
}

/** Matches an error reply, which starts with a code and shows that the server is reachable. */
const REPLY = /^[A-Z]+ /;

export class TimeoutGuard {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #retryMs: number;
  readonly #waits = new Set<Wait>();
  readonly #timer: DeadlineTimer;
  #outage: { readonly cause: unknown; retryAtMs: number } | undefined;

  constructor(clock: Clock, timeoutMs: number, retryMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#retryMs = retryMs;
    this.#timer = new DeadlineTimer(clock, (nowMs) => this.#endWaits(nowMs));
  }

  get isUnavailable(): boolean {
    return this.#outage !== undefined;
  }

  /** Throws while the server is marked unavailable, but lets one probe through every `retryMs`. */
  throwIfUnavailable(): void {
    const outage = this.#outage;
    if (!outage) return;
    const nowMs = this.#clock.monotonic();
    if (nowMs < outage.retryAtMs) throw outage.cause;
    outage.retryAtMs = nowMs + this.#retryMs;
  }

  /** Runs the call, and rejects if it exceeds the timeout. */
  wait<T>(ask: () => Promise<T>): Promise<T> {
    const nowMs = this.#clock.monotonic();
    return new Promise((resolve, reject) => {
      const wait: Wait = { endsAtMs: nowMs + this.#timeoutMs, end: reject };
      this.#waits.add(wait);
      this.#timer.set(wait.endsAtMs);
      ask().then(
        (answer) => {
          this.#endWait(wait);
          this.#outage = undefined;
          resolve(answer);
        },
        (error) => {
          const isInTime = this.#endWait(wait);
          if (isInTime && !REPLY.test(String((error as Error | null)?.message)))
            this.#markUnavailable(error);
          reject(error);
        },
      );
    });
  }

  /** @returns whether the call was still within its timeout */
  #endWait(wait: Wait): boolean {
    const wasWaiting = this.#waits.delete(wait);
    if (this.#waits.size === 0) this.#timer.cancel();
    return wasWaiting;
  }

  #markUnavailable(cause: unknown): void {
    this.#outage = { cause, retryAtMs: this.#clock.monotonic() + this.#retryMs };
  }

  #endWaits(nowMs: number): number {
    for (const wait of this.#waits) {
      if (wait.endsAtMs > nowMs) return wait.endsAtMs;
      this.#waits.delete(wait);
      const error = new Error(`no answer within ${this.#timeoutMs} ms`);
      this.#markUnavailable(error);
      wait.end(error);
    }
    return Number.POSITIVE_INFINITY;
  }
}
