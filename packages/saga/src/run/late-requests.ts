/**
 * What a function's async helpers ask for after the function has returned.
 *
 * The saga's result is fixed by then, so nothing more is run, and each request is rejected. The function's
 * own code then shows whether that matters. A race or a `catch` handles the rejection like any other. A
 * helper that was dropped, as by `items.forEach(async …)`, leaves it unhandled, which parks the saga
 * (function-replay.ts) instead of completing it without that work.
 */
import type { Operation } from '../core/history.ts';
import { SagaError } from '../definition/errors.ts';
import { WatchedPromise } from './watched-promise.ts';

/** A loop may answer each rejection with another request, so more than this park the saga. */
const MAX_REQUESTS = 10_000;

export const TOO_MANY_LATE_REQUESTS: string = `its helpers have asked for more than ${MAX_REQUESTS} operations after its function had returned; deploy code that stops at the error SAGA_NOT_POSSIBLE, and retry`;

export class LateRequests {
  readonly #rejected: {
    readonly promise: WatchedPromise;
    readonly error: SagaError;
    /** A sleep that nothing awaits would have had no effect anyway. */
    readonly mustBeAwaited: boolean;
  }[] = [];

  get isEmpty(): boolean {
    return this.#rejected.length === 0;
  }

  get isFull(): boolean {
    return this.#rejected.length === MAX_REQUESTS;
  }

  /** @param onError is given the error of the rejection */
  reject({ step, kind }: Operation, onError: (error: Error) => void): Promise<unknown> {
    const message = `'${step}' was not run, because the saga's function had already returned`;
    const error = new SagaError('SAGA_NOT_POSSIBLE', message, { step });
    const promise = new WatchedPromise((_, reject) => reject(error));
    promise.muteRejection();
    onError(error);
    this.#rejected.push({ promise, error, mustBeAwaited: kind !== 'sleep' });
    return promise;
  }

  /** The errors that nothing has awaited, or that a helper has passed on as one of `reasons`. */
  unhandledAmong(reasons: readonly unknown[]): SagaError[] {
    const passedOn = new Set(reasons.flatMap((each) => [each, Object(each).cause]));
    return this.#rejected.flatMap(({ promise, error, mustBeAwaited }) =>
      (mustBeAwaited && !promise.isHandled) || passedOn.has(error) ? error : [],
    );
  }
}
