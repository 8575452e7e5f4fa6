/**
 * Wraps a result that `retryOnResult` counts as a failure, such as a 503 response. The wrapper is
 * thrown, because the retry loop and the breaker react only to exceptions.
 */
import { classifyError } from './classify-error.ts';

/** Registered, because `require` and `import` load separate copies of this package. */
const FAILED_RESULT = /* @__PURE__ */ Symbol.for('@ds/resilience/failed-result');

export interface FailedResult {
  readonly result: unknown;
  /** Whether its body was cancelled, so that it is of no use to a caller. */
  isCancelled?: boolean;
}

export function isFailedResult(thrown: unknown): thrown is FailedResult {
  return FAILED_RESULT in Object(thrown);
}

/** Rejects with a {@link FailedResult} if `retryOnResult` selects the attempt's result. */
export function checkResult<T>(
  attempt: Promise<T>,
  retryOnResult: ((result: T) => boolean) | undefined,
): Promise<T> {
  if (!retryOnResult) return attempt;
  return attempt.then((result) => {
    if (!classifyError('retryOnResult', () => retryOnResult(result), result)) return result;
    throw { [FAILED_RESULT]: true, result };
  });
}

/** Cancels the unread body of a fetch `Response`, which would otherwise hold its connection. */
export function discardResult(failed: FailedResult): void {
  const body = (failed.result as { body?: unknown } | undefined)?.body;
  if (!(body instanceof ReadableStream) || body.locked) return;
  failed.isCancelled = true;
  // A body that has already failed holds no connection.
  body.cancel().catch(() => {});
}
