/** Single statements outside the journal's transactions. */
import { systemClock } from '@ds/clock';
import { offAbort, onAbort, orAborted, setReplyTimer } from '@ds/internal';
import { IS_STANDBY, SQLSTATE, sqlstateOf, withClient } from '@ds/internal/postgres';
import type { PostgresPool } from '@ds/journal/postgres';

/** A pool, and how long to wait for its server. */
export interface Database {
  readonly pool: PostgresPool;
  readonly timeoutMs: number;
  /** Ends the queries that `close` has stopped waiting for. */
  readonly givenUp?: AbortSignal;
}

/**
 * Runs one query on any pooled connection, and closes the connection after an error or a timeout.
 * The timer uses the system clock, because the network does not follow a test clock.
 *
 * The query runs at the database's default isolation level. Above READ COMMITTED, a concurrent
 * write can roll it back, and it is then repeated until the timeout.
 * @param check throws if the rows show that the connection is of no use
 */
export async function ask<Row extends object>(
  { pool, timeoutMs, givenUp }: Database,
  text: string,
  values?: unknown[],
  check?: (rows: readonly Row[]) => void,
): Promise<readonly Row[]> {
  givenUp?.throwIfAborted();
  const timeout = new AbortController();
  const giveUp = (): void => timeout.abort(givenUp?.reason);
  onAbort(givenUp, giveUp);
  const timer = setReplyTimer(systemClock, timeoutMs, () =>
    timeout.abort(new Error(`PostgreSQL did not answer within ${timeoutMs} ms`)),
  );
  const run = (): Promise<readonly Row[]> =>
    withClient(pool, timeout.signal, async (client) => {
      const { rows } = await orAborted(client.query(text, values), timeout.signal);
      check?.(rows as readonly Row[]);
      return rows as readonly Row[];
    });
  try {
    for (;;) {
      try {
        return await run();
      } catch (error) {
        if (sqlstateOf(error) !== SQLSTATE.serializationFailure) throw error;
      }
    }
  } finally {
    timer.cancel();
    offAbort(givenUp, giveUp);
  }
}

/**
 * Like `ask` for a SELECT whose result must be current. A connection that a switchover has left on a
 * standby is closed, and the call fails, so that a retry can reach the primary.
 * @param order an ORDER BY clause over the result
 */
export async function askPrimary<Row extends object>(
  database: Database,
  select: string,
  values: unknown[],
  order = '',
): Promise<readonly Row[]> {
  const rows = await ask<Row & Record<'is_standby' | 'is_row', number | null>>(
    database,
    `SELECT found.*, ${IS_STANDBY}::int AS is_standby FROM (SELECT 1) AS one
     LEFT JOIN (SELECT 1 AS is_row, * FROM (${select}) AS selected) AS found ON true ${order}`,
    values,
    ([first]) => {
      if (Number(first!.is_standby) === 1) {
        throw new Error('the pool is connected to a PostgreSQL standby; point it at the primary');
      }
    },
  );
  return rows.filter((row) => row.is_row !== null);
}
