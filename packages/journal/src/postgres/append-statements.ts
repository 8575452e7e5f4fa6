/**
 * The SQL of an append in one statement (direct-append.ts). It has two forms: *exact*, if the new
 * records' versions are known in advance, and *relative* otherwise.
 *
 * The table `state` has one row, with the journal's last position. Every append updates it, so the lock
 * on that row, the *append lock*, serializes the appends. But a statement takes its snapshot before that
 * lock, so it may miss commits. The rule: it writes only if what it has checked in its snapshot still
 * holds under the lock. Otherwise it returns no row, or raises an error that undoes it.
 *
 * Both forms check that:
 * - each stream has its expected version;
 * - no stream already has a record with one of the new ids;
 * - no failover has lost records: the server has not restarted or changed since `verifiedRun`, and still
 *   has `seenPosition` (rollback-detection.ts).
 *
 * `$('name')` gives the placeholder of a parameter from append-parameters.ts. A record's position is
 * `base + place`: the journal's position before the append, plus the record's offset in the append.
 */
import { runOf } from '@ds/internal/postgres';
import type { WithStatements } from '../journal.ts';
import { type ParameterName, Placeholders } from './append-parameters.ts';
import { SETTINGS, unquoted } from './client.ts';
import { isBloated, stateRow, storeStreamEnds, streamRow } from './row-versions.ts';

/** The callers' own SQL (the option `with`), for all appends of a group commit. */
export type ExtraStatements = Pick<WithStatements, 'texts' | 'values'>;

export type StatementForm =
  | { readonly form: 'exact' }
  | { readonly form: 'relative'; readonly extra: ExtraStatements | undefined };

/** What the text depends on, besides the form. */
export interface StatementShape {
  readonly schema: string;
  readonly statePage: number;
  readonly streamCount: number;
  readonly isPrepared: boolean;
}

export interface Statement {
  readonly text: string;
  /** Its parameters in order. The values of the extra statements come before them. */
  readonly parameters: readonly ParameterName[];
}

/** The columns of a record that both forms store as they are. */
const CONTENT = ['categories', 'types', 'data', 'bytes', 'metadata', 'ids'] as const;
/**
 * Plain SQL has no RAISE, so a statement aborts itself by casting this text to a number. The text then
 * appears in the server's log.
 */
const LOST_RACE = '@ds/journal: another append was faster; this is harmless';

/**
 * The *exact* form requires a numeric expected version for every write.
 *
 * 1. `ended` checks the versions and ids in its snapshot, and takes the lock.
 * 2. If another transaction has updated `state` since the snapshot, PostgreSQL locks the newest version
 *    of that row, and evaluates the WHERE clause again for it. There are two cases:
 *    - The position is still that of the snapshot. Every append and deletion changes it, so the checks
 *      still hold.
 *    - It has changed. The statement rereads its streams' versions with `FOR UPDATE`, which sees past the
 *      snapshot. An unchanged version implies unchanged ids. A new stream has no row to reread, so its
 *      check fails. Only this case locks streams, so none is locked before `state`.
 * 3. The other queries select from `ended`, and so write nothing if that has no row.
 *
 * In both forms, the ids are looked up in a scalar subquery, which uses the index even if the table has
 * no statistics yet.
 */
function exactStatement(shape: StatementShape): Statement {
  const { schema, statePage } = shape;
  const placeholders = new Placeholders(shape.isPrepared);
  const $ = placeholders.of;

  const text = `WITH ended AS (
      UPDATE ${schema}.state
      SET position = position + ${$('recordCount')},
        recorded_at = greatest(recorded_at, floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint)
      WHERE (position = ${stateRow(schema, 'position')} OR NOT EXISTS (
          SELECT FROM unnest(${$('streams', 'lowestVersions')}) AS e (stream, lowest)
          WHERE lowest IS DISTINCT FROM ${streamRow(schema, 'e.stream', 'version', 'FOR UPDATE')}))
        ${nearEnd(shape, $)} AND ${runOf('state')} = ${$('verifiedRun')} AND position >= ${$('seenPosition')}
        AND NOT EXISTS (
          SELECT FROM unnest(${$('streams', 'lowestVersions')}) AS e (stream, lowest)
          WHERE lowest <> coalesce(${streamRow(schema, 'e.stream', 'version')}, 0))
        AND NOT EXISTS (
          SELECT FROM unnest(${$('recordStreams', 'ids')}) AS n (stream, id)
          WHERE (SELECT true FROM ${schema}.records r WHERE r.stream = n.stream AND r.id = n.id))
      RETURNING position - ${$('recordCount')} AS base, recorded_at, ctid::text AS address
    ), added AS (
      INSERT INTO ${schema}.records
        (position, stream, version, category, type, data, bytes, metadata, id, recorded_at)
      SELECT base + place, stream, version, category, type, data, bytes, metadata, id, recorded_at
      FROM ended, unnest(${$('places', 'recordStreams', 'versions', ...CONTENT)})
        AS n (place, stream, version, category, type, data, bytes, metadata, id)
    ), ${storeStreamEnds(schema, streamEnds(shape, $('streams', 'firstPlaces', 'lastVersions', 'lastPlaces')), statePage)}
    SELECT base, recorded_at, address, pg_notify('${unquoted(schema)}', ${$('notification')}), ${SETTINGS}
    FROM ended`;
  return { text, parameters: placeholders.used };
}

/**
 * The *relative* form also serves writes without a numeric expected version, and appends with a `with`.
 * It costs the server more, because the new versions are counted from each stream's current end.
 *
 * 1. `checked` checks the versions and ids in its snapshot.
 * 2. `with_0`, `with_1` and so on are the callers' statements. They take their locks before the append
 *    lock, as they do in an append by transaction. In the other order, the two would deadlock.
 * 3. `ended` takes the append lock. Without callers' statements nothing has been written yet, so it
 *    rereads the versions like the exact form, and can give up without an error.
 * 4. `stored` moves the ends of the streams with an upsert, which also sees past the snapshot, and
 *    `added` inserts the records.
 * 5. If those ends or a duplicate id show that it has lost a race, an error undoes it all. So does a
 *    missing `base`: the callers' statements have then run, but the row of `state` was not found.
 */
function relativeStatement(shape: StatementShape, extra: ExtraStatements | undefined): Statement {
  const { schema, statePage } = shape;
  const extraParameters = extra?.values.map((_, at) => `$${at + 1}`) ?? [];
  const placeholders = new Placeholders(shape.isPrepared, extraParameters.length);
  const $ = placeholders.of;
  const others = extra?.texts('EXISTS (SELECT FROM checked)', extraParameters) ?? [];

  const beforeLock = extra
    ? // Counting their rows makes PostgreSQL finish them before it takes the append lock.
      others.map((_, at) => `AND (SELECT count(*) FROM with_${at}) >= 0`).join(' ')
    : `AND (position = (SELECT position FROM checked) OR NOT EXISTS (
        SELECT FROM unnest(${$('streams', 'lowestVersions', 'areExact')}) AS e (stream, lowest, is_exact)
        WHERE is_exact AND lowest > 0
          AND lowest IS DISTINCT FROM ${streamRow(schema, 'e.stream', 'version', 'FOR UPDATE')}))`;

  const text = `WITH checked AS MATERIALIZED (
      SELECT position FROM ${stateRow(schema)} s
      WHERE ${runOf('s')} = ${$('verifiedRun')} AND position >= ${$('seenPosition')}
        AND NOT EXISTS (
          SELECT FROM unnest(${$('streams', 'lowestVersions', 'areExact')}) AS e (stream, lowest, is_exact)
          WHERE ${isUnexpected(`coalesce(${streamRow(schema, 'e.stream', 'version')}, 0)`)})
        AND NOT EXISTS (
          SELECT FROM unnest(${$('recordStreams', 'ids')}) AS n (stream, id)
          WHERE (SELECT true FROM ${schema}.records r WHERE r.stream = n.stream AND r.id = n.id))
    ), ${others.map((other, at) => `with_${at} AS (${other} RETURNING 1), `).join('')}
    ended AS (
      UPDATE ${schema}.state
      SET position = position + ${$('recordCount')},
        recorded_at = greatest(recorded_at, floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint)
      WHERE EXISTS (SELECT FROM checked) ${beforeLock} ${nearEnd(shape, $)}
      RETURNING position - ${$('recordCount')} AS base, recorded_at, ctid::text AS address
    ), ${storeStreamEnds(schema, streamEnds(shape, $('streams', 'firstPlaces', 'addedCounts', 'lastPlaces')), statePage, 'relative')},
    heads AS (SELECT array_agg(version ORDER BY position) AS versions FROM stored),
    added AS (
      INSERT INTO ${schema}.records
        (position, stream, version, category, type, data, bytes, metadata, id, recorded_at)
      SELECT base + place, stream, (SELECT versions FROM heads)[nth] - following,
        category, type, data, bytes, metadata, id, recorded_at
      FROM ended, unnest(${$('places', 'recordStreams', 'followingCounts', ...CONTENT, 'streamNumbers')})
        AS n (place, stream, following, category, type, data, bytes, metadata, id, nth)
    )
    SELECT base, recorded_at, address, array_to_string(versions, ',') AS versions,
      (CASE WHEN base IS NULL OR EXISTS (
        SELECT FROM unnest(versions, ${$('addedCounts', 'lowestVersions', 'areExact')})
          AS e (version, count, lowest, is_exact)
        WHERE ${isUnexpected('version - count')}
      ) THEN '${LOST_RACE}' END)::int,
      pg_notify('${unquoted(schema)}', ${$('notification')}), ${SETTINGS}
    FROM ${extra ? 'checked LEFT JOIN ended ON true' : 'ended'}, heads`;
  return { text, parameters: placeholders.used };
}

/** Whether a stream's version is not the expected one: `lowest` if `is_exact`, or else at least that. */
function isUnexpected(version: string): string {
  return `CASE WHEN is_exact THEN ${version} <> lowest ELSE lowest > 0 AND ${version} < lowest END`;
}

/**
 * If old versions of the `state` row have piled up, scans only from the page where the row was last
 * seen. A range, unlike an exact address, still matches after retention has updated the row. If the row
 * has moved to an earlier page, nothing is written, and the caller falls back to a transaction.
 */
function nearEnd({ statePage }: StatementShape, $: Placeholders['of']): string {
  return isBloated(statePage) ? `AND ctid > ${$('stateAddress')}` : '';
}

/** The plan for bloated tables depends on the number of streams, which the LIMIT tells the planner. */
function streamEnds(shape: StatementShape, columns: string): string {
  const limit = shape.isPrepared && isBloated(shape.statePage) ? `LIMIT ${shape.streamCount}` : '';
  return `SELECT stream, base + first, version, base + place
    FROM ended, unnest(${columns}) AS n (stream, first, version, place) ${limit}`;
}

/**
 * Caches the statements, which saves building and hashing a long text for each append. The key is the
 * function that builds the callers' statements, or the journal if there are none.
 */
const known = new WeakMap<object, Map<string, Statement>>();

export function statementOf(journal: object, shape: StatementShape, how: StatementForm): Statement {
  const owner = (how.form === 'relative' && how.extra?.texts) || journal;
  const statements = known.getOrInsertComputed(owner, () => new Map<string, Statement>());

  const { schema, statePage, streamCount, isPrepared } = shape;
  const bloat = isBloated(statePage) ? `bloated ${isPrepared && streamCount}` : '';
  const key = `${schema} ${how.form} ${isPrepared} ${bloat}`;
  const statement =
    statements.get(key) ??
    (how.form === 'exact' ? exactStatement(shape) : relativeStatement(shape, how.extra));
  statements.set(key, statement);
  return statement;
}
