/** A `Kv` in a schema of a PostgreSQL database. Any number of processes may share it. */
import { systemClock } from '@ds/clock';
import {
  checkOptions,
  integer,
  number,
  required,
  Shutdown,
  type ShutdownOptions,
} from '@ds/internal';
import { anyPool, ignoreIdleErrors, schemaName } from '@ds/internal/postgres';
import type { PageRequest, ReadCall } from '../backend.ts';
import { successor } from '../bytes.ts';
import { createKv } from '../create-kv.ts';
import { abortedClose, KvError } from '../errors.ts';
import type { Entry, Kv } from '../kv.ts';
import { type Database, failed, type PostgresPool, withSession } from './database.ts';
import { readHealth } from './health.ts';
import { entryOf, Reader } from './reader.ts';
import { advanceBookmark, checkBookmark, copyBookmark } from './state.ts';
import { openTables, type Server, verifyStandbys } from './tables.ts';
import { Watchers } from './watch.ts';
import { Writer } from './writer.ts';

/** Options of {@link openPostgresKv}. */
export interface PostgresKvOptions {
  /**
   * A `pg` Pool that connects to the primary. It stays open when the store closes. One connection
   * is enough, but reads then wait for writes.
   */
  readonly pool: PostgresPool;
  /**
   * The schema of the tables, which are created if missing. It names the store: all calls with the
   * same schema share their keys. Lowercase letters, digits and `_`.
   */
  readonly schema: string;
  /**
   * The longest duration of a call, including the waits for a connection, the lock and a standby.
   * @default 10_000
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How often watchers look for writes by other processes.
   * @default 100
   */
  readonly pollIntervalMs?: number | undefined;
  /**
   * For how many later writes a delete is remembered. A watcher further behind gets `reset`.
   * @default 100_000
   */
  readonly retainedRevisions?: number | undefined;
}

/** What the store found at open. */
export interface PostgresKvStatus {
  /** The schema that holds the tables. */
  readonly schema: string;
  /** 'asynchronous' means that a failover can lose acknowledged writes. */
  readonly replication: 'none' | 'asynchronous' | 'synchronous';
}

/** A store in one PostgreSQL schema. */
export interface PostgresKv extends Kv {
  /** Returns the schema, and the replication found at open. */
  status(): PostgresKvStatus;
  /** Like `close()`, until `signal` aborts. It then rejects if writes are `unconfirmed`. */
  close(options: ShutdownOptions | undefined): Promise<void>;
  /** Waits for the writes in flight, each until its timeout, and ends all watches. */
  close(): Promise<void>;
}

const FIELDS = {
  pool: required<PostgresPool>(anyPool),
  schema: required(schemaName),
  timeoutMs: number(1, 2 ** 31 - 1),
  pollIntervalMs: number(1, 2 ** 31 - 1),
  retainedRevisions: integer(1),
};

/**
 * Opens or creates the store. It offers `ack: 'quorum'` if the server has synchronous standbys.
 *
 * @throws {KvError} `KV_REJECTED` for a standby, missing privileges or functions, or foreign
 *   tables; `KV_UNAVAILABLE` if the server or its synchronous standbys do not answer
 * @example
 * ```ts
 * const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
 * await using kv = await openPostgresKv({ pool, schema: 'shop' });
 * ```
 */
export async function openPostgresKv(options: PostgresKvOptions): Promise<PostgresKv> {
  const given = checkOptions('openPostgresKv', options, FIELDS);
  const { pool, schema, timeoutMs = 10_000 } = given;
  const shutdown = new Shutdown({ clock: systemClock, error: abortedClose });
  const database = {
    pool,
    clock: systemClock,
    schema: `"${schema}"`,
    timeoutMs,
    givenUp: shutdown.givenUp,
  };
  ignoreIdleErrors(pool);
  const server = await prepare(database);
  const isSynchronous = server.hasStandbyNames && server.mayWrite;
  const reader = new Reader(database, server.nonce);
  const watchers = new Watchers(reader, given.pollIntervalMs ?? 100);
  const writer = new Writer(database, {
    isSynchronous,
    retainedRevisions: given.retainedRevisions ?? 100_000,
    onCommit: () => watchers.wake(),
  });
  const range = async (
    page: PageRequest,
    call: ReadCall,
  ): Promise<{ entries: Entry[]; more: boolean }> => {
    const seen = copyBookmark(call.bookmark);
    const { state, rows, more } = await reader.range(page, call);
    checkBookmark(seen, state);
    advanceBookmark(call.bookmark, state);
    return { entries: rows.map(entryOf), more };
  };
  const kv = createKv({
    namespace: schema,
    guarantees: {
      reads: ['linearizable'],
      causalReads: true,
      consistentPrefix: true,
      acks: isSynchronous ? ['quorum', 'one'] : ['one'],
      atomic: 'store',
      conflicts: 'none',
      conditions: true,
      watch: true,
      // An entry of a B-tree index has at most 2,704 bytes.
      maxKeyBytes: 2_048,
      maxBatchBytes: 4 * 2 ** 20,
      maxBatchWrites: 1_000,
      ...(server.hasStandbys && !server.hasStandbyNames && { lossyFailover: true }),
    },
    async get(key, call) {
      const page = { gte: key, lt: successor(key), limit: 1, reverse: false };
      return (await range(page, call)).entries[0];
    },
    range,
    write: (writes, call) => shutdown.track(writer.write(writes, call)),
    watch: (prefix, signal) => watchers.watch(prefix, signal),
    health: (signal) => readHealth(database, server.hasStandbyNames, signal),
    async close() {
      watchers.close();
      await shutdown.waitUnlessAborted(writer.idle());
    },
  });
  const unsynchronized = server.hasStandbys ? 'asynchronous' : 'none';
  const replication = server.hasStandbyNames ? 'synchronous' : unsynchronized;
  const closeKv = kv.close;
  const close = (until: ShutdownOptions = {}): Promise<void> => shutdown.close(until, closeKv);
  return Object.assign(kv, { close, status: (): PostgresKvStatus => ({ schema, replication }) });
}

async function prepare(database: Database): Promise<Server> {
  try {
    return await withSession(database, { isWrite: true }, async (session) => {
      const server = await openTables(session, database);
      if (server.hasStandbyNames && server.mayWrite) await verifyStandbys(session, database);
      return server;
    });
  } catch (cause) {
    const error = failed(cause);
    if (error.code !== 'KV_UNCERTAIN') throw error;
    const message =
      'PostgreSQL did not confirm a commit while the store was opening; check its synchronous standbys, and open again';
    throw new KvError('KV_UNAVAILABLE', message, { cause: error.cause });
  }
}
