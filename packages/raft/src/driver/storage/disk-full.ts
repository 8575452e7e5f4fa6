/**
 * Retries writes while the disk is full. The node stays in the cluster and rejects proposals. It
 * acknowledges only written entries, so its peers see a member with a slow disk.
 *
 * Invariant: only operations that failed without any effect are retried.
 */
import { type Clock, sleep } from '@ds/clock';
import { isResourceExhausted } from '@ds/storage/internal';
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

  /** Whether an operation is waiting for disk space. */
  get isDiskFull(): boolean {
    return this.#waiting > 0;
  }

  /**
   * Retries `attempt`, which has failed with `error`, until it succeeds. Rejects on any error other
   * than resource exhaustion, and after `stop`.
   */
  async retry<T>(error: unknown, attempt: () => T | Promise<T>): Promise<T> {
    const { clock, alerts } = this.#options;
    this.#waiting += 1;
    let reportedCode: string | undefined;
    try {
      for (let lastError = error; ;) {
        if (!isResourceExhausted(lastError)) throw lastError;
        // Alert once per error code: each attempt may name a new file, and the alerts may be logged
        // to the full disk.
        if (reportedCode !== lastError.code) {
          alerts.raise(' room', diskFullMessage(lastError), { kind: 'disk-full' });
        }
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

  /** Aborts all retries. */
  stop(): void {
    this.#stopped.abort();
  }
}

export function diskFullMessage({ message }: Error): string {
  return `disk full or resources exhausted; the write is retried until it succeeds: ${message}`;
}
