/**
 * The subset of `pg` that the journal uses, and transaction handling. Compatible clients work too.
 */
import { JournalError } from '../errors.ts';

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

/**
 * Overrides two database defaults. READ COMMITTED lets a statement see the commits that an earlier
 * lock waited for, and commits stay durable even if `synchronous_commit` is off.
 */
const BEGIN = `
  BEGIN ISOLATION LEVEL READ COMMITTED;
  SELECT set_config('synchronous_commit', 'local', true)
  WHERE current_setting('synchronous_commit') = 'off'`;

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
    // COMMIT rolls back if a statement failed earlier and its error was caught.
    if (command === 'ROLLBACK')
      throw new Error('a statement had failed, so the transaction was rolled back');
    return result;
  } catch (error) {
    // If PostgreSQL rejects the commit, as for a deferred constraint, the outcome is known.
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

/** A lost connection also fails the in-flight query, with a more useful error. */
const ignore = (): void => {};

/** Checks out a client and adds an error listener, without which an error would crash Node. */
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
  // Node's error has no message if the connection failed at every address of a host.
  return message || code || 'see the cause';
}

/**
 * SQLSTATE classes caused by the data itself: a constraint, a trigger, a character outside the
 * database's encoding, or a limit.
 */
const REJECTION_CLASSES = /^(22|23|54|P0)/;

export function failed(cause: unknown, isUncertain = false): JournalError {
  const { code = '', severity } = cause as { code?: string; severity?: string };
  if (severity === 'ERROR' && REJECTION_CLASSES.test(code)) {
    const message = `PostgreSQL rejected the write, and nothing has changed: ${reasonOf(cause)}`;
    return new JournalError('JOURNAL_REFUSED', message, { cause });
  }
  const message = isUncertain
    ? 'the connection to PostgreSQL was lost during the commit, so the outcome is unknown'
    : `the PostgreSQL request failed, and nothing has changed: ${reasonOf(cause)}`;
  return new JournalError('JOURNAL_FAILED', message, { cause });
}
