/**
 * The tables of a journal, in a dedicated schema:
 *
 * - `state`: one row with the last position. An append locks it until the commit, so positions are
 *   assigned in the order in which they become visible.
 * - `records`: the records. Users may query it: `SELECT stream, data->>'total' FROM
 *   journal.records`. `size` is the uncompressed size of data and metadata.
 * - `streams`: each stream's version and retention watermark.
 * - `categories`: each category's watermarks for retention and tombstone expiry. Those of the
 *   entire journal are in `state`.
 * - `followers`: consumer checkpoints.
 */
import { JournalError } from '../errors.ts';
import { DELETED } from '../journal.ts';
import { type PostgresClient, type PostgresPool, transact } from './client.ts';

const FORMAT = 3;

export async function createTables(pool: PostgresPool, schema: string): Promise<void> {
  await transact(pool, async (client: PostgresClient) => {
    // Concurrent creation can conflict, even with IF NOT EXISTS.
    await client.query("SELECT pg_advisory_xact_lock(hashtext('@ds/journal'), hashtext($1))", [
      schema,
    ]);
    const { rows } = await client.query('SELECT to_regclass($1) AS state', [`${schema}.state`]);
    if ((rows[0] as { state: unknown }).state === null) await client.query(statements(schema));
    const state = await client.query(`SELECT format FROM ${schema}.state`);
    const { format } = state.rows[0] as { format: number };
    if (format === FORMAT) return;
    const message = `the journal in schema ${schema} has format ${format}, but this version reads format ${FORMAT}`;
    throw new JournalError('JOURNAL_CORRUPT', message);
  });
}

function statements(schema: string): string {
  return `
    CREATE SCHEMA IF NOT EXISTS ${schema};
    CREATE TABLE ${schema}.state (
      format int NOT NULL,
      position bigint NOT NULL,
      recorded_at bigint NOT NULL,
      removed bigint NOT NULL,
      forgotten bigint NOT NULL
    ) WITH (fillfactor = 10);
    INSERT INTO ${schema}.state VALUES (${FORMAT}, 0, 0, 0, 0);
    CREATE TABLE ${schema}.records (
      position bigint PRIMARY KEY,
      stream text COLLATE "C" NOT NULL,
      version bigint NOT NULL,
      category text COLLATE "C",
      type text NOT NULL,
      data json,
      bytes bytea,
      metadata json,
      id text COLLATE "C",
      recorded_at bigint NOT NULL,
      size bigint GENERATED ALWAYS AS (
        coalesce(octet_length(data::text), octet_length(bytes)) +
        coalesce(octet_length(metadata::text), 0)
      ) STORED
    );
    CREATE UNIQUE INDEX ON ${schema}.records (stream, version) WHERE type <> '${DELETED}';
    CREATE INDEX ON ${schema}.records (category, position) WHERE category IS NOT NULL;
    CREATE UNIQUE INDEX ON ${schema}.records (stream, id) WHERE id IS NOT NULL;
    CREATE INDEX ON ${schema}.records (recorded_at) WHERE type = '${DELETED}';
    CREATE TABLE ${schema}.streams (
      stream text COLLATE "C" PRIMARY KEY,
      first bigint NOT NULL,
      version bigint NOT NULL,
      position bigint NOT NULL,
      removed bigint NOT NULL DEFAULT 0
    );
    CREATE TABLE ${schema}.categories (
      category text COLLATE "C" PRIMARY KEY,
      removed bigint NOT NULL DEFAULT 0,
      forgotten bigint NOT NULL DEFAULT 0
    );
    CREATE TABLE ${schema}.followers (
      name text COLLATE "C" PRIMARY KEY,
      position bigint NOT NULL,
      category text COLLATE "C"
    );`;
}
