/**
 * Wraps a result that `retryOnResult` counts as a failure, such as a 503 response. The wrapper is
 * thrown, because the retry loop and the breaker react only to exceptions.
 */
import { systemClock } from '@ds/clock';
import { yieldingClock } from '@ds/clock/internal';
import { classifyError } from './classify-error.ts';

/** Registered, because `require` and `import` load separate copies of this package. */
const FAILED_RESULT = /* @__PURE__ */ Symbol.for('@ds/resilience/failed-result');

export interface FailedResult {
  readonly result: unknown;
  /** Whether its body was cancelled, so that it is of no use to a caller. */
  isCancelled?: boolean;
  /** The clone in which {@link bufferResult} keeps the body for the caller. */
  spare?: Response | undefined;
  /** Reads a further clone, until the whole body is in memory. */
  cloneReader?: ReadableStreamDefaultReader<Uint8Array> | undefined;
}

/** Error pages are far smaller, and the limit keeps an endless body from filling the memory. */
const MAX_BUFFERED_BYTES = 1024 * 1024;

/** Some versions of Node's `fetch` cancel a response's body when its clone is garbage collected. */
const clones = /* @__PURE__ */ new WeakMap<Response, Response>();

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

/**
 * Reads the body of a fetch `Response` into memory, which frees its connection. It reads a clone,
 * because the original and every other clone then queue the same chunks.
 *
 * The caller later gets a spare clone, and not the original. When a request is aborted, the `fetch` of
 * Node may cancel the body of an original that has been cloned, which then reads as empty. A clone
 * keeps what has arrived, and fails with the abort if that is not all.
 *
 * Unfinished clones are cancelled only together with the original. If they stayed open, cancelling the
 * original would hang. If they were cancelled alone, an abort of the request would cause an unhandled
 * rejection inside Node's `fetch`.
 */
export function bufferResult(failed: FailedResult): void {
  const spare = cloneOf(failed.result);
  failed.spare = spare;
  const reader = cloneOf(spare)?.body?.getReader();
  if (reader === undefined) return;
  failed.cloneReader = reader;

  const readAll = async (): Promise<void> => {
    for (let bytes = 0; failed.cloneReader && bytes <= MAX_BUFFERED_BYTES;) {
      const { done, value } = await reader.read();
      if (done) failed.cloneReader = undefined;
      else bytes += value.length;
    }
  };
  // The spare body fails with the same error, so its reader gets that.
  readAll().catch(() => {});
}

/** Returns the result for the caller, who is then the only reader of its body. */
export function handOverResult(failed: FailedResult): unknown {
  const { spare } = failed;
  if (spare === undefined) return failed.result;
  failed.spare = undefined;
  discardResult(failed);
  return spare;
}

/** Cancels the unread body of a fetch `Response`, which would otherwise hold its connection. */
export function discardResult(failed: FailedResult): void {
  // An abort takes some microtasks to reach the clones, and cancelling them meanwhile would make the
  // cancellation inside `fetch` reject. So this waits for the event loop's next turn, whatever the
  // call's clock is. A body that has already failed holds no connection.
  const { spare, cloneReader } = failed;
  failed.spare = undefined;
  if (cloneReader) {
    yieldingClock(systemClock).setTimer(0, () => {
      for (const clone of [cloneReader, spare?.body]) clone?.cancel().catch(() => {});
    });
  }

  const body = unreadBodyOf(failed.result);
  if (body === undefined) return;
  failed.isCancelled = true;
  body.cancel().catch(() => {});
}

/**
 * Returns a clone with a body of its own, if the result can make one. A wrapper or mock of a `Response`
 * may have no `clone`, or one that throws or shares the body. Such a result is only not buffered, which
 * must not fail the call.
 */
function cloneOf(result: unknown): Response | undefined {
  const response = result as Response;
  if (!unreadBodyOf(response) || response.bodyUsed) return undefined;
  try {
    const clone = response.clone();
    const body = unreadBodyOf(clone);
    if (body === undefined || body === response.body) return undefined;
    clones.set(response, clone);
    return clone;
  } catch {
    return undefined;
  }
}

function unreadBodyOf(result: unknown): ReadableStream | undefined {
  const body = (result as { body?: unknown } | undefined)?.body;
  return body instanceof ReadableStream && !body.locked ? body : undefined;
}
