/**
 * Tells readers that wait that something was appended, by any process. One connection of the pool
 * listens, from the first reader that waits until the journal closes. Where it cannot, such as
 * behind a proxy that shares connections, readers look again every second.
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

  /** How many have come: a reader that looks notes it first, so that it misses none. */
  get count(): number {
    return this.#count;
  }

  /** Resolves when there have been more than `count`, or when it is time to look again. */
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

  /** The next reader that waits tries again. */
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
    const { pool, schema, semaphore: turns } = this.#options;
    try {
      this.#releasePermit = await turns.acquire();
      const client = await pool.connect();
      this.#client = client;
      client.on('error', this.#disconnect);
      client.on('notification', this.#wake);
      await client.query(`LISTEN ${schema}`);
      // For what was appended before.
      this.#wake();
    } catch {
      // Readers go on looking, and are told by their own queries what is wrong.
      this.#disconnect();
      if (!this.#isClosed) this.#connecting = undefined;
    }
  }
}
