import { openPostgresJournal } from '@ds/journal/postgres';
import pg from 'pg';
import { beforeAll, onTestFinished } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import { describeWithPostgres, startPostgres } from '../../../journal/test/postgres/server.ts';
import { openPostgresSagas } from '../../src/postgres.ts';
import { countReads, testBacklogs } from '../backlogs.ts';

describeWithPostgres('on PostgreSQL', () => {
  let pool: pg.Pool;
  let schemas = 0;

  beforeAll(async () => {
    const server = await startPostgres();
    pool = new pg.Pool({ host: server.folder, user: 'postgres' });
    return async () => {
      await pool.end();
      await server.stop();
    };
  }, 60_000);

  testBacklogs(async () => {
    const schema = `backlog${++schemas}`;
    const journal = await openPostgresJournal({ pool, schema });
    onTestFinished(() => journal.close());
    return {
      open: (sagas) => openPostgresSagas({ pool, schema, journal, sagas, maxRunning: 2 }),
      recordsRead: countReads(journal),
      // The previous release leaves the other columns as they were in an earlier state.
      downgrade: async () => void (await pool.query(`UPDATE ${schema}.runs SET noted_ms = -1`)),
    };
  });
});
