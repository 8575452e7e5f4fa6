/**
 * Lets a call wait for an index that is being built, on members and clients alike. A write that would
 * remove an expired record waits in the same way for a leader that has the table's `onExpire`.
 *
 * The member refuses such a call (tables.ts), and the caller's process repeats it after a pause. A
 * command's refusal is committed like any other, so the repetition is a new command, and still takes
 * effect at most once. Meanwhile the call has no place in any queue or window, and holds up no other.
 */
import { type Clock, sleep } from '@ds/clock';
import { backoffMs, eitherSignal, jitterMs, offAbort, onAbort } from '@ds/internal';
import type { CallOptions } from '../../clients/client.ts';
import { setCause } from '../../clients/client-errors.ts';
import { messageOf } from '../../errors.ts';

/** The `refusalCode` of a call that has met an unfinished index, or a missing handler. */
export const INDEX_BUILDING = '$index-building';

const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1_000;
const WARN_AFTER_MS = 10_000;

export interface IndexWaitsParts {
  readonly clock: Clock;
  readonly random: (() => number) | undefined;
  /** Aborts with the error for calls on the closed member or client. */
  readonly closed: AbortSignal;
  readonly warn: (problem: string) => void;
}

type Call<Options> = (encoded: Uint8Array, options?: Options) => Promise<Uint8Array>;

/** Returns a function that makes a call wait. All such calls share one warning. */
export function indexWaits(
  parts: IndexWaitsParts,
): <Options extends CallOptions>(call: Call<Options>) => Call<Options> {
  const { clock, random = Math.random, closed, warn } = parts;
  let waiting = 0;
  let hasWarned = false;

  async function repeat(
    call: () => Promise<Uint8Array>,
    firstRefusal: unknown,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array> {
    const startedMs = clock.monotonic();
    let refusal = firstRefusal;
    // This runs before an attempt in flight can name a silent server as the cause.
    const explain = (): void => setCause(signal!.reason, refusal);
    onAbort(signal, explain);
    waiting += 1;

    try {
      for (let attempt = 0; ; attempt += 1) {
        const pauseMs = jitterMs(backoffMs(attempt, FIRST_PAUSE_MS, MAX_PAUSE_MS), random);
        await sleep(clock, pauseMs, eitherSignal(signal, closed));
        try {
          return await call();
        } catch (error) {
          if (!isIndexBuilding(error)) throw error;
          refusal = error;
        }
        if (hasWarned || clock.monotonic() - startedMs < WARN_AFTER_MS) continue;
        hasWarned = true;
        warn(`calls have waited for ${WARN_AFTER_MS / 1_000} seconds: ${messageOf(refusal)}`);
      }
    } finally {
      offAbort(signal, explain);
      waiting -= 1;
      if (waiting === 0) hasWarned = false;
    }
  }

  return (call) => (encoded, options) =>
    call(encoded, options).catch((error: unknown) => {
      if (!isIndexBuilding(error)) throw error;
      return repeat(() => call(encoded, options), error, options?.signal);
    });
}

function isIndexBuilding(error: unknown): boolean {
  return Object(error).refusalCode === INDEX_BUILDING;
}
