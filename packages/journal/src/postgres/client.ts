/**
 * The subset of `pg` that the journal uses, and transaction handling. Compatible clients work too.
 */

import { storageFailed } from '../diagnostics.ts';
import { JournalError } from '../errors.ts';
import { type Connection, connect, type Database, queryOnce } from './connection.ts';

export interface PostgresResult {
  readonly rows: readonly object[];
  /** The command tag that PostgreSQL returned. */
  readonly command?: string;
}

export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
  /** Returns the client to the pool; `true` closes its connection. */
  release(destroy?: boolean): void;
  on(event: 'notification' | 'error', listener: () => void): unknown;
  removeListener(event: 'notification' | 'error', listener: () => void): unknown;
}

export interface PostgresPool<Client extends PostgresClient = PostgresClient> {
  connect(): Promise<Client>;
}

/** An expression that keeps the commit durable even if `synchronous_commit` is off. */
export const DURABLE_COMMIT = `CASE WHEN current_setting('synchronous_commit') = 'off'
  THEN set_config('synchronous_commit', 'local', true) END`;

/** READ COMMITTED lets a statement see the commits that an earlier lock waited for. */
const BEGIN = `
  BEGIN ISOLATION LEVEL READ COMMITTED;
  SELECT pg_backend_pid() AS backend, ${DURABLE_COMMIT}`;

/** Databases whose last transaction ran in the process that the client reports: not a pooler's. */
const unpooled = new WeakSet<Database>();

const processOf = (client: PostgresClient): number | undefined =>
  (client as { processID?: number }).processID;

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
  try {
    connection = await connect(database);
    const { client } = connection;
    // `pg` returns one result per statement.
    const begun = [await connection.watch(client.query(BEGIN))].flat().at(-1);
    connection.backend = (begun?.rows?.[0] as { backend?: number } | undefined)?.backend;
    if (Number(connection.backend) === processOf(client)) unpooled.add(database);
    else unpooled.delete(database);
    const result = await connection.watch(run(client));
    isUncertain = true;
    const { command } = await connection.watch(client.query('COMMIT'));
    isUncertain = false;
    isBroken = false;
    // COMMIT rolls back if a statement failed earlier and its error was caught.
    if (command === 'ROLLBACK')
      throw new Error('a statement had failed, so the transaction was rolled back');
    return result;
  } catch (error) {
    // If PostgreSQL rejects the commit, as for a deferred constraint, the outcome is known.
    if (ROLLED_BACK.test(sqlstateOf(error))) isUncertain = false;
    if (isBroken && !isUncertain && connection?.isSilent === false) {
      isBroken = await connection.watch(connection.client.query('ROLLBACK')).then(
        () => false,
        () => true,
      );
    }
    if (error instanceof RolledBack) return error.result as T;
    if (error instanceof CallerError) throw error.error;
    if (error instanceof JournalError) throw error;
    throw failed(error, isUncertain);
  } finally {
    connection?.release(isBroken);
  }
}

/** Whether a slow `commitStatement` can be told from a silent connection. */
export function canCommitStatement(database: Database): boolean {
  return unpooled.has(database);
}

/**
 * Runs one statement as its own transaction. Returns no rows if PostgreSQL rolled it back; the
 * caller then repeats the work with `transact`, which reports the error if it persists.
 * @throws {JournalError} `JOURNAL_FAILED` if there is no connection, or the outcome is unknown
 */
export async function commitStatement<Row extends object>(
  database: Database,
  text: string,
  values: unknown[],
): Promise<readonly Row[]> {
  const connection = await connect(database).catch((cause: unknown) => {
    throw failed(cause);
  });
  let isBroken = false;
  try {
    connection.backend = processOf(connection.client);
    return (await connection.watch(connection.client.query(text, values))).rows as readonly Row[];
  } catch (error) {
    if (ROLLED_BACK.test(sqlstateOf(error))) return [];
    isBroken = true;
    throw failed(error, true);
  } finally {
    connection.release(isBroken);
  }
}

/** Runs one statement on any pooled connection. */
export function query<Row extends object>(
  database: Database,
  text: string,
  values?: unknown[],
): Promise<readonly Row[]> {
  return queryOnce<Row>(database, text, values).catch((cause: unknown) => {
    throw failed(cause);
  });
}

/** Quotes a validated schema name, which may be a reserved word such as `order`. */
export function quoted(name: string): string {
  return `"${name}"`;
}

/** The name of a quoted schema, which is also that of its notification channel. */
export function unquoted(schema: string): string {
  return schema.slice(1, -1);
}

function reasonOf(cause: unknown): string {
  const { message, code } = cause as Partial<Error & { code: string }>;
  // Node's error has no message if the connection failed at every address of a host.
  return message || code || 'see the cause';
}

/**
 * SQLSTATE classes caused by the data itself: a constraint, a trigger, a character outside the
 * database's encoding, or a limit.
 */
const REJECTION_CLASSES = /^(22|23|54|P0)/;

/**
 * SQLSTATEs with which a COMMIT has certainly rolled back. The others report a lost connection, a
 * shutdown or an internal error, or `statement_completion_unknown` (40003).
 */
const ROLLED_BACK = /^(?!08|53|57|58|XX|40003)./;

/**
 * The SQLSTATE of a server error, or ''. Message and severity are translated by `lc_messages`, so
 * only this code identifies an error. No class starts with E, as Node's `EPIPE` does.
 */
export function sqlstateOf(error: unknown): string {
  const code = (error as { code?: unknown } | null | undefined)?.code;
  return typeof code === 'string' && /^(?!E)[0-9A-Z]{5}$/.test(code) ? code : '';
}

/** Converts a driver's error, and publishes it unless the data was the cause. */
export function failed(cause: unknown, isUncertain = false): JournalError {
  if (REJECTION_CLASSES.test(sqlstateOf(cause))) {
    const message = `PostgreSQL rejected the write, and nothing has changed: ${reasonOf(cause)}`;
    return new JournalError('JOURNAL_REFUSED', message, { cause });
  }
  const message = isUncertain
    ? 'the connection to PostgreSQL was lost during the commit, so the outcome is unknown'
    : `the PostgreSQL request failed, and nothing has changed: ${reasonOf(cause)}`;
  const error = new JournalError('JOURNAL_FAILED', message, { cause });
  storageFailed.publish({ error });
  return error;
}
