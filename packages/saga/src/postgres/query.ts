/** Single statements outside the journal's transactions. */
import { systemClock } from '@ds/clock';
import { orAborted } from '@ds/internal';
import type { PostgresPool } from '@ds/journal/postgres';

/** A pool, and how long to wait for its server. */
export interface Database {
  readonly pool: PostgresPool;
  readonly timeoutMs: number;
}

/** A lost connection also fails the in-flight query, with a more useful error. */
const ignore = (): void => {};

const SERIALIZATION_FAILURE = '40001';

/**
 * Runs one query on any pooled connection, and closes the connection after an error or a timeout.
 * The timer uses the system clock, because the network does not follow a test clock.
 *
 * The query runs at the database's default isolation level. Above READ COMMITTED, a concurrent
 * write can roll it back, and it is then repeated until the timeout.
 */
export async function ask<Row extends object>(
  { pool, timeoutMs }: Database,
  text: string,
  values?: unknown[],
): Promise<readonly Row[]> {
  const timeout = new AbortController();
  const timer = systemClock.setTimer(timeoutMs, () =>
    timeout.abort(new Error(`PostgreSQL did not answer within ${timeoutMs} ms`)),
  );
  const run = async (): Promise<readonly Row[]> => {
    const client = await pool.connect();
    let isBroken = true;
    client.on('error', ignore);
    try {
      timeout.signal.throwIfAborted();
      const { rows } = await orAborted(client.query(text, values), timeout.signal);
      isBroken = false;
      return rows as readonly Row[];
    } finally {
      if (!isBroken) client.removeListener('error', ignore);
      client.release(isBroken);
    }
  };
  try {
    for (;;) {
      try {
        return await orAborted(run(), timeout.signal);
      } catch (error) {
        if ((error as { code?: string }).code !== SERIALIZATION_FAILURE) throw error;
      }
    }
  } finally {
    timer.cancel();
  }
}
