/**
 * One attempt at an operation: it ends with the operation, at its time limit, or when its caller
 * gives up, whichever is first.
 *
 * Whoever waits learns of the end at once, also when the operation takes no notice of its signal.
 *
 * Invariant: no timer and no listener is left behind when it settles. Cost: a timer where there is
 * a limit. The `AbortSignal` is only made for an operation that asks for it, since making one costs
 * more than all the rest.
 */

import type { Clock, Timer } from '@ds/clock';
import { offAbort, onAbort, type Validator, validator } from '@ds/internal';

/** How often to try in all. */
export const ATTEMPTS: Validator<number> = /* @__PURE__ */ validator(
  'a whole number of at least 1, since the first try counts as well',
  (value) => Number.isSafeInteger(value) && (value as number) >= 1,
  'number',
);

/** What an operation is given. */
export interface Attempt {
  /** 1 for the first. */
  readonly attempt: number;
  /** Aborts at the time limit, or when the caller gives up. Hand it to what you wait for. */
  readonly signal: AbortSignal;
}

export type Operation<T> = (attempt: Attempt) => T | PromiseLike<T>;

export interface AttemptLimits {
  readonly clock: Clock;
  /** `Infinity` for none. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Rejects with a `TimeoutError` at the time limit, with the signal's reason on abort, else as the
 * operation does.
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
