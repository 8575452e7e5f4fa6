/** A journal in a dedicated schema on a private server. */
import type { Journal } from '@ds/journal';
import { openPostgresJournal } from '@ds/journal/postgres';
import pg from 'pg';

export interface Subject {
  journal: Journal<pg.PoolClient>;
  readonly pool: pg.Pool;
  readonly schema: string;
  close(): Promise<void>;
}

export function newPool(host: string, max = 20): pg.Pool {
  const pool = new pg.Pool({ host, user: 'postgres', max });
  // A server crash fails the idle connections.
  pool.on('error', () => {});
  return pool;
}

export async function openSubject(host: string, schema: string): Promise<Subject> {
  const pool = newPool(host);
  const subject: Subject = {
    pool,
    schema,
    journal: await openPostgresJournal<pg.PoolClient>({ pool, schema }),
    async close() {
      await subject.journal.close();
      await pool.end();
    },
  };
  return subject;
}
