/**
 * Runs statements in a transaction that the caller has begun and will end, with `pg`, Drizzle,
 * Kysely, Knex or Prisma. Each is recognized by its methods, so none is a dependency. Their errors
 * pass through, so that the caller's own retries recognize them.
 */
import { sqlstateOf } from '@ds/internal/postgres';
import { appendAll } from './append.ts';
import { type PostgresClient, unquoted } from './client.ts';
import { History } from './history.ts';
import type { PreparedRows } from './prepared-rows.ts';

export interface CallerTransaction {
  /** Returns the rows of a statement that uses `$1`, `$2` and so on once each, in order. */
  query(text: string, values: string[]): Promise<readonly object[]>;
  /** Set if the transaction is that of a `pg` client. */
  readonly client?: PostgresClient;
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
  raw?(text: string, values: string[]): Result;
  /** Drizzle. Only a transaction has `rollback`. */
  readonly _?: { readonly session?: { prepareQuery?(query: object): { execute(): Result } } };
  readonly rollback?: unknown;
}

const NO_ACTIVE_TRANSACTION = '25P01';

/** The end of the latest call in each transaction. */
const latest = new WeakMap<object, Promise<unknown>>();

/** Concurrent calls for one transaction take turns, which keeps their order. */
export function inCallerTransaction(
  given: object,
  use: (transaction: CallerTransaction) => Promise<void>,
): Promise<void> {
  const turn = latest.get(given) ?? Promise.resolve();
  const used = turn.then(async () => use(await adapt(given)));
  // The caller receives the error.
  latest.set(
    given,
    used.catch(() => {}),
  );
  return used;
}

async function adapt(given: Members): Promise<CallerTransaction> {
  if (typeof given.$queryRawUnsafe === 'function') {
    if (given.$connect !== undefined) throw notOpen('pass the tx of prisma.$transaction');
    return { query: (text, values) => rowsOf(given.$queryRawUnsafe!(text, ...values)) };
  }
  if (typeof given.executeQuery === 'function') {
    if (!given.isTransaction) throw notOpen('pass the trx of db.transaction().execute');
    return { query: (text, values) => rowsOf(given.executeQuery!(kyselyQuery(text, values))) };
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
  if (typeof given.query === 'function') return adaptClient(given as PostgresClient);
  throw new TypeError(
    'transaction must be a pg client in a transaction, or a transaction of Drizzle, Kysely, Knex or Prisma',
  );
}

async function adaptClient(client: PostgresClient): Promise<CallerTransaction> {
  // A savepoint fails outside a transaction, where the statements would commit on their own.
  await client
    .query('SAVEPOINT journal_append; RELEASE SAVEPOINT journal_append')
    .catch((cause) => {
      if (sqlstateOf(cause) !== NO_ACTIVE_TRANSACTION) throw cause;
      throw notOpen('take one client from the pool and run BEGIN first', { cause });
    });
  return { client, query: (text, values) => rowsOf(client.query(text, values)) };
}

/** What Kysely's `CompiledQuery.raw` returns. */
function kyselyQuery(sql: string, parameters: string[]): object {
  const query = { kind: 'RawNode', sqlFragments: [sql], parameters: [] };
  return { sql, parameters, query, queryId: { queryId: 'ds-journal' } };
}

async function rowsOf(pending: Result): Promise<readonly object[]> {
  const result = await pending;
  return 'rows' in result ? result.rows : result;
}

function notOpen(remedy: string, options?: ErrorOptions): TypeError {
  return new TypeError(`the client has no open transaction; ${remedy}`, options);
}

/**
 * Appends directly, for tables that have no outbox yet. The journal's end stays locked until the
 * transaction ends, or until the server ends the session for being idle.
 */
export async function appendWithoutOutbox(
  { client }: CallerTransaction,
  schema: string,
  history: History,
  writes: readonly PreparedRows[],
): Promise<void> {
  if (client === undefined) {
    throw new TypeError(
      `this transaction requires the table ${schema}.ds_outbox, which is missing or not granted to this role; run \`ds-journal migrate URL --schema ${unquoted(schema)}\` as its owner`,
    );
  }
  // The transaction sees its own earlier appends, which the handle must not take for committed.
  const uncommitted = new History(() => {});
  uncommitted.seen = history.seen;
  const { results } = await appendAll(client, schema, uncommitted, [writes]);
  uncommitted.assertIntact();
  const [result] = results;
  if ('refused' in result!) throw result.refused;
}
