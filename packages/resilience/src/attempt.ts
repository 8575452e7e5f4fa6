/**
 * One attempt at an operation. It ends when the operation settles, times out or is cancelled,
 * whichever comes first.
 *
 * The caller's promise settles immediately on a timeout or abort, even if the operation ignores its
 * signal.
 *
 * Invariant: no timer or listener outlives the attempt. Cost: one timer if there is a timeout. The
 * `AbortSignal` is created lazily, because it costs more than everything else here.
 */

import type { Clock, Timer } from '@ds/clock';
import { offAbort, onAbort, type Validator, validator } from '@ds/internal';

/** Validates a total number of attempts. */
export const ATTEMPTS: Validator<number> = /* @__PURE__ */ validator(
  'an integer of at least 1, since the first attempt counts too',
  (value) => Number.isSafeInteger(value) && (value as number) >= 1,
  'number',
);

/** The argument of an operation. */
export interface Attempt {
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  /** Aborts on timeout or cancellation. Pass it to any I/O that the operation awaits. */
  readonly signal: AbortSignal;
}

export type Operation<T> = (attempt: Attempt) => T | PromiseLike<T>;

export interface AttemptLimits {
  readonly clock: Clock;
  /** `Infinity` disables the timeout. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Settles like the operation, but rejects with a `TimeoutError` on timeout and with the signal's
 * reason on abort.
 */
export function attemptOnce<T>(
  operation: Operation<T>,
  attempt: number,
  { clock, timeoutMs, signal }: AttemptLimits,
): Promise<T> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const own = new OwnSignal(attempt);
    let timer: Timer | undefined;
    const settle = (): void => {
      timer?.cancel();
      offAbort(signal, giveUp);
    };
    const abort = (reason: unknown): void => {
      settle();
      reject(reason);
      own.abort(reason);
    };
    const giveUp = (): void => abort(signal?.reason);
    if (timeoutMs !== Number.POSITIVE_INFINITY) {
      timer = clock.setTimer(timeoutMs, () => abort(timeoutError(timeoutMs)));
    }
    onAbort(signal, giveUp);
    const fail = (error: unknown): void => {
      settle();
      reject(error);
    };
    try {
      const result = operation(own);
      if (isPromise(result)) {
        result.then((value) => {
          settle();
          resolve(value);
        }, fail);
      } else {
        settle();
        resolve(result);
      }
    } catch (error) {
      fail(error);
    }
  });
}

export function timeoutError(timeoutMs: number): DOMException {
  return new DOMException(`no answer within ${Math.ceil(timeoutMs)} ms`, 'TimeoutError');
}

function isPromise<T>(result: T | PromiseLike<T>): result is PromiseLike<T> {
  return typeof (result as PromiseLike<T> | undefined)?.then === 'function';
}

class OwnSignal implements Attempt {
  readonly attempt: number;
  #controller: AbortController | undefined;
  #ended: { readonly reason: unknown } | undefined;

  constructor(attempt: number) {
    this.attempt = attempt;
  }

  get signal(): AbortSignal {
    if (!this.#controller) {
      this.#controller = new AbortController();
      if (this.#ended) this.#controller.abort(this.#ended.reason);
    }
    return this.#controller.signal;
  }

  abort(reason: unknown): void {
    this.#ended = { reason };
    this.#controller?.abort(reason);
  }
}
