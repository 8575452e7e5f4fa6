/**
 * Appends records within an open transaction.
 *
 * The row that holds the journal's last position is locked last, and until the commit. Positions
 * therefore become visible in order across all processes, and no writer waits for another's `with`.
 * Commits are serialized, so waiting appends share the next one.
 */
import type { Appended } from '../journal.ts';
import { AppendPlanner, type RecordLocation, type StreamState } from './append-planner.ts';
import { type PostgresClient, unquoted } from './client.ts';
import { payloadFor } from './notifications.ts';
import type { PreparedRows } from './prepared-rows.ts';

/** The last position and timestamp of the journal. */
interface End {
  readonly position: number;
  readonly recordedAt: number;
}

/**
 * The server ends a session that holds the lock and stays idle for this long. Otherwise a writer
 * that is cut off would block all others until TCP notices.
 */
const MAX_IDLE_WITH_LOCK = '15s';

export async function lockEnd(client: PostgresClient, schema: string): Promise<End> {
  // The outer query reads the time after the lock has been granted.
  const { rows } = await client.query(
    `SELECT position, recorded_at,
       floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint AS now,
       set_config('idle_in_transaction_session_timeout', '${MAX_IDLE_WITH_LOCK}', true)
     FROM (SELECT position, recorded_at FROM ${schema}.state FOR UPDATE) AS locked`,
  );
  const end = rows[0] as { position: string; recorded_at: string; now: string };
  return {
    position: Number(end.position),
    recordedAt: Math.max(Number(end.recorded_at), Number(end.now)),
  };
}

/** Loads the state of the streams that the writes affect. */
export async function readStreams(
  client: PostgresClient,
  schema: string,
  writes: readonly PreparedRows[],
): Promise<Map<string, StreamState>> {
  const names = [...new Set(writes.map(({ stream }) => stream))];
  const { rows } = await client.query(
    `SELECT stream, first, version, position FROM ${schema}.streams WHERE stream = ANY($1::text[])`,
    [names],
  );
  const streams = new Map<string, StreamState>();
  for (const row of rows as readonly Record<
    'stream' | 'first' | 'version' | 'position',
    string
  >[]) {
    const { stream, first, version, position } = row;
    const place = { version: Number(version), position: Number(position) };
    streams.set(stream, { ...place, first: Number(first), ids: new Map() });
  }
  const ids = writes.flatMap(({ stream, rows: given }) =>
    given.flatMap(({ id }) => (id !== undefined && streams.has(stream) ? [[stream, id]] : [])),
  );
  if (ids.length === 0) return streams;
  const known = await client.query(
    `SELECT stream, id, position, version FROM ${schema}.records
     WHERE id IS NOT NULL AND (stream, id) IN (SELECT * FROM unnest($1::text[], $2::text[]))`,
    [ids.map(([stream]) => stream), ids.map(([, id]) => id)],
  );
  for (const row of known.rows as readonly ({ stream: string; id: string } & RecordLocation)[]) {
    const place = { position: Number(row.position), version: Number(row.version) };
    streams.get(row.stream)!.ids.set(row.id, place);
  }
  return streams;
}

/** Evaluates each append independently, and returns its result or its error. */
export async function appendAll(
  client: PostgresClient,
  schema: string,
  appends: readonly (readonly PreparedRows[])[],
): Promise<(Appended | { readonly refused: unknown })[]> {
  const { position, recordedAt } = await lockEnd(client, schema);
  const streams = await readStreams(client, schema, appends.flat());
  const planner = new AppendPlanner(streams, position);
  const results = appends.map((writes) => {
    try {
      return planner.append(writes);
    } catch (refused) {
      return { refused };
    }
  });
  if (planner.rows.length > 0) {
    await insertRows(
      client,
      schema,
      planner,
      planner.rows.map(() => recordedAt),
    );
  }
  return results;
}

/** @param times the timestamp of each row */
export async function insertRows(
  client: PostgresClient,
  schema: string,
  { rows, streams, position }: AppendPlanner,
  times: readonly number[],
): Promise<void> {
  // An imported tombstone has no stream.
  const changed = [...new Set(rows.map(({ stream }) => stream))].filter((name) =>
    streams.has(name),
  );
  const states = changed.map((stream) => streams.get(stream)!);
  const column = <Name extends keyof (typeof rows)[0]>(name: Name): unknown[] =>
    rows.map((row) => row[name] ?? null);
  await client.query(
    `WITH added AS (
       INSERT INTO ${schema}.records
         (position, stream, version, category, type, data, bytes, metadata, id, recorded_at)
       SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[], $4::text[],
         $5::text[], $6::json[], $7::bytea[], $8::json[], $9::text[], $10::bigint[])
     ), grown AS (
       INSERT INTO ${schema}.streams (stream, first, version, position)
       SELECT * FROM unnest($11::text[], $12::bigint[], $13::bigint[], $14::bigint[])
       ON CONFLICT (stream) DO UPDATE
       SET version = excluded.version, position = excluded.position
     ), ended AS (
       UPDATE ${schema}.state SET position = $15, recorded_at = $16
     )
     SELECT pg_notify('${unquoted(schema)}', $17)`,
    [
      ...[column('position'), column('stream'), column('version'), column('category')],
      ...[column('type'), column('data'), column('bytes'), column('metadata'), column('id')],
      times,
      changed,
      ...[states.map(({ first }) => first), states.map(({ version }) => version)],
      states.map((state) => state.position),
      position,
      times.at(-1),
      payloadFor(changed),
    ],
  );
}
