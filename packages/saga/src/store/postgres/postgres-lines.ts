/** The lines of the index in PostgreSQL, which are ranges of the partial index `runs_in_line`. */
import type { Database } from '@ds/internal/postgres';
import type { IndexState, State } from '../../core/index-entry.ts';
import { parseLine, rankIn } from '../../core/rank.ts';
import {
  type Entry,
  type HeadsOptions,
  type LineHead,
  type LineOptions,
  type Lines,
  slotLineOf,
} from '../run-index.ts';
import { ask, askPrimary } from './query.ts';
import { IS_IN_LINE, IS_NOTED } from './tables.ts';

/** The column `details`. */
export type Details = Pick<IndexState, 'summary' | 'ending' | 'isWaiting'>;

/** Selects `details` if they count. It is text, because the application may have replaced the parsers of `pg`. */
export const DETAILS: string = `CASE WHEN ${IS_NOTED} THEN details::text END AS details`;

/** Selects the owners in `$1`. Workers that share a database always name them. */
const OWNERS = 'SELECT unnest($1::text[]) COLLATE "C"';

export interface Row {
  readonly id: string;
  readonly state: State;
  readonly at_ms: string;
  readonly details: string | null;
}

export function entryOf({ id, state, at_ms, details }: Row): Entry {
  const { summary, ending, isWaiting } = JSON.parse(details ?? '{}') as Details;
  const rank = summary && rankIn(summary);
  return { id, state, atMs: Number(at_ms), rank, summary, ending, isWaiting };
}

export class PostgresLines implements Lines<unknown> {
  readonly #database: Database;
  readonly #runs: string;

  constructor(database: Database, schema: string) {
    this.#database = database;
    this.#runs = `${schema}.runs`;
  }

  /** A loose index scan, with one lookup for each owner and line. */
  async heads({ owners, after, before, limit }: HeadsOptions): Promise<readonly LineHead[]> {
    const first = (above: string): string => `LATERAL (SELECT line, rank_ms FROM ${this.#runs}
      WHERE ${IS_IN_LINE} AND owner = n.who AND line > ${above} AND line < $3
      ORDER BY line, rank_ms LIMIT 1) AS f`;
    const rows = await askPrimary<{ line: string; rank_ms: string }>(
      this.#database,
      `WITH RECURSIVE heads AS (
         SELECT who, f.*, 1 AS number FROM (${OWNERS}) AS n (who), ${first('$2')}
         UNION ALL
         SELECT who, f.*, number + 1 FROM heads AS n, ${first('n.line')} WHERE number < $4::int
       )
       SELECT line, min(rank_ms) AS rank_ms FROM heads GROUP BY line ORDER BY line LIMIT $4::int`,
      [owners, after, before, limit],
      'ORDER BY line',
    );
    return rows.map(({ line, rank_ms }) => ({ line, rankMs: Number(rank_ms) }));
  }

  async read({ line, owners, after, limit }: LineOptions): Promise<readonly Entry[]> {
    const rows = await askPrimary<Row & { rank_ms: string }>(
      this.#database,
      `SELECT r.* FROM (${OWNERS}) AS n (who), LATERAL (
         SELECT id, state, at_ms, rank_ms, ${DETAILS} FROM ${this.#runs}
         WHERE ${IS_IN_LINE} AND owner = n.who AND line = $2 AND (rank_ms, id) > ($3::float8, $4)
         ORDER BY rank_ms, id LIMIT $5) AS r
       ORDER BY rank_ms, id LIMIT $5`,
      [owners, line, String(after?.rankMs ?? '-Infinity'), after?.id ?? '', limit],
      'ORDER BY rank_ms, id',
    );
    return rows.map((row) => {
      const { id, state, atMs, rank } = entryOf(row);
      // A row of an earlier release has no details, and stands in the line of its name.
      return { id, state, atMs, rank: rank ?? { ...parseLine(line), rankMs: Number(row.rank_ms) } };
    });
  }

  /** Skips a locked row, which is being moved. Waiting for it while holding others could deadlock. */
  async add(entries: readonly Entry[]): Promise<void> {
    await ask(
      this.#database,
      `UPDATE ${this.#runs} AS t SET line = e.name, rank_ms = e.rank, noted_state = t.state,
         noted_ms = t.at_ms, details = r.noted
       FROM unnest($1::text[], $2::text[], $3::bigint[], $4::text[], $5::float8[])
         AS e (id, state, at_ms, name, rank),
         LATERAL (SELECT id, CASE WHEN ${IS_NOTED} THEN details END AS noted FROM ${this.#runs}
           WHERE id = e.id AND state = e.state AND at_ms = e.at_ms FOR UPDATE SKIP LOCKED) AS r
       WHERE t.id = r.id`,
      [
        entries.map(({ id }) => id),
        entries.map(({ state }) => state),
        entries.map(({ atMs }) => atMs),
        entries.map(({ rank }) => slotLineOf(rank!)),
        entries.map(({ rank }) => rank!.rankMs),
      ],
    );
  }
}
