/**
 * How long to wait for a server: a while, and while it is away not at all.
 *
 * All waits are alike, so they end in the order in which they began, and one timer serves them all.
 */

import type { Clock } from '@ds/clock';
import { DeadlineTimer } from '@ds/internal';

interface Wait {
  readonly endsAtMs: number;
  end(error: Error): void;
}

/** What a server that answers has to say against a command begins with a code. */
const REPLY = /^[A-Z]+ /;

export class Patience {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #retryMs: number;
  readonly #waits = new Set<Wait>();
  readonly #timer: DeadlineTimer;
  #away: { readonly cause: unknown; retryAtMs: number } | undefined;

  constructor(clock: Clock, timeoutMs: number, retryMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#retryMs = retryMs;
    this.#timer = new DeadlineTimer(clock, (nowMs) => this.#endWaits(nowMs));
  }

  get isAway(): boolean {
    return this.#away !== undefined;
  }

  /** Throws while the server is left alone. After a while one may ask, and the others go on. */
  mayAsk(): void {
    const away = this.#away;
    if (!away) return;
    const nowMs = this.#clock.monotonic();
    if (nowMs < away.retryAtMs) throw away.cause;
    away.retryAtMs = nowMs + this.#retryMs;
  }

  /** Rejects when there is no answer in time. */
  wait<T>(ask: () => Promise<T>): Promise<T> {
    const nowMs = this.#clock.monotonic();
    return new Promise((resolve, reject) => {
      const wait: Wait = { endsAtMs: nowMs + this.#timeoutMs, end: reject };
      this.#waits.add(wait);
      this.#timer.set(wait.endsAtMs);
      ask().then(
        (answer) => {
          this.#waits.delete(wait);
          this.#away = undefined;
          resolve(answer);
        },
        (error) => {
          const isInTime = this.#waits.delete(wait);
          if (isInTime && !REPLY.test(String((error as Error | null)?.message))) this.#leave(error);
          reject(error);
        },
      );
    });
  }

  #leave(cause: unknown): void {
    this.#away = { cause, retryAtMs: this.#clock.monotonic() + this.#retryMs };
  }

  #endWaits(nowMs: number): number {
    for (const wait of this.#waits) {
      if (wait.endsAtMs > nowMs) return wait.endsAtMs;
      this.#waits.delete(wait);
      const error = new Error(`no answer within ${this.#timeoutMs} ms`);
      this.#leave(error);
      wait.end(error);
    }
    return Number.POSITIVE_INFINITY;
  }
}
