import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
import { openPostgresJournal } from '../../src/postgres.ts';
import { describeWithPostgres, hasPooler, startPostgres } from './server.ts';

const APPENDS = 60;

describeWithPostgres('behind a pooler that has no free connection', () => {
  it.runIf(hasPooler)(
    'the queued appends fail together after its own timeout',
    async () => {
      const server = await startPostgres();
      onTestFinished(() => server.stop());
      const host = await server.startPooler(['default_pool_size = 1', 'query_wait_timeout = 0.3']);
      const connect = (max: number): pg.Pool => {
        const pool = new pg.Pool({ host, port: 6432, user: 'postgres', max }).on('error', () => {});
        onTestFinished(() => pool.end());
        return pool;
      };
      const pool = connect(4);
      const journal = await openPostgresJournal({ pool, timeoutMs: 2_000 });
      onTestFinished(() => journal.close());
      const neighbour = await connect(1).connect();
      onTestFinished(() => neighbour.release(true));
      await neighbour.query('BEGIN');

      let attempts = 0;
      pool.on('acquire', () => (attempts += 1));
      const appends = Array.from({ length: APPENDS }, (_, nth) =>
        journal.append([{ stream: `order/${nth}`, records: [{ type: 'paid' }] }], { with() {} }),
      );
      for (const outcome of await Promise.allSettled(appends)) {
        expect(outcome).toMatchObject({
          reason: { code: 'JOURNAL_FAILED' },
        });
      }
      expect(attempts).toBeLessThan(APPENDS);
    },
    120_000,
  );
});
