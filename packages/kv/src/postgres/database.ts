/**
 * Connections from the user's pool, and the classification of their errors.
 *
 * Nothing is left in a session, so a pooler in transaction mode works. Every statement returns one
 * JSON text, because the application may have replaced the type parsers of `pg`.
 */
import { orAborted } from '@ds/internal';
import { KvError } from '../errors.ts';

/** The subset of `pg`'s PoolClient that the store uses. */
export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly object[] }>;
  /** Returns the client to the pool; `true` closes its connection. */
  release(destroy?: boolean): void;
  on(event: 'notice' | 'error', listener: (cause: unknown) => void): unknown;
  removeListener(event: 'notice' | 'error', listener: (cause: unknown) => void): unknown;
}

export interface PostgresPool {
  connect(): Promise<PostgresClient>;
}

export interface Database {
  readonly pool: PostgresPool;
  /** Quoted, since the name may be a reserved word. */
  readonly schema: string;
  readonly timeoutMs: number;
}

/** A lost connection also fails the query in flight, with a more useful error. */
const ignore = (): void => {};

/** Keeps the loss of an idle connection, which the pool replaces, from crashing Node. */
export function ignoreIdleErrors(pool: PostgresPool): void {
  const emitter = pool as Partial<Pick<PostgresClient, 'on' | 'removeListener'>>;
  emitter.removeListener?.('error', ignore);
  emitter.on?.('error', ignore);
}

/** Runs `work` on a pooled connection, which is closed if `work` fails or `signal` aborts. */
export async function withSession<T>(
  { pool }: Database,
  signal: AbortSignal,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  const connecting = pool.connect();
  const client = await orAborted(connecting, signal).catch((error: unknown) => {
    connecting.then((late) => late.release(), ignore);
    throw error;
  });
  client.on('error', ignore);
  const session = new Session(client, signal);
  try {
    const result = await work(session);
    client.removeListener('error', ignore);
    client.release();
    return result;
  } catch (error) {
    try {
      // A standby gives the same SQLSTATE, but there a retry may succeed.
      if (sqlstateOf(error) === READ_ONLY_TRANSACTION) {
        await session.run('ROLLBACK');
        await session.checkWritable();
      }
    } finally {
      client.release(true);
    }
    throw error;
  }
}

/**
 * `value` as a SQL literal. A statement with parameters is several protocol messages, and no server
 * timeout ends a session that stalls between them, so it must not be used while holding a lock.
 */
export function jsonLiteral(value: unknown): string {
  return `$json$${JSON.stringify(value).replaceAll('$', '\\u0024')}$json$::json`;
}

export class Session {
  readonly #client: PostgresClient;
  readonly #signal: AbortSignal;

  constructor(client: PostgresClient, signal: AbortSignal) {
    this.#client = client;
    this.#signal = signal;
  }

  async run(text: string, values?: unknown[]): Promise<readonly object[]> {
    this.#signal.throwIfAborted();
    const results = await orAborted(this.#client.query(text, values), this.#signal);
    // For several statements, `pg` returns an array.
    return [results].flat().at(-1)!.rows;
  }

  /** Runs a statement that returns one row with the JSON text `result`. */
  async json<T>(text: string, values?: unknown[]): Promise<T> {
    const [row] = (await this.run(text, values)) as readonly { readonly result: string }[];
    if (row === undefined) {
      const message = "the store's `state` or `store` table is empty; restore it from a backup";
      throw new KvError('KV_CORRUPT', message);
    }
    return JSON.parse(row.result) as T;
  }

  /**
   * Like `json`, outside a transaction. A backend that waits for a table lock does not notice a
   * closed connection, so without the timeout each abandoned read would occupy a connection slot.
   */
  read<T>(text: string, timeoutMs: number): Promise<T> {
    return this.json(`SELECT set_config('lock_timeout', '${Math.ceil(timeoutMs)}', true); ${text}`);
  }

  /**
   * Begins a transaction that does not depend on the defaults of the role or database. READ
   * COMMITTED lets a statement see the commits that an earlier lock waited for. The timeouts keep
   * a client that is cut off from holding a lock, or a place in its queue, until TCP notices.
   */
  async begin(timeoutMs: number): Promise<void> {
    await this.run(`
      BEGIN ISOLATION LEVEL READ COMMITTED;
      SET LOCAL client_min_messages = warning;
      SET LOCAL lock_timeout = ${Math.ceil(timeoutMs)};
      SET LOCAL idle_in_transaction_session_timeout = ${Math.ceil(timeoutMs)};
      SELECT CASE WHEN current_setting('synchronous_commit') = 'off'
        THEN set_config('synchronous_commit', 'local', true) END`);
  }

  /** @throws {KvError} `KV_REJECTED` if a primary makes transactions read-only by default */
  async checkWritable(): Promise<void> {
    const isReadOnly = await this.json<boolean>(`SELECT to_json(NOT pg_is_in_recovery()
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
    // If the wait for a standby is cancelled, COMMIT succeeds with nothing but a warning.
    let warning: unknown;
    const onNotice = (notice: unknown): void => {
      warning = notice;
    };
    this.#client.on('notice', onNotice);
    try {
      await this.run('COMMIT');
    } catch (cause) {
      if (warning === undefined && ROLLED_BACK.test(sqlstateOf(cause))) throw cause;
      throw uncertain('PostgreSQL did not confirm the commit', cause);
    } finally {
      this.#client.removeListener('notice', onNotice);
    }
    if (warning !== undefined) throw uncertain('PostgreSQL committed with a warning', warning);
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

export const HAS_STANDBY_NAMES = "current_setting('synchronous_standby_names') <> ''";

/**
 * SQLSTATEs with which a COMMIT has certainly rolled back. The others report a lost connection, a
 * shutdown or an internal error, or `statement_completion_unknown` (40003).
 */
const ROLLED_BACK = /^(?!08|53|57|58|XX|40003)./;
/** Data, constraints, authentication, a missing database or schema, privileges, triggers. */
const REJECTED = /^(22|23|28|3D|3F|42|P0)/;
const READ_ONLY_TRANSACTION = '25006';
const CORRUPT = /^XX00[12]/;

/**
 * The SQLSTATE of a server error, or ''. Messages are translated by `lc_messages`, so only this
 * code identifies an error. No class starts with E, as Node's `EPIPE` does.
 */
export function sqlstateOf(error: unknown): string {
  const code = (error as { code?: unknown } | null | undefined)?.code;
  return typeof code === 'string' && /^(?!E)[0-9A-Z]{5}$/.test(code) ? code : '';
}

function reasonOf(cause: unknown): string {
  const { message, code } = (cause ?? {}) as Partial<Error & { code: string }>;
  // Node's error has no message if the connection failed at every address of a host.
  return message || code || 'see the cause';
}

export function uncertain(what: string, cause?: unknown): KvError {
  const reason = cause === undefined ? '' : ` (${reasonOf(cause)})`;
  const message = `${what}${reason}; the write may or may not last, so read the key before retrying`;
  return new KvError('KV_UNCERTAIN', message, { cause });
}

/** Classifies the error of a request that had no effect. */
export function failed(cause: unknown): KvError {
  if (cause instanceof KvError) return cause;
  const state = sqlstateOf(cause);
  const message = `the PostgreSQL request failed, and nothing has changed: ${reasonOf(cause)}`;
  if (CORRUPT.test(state)) return new KvError('KV_CORRUPT', message, { cause });
  return new KvError(REJECTED.test(state) ? 'KV_REJECTED' : 'KV_UNAVAILABLE', message, { cause });
}
