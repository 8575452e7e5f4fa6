/**
 * Sleep and deadlines on any clock. Both accept an `AbortSignal` and cancel their timer on abort.
 */
import { assertArgument, offAbort, onAbort, setReplyTimer } from '@ds/internal';
import type { Clock } from './clock.ts';

/**
 * Resolves after `delayMs` on `clock`.
 * @throws the signal's reason as soon as `signal` aborts
 */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    checkWait(clock, signal);
    signal?.throwIfAborted();
    const timer = clock.setTimer(delayMs, () => {
      offAbort(signal, abort);
      resolve();
    });
    const abort = (): void => {
      timer.cancel();
      reject(signal?.reason);
    };
    onAbort(signal, abort);
  });
}

/** A signal with a deadline. Dispose it when the work is done, to cancel its timer. */
export interface Deadline extends Disposable {
  /** Aborts at the deadline, or earlier with the caller's signal. */
  readonly signal: AbortSignal;
}

/**
 * Returns a signal that aborts with a `TimeoutError` after `delayMs` on `clock`, or earlier with
 * the reason of `signal`. Like `AbortSignal.timeout`, but a simulator can drive it, and a reply that
 * arrived while the event loop was blocked is read first.
 *
 * @example
 * ```ts
 * using limit = deadline(systemClock, 1000);
 * await fetch(url, { signal: limit.signal });
 * ```
 */
export function deadline(clock: Clock, delayMs: number, signal?: AbortSignal): Deadline {
  checkWait(clock, signal);
  const controller = new AbortController();
  const abort = (): void => {
    timer.cancel();
    controller.abort(signal?.reason);
  };
  const timer = setReplyTimer(clock, delayMs, () => {
    offAbort(signal, abort);
    controller.abort(new DOMException(`no answer within ${delayMs} ms`, 'TimeoutError'));
  });
  if (signal?.aborted) abort();
  else onAbort(signal, abort);
  return {
    signal: controller.signal,
    [Symbol.dispose]() {
      timer.cancel();
      offAbort(signal, abort);
    },
  };
}

function checkWait(clock: Clock, signal: AbortSignal | undefined): void {
  assertArgument(
    typeof clock?.setTimer === 'function',
    'clock must be a Clock, such as systemClock',
  );
  checkSignal(signal);
}

export function checkSignal(signal: AbortSignal | undefined): void {
  const isSignal = signal === undefined || typeof signal?.throwIfAborted === 'function';
  assertArgument(isSignal, 'signal must be an AbortSignal');
}
