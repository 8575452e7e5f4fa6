/** The PostgreSQL server that both contenders use in turn. Its data directory lasts all rounds. */
import type { PostgresPool } from '@ds/journal/postgres';
import { peer } from '../contender.ts';
import { startPostgres } from '../saga/postgres.ts';

const FOLDER =
  process.argv.find((each) => each.startsWith('--folder='))?.slice('--folder='.length) ?? '';

interface Pool extends PostgresPool {
  query(text: string): Promise<unknown>;
  on(event: 'error', listener: () => void): void;
  end(): Promise<void>;
}

export interface Database {
  readonly connection: object;
  readonly pool: Pool;
  readonly version: string;
}

/** Drops `schema` afterwards, so that the next contender does not pay for vacuuming it. */
export async function withDatabase(
  schema: string,
  use: (database: Database) => Promise<void>,
): Promise<void> {
  const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');
  const server = await startPostgres(FOLDER);
  const connection = { host: FOLDER, port: 5432, user: 'postgres', database: 'postgres', max: 10 };
  const pool = new pg.Pool(connection);
  // The server may end before the last connection is gone.
  pool.on('error', () => {});
  try {
    await use({ connection, pool, version: server.version });
    await pool.query(`DROP SCHEMA ${schema} CASCADE`);
    await pool.end();
  } finally {
    await server.stop();
  }
}
