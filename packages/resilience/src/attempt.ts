/**
 * One attempt at an operation. It ends when the operation settles, times out or is cancelled,
 * whichever comes first.
 *
 * The caller's promise settles immediately on a timeout or abort, even if the operation ignores its
 * signal.
 *
 * A result such as a `Response` may still be streaming when the attempt ends. If the result is an
 * object, the caller's signal therefore keeps aborting the attempt's, through a weak reference.
 *
 * Invariant: no timer or other listener outlives the attempt. Cost: one timer if there is a
 * timeout. The `AbortSignal` is created lazily, because it costs more than everything else here.
 */

import type { Clock, Timer } from '@ds/clock';
import {
  CONTEXT,
  described,
  eitherSignal,
  integer,
  isThenable,
  offAbort,
  onAbort,
  setReplyTimer,
  type Validator,
} from '@ds/internal';

/** Validates a total number of attempts. */
export const ATTEMPTS: Validator<number> = /* @__PURE__ */ described(
  'an integer of at least 1, since the first attempt counts too',
  integer(1),
);

/** The argument of an operation. */
export interface Attempt {
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  /** Aborts on timeout or cancellation. Pass it to any I/O that the operation awaits. */
  readonly signal: AbortSignal;
}

/** The work that a policy runs, once per attempt. */
export type Operation<T> = (attempt: Attempt) => T | PromiseLike<T>;

export interface AttemptLimits {
  readonly clock: Clock;
  /** `Infinity` disables the timeout. */
  readonly timeoutMs: number;
  /** The caller's signal. */
  readonly signal: AbortSignal | undefined;
  /** Replaces `signal` while the attempt runs, and has no effect on its result. */
  readonly whileRunning?: AbortSignal;
}

/**
 * Settles like the operation, but rejects with a `TimeoutError` on timeout and with the signal's
 * reason on abort.
 */
export function attemptOnce<T>(
  operation: Operation<T>,
  attempt: number,
  { clock, timeoutMs, signal: callerSignal, whileRunning: signal = callerSignal }: AttemptLimits,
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
      timer = setReplyTimer(clock, timeoutMs, () => abort(timeoutError(timeoutMs)));
    }
    onAbort(signal, giveUp);
    const fail = (error: unknown): void => {
      settle();
      reject(error);
    };
    const succeed = (value: T): void => {
      settle();
      if (callerSignal && Object(value) === value) own.followSignal(callerSignal, value as object);
      resolve(value);
    };
    try {
      const result = operation(own);
      if (isThenable(result)) result.then(succeed, fail);
      else succeed(result);
    } catch (error) {
      fail(error);
    }
  });
}

export function timeoutError(timeoutMs: number): DOMException {
  return new DOMException(`no answer within ${Math.ceil(timeoutMs)} ms`, 'TimeoutError');
}

/** Keeps the link to the caller's signal alive for as long as the result is. */
const LINKS = /* @__PURE__ */ new WeakMap<object, AbortSignal>();

class OwnSignal implements Attempt {
  readonly [CONTEXT] = this;
  readonly attempt: number;
  #controller: AbortController | undefined;
  #followed: AbortSignal | undefined;
  #ended: { readonly reason: unknown } | undefined;

  constructor(attempt: number) {
    this.attempt = attempt;
  }

  get signal(): AbortSignal {
    if (!this.#controller) {
      if (this.#followed) return this.#followed;
      this.#controller = new AbortController();
      if (this.#ended) this.#controller.abort(this.#ended.reason);
    }
    return this.#controller.signal;
  }

  /** Keeps forwarding an abort of `signal` after the attempt has produced `result`. */
  followSignal(signal: AbortSignal, result: object): void {
    if (this.#ended) return;
    this.#followed = signal;
    const controller = this.#controller;
    if (!controller) return;
    const either = eitherSignal(signal, controller.signal);
    onAbort(either, () => controller.abort(either.reason));
    LINKS.set(result, either);
  }

  abort(reason: unknown): void {
    this.#ended = { reason };
    this.#controller?.abort(reason);
  }
}
