/** Applies a timeout to a server's calls, and fails fast while it is marked unavailable. */

import type { Clock } from '@ds/clock';
import { setOutageTimer } from '@ds/internal';

export class TimeoutGuard {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #retryMs: number;
  readonly #isHarmless: (error: unknown) => boolean;
  #outage: { readonly cause: unknown; retryAtMs: number } | undefined;

  /** @param isHarmless whether an error concerns only its own call, and so starts no outage */
  constructor(
    clock: Clock,
    timeoutMs: number,
    retryMs: number,
    isHarmless: (error: unknown) => boolean = () => false,
  ) {
    this.#isHarmless = isHarmless;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#retryMs = retryMs;
  }

  get isUnavailable(): boolean {
    return this.#outage !== undefined;
  }

  get outage(): { readonly cause: unknown } | undefined {
    return this.#outage;
  }

  /** Throws while the server is marked unavailable, except once every `retryMs`. */
  throwUnlessProbeIsDue(): void {
    const outage = this.#outage;
    if (!outage) return;
    const nowMs = this.#clock.monotonic();
    if (nowMs < outage.retryAtMs) throw outage.cause;
    outage.retryAtMs = nowMs + this.#retryMs;
  }

  /** Rejects at the timeout. Even a late answer ends an outage, so a slow server still gets counts. */
  wait<T>(call: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let isInTime = true;
      const timer = setOutageTimer(this.#clock, this.#timeoutMs, () => {
        isInTime = false;
        const error = noAnswerError(this.#timeoutMs);
        this.markUnavailable(error);
        reject(error);
      });

      call.then(
        (answer) => {
          timer.cancel();
          this.markAvailable();
          resolve(answer);
        },
        (error) => {
          timer.cancel();
          if (isInTime && !this.#isHarmless(error)) this.markUnavailable(error);
          reject(error);
        },
      );
    });
  }

  markAvailable(): void {
    this.#outage = undefined;
  }

  markUnavailable(cause: unknown): void {
    this.#outage = { cause, retryAtMs: this.#clock.monotonic() + this.#retryMs };
  }
}

export function noAnswerError(timeoutMs: number): Error {
  return new Error(`no answer within ${timeoutMs} ms`);
}
