/**
 * Wakes live readers after an append by any process, using LISTEN/NOTIFY. One pooled connection
 * listens, from the first waiting reader until the journal closes. Readers also poll every second,
 * for setups where LISTEN does not work, such as behind a connection pooler.
 */
import type { Clock } from '@ds/clock';
import type { PostgresClient, PostgresPool } from './client.ts';
import type { PoolSemaphore } from './pool-semaphore.ts';

const POLL_INTERVAL_MS = 1_000;

export interface NotificationsOptions {
  readonly pool: PostgresPool;
  readonly schema: string;
  readonly clock: Clock;
  readonly semaphore: PoolSemaphore;
}

export class Notifications {
  readonly #options: NotificationsOptions;
  readonly #waiting = new Set<() => void>();
  #client: PostgresClient | undefined;
  #releasePermit: (() => void) | undefined;
  #connecting: Promise<void> | undefined;
  #isClosed = false;
  #count = 0;

  constructor(options: NotificationsOptions) {
    this.#options = options;
  }

  /** The number of notifications so far. A reader samples it before a query, so as to miss none. */
  get count(): number {
    return this.#count;
  }

  /** Resolves when the count exceeds `count`, or after the poll interval. */
  async after(count: number, ending: AbortSignal): Promise<void> {
    ending.throwIfAborted();
    this.#connecting ??= this.#listen();
    if (this.#count > count) return;
    await new Promise<void>((resolve) => {
      const timer = this.#options.clock.setTimer(POLL_INTERVAL_MS, () => wake());
      const wake = (): void => {
        timer.cancel();
        this.#waiting.delete(wake);
        ending.removeEventListener('abort', wake);
        resolve();
      };
      this.#waiting.add(wake);
      ending.addEventListener('abort', wake);
      if (ending.aborted) wake();
    });
    ending.throwIfAborted();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#connecting;
    this.#disconnect();
  }

  readonly #wake = (): void => {
    this.#count += 1;
    for (const wake of [...this.#waiting]) wake();
  };

  /** Drops the listening connection. The next waiting reader reconnects. */
  readonly #disconnect = (): void => {
    const client = this.#client;
    this.#client = undefined;
    this.#releasePermit?.();
    this.#releasePermit = undefined;
    if (client === undefined) return;
    this.#connecting = undefined;
    client.removeListener('notification', this.#wake);
    client.release(true);
  };

  async #listen(): Promise<void> {
    const { pool, schema, semaphore } = this.#options;
    try {
      this.#releasePermit = await semaphore.acquire();
      const client = await pool.connect();
      this.#client = client;
      client.on('error', this.#disconnect);
      client.on('notification', this.#wake);
      await client.query(`LISTEN ${schema}`);
      // Covers appends that happened before LISTEN took effect.
      this.#wake();
    } catch {
      // Readers keep polling, and their own queries report the failure.
      this.#disconnect();
      if (!this.#isClosed) this.#connecting = undefined;
    }
  }
}
