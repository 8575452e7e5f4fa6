/**
 * Runs the limiter's statements on the application's pool.
 *
 * Invariants:
 * - All limiters of a pool together hold at most two connections, and never its last one unless it
 *   has only one. A frozen server or a locked row therefore cannot starve the application.
 * - No setting outlives a transaction, and statements are prepared only on direct connections. So a
 *   pooler such as PgBouncer works.
 */
import type { Clock } from '@ds/clock';
import { Semaphore, setReplyTimer, sharedByCopies } from '@ds/internal';
import { ignoreIdleErrors, SQLSTATE, sqlstateOf, withClient } from '@ds/internal/postgres';
import { sha1 } from '../sha1.ts';
import { noAnswerError } from '../timeout-guard.ts';
import type { Query } from './statements.ts';

/** The subset of `pg`'s PoolClient that the limiter uses. */
export interface PostgresClient {
  /** Runs a statement with positional parameters. */
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly object[] }>;
  /** Returns the client to the pool; `true` closes its connection. */
  release(destroy?: boolean): void;
  /** Subscribes to connection errors. */
  on(event: 'error', listener: () => void): unknown;
  /** Removes a listener that `on` added. */
  removeListener(event: 'error', listener: () => void): unknown;
}

/** The subset of `pg`'s Pool that the limiter uses. */
export interface PostgresPool {
  /** Takes a client from the pool. */
  connect(): Promise<PostgresClient>;
}

type Result = Awaited<ReturnType<PostgresClient['query']>>;

/** What `pg` has beyond {@link PostgresClient}. */
interface PreparingClient {
  readonly processID?: number;
  query(config: { name: string; text: string }, values: unknown[]): Promise<Result>;
}

/** What the limiters of one pool share. */
interface PoolShare {
  readonly connections: Semaphore;
  /** The names of the prepared statements, by their text. */
  readonly names: Map<string, string>;
}

/** One statement commits while the next is computed. More would only make the batches smaller. */
const MAX_CONNECTIONS = 2;
/** The default size of a `pg` pool. */
const DEFAULT_POOL_SIZE = 10;
/** Bounds the server's memory per connection, when one pool serves many policies. */
const MAX_PREPARED = 32;
const MIN_LOCK_TIMEOUT_MS = 5_000;
/** Half of the longest timeout that a timer or the server accepts. */
const MAX_LOCK_TIMEOUT_MS = 2 ** 30 - 1;
const DUPLICATE_PREPARED_STATEMENT = '42P05';

export class Database {
  /** How long the server lets a statement of the limiter wait for a lock. */
  readonly lockTimeoutMs: number;
  readonly #pool: PostgresPool;
  readonly #share: PoolShare;
  readonly #clock: Clock;
  #prepares = false;
  /** Set once a statement has failed because the pool's default isolation level is higher. */
  #needsReadCommitted = false;

  constructor(pool: PostgresPool, clock: Clock, timeoutMs: number) {
    this.#pool = pool;
    this.#share = shareOf(pool);
    this.#clock = clock;
    this.lockTimeoutMs = Math.ceil(
      Math.min(Math.max(MIN_LOCK_TIMEOUT_MS, timeoutMs), MAX_LOCK_TIMEOUT_MS),
    );
    ignoreIdleErrors(pool);
  }

  /** Runs `work` on a connection. A failure closes that, since it may lead to a former primary. */
  withConnection<T>(work: (client: PostgresClient) => Promise<T>): Promise<T> {
    const run = (): Promise<T> => withClient(this.#pool, undefined, work);
    return this.#share.connections.run(run, undefined);
  }

  /** Rejects after a long silence. After a failover, a connection can stay open and never answer. */
  unlessSilent<T>(answer: Promise<T>): Promise<T> {
    const silenceMs = 2 * this.lockTimeoutMs;
    return new Promise((resolve, reject) => {
      const timer = setReplyTimer(this.#clock, silenceMs, () => reject(noAnswerError(silenceMs)));
      answer.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  /** Finds out whether statements can be prepared. A pooler gives its clients process ids of its own. */
  async detectPooler(client: PostgresClient): Promise<void> {
    const { rows } = await client.query('SELECT pg_backend_pid()::text AS pid');
    const isDirect = (rows[0] as { pid: string }).pid === String(Object(client).processID);
    // An application's replacement of `query` may accept only text.
    this.#prepares = isDirect && !Object.hasOwn(client, 'query');
  }

  /** Runs a query as a transaction of its own. It is repeated only if it has certainly rolled back. */
  async run(client: PostgresClient, query: Query): Promise<Result> {
    const [wasPrepared, wasReadCommitted] = [this.#prepares, this.#needsReadCommitted];
    try {
      return await (wasReadCommitted
        ? this.#runReadCommitted(client, query)
        : this.#send(client, query));
    } catch (error) {
      const sqlstate = sqlstateOf(error);
      if (sqlstate === SQLSTATE.serializationFailure && !wasReadCommitted) {
        // Above READ COMMITTED, an upsert fails if another process has just changed its row.
        this.#needsReadCommitted = true;
      } else if (isAboutPreparing(sqlstate) && wasPrepared) {
        // The application has run DISCARD ALL, or a proxy has changed the server's session.
        this.#prepares = false;
        if (wasReadCommitted) await client.query('ROLLBACK');
      } else {
        throw error;
      }
      return this.run(client, query);
    }
  }

  /** The idle timeout frees the rows of a process that is cut off before its commit. */
  async #runReadCommitted(client: PostgresClient, query: Query): Promise<Result> {
    await client.query(`BEGIN ISOLATION LEVEL READ COMMITTED;
      SET LOCAL idle_in_transaction_session_timeout = ${this.lockTimeoutMs}`);
    const result = await this.#send(client, query);
    await client.query('COMMIT');
    return result;
  }

  /** Planning costs a write more than running it. A read is a join, whose plan must not be cached. */
  #send(client: PostgresClient, { text, values, isWrite }: Query): Promise<Result> {
    const name = isWrite && this.#prepares ? this.#nameOf(text) : undefined;
    if (name === undefined) return client.query(text, values);
    return (client as unknown as PreparingClient).query({ name, text }, values);
  }

  /** Returns undefined if the pool has no room for another prepared statement. */
  #nameOf(text: string): string | undefined {
    const { names } = this.#share;
    if (!names.has(text) && names.size < MAX_PREPARED)
      names.set(text, `ds_ratelimit_${sha1(text)}`);
    return names.get(text);
  }
}

function isAboutPreparing(sqlstate: string): boolean {
  return (
    sqlstate === SQLSTATE.undefinedPreparedStatement || sqlstate === DUPLICATE_PREPARED_STATEMENT
  );
}

function shareOf(pool: PostgresPool): PoolShare {
  const shares = sharedByCopies('ratelimit/pools', () => new WeakMap<object, PoolShare>());
  let share = shares.get(pool);
  if (share === undefined) {
    const size = (pool as { options?: { max?: number } }).options?.max ?? DEFAULT_POOL_SIZE;
    const permits = Math.max(1, Math.min(MAX_CONNECTIONS, size - 1));
    share = { connections: new Semaphore(permits), names: new Map() };
    shares.set(pool, share);
  }
  return share;
}
