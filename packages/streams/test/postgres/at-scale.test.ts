import type { Journal } from '@ds/journal';
import { openPostgresJournal } from '@ds/journal/postgres';
import pg from 'pg';
import { beforeAll } from 'vitest';
// @boundaries-ignore the journal's tests own the private server
import { describeWithPostgres, startPostgres } from '../../../journal/test/postgres/server.ts';
import { testAtScale } from '../at-scale.ts';

describeWithPostgres('on the PostgreSQL journal', () => {
  const journals: Journal<never>[] = [];
  let turn = 0;
  beforeAll(async () => {
    const server = await startPostgres();
    const pool = new pg.Pool({ host: server.folder, user: 'postgres', max: 20 });
    while (journals.length < 2) journals.push(await openPostgresJournal<pg.PoolClient>({ pool }));
    return async () => {
      for (const journal of journals) await journal.close();
      await pool.end();
      // The pool's sockets may still be closing when the server stops.
      pool.on('error', () => {});
      await server.stop();
    };
  }, 120_000);

  testAtScale({ journal: () => journals[turn++ % journals.length]!, windows: 10_000 });
});
