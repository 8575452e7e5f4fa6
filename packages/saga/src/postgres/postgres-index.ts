/**
 * The saga index in PostgreSQL, in the same database as the journal:
 *
 * - `runs`: the state and owner of each saga. Users may query it: `SELECT state, count(*) FROM
 *   saga.runs GROUP BY state`.
 * - `results`: the results of transactions.
 */
import { type Validator, validator } from '@ds/internal';
import type { PostgresClient, PostgresPool } from '@ds/journal/postgres';
import type { IndexState } from '../core/index-entry.ts';
import type { Entry, ListOptions, RunIndex } from '../driver/run-index.ts';

export const schemaName: Validator<string> = validator(
  'a name of 1 to 63 lowercase letters, digits and _, starting with a letter',
  (value) => typeof value === 'string' && /^[a-z][a-z0-9_]{0,62}$/.test(value),
  'string',
);

/** Creates the tables if they are missing. */
export async function openPostgresIndex<Client extends PostgresClient>(
  pool: PostgresPool<Client>,
  schema: string,
): Promise<RunIndex<Client>> {
  // Concurrent creation can conflict, even with IF NOT EXISTS.
  await ask(
    pool,
    `BEGIN;
     SELECT pg_advisory_xact_lock(hashtext('@ds/saga'), hashtext('${schema}'));
     CREATE SCHEMA IF NOT EXISTS ${schema};
     CREATE TABLE IF NOT EXISTS ${schema}.runs (
       id text COLLATE "C" PRIMARY KEY,
       state text COLLATE "C" NOT NULL,
       at_ms bigint NOT NULL,
       owner text COLLATE "C"
     );
     CREATE INDEX IF NOT EXISTS runs_in_order ON ${schema}.runs (state, at_ms, id);
     CREATE INDEX IF NOT EXISTS runs_by_owner ON ${schema}.runs (owner, state, at_ms, id);
     CREATE TABLE IF NOT EXISTS ${schema}.results (
       id text COLLATE "C",
       step text COLLATE "C",
       result json NOT NULL,
       PRIMARY KEY (id, step)
     );
     COMMIT`,
  );
  return new PostgresIndex(pool, schema);
}

interface Moving {
  readonly moves: Entry[];
  readonly done: Promise<void>;
}

class PostgresIndex implements RunIndex<PostgresClient> {
  readonly isAsynchronous = true;
  readonly #pool: PostgresPool;
  readonly #schema: string;
  /** Pending index updates by transaction. */
  readonly #moving = new WeakMap<object, Moving>();

  constructor(pool: PostgresPool, schema: string) {
    this.#pool = pool;
    this.#schema = schema;
  }

  /** Updates from the same tick and transaction share one statement. */
  move(tx: PostgresClient, id: string, _: IndexState | undefined, to: IndexState): Promise<void> {
    let moving = this.#moving.get(tx);
    if (moving === undefined) {
      const moves: Entry[] = [];
      const done = Promise.resolve().then(() => {
        this.#moving.delete(tx);
        return this.#moveAll(tx, moves);
      });
      moving = { moves, done };
      this.#moving.set(tx, moving);
    }
    moving.moves.push({ ...to, id });
    return moving.done;
  }

  async #moveAll(tx: PostgresClient, moves: readonly Entry[]): Promise<void> {
    const column = (name: keyof Entry): unknown[] => moves.map((move) => move[name] ?? null);
    await tx.query(
      `INSERT INTO ${this.#schema}.runs (id, state, at_ms, owner)
       SELECT * FROM unnest($1::text[], $2::text[], $3::bigint[], $4::text[])
       ON CONFLICT (id) DO UPDATE
       SET state = excluded.state, at_ms = excluded.at_ms, owner = excluded.owner`,
      [column('id'), column('state'), column('atMs'), column('owner')],
    );
  }

  async remove({ id, atMs }: Entry): Promise<void> {
    await ask(
      this.#pool,
      `WITH gone AS (
         DELETE FROM ${this.#schema}.runs WHERE id = $1 AND state = 'ended' AND at_ms = $2
         RETURNING id
       )
       DELETE FROM ${this.#schema}.results USING gone WHERE results.id = gone.id`,
      [id, atMs],
    );
  }

  async keepResult(tx: PostgresClient, id: string, step: string, result: unknown): Promise<void> {
    // Waits for the pending update, because `pg` deprecates concurrent queries on one client.
    await this.#moving.get(tx)?.done;
    if (result === undefined) {
      const forget = `DELETE FROM ${this.#schema}.results WHERE id = $1 AND step = $2`;
      await tx.query(forget, [id, step]);
      return;
    }
    await tx.query(
      `INSERT INTO ${this.#schema}.results (id, step, result) VALUES ($1, $2, $3)
       ON CONFLICT (id, step) DO UPDATE SET result = excluded.result`,
      [id, step, JSON.stringify(result)],
    );
  }

  async result(id: string, step: string): Promise<unknown> {
    const [row] = await ask<{ result: string }>(
      this.#pool,
      `SELECT result::text AS result FROM ${this.#schema}.results WHERE id = $1 AND step = $2`,
      [id, step],
    );
    return row && JSON.parse(row.result);
  }

  async list({ state, untilMs, after, limit, owners }: ListOptions): Promise<readonly Entry[]> {
    const rows = await ask<{ id: string; at_ms: string }>(
      this.#pool,
      `SELECT id, at_ms FROM ${this.#schema}.runs
       WHERE state = $1 AND at_ms <= $2 AND (at_ms, id) > ($3, $4)
         ${owners ? 'AND owner = ANY($6::text[])' : ''}
       ORDER BY at_ms, id LIMIT $5`,
      [
        state,
        Math.floor(untilMs ?? Number.MAX_SAFE_INTEGER),
        ...[after?.atMs ?? -1, after?.id ?? '', limit],
        ...(owners ? [owners] : []),
      ],
    );
    return rows.map(({ id, at_ms }) => ({ id, state, atMs: Number(at_ms) }));
  }
}

/** A lost connection also fails the in-flight query, with a more useful error. */
const ignore = (): void => {};

/** Runs one query on any pooled connection, and closes the connection after an error. */
async function ask<Row extends object>(
  pool: PostgresPool,
  text: string,
  values?: unknown[],
): Promise<readonly Row[]> {
  const client = await pool.connect();
  let isBroken = true;
  client.on('error', ignore);
  try {
    const { rows } = await client.query(text, values);
    isBroken = false;
    return rows as readonly Row[];
  } finally {
    client.removeListener('error', ignore);
    client.release(isBroken);
  }
}
