/** What the journal asks of `pg`, and transactions on it. Any client with the same methods will do. */
import { JournalError } from '../errors.ts';

export interface PostgresResult {
  readonly rows: readonly object[];
  /** The command that PostgreSQL says it has run. */
  readonly command?: string;
}

export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
  /** Gives the client back; with `true` its connection is closed. */
  release(destroy?: boolean): void;
  on(event: 'notification' | 'error', listener: () => void): unknown;
  removeListener(event: 'notification' | 'error', listener: () => void): unknown;
}

export interface PostgresPool<Client extends PostgresClient = PostgresClient> {
  connect(): Promise<Client>;
}

/**
 * A statement has to see what those before it have waited for, whatever the database's default is.
 * A commit is durable, also where somebody has given that up for the whole database.
 */
const BEGIN = `
  BEGIN ISOLATION LEVEL READ COMMITTED;
  SELECT set_config('synchronous_commit', 'local', true)
  WHERE current_setting('synchronous_commit') = 'off'`;

/** What `run` throws to end a transaction without a trace, and its caller gets as a result. */
export class RolledBack<T> {
  readonly result: T;

  constructor(result: T) {
    this.result = result;
  }
}

/** An error that is the caller's own: it passes as it is. */
export class CallerError {
  readonly error: unknown;

  constructor(error: unknown) {
    this.error = error;
  }
}

/**
 * Runs a transaction on a client of the pool: all of it is committed, or nothing.
 * @throws {JournalError} `JOURNAL_REFUSED` for what PostgreSQL does not take, `JOURNAL_FAILED` for
 * whatever else it or the connection to it did
 */
export async function transact<Client extends PostgresClient, T>(
  pool: PostgresPool<Client>,
  run: (client: Client) => Promise<T>,
): Promise<T> {
  let client: Client | undefined;
  let isUncertain = false;
  let isBroken = true;
  try {
    client = await acquire(pool);
    await client.query(BEGIN);
    const result = await run(client);
    isUncertain = true;
    const { command } = await client.query('COMMIT');
    isUncertain = false;
    isBroken = false;
    // So it ends when a statement has failed and somebody has caught the error.
    if (command === 'ROLLBACK') throw new Error('a statement had failed, so nothing was committed');
    return result;
  } catch (error) {
    // A commit that PostgreSQL refuses, as for a constraint that it checks last, has not happened.
    if ((error as { severity?: string }).severity === 'ERROR') isUncertain = false;
    if (isBroken && !isUncertain && client !== undefined) {
      isBroken = await client.query('ROLLBACK').then(
        () => false,
        () => true,
      );
    }
    if (error instanceof RolledBack) return error.result as T;
    if (error instanceof CallerError) throw error.error;
    if (error instanceof JournalError) throw error;
    throw failed(error, isUncertain);
  } finally {
    if (client !== undefined) release(client, isBroken);
  }
}

/** A connection that is lost also fails the query under way, and that says more. */
const ignore = (): void => {};

/** Takes a client from the pool. While nobody listens to its errors, one would end the process. */
export async function acquire<Client extends PostgresClient>(
  pool: PostgresPool<Client>,
): Promise<Client> {
  const client = await pool.connect();
  client.on('error', ignore);
  return client;
}

export function release(client: PostgresClient, isBroken: boolean): void {
  client.removeListener('error', ignore);
  client.release(isBroken);
}

function reasonOf(cause: unknown): string {
  const { message, code } = cause as Partial<Error & { code: string }>;
  // Node says nothing else of a connection that failed at each address.
  return message || code || 'see the cause';
}

/**
 * Classes of errors for which what was to be written is to blame: a constraint, a trigger, a
 * character that the database's encoding does not have, a limit.
 */
const REJECTION_CLASSES = /^(22|23|54|P0)/;

export function failed(cause: unknown, isUncertain = false): JournalError {
  const { code = '', severity } = cause as { code?: string; severity?: string };
  if (severity === 'ERROR' && REJECTION_CLASSES.test(code)) {
    const message = `PostgreSQL refuses it, and nothing has changed: ${reasonOf(cause)}`;
    return new JournalError('JOURNAL_REFUSED', message, { cause });
  }
  const message = isUncertain
    ? 'the connection to PostgreSQL was lost during the commit: whether it took effect shows later'
    : `PostgreSQL could not do it, and nothing has changed: ${reasonOf(cause)}`;
  return new JournalError('JOURNAL_FAILED', message, { cause });
}
