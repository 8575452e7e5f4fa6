/** Creates and verifies the tables of a store. docs/postgres.md describes them. */
import { IS_STANDBY, SERVER_RUN, SQLSTATE, sqlstateOf } from '@ds/internal/postgres';
import { KvError } from '../errors.ts';
import { type Database, HAS_STANDBY_NAMES, NONCE, type Session } from './database.ts';
import { HAS_STANDBYS } from './health.ts';

const FORMAT = 1;
const KIND = '@ds/kv';

/** The server's configuration, and what the catalog says about the schema. */
export interface Server {
  readonly isStandby: boolean;
  readonly hasStandbyNames: boolean;
  /** Connected replication clients of any kind. Every role can count them. */
  readonly standbys: number;
  /** Whether a physical standby is connected or has a slot. */
  readonly hasStandbys: boolean;
  readonly hasSchema: boolean;
  /** How many of the store's four table names are taken. */
  readonly tables: number;
  readonly isStore: boolean;
  readonly mayWrite: boolean;
  /** Random. */
  readonly nonce: string;
}

/** Also calls every function that writes need, so that a server without one is rejected at open. */
const INSPECT = `
  SELECT json_build_object(
    'isStandby', ${IS_STANDBY}, 'run', ${SERVER_RUN}, 'nonce', ${NONCE},
    'hasStandbyNames', ${HAS_STANDBY_NAMES},
    'standbys', (SELECT count(*) FROM pg_stat_replication),
    'hasStandbys', ${HAS_STANDBYS},
    'hasSchema', n.oid IS NOT NULL,
    'tables', (SELECT count(*) FROM pg_class WHERE relnamespace = n.oid
      AND relname IN ('store', 'state', 'entries', 'tombstones')),
    'isStore', EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = 'kv_format'),
    'mayWrite', coalesce(has_table_privilege(c.oid, 'SELECT')
      AND current_setting('transaction_read_only') = 'off' AND has_table_privilege(
        (SELECT oid FROM pg_class WHERE relnamespace = n.oid AND relname = 'state'), 'UPDATE'), false)
  )::text AS result
  FROM (SELECT 1) AS one
  LEFT JOIN pg_namespace n ON '"' || n.nspname || '"' = $1
  LEFT JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = 'store'`;

/** Runs no DDL and takes no lock if the tables exist. */
export async function openTables(session: Session, database: Database): Promise<Server> {
  const { schema } = database;
  let server = await session.json<Server>(INSPECT, [schema]);
  if (server.isStandby) {
    const message = 'the server is a standby, whose reads may be stale; connect to the primary';
    throw new KvError('KV_REJECTED', message);
  }
  if (server.hasStandbyNames && server.standbys === 0) {
    const message =
      'synchronous_standby_names is set, but no standby is connected; start one, or clear the setting';
    throw new KvError('KV_UNAVAILABLE', message);
  }
  if (server.tables === 0) {
    await createTables(session, database);
    server = await session.json<Server>(INSPECT, [schema]);
  }
  if (!server.isStore) {
    const message = `schema ${schema} holds tables that are not those of a ${KIND} store; choose another schema`;
    throw new KvError('KV_REJECTED', message);
  }
  const format = await session.read<number>(
    `SELECT kv_format::text AS result FROM ${schema}.store`,
    database.timeoutMs,
  );
  if (format !== FORMAT) {
    const message = `the store in schema ${schema} has format ${format}, but this version reads format ${FORMAT}; upgrade ${KIND}`;
    throw new KvError('KV_REJECTED', message);
  }
  if (server.tables < 4) {
    const message = `a table of the store in schema ${schema} is missing; restore it from a backup`;
    throw new KvError('KV_CORRUPT', message);
  }
  return server;
}

/**
 * Makes a test commit to prove that the synchronous standbys acknowledge writes. Reading their
 * `sync_state` is no alternative, because that needs the role `pg_read_all_stats`. The commit
 * updates another row than the one that writers lock, because it keeps its locks while it waits.
 */
export async function verifyStandbys(session: Session, database: Database): Promise<void> {
  await session.begin(database.timeoutMs);
  await session.run(`UPDATE ${database.schema}.store SET kv_format = kv_format`);
  await session.waitFor('on');
  await session.commit(true);
}

async function createTables(session: Session, { schema, timeoutMs }: Database): Promise<void> {
  await session.begin(timeoutMs);
  // Concurrent creation can conflict, even with IF NOT EXISTS.
  await session.run(`SELECT pg_advisory_xact_lock(hashtext('${KIND}'), hashtext($1))`, [schema]);
  const { hasSchema, tables } = await session.json<Server>(INSPECT, [schema]);
  try {
    // Even with IF NOT EXISTS, this needs the CREATE privilege on the database.
    if (!hasSchema) await session.run(`CREATE SCHEMA IF NOT EXISTS ${schema}`);
    if (tables === 0) await session.run(statements(schema));
  } catch (cause) {
    if (sqlstateOf(cause) !== SQLSTATE.insufficientPrivilege) throw cause;
    const message = `this role may not create the tables in schema ${schema}; open the store once as a role that may`;
    throw new KvError('KV_REJECTED', message, { cause });
  }
  await session.commit(false);
}

function statements(schema: string): string {
  return `
    CREATE TABLE ${schema}.store (kv_format int PRIMARY KEY);
    INSERT INTO ${schema}.store VALUES (${FORMAT});
    CREATE TABLE ${schema}.state (
      id text PRIMARY KEY,
      timeline bigint NOT NULL DEFAULT 0,
      revision bigint NOT NULL DEFAULT 0,
      compacted bigint NOT NULL DEFAULT 0,
      history jsonb NOT NULL DEFAULT '{}'
    ) WITH (fillfactor = 10);
    INSERT INTO ${schema}.state VALUES (${NONCE});
    CREATE TABLE ${schema}.entries (
      key bytea PRIMARY KEY,
      value bytea NOT NULL,
      version text NOT NULL,
      revision bigint NOT NULL
    );
    CREATE INDEX ON ${schema}.entries (revision, key);
    CREATE TABLE ${schema}.tombstones (key bytea PRIMARY KEY, revision bigint NOT NULL);
    CREATE INDEX ON ${schema}.tombstones (revision, key);`;
}
