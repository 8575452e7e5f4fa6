/** A private PostgreSQL server for the tests of one file. */
import pg from 'pg';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
// @boundaries-ignore the journal's tests own the private PostgreSQL server
import { type PostgresServer, startPostgres } from '../../../journal/test/postgres/server.ts';

// @boundaries-ignore the journal's tests own the private PostgreSQL server
export { describeWithPostgres, hasPooler } from '../../../journal/test/postgres/server.ts';

export const POOLER_PORT = 6432;

export interface TestDatabase {
  server(): PostgresServer;
  config(more?: pg.PoolConfig): pg.PoolConfig;
  /** A pool that ends with the test. */
  pool(more?: pg.PoolConfig): pg.Pool;
  /** Runs SQL as the administrator, and returns the first value of the result. */
  sql(text: string): Promise<unknown>;
  /** Sets the time that `clock_timestamp()` returns from now on. */
  setTime(ms: number): Promise<unknown>;
}

/** A schema before `pg_catalog` on the search path can replace a built-in function. */
const MANUAL_CLOCK = `
  CREATE SCHEMA manual;
  CREATE TABLE manual.time AS SELECT 0::int8 AS ms;
  CREATE FUNCTION manual.clock_timestamp() RETURNS timestamptz LANGUAGE sql SECURITY DEFINER
    AS $$ SELECT timestamptz '2030-01-01 00:00Z' + ms * interval '1 ms' FROM manual.time $$;
  GRANT USAGE ON SCHEMA manual TO PUBLIC;
  ALTER DATABASE postgres SET search_path = manual, pg_catalog`;

export function usePostgres({ hasManualClock }: { hasManualClock?: boolean } = {}): TestDatabase {
  let server: PostgresServer;
  let admin: pg.Pool;
  const config = (more?: pg.PoolConfig) => ({ host: server.folder, user: 'postgres', ...more });
  const sql = async (text: string): Promise<unknown> => {
    const results = [await admin.query({ text, rowMode: 'array' })].flat();
    return results.at(-1)!.rows[0]?.[0];
  };

  beforeAll(async () => {
    server = await startPostgres();
    admin = new pg.Pool(config({ max: 1, idleTimeoutMillis: 0 })).on('error', () => {});
    if (hasManualClock) await sql(MANUAL_CLOCK);
  }, 120_000);
  afterAll(async () => {
    await admin?.end();
    await server?.stop();
  });

  return {
    server: () => server,
    config,
    sql,
    setTime: (ms) => sql(`UPDATE manual.time SET ms = ${ms}`),
    pool(more) {
      const pool = new pg.Pool(config(more));
      onTestFinished(async () => {
        // `end` resolves before the sockets have closed, so the server's shutdown can still reach them.
        pool.on('error', () => {});
        if (!pool.ending) await pool.end();
      });
      return pool;
    },
  };
}
