/**
 * Waits while the disk is full: what found no room is tried again until there is some. Meanwhile
 * the member stays in the group. It acknowledges only what it has written, so the others see a
 * member with a slow disk. Proposals to it are refused.
 *
 * Invariant: only what has changed nothing is tried again.
 */
import { type Clock, sleep } from '@ds/clock';
import { isShortage } from '@ds/storage';
import type { OperatorAlerts } from '../monitoring/alerts.ts';

export interface DiskFullRetryOptions {
  readonly clock: Clock;
  readonly alerts: OperatorAlerts;
}

const RETRY_INTERVAL_MS = 500;

export class DiskFullRetry {
  readonly #options: DiskFullRetryOptions;
  readonly #stopped = new AbortController();
  #waiting = 0;

  constructor(options: DiskFullRetryOptions) {
    this.#options = options;
  }

  /** Whether something waits for room. */
  get isDiskFull(): boolean {
    return this.#waiting > 0;
  }

  /**
   * After `error`, which `attempt` has met: does it again until there is room. Rejects with
   * whatever is no shortage, and after `stop`.
   */
  async retry<T>(error: unknown, attempt: () => T | Promise<T>): Promise<T> {
    const { clock, alerts } = this.#options;
    this.#waiting += 1;
    let reportedCode: string | undefined;
    try {
      for (let lastError = error; ; ) {
        if (!isShortage(lastError)) throw lastError;
        // Each try may name a new file, and the log of these lines may be on the disk that is full.
        if (reportedCode !== lastError.code) alerts.raise(' room', diskFullMessage(lastError));
        reportedCode = lastError.code;
        await sleep(clock, RETRY_INTERVAL_MS, this.#stopped.signal);
        try {
          return await attempt();
        } catch (again) {
          lastError = again;
        }
      }
    } finally {
      this.#waiting -= 1;
      if (this.#waiting === 0) alerts.clear(' room');
    }
  }

  /** Nothing is tried any more. */
  stop(): void {
    this.#stopped.abort();
  }
}

export function diskFullMessage({ message }: Error): string {
  return `there is no room to write, which is tried again until there is: ${message}`;
}
