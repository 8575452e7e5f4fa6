/**
 * Connections from the user's pool, and the classification of their errors.
 *
 * Nothing is left in a session, so a pooler in transaction mode works. Every statement returns one
 * JSON text, because the application may have replaced the type parsers of `pg`.
 */
import { deadline, systemClock } from '@ds/clock';
import {
  type Connection,
  confirmed,
  durableCommit,
  IS_STANDBY,
  isCorruption,
  isDataError,
  isMisconfiguration,
  isRolledBack,
  lastRows,
  missingRow,
  type Database as PoolAccess,
  peerTimeout,
  reasonOf,
  SQLSTATE,
  sqlstateOf,
  stage,
  type Use,
  withConnection,
} from '@ds/internal/postgres';
import { KvError } from '../errors.ts';

/** The subset of `pg`'s PoolClient that the store uses. */
export interface PostgresClient {
  /**
   * Runs a statement with positional parameters, or several without. A wrapper of `pg` must return
   * its result unchanged, because that is an array for several statements.
   */
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly object[] }>;
  /** Returns the client to the pool; `true` closes its connection. */
  release(destroy?: boolean): void;
  /** Subscribes to server notices and connection errors. */
  on(event: 'notice' | 'error', listener: (cause: unknown) => void): unknown;
  /** Removes a listener that `on` added. */
  removeListener(event: 'notice' | 'error', listener: (cause: unknown) => void): unknown;
}

/** The subset of `pg`'s Pool that the store uses. */
export interface PostgresPool {
  /** Takes a client from the pool. */
  connect(): Promise<PostgresClient>;
}

export interface Database extends PoolAccess<PostgresClient> {
  /** Quoted, since the name may be a reserved word. */
  readonly schema: string;
}

interface SessionOptions extends Omit<Use, 'onOverdue'> {
  readonly timeoutMs?: number;
}

/**
 * Runs `work` on a pooled connection, which is closed if `work` fails. The timeout applies to all of its
 * waits together.
 */
export function withSession<T>(
  database: Database,
  { isWrite, needsStandby, signal, timeoutMs = database.timeoutMs }: SessionOptions,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const limit = deadline(systemClock, timeoutMs, signal);
  // The deadline ends every wait, and may be longer than the database's timeout.
  const use = { isWrite, needsStandby, signal: limit.signal, onOverdue: () => timeoutMs };
  return withConnection(database, use, async (connection) => {
    const session = new Session(connection, limit.signal);
    try {
      return await work(session);
    } catch (error) {
      // A standby gives the same SQLSTATE, but there a retry may succeed.
      if (sqlstateOf(error) === SQLSTATE.readOnlyTransaction) {
        await session.run('ROLLBACK');
        await session.checkWritable();
      }
      throw error;
    }
  }).finally(() => limit[Symbol.dispose]());
}

export class Session {
  readonly #connection: Connection<PostgresClient>;
  readonly #signal: AbortSignal;

  constructor(connection: Connection<PostgresClient>, signal: AbortSignal) {
    this.#connection = connection;
    this.#signal = signal;
  }

  get isAbandoned(): boolean {
    return this.#connection.isSilent;
  }

  async run(text: string, values?: unknown[]): Promise<readonly object[]> {
    this.#signal.throwIfAborted();
    return lastRows(await this.#connection.watch(this.#connection.client.query(text, values)));
  }

  /** Sends values before a lock is taken, and returns an expression for each. */
  stage<Name extends string>(
    values: Record<Name, readonly unknown[]>,
  ): Promise<Record<Name, string>> {
    return this.#connection.watch(stage(this.#connection.client, values));
  }

  /** Runs a statement that returns one row with the JSON text `result`. */
  async json<T>(text: string, values?: unknown[]): Promise<T> {
    const [row] = (await this.run(text, values)) as readonly { readonly result: string }[];
    if (row === undefined) {
      throw new KvError('KV_CORRUPT', missingRow("the store's `state` or `store` table"));
    }
    return JSON.parse(row.result) as T;
  }

  /**
   * Like `json`, but for a read outside a transaction, with a `lock_timeout`. A server process that
   * waits for a table lock does not notice that its connection was closed. Without the timeout,
   * each abandoned read would keep one of the server's connections occupied.
   */
  read<T>(text: string, timeoutMs: number): Promise<T> {
    return this.json(`SELECT set_config('lock_timeout', '${Math.ceil(timeoutMs)}', true); ${text}`);
  }

  /**
   * Begins a transaction that does not depend on the defaults of the role or database. With READ
   * COMMITTED, a statement that follows a wait for a lock sees what the lock's previous holder
   * committed. The timeouts ensure that a client that is cut off does not hold a lock, or wait for
   * one, until TCP notices.
   */
  async begin(timeoutMs: number): Promise<void> {
    const [begun] = await this.run(`
      BEGIN ISOLATION LEVEL READ COMMITTED;
      SET LOCAL lock_timeout = ${Math.ceil(timeoutMs)};
      SET LOCAL idle_in_transaction_session_timeout = ${Math.ceil(timeoutMs)};
      SELECT pg_backend_pid()::text AS backend, ${durableCommit}, ${peerTimeout(timeoutMs)}`);
    this.#connection.backend = Number((begun as { backend: string }).backend);
  }

  /** @throws {KvError} `KV_REJECTED` if a primary makes transactions read-only by default */
  async checkWritable(): Promise<void> {
    const isReadOnly = await this.json<boolean>(`SELECT to_json(NOT ${IS_STANDBY}
      AND current_setting('default_transaction_read_only') = 'on')::text AS result`);
    if (!isReadOnly) return;
    const message = 'default_transaction_read_only is on; turn it off for this role to write';
    throw new KvError('KV_REJECTED', message);
  }

  /** Overrides `synchronous_commit`. `remote_apply` is stronger than `on`, and is kept. */
  async waitFor(level: 'local' | 'on'): Promise<void> {
    await this.run(`
      SELECT CASE WHEN '${level}' = 'local' OR current_setting('synchronous_commit') <> 'remote_apply'
        THEN set_config('synchronous_commit', '${level}', true) END`);
  }

  /**
   * @param needsStandbys whether a commit without `synchronous_standby_names` is uncertain
   * @throws {KvError} `KV_UNCERTAIN`; any other error means that the transaction rolled back
   */
  async commit(needsStandbys: boolean): Promise<void> {
    this.#signal.throwIfAborted();
    try {
      await confirmed(this.#connection.client, () => this.run('COMMIT'));
    } catch (cause) {
      if (isRolledBack(cause)) throw cause;
      throw uncertain('PostgreSQL did not confirm the commit', cause);
    }
    if (!needsStandbys) return;
    // Clearing the setting releases waiting commits without a warning.
    const hasStandbys = await this.json<boolean>(
      `SELECT to_json(${HAS_STANDBY_NAMES})::text AS result`,
    ).catch((cause: unknown) => {
      throw uncertain('the replication of the commit could not be confirmed', cause);
    });
    if (!hasStandbys) throw uncertain('synchronous_standby_names was cleared during the commit');
  }
}

export const NONCE = 'left(md5(random()::text || clock_timestamp()::text), 12)';
export const HAS_STANDBY_NAMES = "current_setting('synchronous_standby_names') <> ''";

export function uncertain(what: string, cause?: unknown): KvError {
  const reason = cause === undefined ? '' : ` (${reasonOf(cause)})`;
  const message = `${what}${reason}; the write may or may not last, so read the key before retrying`;
  return new KvError('KV_UNCERTAIN', message, { cause });
}

/** Classifies the error of a request that had no effect. */
export function failed(cause: unknown): KvError {
  if (cause instanceof KvError) return cause;
  const message = `the PostgreSQL request failed, and nothing has changed: ${reasonOf(cause)}`;
  if (isCorruption(cause)) return new KvError('KV_CORRUPT', message, { cause });
  const isPermanent = isDataError(cause) || isMisconfiguration(cause);
  return new KvError(isPermanent ? 'KV_REJECTED' : 'KV_UNAVAILABLE', message, { cause });
}
