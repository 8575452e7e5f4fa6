/**
 * The subset of `pg` that the journal uses, and transaction handling. Compatible clients work too.
 */

import { systemClock, type Timer } from '@ds/clock';
import {
  CONNECTED_TO_STANDBY,
  confirmed,
  durableCommit,
  IS_STANDBY,
  isDataError,
  isRolledBack,
  isServerAnswer,
  lastRows,
  mayBeBusy,
  peerTimeout,
  processOf,
  reasonOf,
  SQLSTATE,
  sqlstateOf,
} from '@ds/internal/postgres';
import { storageFailed } from '../diagnostics.ts';
import { JournalError } from '../errors.ts';
import { type Connection, connect, type Database, queryOnce } from './connection.ts';

/** The subset of `pg`'s QueryResult that the journal uses. */
export interface PostgresResult {
  /** One object per row, keyed by column name. */
  readonly rows: readonly object[];
  /** The command tag that PostgreSQL returned. */
  readonly command?: string;
}

/** The subset of `pg`'s PoolClient that the journal uses. */
export interface PostgresClient {
  /**
   * Runs a statement with positional parameters, or several without. A wrapper of `pg` must return
   * its result unchanged, because that is an array for several statements.
   */
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
  /** Returns the client to the pool; `true` closes its connection. */
  release(destroy?: boolean): void;
  /** Subscribes to notifications and connection errors. */
  on(event: 'notification' | 'error', listener: () => void): unknown;
  /** Removes a listener that `on` added. */
  removeListener(event: 'notification' | 'error', listener: () => void): unknown;
}

/** The subset of `pg`'s Pool that the journal uses. */
export interface PostgresPool<Client extends PostgresClient = PostgresClient> {
  /** Takes a client from the pool. */
  connect(): Promise<Client>;
}

/**
 * The server ends a transaction whose client is silent for this long. Otherwise a writer that is cut
 * off would block all others until TCP notices.
 */
export const MAX_IDLE_MS = 15_000;
const IDLE_TIMEOUT = 'idle_in_transaction_session_timeout';

/** Expressions that make a transaction independent of the defaults of the role or database. */
export const SETTINGS: string = `${durableCommit}, ${peerTimeout(MAX_IDLE_MS)}`;

/** READ COMMITTED lets a statement see the commits that an earlier lock waited for. */
const BEGIN = `
  BEGIN ISOLATION LEVEL READ COMMITTED;
  SELECT pg_backend_pid() AS backend, ${IS_STANDBY}::int AS is_standby, ${SETTINGS},
    own_idle_ms, CASE WHEN own_idle_ms NOT BETWEEN 1 AND ${MAX_IDLE_MS}
      THEN set_config('${IDLE_TIMEOUT}', '${MAX_IDLE_MS}', true) END AS idle_limit
  FROM (SELECT (1000 * extract(epoch FROM current_setting('${IDLE_TIMEOUT}')::interval))::int
    AS own_idle_ms OFFSET 0) AS settings`;

interface Begun {
  readonly backend: number;
  readonly is_standby: number;
  /** The server's own idle timeout, or 0. */
  readonly own_idle_ms: number;
  /** Null if that timeout is short enough to stay in force. */
  readonly idle_limit: string | null;
}

/** How many pooled connections to a standby one transaction discards before it gives up. */
const MAX_STANDBY_CONNECTIONS = 10;

/** Clients whose transaction has the journal's idle timeout, and the server's that it replaces. */
const withIdleLimit = new WeakMap<PostgresClient, number>();

/**
 * Returns SQL to append to the last statement before application code. It restores the server's own
 * idle timeout, which may have been raised to let that code block. The append lock sets the limit again.
 */
export function ownIdleTimeout(client: PostgresClient): string {
  const ownMs = withIdleLimit.get(client);
  return ownMs ? `; SET LOCAL ${IDLE_TIMEOUT} = ${ownMs}` : '';
}

/**
 * Runs application code that may leave the transaction idle. If the server has no idle timeout,
 * heartbeats hold off the journal's, which then ends only the transaction of a process that is cut off
 * or frozen.
 */
export async function keepingAlive(client: PostgresClient, run: () => unknown): Promise<void> {
  let timer: Timer | undefined;
  const schedule = (): void => {
    timer = systemClock.setTimer(MAX_IDLE_MS / 3, () => {
      // The transaction's next statement reports a lost connection.
      if ((client as { readyForQuery?: boolean }).readyForQuery !== false)
        client.query('-- heartbeat').catch(() => {});
      schedule();
    });
  };
  if (withIdleLimit.get(client) === 0) schedule();
  try {
    await run();
  } finally {
    timer?.cancel();
  }
}

/**
 * Databases that are reached directly, not through a pooler. A database is in the set if its last
 * transaction ran in the server process whose id the client received when it connected.
 */
const unpooled = new WeakSet<Database>();

/** Thrown by `run` to roll the transaction back and still return a result. */
export class RolledBack<T> {
  readonly result: T;

  constructor(result: T) {
    this.result = result;
  }
}

/** Wraps an error of the caller, so that it is rethrown unchanged. */
export class CallerError {
  readonly error: unknown;

  constructor(error: unknown) {
    this.error = error;
  }
}

/**
 * Runs a transaction on a client of the pool.
 * @throws {JournalError} `JOURNAL_REFUSED` if PostgreSQL rejects the data, `JOURNAL_FAILED` for any
 *   other server or connection error
 */
export async function transact<Client extends PostgresClient, T>(
  database: Database<Client>,
  run: (client: Client) => Promise<T>,
): Promise<T> {
  let connection: Connection<Client> | undefined;
  let isUncertain = false;
  let isBroken = true;
  let failure: unknown;
  try {
    for (let standbys = 0; ; standbys += 1) {
      connection = await connect(database, { isWrite: true });
      if (await begin(database, connection)) break;
      // After a switchover, a new connection may reach the new primary.
      connection.release(true);
      connection = undefined;
      if (standbys === MAX_STANDBY_CONNECTIONS) throw new Error(CONNECTED_TO_STANDBY);
    }
    const { client } = connection;
    const result = await connection.watch(run(client));
    isUncertain = true;
    const { command } = await connection.watch(confirmed(client, () => client.query('COMMIT')));
    isUncertain = false;
    isBroken = false;
    // COMMIT rolls back if a statement failed earlier and its error was caught.
    if (command === 'ROLLBACK')
      throw new Error('a statement had failed, so the transaction was rolled back');
    return result;
  } catch (error) {
    // If PostgreSQL rejects the commit, as for a deferred constraint, the outcome is known.
    if (isRolledBack(error)) isUncertain = false;
    const isReusable = !isUncertain && !isReadOnly(error) && connection?.isSilent === false;
    if (isBroken && isReusable) {
      isBroken = await connection!.watch(connection!.client.query('ROLLBACK')).then(
        () => false,
        () => true,
      );
    }
    if (error instanceof RolledBack) return error.result as T;
    if (error instanceof CallerError) throw error.error;
    if (error instanceof JournalError) throw error;
    failure = error;
    throw failed(error, isUncertain);
  } finally {
    connection?.release(isBroken);
    noteOutcome(database, failure, connection);
  }
}

/**
 * Tells the line for connections whether the server has answered a write. One that has begun counts
 * as answered, because it may only have waited for a lock.
 * @param failure is undefined if the write has succeeded, or if the caller's own code has failed it
 * @param connection is undefined if the pool has provided none
 */
function noteOutcome(
  { semaphore, pool }: Database,
  failure: unknown,
  connection?: Connection,
): void {
  if (connection === undefined && mayBeBusy(pool)) return;
  const isAnswered =
    failure === undefined || isServerAnswer(failure) || connection?.backend !== undefined;
  semaphore?.noteOutcome(isAnswered ? undefined : () => failed(failure));
}

/** Such a session may be a former primary's, or keep a default that the database no longer has. */
function isReadOnly(error: unknown): boolean {
  const cause = error instanceof CallerError ? error.error : error;
  return sqlstateOf(cause) === SQLSTATE.readOnlyTransaction;
}

/** Begins a transaction. Returns false if the server is a standby. */
async function begin(database: Database, connection: Connection): Promise<boolean> {
  const { client } = connection;
  const [begun] = lastRows<Begun>(await connection.watch(client.query(BEGIN)));
  connection.backend = begun?.backend;
  if (Number(connection.backend) === processOf(client)) unpooled.add(database);
  else unpooled.delete(database);
  if (begun?.idle_limit) withIdleLimit.set(client, Number(begun.own_idle_ms));
  else withIdleLimit.delete(client);
  return Number(begun?.is_standby) !== 1;
}

/**
 * Whether `commitStatement` may be used. It needs a direct connection, whose server process id is
 * known, so that the timeout can ask the server whether a slow statement is still running.
 */
export function canCommitStatement(database: Database): boolean {
  return unpooled.has(database);
}

/**
 * Runs one statement as its own transaction. Returns no rows if PostgreSQL rolled it back; the
 * caller then repeats the work with `transact`, which reports the error if it persists.
 * @param run sends the statement
 * @throws {JournalError} `JOURNAL_FAILED` if there is no connection, or the outcome is unknown
 */
export async function commitStatement<Row extends object>(
  database: Database,
  run: (client: PostgresClient) => Promise<PostgresResult>,
): Promise<readonly Row[]> {
  const connection = await connect(database, { isWrite: true }).catch((cause: unknown) => {
    noteOutcome(database, cause);
    throw failed(cause);
  });
  let failure: unknown;
  try {
    const { client } = connection;
    connection.backend = processOf(client);
    const { rows } = await connection.watch(confirmed(client, () => run(client)));
    return rows as readonly Row[];
  } catch (error) {
    failure = error;
    if (isRolledBack(error)) return [];
    throw failed(error, true);
  } finally {
    // After any other error than a rollback, the connection closes itself.
    connection.release(isReadOnly(failure));
    noteOutcome(database, failure, connection);
  }
}

/** Runs one statement on any pooled connection. */
export function query<Row extends object>(
  database: Database,
  text: string,
  values?: unknown[],
  isUseless?: (rows: readonly Row[]) => boolean,
): Promise<readonly Row[]> {
  return queryOnce<Row>(database, (client) => client.query(text, values), isUseless).catch(
    (cause: unknown) => {
      throw failed(cause);
    },
  );
}

/** Quotes a validated schema name, which may be a reserved word such as `order`. */
export function quoted(name: string): string {
  return `"${name}"`;
}

/** The name of a quoted schema, which is also that of its notification channel. */
export function unquoted(schema: string): string {
  return schema.slice(1, -1);
}

/** Converts a driver's error, and publishes it unless the data was the cause. */
export function failed(cause: unknown, isUncertain = false): JournalError {
  if (isDataError(cause)) {
    const message = `PostgreSQL rejected the write, and nothing has changed: ${reasonOf(cause)}`;
    return new JournalError('JOURNAL_REFUSED', message, { cause });
  }
  const message = isUncertain
    ? `PostgreSQL did not confirm the commit, so the outcome is unknown: ${reasonOf(cause)}`
    : `the PostgreSQL request failed, and nothing has changed: ${reasonOf(cause)}`;
  const error = new JournalError('JOURNAL_FAILED', message, {
    cause,
    isOutcomeUnknown: isUncertain,
  });
  storageFailed.publish({ error });
  return error;
}
