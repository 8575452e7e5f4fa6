/**
 * A pooled connection with a timeout.
 *
 * After a failover or a partition, a connection can go silent without being closed, and TCP takes
 * minutes to notice. A slow statement looks the same to the client. Before a transaction is given
 * up, a second connection therefore asks the server whether it is still working on it.
 *
 * The timers use the system clock, because the network does not follow a test clock.
 */
import { systemClock, type Timer } from '@ds/clock';
import type { PostgresClient, PostgresPool } from './client.ts';

/** A pool, and how long to wait for its server. */
export interface Database<Client extends PostgresClient = PostgresClient> {
  readonly pool: PostgresPool<Client>;
  readonly timeoutMs: number;
}

/** A lost connection also fails the in-flight query, with a more useful error. */
const ignore = (): void => {};

/** Keeps the loss of an idle connection, which the pool replaces, from crashing Node. */
export function ignoreIdleErrors(pool: PostgresPool): void {
  const emitter = pool as Partial<Pick<PostgresClient, 'on' | 'removeListener'>>;
  emitter.removeListener?.('error', ignore);
  emitter.on?.('error', ignore);
}

export async function connect<Client extends PostgresClient>(
  database: Database<Client>,
): Promise<Connection<Client>> {
  const connecting = Promise.resolve(database.pool.connect());
  const client = await new Promise<Client>((resolve, reject) => {
    const timer = systemClock.setTimer(database.timeoutMs, () => {
      reject(new Error(`the pool provided no connection within ${database.timeoutMs} ms`));
      connecting.then((late) => late.release(), ignore);
    });
    connecting.then(resolve, reject).then(() => timer.cancel());
  });
  return new Connection(database, client);
}

/** Runs one statement on any pooled connection, and closes the connection after an error. */
export async function queryOnce<Row extends object>(
  database: Database,
  text: string,
  values?: unknown[],
): Promise<readonly Row[]> {
  const connection = await connect(database);
  let isBroken = true;
  try {
    const { rows } = await connection.watch(connection.client.query(text, values));
    isBroken = false;
    return rows as readonly Row[];
  } finally {
    connection.release(isBroken);
  }
}

export class Connection<Client extends PostgresClient = PostgresClient> {
  readonly client: Client;
  /** The server process of the open transaction. Without it, a slow statement times out. */
  backend: number | undefined;
  isSilent = false;
  readonly #database: Database;
  /** Saved, because `release` is replaced while a `with` callback runs. */
  readonly #release: PostgresClient['release'];

  constructor(database: Database, client: Client) {
    this.#database = database;
    this.client = client;
    this.#release = client.release;
    client.on('error', ignore);
  }

  /** Settles like `work`, or rejects when the connection has gone silent. */
  watch<T>(work: Promise<T>): Promise<T> {
    const { timeoutMs } = this.#database;
    return new Promise<T>((resolve, reject) => {
      let isSettled = false;
      let timer: Timer;
      const check = async (): Promise<void> => {
        const isAlive = await this.#isAlive();
        if (isSettled) return;
        if (isAlive) timer = systemClock.setTimer(timeoutMs, check);
        else {
          this.isSilent = true;
          reject(new Error(`the server did not answer within ${timeoutMs} ms`));
        }
      };
      timer = systemClock.setTimer(timeoutMs, check);
      work.then(resolve, reject).then(() => {
        isSettled = true;
        timer.cancel();
      });
    });
  }

  release(isBroken: boolean): void {
    if (!isBroken) this.client.removeListener('error', ignore);
    this.#release.call(this.client, isBroken);
  }

  async #isAlive(): Promise<boolean> {
    // If the event loop was blocked, the answer may be waiting in the socket.
    await new Promise<void>((resolve) => systemClock.setTimer(20, resolve));
    if (this.backend === undefined) return false;
    // No statement is in flight: a `with` callback is doing other work.
    if ((this.client as { readyForQuery?: boolean }).readyForQuery === true) return true;
    return queryOnce(
      this.#database,
      `SELECT 1 FROM pg_stat_activity WHERE pid = $1 AND (coalesce(state, '') NOT LIKE 'idle%'
         OR state_change > clock_timestamp() - $2::float8 * interval '1 millisecond')`,
      [this.backend, this.#database.timeoutMs],
    ).then(
      (rows) => rows.length > 0,
      () => false,
    );
  }
}
