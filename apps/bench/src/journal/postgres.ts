/** A table in a private PostgreSQL, with its own defaults: one INSERT for each event. */
import { peer, peerVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { startPostgres } from '../saga/postgres.ts';
import { measure } from './load.ts';

interface Pool {
  query(query: string | object): Promise<unknown>;
  on(event: 'error', listener: () => void): void;
  end(): Promise<void>;
}

const CONNECTIONS = 32;

const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');

await inFolder(async (folder) => {
  const postgres = await startPostgres(folder);
  const pool = new pg.Pool({ host: folder, user: 'postgres', max: CONNECTIONS });
  // The server may end before the last connection is gone.
  pool.on('error', () => {});
  try {
    await pool.query(
      'CREATE TABLE events (position BIGSERIAL PRIMARY KEY, stream TEXT, type TEXT, data JSONB)',
    );
    const text = 'INSERT INTO events (stream, type, data) VALUES ($1, $2, $3)';
    const append = (stream: string, event: object): Promise<unknown> =>
      pool.query({ name: 'append', text, values: [stream, 'ordered', JSON.stringify(event)] });
    const about = {
      name: 'PostgreSQL',
      version: postgres.version,
      configuration: `defaults, a Unix socket, pg ${peerVersion('pg')}, ${CONNECTIONS} connections`,
    };
    await measure(about, { append }, ['appends']);
  } finally {
    await pool.end();
    await postgres.stop();
  }
});
