/**
 * The SQL of an append in one statement (direct-append.ts). A statement's snapshot predates the append
 * lock that it takes, so it must cope with commits that it cannot see. There are two forms.
 *
 * The *exact* form requires a numeric expected version for every write. It checks the versions and ids
 * in its snapshot, and then takes the lock. Every append and deletion changes the journal's last
 * position, so the checks still hold if that is the position of the snapshot. Otherwise it reads its
 * streams' rows again with `FOR UPDATE`, which sees past the snapshot. A stream that has the same
 * version has the same ids. A new stream has no row to read, so its check then fails.
 *
 * The *relative* form costs the server more, and counts versions from the ends of the streams:
 *
 * 1. It checks the versions and ids in its snapshot.
 * 2. It runs the statements of a `with`. As in a transaction, they take their locks before the append
 *    lock. In the other order, the two kinds of append would deadlock.
 * 3. It takes the append lock. If it has changed nothing yet, it rereads rows like the exact form.
 * 4. It moves the ends of the streams with an upsert, which also sees past the snapshot, and inserts the
 *    records. If those ends or a duplicate id show that it has lost a race, an error undoes it all.
 *
 * The parameters:
 *
 *     $1 to $9     per record: place, stream, version, category, type, data, bytes, metadata, id
 *     $10 to $14   per stream: name, first place, last version, last place, lowest allowed version
 *     $15 to $18   the number of records, the notification, the verified run, the last seen position
 *     $19, $20     relative only: per stream whether $14 is exact, per record the number of its stream
 *     further      for bloated tables an address in `state`, and then the values of the `with`
 *
 * A place counts from the journal's end. In the relative form, $12 is the number of new records, and $3
 * the number of those that follow the record.
 */
import { runOf } from '@ds/internal/postgres';
import type { WithStatements } from '../journal.ts';
import { SETTINGS, unquoted } from './client.ts';
import { isBloated, stateRow, storeStreamEnds, streamRow } from './row-versions.ts';

/** The statements of all appends of a group. */
export type ExtraStatements = Pick<WithStatements, 'texts' | 'values'>;

export interface StatementShape {
  readonly schema: string;
  readonly statePage: number;
  readonly streamCount: number;
  readonly isPrepared: boolean;
}

const ADVANCE = `SET position = position + $15::bigint, recorded_at =
  greatest(recorded_at, floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint)`;
const ENDED = 'RETURNING position - $15::bigint AS base, recorded_at, ctid::text AS address';
/** SQL cannot raise an error, so this text is cast to a number. It appears in the server's log. */
const LOST_RACE = '@ds/journal: another append was faster; this is harmless';

export function exactStatement(shape: StatementShape): string {
  const { schema, statePage } = shape;
  const expected = `unnest(${given(shape, '$10::text[]', '$14::bigint[]')}) AS e (stream, lowest)`;
  const areStreamsUnchanged = `NOT EXISTS (SELECT FROM ${expected} WHERE ${hasMoved(shape)})`;

  return `WITH ended AS (
      UPDATE ${schema}.state ${ADVANCE}
      WHERE (position = ${stateRow(schema, 'position')} OR ${areStreamsUnchanged})
        ${nearEnd(shape, '$19')} AND ${runOf('state')} = $17 AND position >= $18
        AND NOT EXISTS (SELECT FROM ${expected} WHERE lowest <> ${versionInSnapshot(shape)})
        AND ${areIdsNew(shape)}
      ${ENDED}
    ), added AS (${insertRecords(shape, 'exact')}),
    ${storeStreamEnds(schema, streamEnds(shape), statePage)}
    SELECT base, recorded_at, address, pg_notify('${unquoted(schema)}', $16), ${SETTINGS} FROM ended`;
}

export function relativeStatement(
  shape: StatementShape,
  extra: ExtraStatements | undefined,
): string {
  const { schema, statePage } = shape;
  const bounds = given(shape, '$14::bigint[]', '$19::boolean[]');
  const expected = `unnest(${given(shape, '$10::text[]')}, ${bounds}) AS e (stream, lowest, is_exact)`;
  const isWrong = (version: string): string =>
    `CASE WHEN is_exact THEN ${version} <> lowest ELSE lowest > 0 AND ${version} < lowest END`;

  const isChecked = 'EXISTS (SELECT FROM checked)';
  const parameters = extra?.values.map((_, at) => `$${(isBloated(statePage) ? 22 : 21) + at}`);
  const others = extra?.texts(isChecked, parameters!) ?? [];
  // Counting their rows makes PostgreSQL finish them before it takes the append lock.
  const haveOthersRun = others.map((_, at) => `(SELECT count(*) FROM with_${at}) >= 0`);
  const areStreamsUnchanged = `(position = (SELECT position FROM checked) OR NOT EXISTS (
    SELECT FROM ${expected} WHERE is_exact AND lowest > 0 AND ${hasMoved(shape)}))`;
  const mayLock = [isChecked, ...(extra ? haveOthersRun : [areStreamsUnchanged])].join(' AND ');

  // Without `base`, the other statements have run, but the row of `state` was not found.
  const hasLostRace = `base IS NULL OR EXISTS (
    SELECT FROM unnest(versions, ${given(shape, '$12::bigint[]')}, ${bounds})
      AS e (version, count, lowest, is_exact)
    WHERE ${isWrong('version - count')})`;

  return `WITH checked AS MATERIALIZED (
      SELECT position FROM ${stateRow(schema)} s WHERE ${runOf('s')} = $17 AND position >= $18
        AND NOT EXISTS (SELECT FROM ${expected} WHERE ${isWrong(versionInSnapshot(shape))})
        AND ${areIdsNew(shape)}
    ), ${others.map((text, at) => `with_${at} AS (${text} RETURNING 1), `).join('')}
    ended AS (UPDATE ${schema}.state ${ADVANCE} WHERE ${mayLock} ${nearEnd(shape, '$21')} ${ENDED}),
    ${storeStreamEnds(schema, streamEnds(shape), statePage, 'relative')},
    heads AS (SELECT array_agg(version ORDER BY position) AS versions FROM stored),
    added AS (${insertRecords(shape, 'relative')})
    SELECT base, recorded_at, address, array_to_string(versions, ',') AS versions,
      (CASE WHEN ${hasLostRace} THEN '${LOST_RACE}' END)::int,
      pg_notify('${unquoted(schema)}', $16), ${SETTINGS}
    FROM ${extra ? 'checked LEFT JOIN ended ON true' : 'ended'}, heads`;
}

/**
 * PostgreSQL reuses a prepared statement's generic plan only if it seems no more expensive than a plan
 * for the actual values. To make both estimates equal, a prepared statement hides them in subqueries.
 */
function given({ isPrepared }: StatementShape, ...values: string[]): string {
  return values.map((value) => (isPrepared ? `(SELECT ${value})` : value)).join(', ');
}

function versionInSnapshot({ schema }: StatementShape): string {
  return `coalesce(${streamRow(schema, 'e.stream', 'version')}, 0)`;
}

/**
 * Use it only where the journal's position differs from the snapshot's. That happens when PostgreSQL
 * evaluates the condition again after waiting for the lock, so no stream is locked before `state`.
 */
function hasMoved({ schema }: StatementShape): string {
  return `lowest IS DISTINCT FROM ${streamRow(schema, 'e.stream', 'version', 'FOR UPDATE')}`;
}

/** A scalar subquery uses the index even if the table has no statistics yet. */
function areIdsNew(shape: StatementShape): string {
  return `NOT EXISTS (
    SELECT FROM unnest(${given(shape, '$2::text[]', '$9::text[]')}) AS n (stream, id)
    WHERE (SELECT true FROM ${shape.schema}.records r WHERE r.stream = n.stream AND r.id = n.id))`;
}

/**
 * If old versions of the `state` row have piled up, scans only from the page where the row was last
 * seen. A range, unlike an exact address, still matches after retention has updated the row. If the row
 * has moved to an earlier page, nothing is written, and the caller falls back to a transaction.
 */
function nearEnd(shape: StatementShape, address: string): string {
  return isBloated(shape.statePage) ? `AND ctid > ${given(shape, `${address}::tid`)}` : '';
}

/** The plan for bloated tables depends on the number of streams, which the LIMIT tells the planner. */
function streamEnds(shape: StatementShape): string {
  const columns = given(shape, '$10::text[]', '$11::bigint[]', '$12::bigint[]', '$13::bigint[]');
  const limit = shape.isPrepared && isBloated(shape.statePage) ? `LIMIT ${shape.streamCount}` : '';
  return `SELECT stream, base + first, version, base + place
    FROM ended, unnest(${columns}) AS n (stream, first, version, place) ${limit}`;
}

function insertRecords(shape: StatementShape, form: 'exact' | 'relative'): string {
  const isRelative = form === 'relative';
  const columns = [
    ...['$1::bigint[]', '$2::text[]', '$3::bigint[]', '$4::text[]', '$5::text[]'],
    ...["string_to_array($6, chr(10), '')::json[]", '$7::bytea[]', '$8::json[]', '$9::text[]'],
    ...(isRelative ? ['$20::int[]'] : []),
  ];
  const version = isRelative ? '(SELECT versions FROM heads)[nth] - version' : 'version';
  return `INSERT INTO ${shape.schema}.records
      (position, stream, version, category, type, data, bytes, metadata, id, recorded_at)
    SELECT base + place, stream, ${version}, category, type, data, bytes, metadata, id, recorded_at
    FROM ended, unnest(${given(shape, ...columns)})
      AS n (place, stream, version, category, type, data, bytes, metadata, id${isRelative ? ', nth' : ''})`;
}
