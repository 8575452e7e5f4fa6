/**
 * Hedged requests: starts another attempt while the first is slow and takes the first success,
 * which cuts tail latency.
 *
 * Use it only for idempotent operations. With `afterMs` at the 95th latency percentile, one call in
 * twenty is duplicated.
 *
 * Invariants: the next attempt starts when all earlier ones have failed, or when the latest has run
 * for `afterMs`. The first success aborts the others. No timer outlives the call.
 *
 * Source: Dean and Barroso, "The Tail at Scale", CACM 2013.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  CLOCK,
  checkOperation,
  checkOptions,
  type Fields,
  offAbort,
  onAbort,
  positive,
  required,
  signal as signalKind,
} from '@ds/internal';
import { ATTEMPTS, attemptOnce, type Operation } from './attempt.ts';
import { isRefusal } from './errors.ts';

/** The options of {@link hedge}. */
export interface HedgeOptions {
  /** Delay before the next attempt starts. */
  readonly afterMs: number;
  /** Maximum number of attempts. @default 2 */
  readonly attempts?: number | undefined;
  /** Cancels the call and aborts all attempts. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The source of time.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
}

const FIELDS: Fields<HedgeOptions> = {
  afterMs: required(positive),
  attempts: ATTEMPTS,
  signal: signalKind,
  clock: CLOCK,
};

/**
 * Starts another attempt whenever `afterMs` passes without a success, resolves with the first
 * success and aborts the others. Use it only for idempotent operations. Rejects with the last error
 * when all attempts have failed, and with the signal's reason on abort. A refusal by a breaker or a
 * bulkhead counts as the last error only if every attempt was refused.
 *
 * @example
 * ```ts
 * const response = await hedge(({ signal }) => fetch(url, { signal }), { afterMs: 50 });
 * ```
 */
export async function hedge<T>(operation: Operation<T>, options: HedgeOptions): Promise<T> {
  checkOperation('hedge: the operation', operation);
  const given = checkOptions('hedge', options, FIELDS);
  const { afterMs, attempts = 2, clock = systemClock, signal } = given;
  signal?.throwIfAborted();
  const others = new AbortController();
  const limits = {
    clock,
    timeoutMs: Number.POSITIVE_INFINITY,
    signal,
    whileRunning: others.signal,
  };
  const abort = (): void => others.abort(signal?.reason);
  onAbort(signal, abort);
  let timer: Timer | undefined;
  try {
    return await new Promise<T>((resolve, reject) => {
      let begun = 0;
      let failed = 0;
      /** The failure of the latest attempt that was not refused. */
      let sent: { readonly failure: unknown } | undefined;
      const next = (): void => {
        timer?.cancel();
        begun += 1;
        if (begun < attempts) timer = clock.setTimer(afterMs, next);
        attemptOnce(operation, begun, limits).then(resolve, (error) => {
          failed += 1;
          if (!isRefusal(error)) sent = { failure: error };
          if (others.signal.aborted) reject(error);
          else if (failed === attempts) reject(sent ? sent.failure : error);
          else if (failed === begun) next();
        });
      };
      next();
    });
  } finally {
    timer?.cancel();
    offAbort(signal, abort);
    others.abort(new DOMException('another attempt succeeded first', 'AbortError'));
  }
}
