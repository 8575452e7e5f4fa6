/**
 * Runs statements in a transaction that the caller has begun and will end, with `pg`, Drizzle,
 * Kysely, Knex or Prisma. Each is recognized by its methods, so none is a dependency. Their errors
 * pass through, so that the caller's own retries recognize them.
 *
 * The caller may continue before a call has finished, as when another promise of a `Promise.all`
 * rejects. `pg` and Drizzle would then run the call's next statement after a rollback to a savepoint,
 * on its own, or in the next transaction of the connection. There are two defences:
 *
 * 1. A single write is submitted before its call returns, so it has the same place among the
 *    caller's statements as one of their own. The statement before it assigns a transaction id.
 *    Outside a transaction that id is gone again, and the write does nothing.
 * 2. A call that needs several round trips starts by reading the id, and writes only under it.
 */
import { appendAll } from './append.ts';
import { type PostgresClient, unquoted } from './client.ts';
import type { PreparedRows } from './prepared-rows.ts';
import { History } from './rollback-detection.ts';

const ASSIGN_XID = 'SELECT txid_current()::text AS xid';
const HAS_XID = 'txid_current_if_assigned() IS NOT NULL';

/** Returns the rows of a statement that uses `$1`, `$2` and so on once each, in order. */
type Query = (text: string, values: string[]) => Promise<readonly object[]>;

/** Runs a statement that writes only where `guard` holds, which it does inside the transaction. */
export type GuardedWrite = (
  statement: (guard: string) => string,
  values: string[],
) => Promise<readonly object[]>;

interface Adapter {
  readonly query: Query;
  /**
   * Runs `ASSIGN_XID` and then the statement, with nothing in between. Defined only for a database
   * library that has its own way to run two statements together.
   */
  readonly queryWithXid?: Query;
  /** Set if the transaction is that of a `pg` client. */
  readonly client?: PostgresClient;
}

export interface CallerTransaction extends Adapter {
  /** Its `txid_current()`, which is that of the top level also within a savepoint. */
  readonly xid: string;
  readonly write: GuardedWrite;
}

/** Drivers return either the rows or an object with them. */
type Result = Promise<readonly object[] | { readonly rows: readonly object[] }>;

/** The members that are used of each library's transaction. */
interface Members {
  readonly query?: unknown;
  /** Prisma. Only the client outside a transaction has `$connect`. */
  $queryRawUnsafe?(text: string, ...values: string[]): Result;
  readonly $connect?: unknown;
  /** Kysely and Knex. */
  readonly isTransaction?: boolean;
  executeQuery?(compiled: object): Result;
  getExecutor?(): KyselyProvider & { withConnectionProvider(provider: KyselyProvider): Members };
  raw?(text: string, values: string[]): Result;
  /** Drizzle. Only a transaction has `rollback`. */
  readonly _?: { readonly session?: { prepareQuery?(query: object): { execute(): Result } } };
  readonly rollback?: unknown;
}

/** The calls in progress for one transaction. */
interface Turns {
  readonly transaction: Promise<CallerTransaction>;
  last: Promise<unknown>;
}

interface KyselyProvider {
  provideConnection<T>(use: (connection: Members) => Promise<T>): Promise<T>;
}

const inProgress = new WeakMap<object, Turns>();
const kyselyXids = new WeakMap<object, string>();

/** Defence 1. */
export function immediateWrite(given: object): GuardedWrite {
  const { query, queryWithXid } = adapt(given);
  return async (statement, values) => {
    const text = statement(HAS_XID);
    if (queryWithXid) return queryWithXid(text, values);
    const [, rows] = await Promise.all([query(ASSIGN_XID, []), query(text, values)]);
    return rows;
  };
}

/** Defence 2. Concurrent calls for one transaction take turns, which keeps their order. */
export async function inCallerTransaction(
  given: object,
  use: (transaction: CallerTransaction) => Promise<void>,
): Promise<void> {
  // The id is requested synchronously, ahead of any statement that the caller sends afterwards.
  const turns = inProgress.get(given) ?? { transaction: identify(given), last: Promise.resolve() };
  const used = turns.last.then(async () => use(await turns.transaction));
  // The caller receives the error.
  const ended = used.catch(() => {});
  turns.last = ended;
  inProgress.set(given, turns);
  try {
    await used;
  } finally {
    if (turns.last === ended) inProgress.delete(given);
  }
}

async function identify(given: object): Promise<CallerTransaction> {
  const adapter = adapt(given);
  const xid = await xidOf(adapter.query);
  const guard = `txid_current() = ${BigInt(xid)}`;
  return { ...adapter, xid, write: (statement, values) => adapter.query(statement(guard), values) };
}

async function xidOf(query: Query): Promise<string> {
  const [row] = await query(ASSIGN_XID, []);
  return (row as { xid: string }).xid;
}

function adapt(given: Members): Adapter {
  if (typeof given.$queryRawUnsafe === 'function') {
    if (given.$connect !== undefined) throw notOpen('pass the tx of prisma.$transaction');
    return { query: (text, values) => rowsOf(given.$queryRawUnsafe!(text, ...values)) };
  }
  if (typeof given.executeQuery === 'function') {
    if (!given.isTransaction) throw notOpen('pass the trx of db.transaction().execute');
    return adaptKysely(given);
  }
  if (typeof given.raw === 'function' && typeof given === 'function') {
    const knex: Members = given;
    if (!knex.isTransaction) throw notOpen('pass the trx of knex.transaction');
    return { query: (text, values) => rowsOf(knex.raw!(text.replace(/\$\d+/g, '?'), values)) };
  }
  const session = given._?.session;
  if (typeof session?.prepareQuery === 'function') {
    if (given.rollback === undefined) throw notOpen('pass the tx of db.transaction');
    return { query: (sql, params) => rowsOf(session.prepareQuery!({ sql, params }).execute()) };
  }
  if (typeof given.query === 'function') {
    const client = given as PostgresClient;
    return { client, query: (text, values) => rowsOf(client.query(text, values)) };
  }
  throw new TypeError(
    'transaction must be a pg client in a transaction, or a transaction of Drizzle, Kysely, Knex or Prisma',
  );
}

/**
 * Kysely has its own queue of statements, and in older versions a rollback overtakes that queue. A
 * queued write could then run after its transaction has ended. Each write therefore checks that the
 * connection still has the same transaction id as at the first write.
 */
function adaptKysely(transaction: Members): Adapter {
  const queryOn =
    (target: Members): Query =>
    (text, values) =>
      rowsOf(target.executeQuery!(kyselyQuery(text, values)));
  const executor = transaction.getExecutor!();
  const withXid: KyselyProvider = {
    provideConnection: (use) =>
      executor.provideConnection(async (connection) => {
        const xid = await xidOf(queryOn(connection));
        if ((kyselyXids.get(transaction) ?? xid) !== xid) throw hasEnded();
        kyselyXids.set(transaction, xid);
        return use(connection);
      }),
  };
  // Send the write through the transaction's `executeQuery`, the only method that rejects once the
  // transaction has ended. By then, the connection may be serving another transaction.
  const queryWithXid = queryOn(executor.withConnectionProvider(withXid));
  return { query: queryOn(transaction), queryWithXid };
}

/** What Kysely's `CompiledQuery.raw` returns. */
function kyselyQuery(sql: string, parameters: string[]): object {
  const query = { kind: 'RawNode', sqlFragments: [sql], parameters: [] };
  return { sql, parameters, query, queryId: { queryId: 'ds-journal' } };
}

/** Knex and Prisma start a statement when its `then` is called, which `await` would postpone. */
function rowsOf(pending: Result): Promise<readonly object[]> {
  return pending.then((result) => ('rows' in result ? result.rows : result));
}

function notOpen(remedy: string): TypeError {
  return new TypeError(`the client has no open transaction; ${remedy}`);
}

/** The error for a statement that ran outside the transaction in which its call began. */
export function hasEnded(): TypeError {
  return notOpen(
    'take one client from the pool, run BEGIN first, and await the call before the transaction ends',
  );
}

/**
 * Appends in the caller's transaction directly: for writes that the outbox cannot hold, such as a
 * topic's messages, or for a schema that has no outbox table yet. This locks the row with the
 * journal's last position, and so blocks all other appends. The lock lasts until the transaction
 * ends, or until the server ends the session for being idle.
 */
export async function appendWithoutOutbox(
  { client, query, xid }: CallerTransaction,
  schema: string,
  history: History,
  writes: readonly PreparedRows[],
  fitsOutbox: boolean,
): Promise<void> {
  if (client === undefined) {
    throw new TypeError(
      !fitsOutbox
        ? 'a transaction of Drizzle, Kysely, Knex or Prisma can only add jobs; pass a pg client, or add a job that publishes the messages'
        : `this transaction requires the table ${schema}.ds_outbox, which is missing or not granted to this role; run \`ds-journal migrate URL --schema ${unquoted(schema)}\` as its owner`,
    );
  }
  // Check that the caller's transaction is still the open one. If it ends after this check, the
  // records that the append has sent to the server are discarded with it.
  if ((await xidOf(query)) !== xid) throw hasEnded();
  // The caller's transaction sees its own uncommitted appends. Use a throwaway `History`, so that
  // the journal does not remember their positions as committed: it would take a rollback for data
  // loss.
  const uncommitted = new History(() => {});
  uncommitted.seen = history.seen;
  const { results } = await appendAll(client, schema, uncommitted, [writes]);
  uncommitted.assertIntact();
  const [result] = results;
  if ('refused' in result!) throw result.refused;
}
