/**
 * Export and import of a PostgreSQL journal, with the saga index in its schema. An export reads one
 * snapshot, and an import is one transaction.
 */
import { systemClock } from '@ds/clock';
import { DELETED, type Journal } from '../journal.ts';
import { insertRows, lockEnd, readStreams, stageWrites } from '../postgres/append.ts';
import { AppendPlanner } from '../postgres/append-planner.ts';
import {
  CallerError,
  type PostgresClient,
  type PostgresPool,
  query,
  quoted,
  transact,
  unquoted,
} from '../postgres/client.ts';
import { type Connection, connect, type Database } from '../postgres/connection.ts';
import { Outbox } from '../postgres/outbox.ts';
import { type PreparedRows, prepareRows } from '../postgres/prepared-rows.ts';
import { History } from '../postgres/rollback-detection.ts';
import { inspectTables, openTables } from '../postgres/tables.ts';
import { migratePostgresJournal, openPostgresJournal } from '../postgres.ts';
import {
  atLine,
  type ImportedRecord,
  type Item,
  NOT_EMPTY,
  type State,
  versionOf,
} from './export-format.ts';
import type { StateOptions, Target } from './target.ts';

const TIMEOUT_MS = 30_000;
const MAX_BATCH_ROWS = 1_000;
const MAX_BATCH_LENGTH = 2 ** 21;
const OWN_TABLES = ['state', 'records', 'streams', 'categories', 'followers', 'ds_outbox'];
/** The tables of `@ds/saga` and their columns. */
const SAGA_TABLES: ReadonlyMap<string, readonly string[]> = new Map([
  ['runs', ['id', 'state', 'at_ms', 'owner']],
  ['results', ['id', 'step', 'result']],
]);

type TextRow = Readonly<Record<string, string | null>>;

export function postgresTarget(
  pool: PostgresPool & { end(): Promise<void> },
  name: string,
): Target {
  const schema = quoted(name);
  const database = { pool, clock: systemClock, timeoutMs: TIMEOUT_MS };
  let journal: Journal<PostgresClient> | undefined;
  let snapshot: Connection | undefined;
  return {
    async open(isSnapshot) {
      const tables = await inspectTables(database, schema);
      if (!tables.has_tables) {
        throw new Error(`there is no journal in schema ${name}; name its schema with --schema`);
      }
      if (isSnapshot) {
        if (tables.may_use_outbox) await relayAll(database, schema);
        snapshot = await connect(database, { isWrite: false });
        await snapshot.watch(
          snapshot.client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY'),
        );
      }
      const source = { ...database, pool: snapshot ? poolOf(snapshot.client) : pool };
      journal = await openPostgresJournal({ ...source, schema: name });
      return {
        journal: journal as Journal<never>,
        state: (options) => stateOf(source, schema, options),
      };
    },
    async restore(items) {
      await openTables(database, schema);
      await transact(database, (client) =>
        restore(client, schema, items).catch((error: unknown) => {
          throw new CallerError(error);
        }),
      );
    },
    migrate: () => migratePostgresJournal({ pool, timeoutMs: TIMEOUT_MS, schema: name }),
    async close() {
      await journal?.close();
      snapshot?.release(true);
      await pool.end();
    },
  };
}

/** Moves the committed rows of the outbox to their streams, where an export finds them. */
async function relayAll(database: Database, schema: string): Promise<void> {
  const rows = await query<{ stream: string }>(
    database,
    `SELECT DISTINCT stream FROM ${schema}.ds_outbox`,
  );
  const outbox = new Outbox(database, schema, new History(() => {}), true);
  await outbox.relayPending(rows.map(({ stream }) => stream));
}

/** A pool whose every query runs in the open transaction of `client`. */
function poolOf(client: PostgresClient): PostgresPool {
  const nothing = (): void => {};
  const shared = {
    query: client.query.bind(client),
    release: nothing,
    on: nothing,
    removeListener: nothing,
  };
  return { connect: async () => shared };
}

const TABLES = 'SELECT tablename FROM pg_tables WHERE schemaname = $1 ORDER BY tablename';

async function* stateOf(
  database: Database,
  schema: string,
  { warn }: StateOptions,
): AsyncGenerator<State> {
  async function* rowsOf(select: string): AsyncGenerator<TextRow> {
    await query(database, `DECLARE exported NO SCROLL CURSOR FOR ${select}`);
    for (;;) {
      const rows = await query<TextRow>(database, `FETCH ${MAX_BATCH_ROWS} FROM exported`);
      if (rows.length === 0) break;
      yield* rows;
    }
    await query(database, 'CLOSE exported');
  }
  for await (const row of rowsOf(
    `SELECT NULL AS category, position, removed, forgotten FROM ${schema}.state WHERE removed + forgotten > 0
     UNION ALL SELECT category, NULL, removed, forgotten FROM ${schema}.categories`,
  )) {
    const of =
      row.category === null ? { position: Number(row.position) } : { category: row.category };
    yield { watermarks: { ...of, removed: Number(row.removed), forgotten: Number(row.forgotten) } };
  }
  for await (const row of rowsOf(`SELECT * FROM ${schema}.followers ORDER BY name`)) {
    const category = row.category ?? undefined;
    yield { checkpoint: { consumer: row.name!, position: Number(row.position), category } };
  }
  const tables = await query<{ tablename: string }>(database, TABLES, [unquoted(schema)]);
  const hasSagas = [...SAGA_TABLES.keys()].every((name) =>
    tables.some(({ tablename }) => tablename === name),
  );
  for (const { tablename: table } of tables) {
    const columns = hasSagas ? SAGA_TABLES.get(table) : undefined;
    if (columns !== undefined) {
      const texts = columns.map((column) => `${column}::text`).join();
      for await (const row of rowsOf(`SELECT ${texts} FROM ${schema}.${table}`)) {
        yield { row: { table, values: Object.values(row) } };
      }
    } else if (!OWN_TABLES.includes(table)) {
      warn(`the table ${table} is not exported; copy it with pg_dump`);
    }
  }
}

interface Pending {
  readonly line: number;
  readonly record: ImportedRecord;
  readonly write: PreparedRows;
}

async function restore(
  client: PostgresClient,
  schema: string,
  items: AsyncIterable<Item>,
): Promise<void> {
  const { found } = await lockEnd(client, schema, new History(() => {}));
  if (found.position > 0) throw new Error(NOT_EMPTY);
  // The input may be a slow pipe.
  await client.query('SET LOCAL idle_in_transaction_session_timeout = 0');
  const { rows } = await client.query(TABLES, [unquoted(schema)]);
  const tables = (rows as readonly TextRow[]).map(({ tablename }) => tablename);
  let pending: Pending[] = [];
  let length = 0;
  const flush = async (): Promise<void> => {
    if (pending.length > 0) await insertRecords(client, schema, pending);
    [pending, length] = [[], 0];
  };
  for await (const item of items) {
    const { line } = item;
    if (!('record' in item)) {
      await flush();
      await client.query(...atLine(line, () => statementOf(item, schema, tables)));
      continue;
    }
    const { record } = item;
    // A tombstone takes no part in deduplication.
    const { id: _, ...withoutId } = record;
    const records = [record.type === DELETED ? withoutId : record];
    const write = atLine(line, () => prepareRows({ stream: record.stream, records }));
    pending.push({ line, record, write });
    length += write.rows[0]!.length;
    if (pending.length >= MAX_BATCH_ROWS || length >= MAX_BATCH_LENGTH) await flush();
  }
  await flush();
  // The file may be a backup. In an unknown run of the server, the next append skips positions.
  await client.query(`UPDATE ${schema}.state SET epoch = (epoch - 'lineage') || '{"run": ""}'`);
}

async function insertRecords(
  client: PostgresClient,
  schema: string,
  pending: readonly Pending[],
): Promise<void> {
  const staged = await stageWrites(
    client,
    pending.map(({ write }) => write),
  );
  const streams = await readStreams(client, schema, staged);
  const planner = new AppendPlanner(streams, 0);
  const times: number[] = [];
  const starts: [stream: string, removed: number][] = [];
  const insert = async (): Promise<void> => {
    const end = `UPDATE ${schema}.state SET position = ${planner.position}, recorded_at = ${times.at(-1)}`;
    if (planner.rows.length > 0) await insertRows(client, schema, staged, planner, times, end);
    await client.query(
      `UPDATE ${schema}.streams AS s SET removed = u.removed
       FROM unnest($1::text[], $2::bigint[]) AS u (stream, removed) WHERE s.stream = u.stream`,
      [starts.map(([stream]) => stream), starts.map(([, removed]) => removed)],
    );
    for (const list of [planner.rows, times, starts]) list.length = 0;
  };
  for (const { line, record, write } of pending) {
    const { stream, position } = record;
    const current = streams.get(stream)?.version ?? 0;
    const version = atLine(line, () => versionOf(record, current));
    if (record.type === DELETED) {
      if (current > 0) {
        await insert();
        await client.query(
          `WITH gone AS (DELETE FROM ${schema}.streams WHERE stream = $1)
           DELETE FROM ${schema}.records WHERE stream = $1 AND type <> '${DELETED}'`,
          [stream],
        );
        streams.delete(stream);
      }
      const { category, rows } = write;
      planner.rows.push({ row: rows[0]!, stream, category, position, version });
      planner.position = position;
    } else {
      if (current === 0 && version > 1) {
        streams.set(stream, { first: position, position, version: version - 1, ids: new Map() });
        starts.push([stream, version - 1]);
      }
      planner.position = position - 1;
      if (planner.append([write]).added === 0) continue;
    }
    times.push(record.recordedAt);
  }
  await insert();
}

function statementOf(
  state: State,
  schema: string,
  tables: readonly unknown[],
): [text: string, values: unknown[]] {
  if ('checkpoint' in state) {
    const { consumer, position, category = null } = state.checkpoint;
    return [`INSERT INTO ${schema}.followers VALUES ($1, $2, $3)`, [consumer, position, category]];
  }
  if ('watermarks' in state) {
    const { category, position = 0, removed, forgotten } = state.watermarks;
    const text =
      category === undefined
        ? `UPDATE ${schema}.state SET position = greatest(position, $1), removed = $2, forgotten = $3`
        : `INSERT INTO ${schema}.categories VALUES ($1, $2, $3)`;
    return [text, [category ?? position, removed, forgotten]];
  }
  if ('entry' in state) {
    throw new Error(
      'the file has keys of an embedded store (a saga index, read models or your own data), which PostgreSQL cannot hold; import it into a directory, or pass --journal-only to import without them',
    );
  }
  const { table, values } = state.row;
  const columns = SAGA_TABLES.get(table);
  if (columns === undefined) throw new RangeError(`unknown table '${table}'`);
  if (!tables.includes(table)) {
    throw new Error(
      `the saga tables are missing; run \`ds-saga migrate URL --schema ${unquoted(schema)}\` first`,
    );
  }
  const places = columns.map((_, at) => `$${at + 1}`).join();
  return [`INSERT INTO ${schema}.${table} (${columns.join()}) VALUES (${places})`, [...values]];
}
