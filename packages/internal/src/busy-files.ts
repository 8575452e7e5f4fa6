/**
 * Retries file operations that Windows rejects while another program has the file open.
 *
 * Virus scanners, indexers and backup agents open each new file for a moment. A rename or removal
 * then fails with EPERM, EACCES or EBUSY. A permanent denial has the same codes, so it is reported
 * only after the last attempt. Other systems have no such failures, and nothing is retried there.
 */
import { setTimeout as sleep } from 'node:timers/promises';

const BUSY_CODES: readonly unknown[] = ['EPERM', 'EACCES', 'EBUSY'];
/** About two seconds in all. */
const PAUSES_MS: readonly number[] = [1, 2, 5, 10, 20, 50, 100, 200, 400, 400, 400, 400];

/** Runs a synchronous operation. The pauses between attempts block the thread. */
export function retryWhileBusySync<T>(operation: () => T): T {
  for (let attempt = 0; ; attempt += 1) {
    try {
      return operation();
    } catch (error) {
      const pauseMs = pauseAfter(error, attempt);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
  }
}

/** Runs an asynchronous operation. */
export async function retryWhileBusy<T>(operation: () => Promise<T>): Promise<T> {
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await operation();
    } catch (error) {
      await sleep(pauseAfter(error, attempt));
    }
  }
}

/** Returns the pause before the next attempt, or rethrows `error` if there is to be none. */
function pauseAfter(error: unknown, attempt: number): number {
  const pauseMs = PAUSES_MS[attempt];
  const { code } = error as NodeJS.ErrnoException;
  if (process.platform !== 'win32' || !BUSY_CODES.includes(code) || pauseMs === undefined) {
    throw error;
  }
  return pauseMs;
}
