/**
 * Finds out why an append in one statement (direct-append.ts) has written nothing.
 *
 * Rejecting an append writes nothing, so a version conflict needs one read and no lock. The losers of a
 * race therefore do not queue for the append lock.
 */
import { runOf } from '@ds/internal/postgres';
import { conflict, type JournalError } from '../errors.ts';
import { readPrepared } from './cached-plans.ts';
import type { Database } from './connection.ts';
import type { PreparedRows } from './prepared-rows.ts';
import type { History } from './rollback-detection.ts';
import { stateRow, streamRow } from './row-versions.ts';

/**
 * Returns a `JOURNAL_CONFLICT` error at the index of each append that has a wrong expected version.
 * @param appends that `planDirect` has accepted
 */
export async function findConflicts(
  database: Database,
  schema: string,
  history: History,
  appends: readonly (readonly PreparedRows[])[],
): Promise<(JournalError | undefined)[]> {
  const writes = appends.flat();
  const rows = writes.flatMap(({ stream, rows }) => rows.map(({ id = null }) => ({ stream, id })));
  // If the stream already has one of these record ids, this may be a retry of an append that
  // succeeded. That must not be reported as a version conflict.
  const found = await readPrepared<{ readonly version: string }>(
    database,
    `SELECT coalesce(${streamRow(schema, 'w.stream', 'version')}, 0) AS version
     FROM unnest((SELECT $1::text[])) WITH ORDINALITY AS w (stream, place), ${stateRow(schema)} state
     WHERE ${runOf('state')} = $4 AND state.position >= $5
       AND NOT EXISTS (
         SELECT FROM unnest((SELECT $2::text[]), (SELECT $3::text[])) AS n (stream, id)
         WHERE (SELECT true FROM ${schema}.records r WHERE r.stream = n.stream AND r.id = n.id))
     ORDER BY place`,
    [
      writes.map(({ stream }) => stream),
      ...[rows.map(({ stream }) => stream), rows.map(({ id }) => id)],
      ...[history.verifiedRun, history.seen.position],
    ],
    history.seen.position,
  );
  if (found.length === 0) return [];
  const versions = new Map(writes.map(({ stream }, at) => [stream, Number(found[at]!.version)]));
  return appends.map((each) => {
    const stale = each.find(
      ({ stream, expectedVersion: version }) =>
        typeof version === 'number' && version !== versions.get(stream),
    );
    return stale && conflict(stale.stream, stale.expectedVersion!, versions.get(stale.stream)!);
  });
}
