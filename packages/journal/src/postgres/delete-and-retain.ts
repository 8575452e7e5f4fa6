/**
 * Stream deletion and retention. Records are deleted before the journal's end row is locked, so
 * that appends do not wait for the deletion. It is invisible until the commit.
 */

import { DELETED, DELETED_KEPT_MS, type Retention } from '../journal.ts';
import { categoryOf } from '../validate.ts';
import { lockEnd } from './append.ts';
import { type PostgresClient, unquoted } from './client.ts';

export async function deleteStream(
  client: PostgresClient,
  schema: string,
  stream: string,
): Promise<void> {
  await lockStream(client, stream);
  await lockCheckpoints(client, schema);
  const clear = `DELETE FROM ${schema}.records WHERE stream = $1 AND type <> '${DELETED}'`;
  await client.query(clear, [stream]);
  const { position, recordedAt } = await lockEnd(client, schema);
  const { rows } = await client.query(
    `DELETE FROM ${schema}.streams WHERE stream = $1 RETURNING version`,
    [stream],
  );
  const [deleted] = rows as readonly { readonly version: string }[];
  if (deleted === undefined) return;
  // Deletes the records that were appended before the lock was taken.
  await client.query(clear, [stream]);
  await expireTombstones(client, schema, recordedAt);
  await client.query(
    `INSERT INTO ${schema}.records (position, stream, version, category, type, data, recorded_at)
     VALUES ($1, $2, $3, $4, '${DELETED}', 'null', $5)`,
    [position + 1, stream, Number(deleted.version) + 1, categoryOf(stream) ?? null, recordedAt],
  );
  await client.query(
    `WITH ended AS (UPDATE ${schema}.state SET position = $1, recorded_at = $2)
     SELECT pg_notify('${unquoted(schema)}', '')`,
    [position + 1, recordedAt],
  );
}

/** Removes expired tombstones, as part of a later deletion. */
async function expireTombstones(
  client: PostgresClient,
  schema: string,
  recordedAt: number,
): Promise<void> {
  await client.query(
    `WITH old AS (
       DELETE FROM ${schema}.records AS r
       WHERE type = '${DELETED}' AND recorded_at < $1 AND position <= ALL (
         SELECT f.position FROM ${schema}.followers AS f
         WHERE f.category IS NULL OR f.category = r.category
       ) RETURNING position, category
     ), noted AS (
       INSERT INTO ${schema}.categories AS c (category, forgotten)
       SELECT category, max(position) FROM old WHERE category IS NOT NULL GROUP BY category
       ON CONFLICT (category) DO UPDATE SET forgotten = greatest(c.forgotten, excluded.forgotten)
     )
     UPDATE ${schema}.state SET forgotten = greatest(forgotten, (SELECT max(position) FROM old))`,
    [recordedAt - DELETED_KEPT_MS],
  );
}

/** Blocks checkpoint moves and new consumers until the transaction ends. */
async function lockCheckpoints(client: PostgresClient, schema: string): Promise<void> {
  await client.query(`LOCK TABLE ${schema}.followers IN SHARE MODE`);
}

/** @returns the number of removed records */
export async function retain(
  client: PostgresClient,
  schema: string,
  stream: string,
  { maxRecords, maxBytes, maxAgeMs, fromVersion }: Retention,
): Promise<number> {
  await lockStream(client, stream);
  await lockCheckpoints(client, schema);
  const category = categoryOf(stream) ?? null;
  const { rows } = await client.query(
    `SELECT max(version) AS version, max(position) AS position, count(*) AS count
     FROM (
       SELECT version, position, recorded_at,
         row_number() OVER w AS place, sum(size) OVER w AS total
       FROM ${schema}.records WHERE stream = $1 AND type <> '${DELETED}'
       WINDOW w AS (ORDER BY version DESC)
     ) AS sized
     WHERE place > 1
       AND (place > $2 OR total > $3 OR version < $6
         OR recorded_at < floor(extract(epoch FROM clock_timestamp()) * 1000) - $4::float8)
       AND position <= ALL (
         SELECT position FROM ${schema}.followers WHERE category IS NULL OR category = $5
       )`,
    [
      ...[stream, maxRecords ?? Number.MAX_SAFE_INTEGER, maxBytes ?? Number.MAX_SAFE_INTEGER],
      ...[maxAgeMs ?? Number.MAX_SAFE_INTEGER, category, fromVersion ?? 1],
    ],
  );
  const { version, position, count } = rows[0] as Readonly<
    Record<'version' | 'position' | 'count', string>
  >;
  if (Number(count) === 0) return 0;
  // Keeps the tombstones of earlier streams with this name.
  await client.query(
    `DELETE FROM ${schema}.records WHERE stream = $1 AND version <= $2 AND type <> '${DELETED}'`,
    [stream, version],
  );
  await lockEnd(client, schema);
  await client.query(
    `WITH kept AS (UPDATE ${schema}.streams SET removed = $2 WHERE stream = $1),
     noted AS (
       INSERT INTO ${schema}.categories AS c (category, removed)
       SELECT $4, $3 WHERE $4::text IS NOT NULL
       ON CONFLICT (category) DO UPDATE SET removed = greatest(c.removed, excluded.removed)
     )
     UPDATE ${schema}.state SET removed = greatest(removed, $3)`,
    [stream, version, position, category],
  );
  return Number(count);
}

/** Serializes removals from one stream, which could otherwise deadlock on its rows. */
async function lockStream(client: PostgresClient, stream: string): Promise<void> {
  await client.query("SELECT pg_advisory_xact_lock(hashtext('@ds/journal'), hashtext($1))", [
    stream,
  ]);
}
