/** A process that waits for no records costs the appends of others nothing. */
import pg from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openPostgresJournal } from '../../src/postgres.ts';
import { describeWithPostgres, startPostgres } from './server.ts';

const PATIENT = { timeout: 60_000 };

describeWithPostgres('the listening connection', () => {
  it('stops listening without readers, and listens again for the next', async () => {
    const server = await startPostgres();
    const pool = new pg.Pool({ host: server.folder, user: 'postgres' });
    const journal = await openPostgresJournal({ pool });
    onTestFinished(async () => {
      await journal.close();
      await pool.end();
      await server.stop();
    });
    const append = () => journal.append([{ stream: 's', records: [{ type: 't' }] }]);
    const expectStatement = (verb: string) =>
      vi.waitFor(async () => {
        const text = "SELECT query FROM pg_stat_activity WHERE query ~ '^(UN)?LISTEN '";
        expect((await pool.query(text)).rows).toEqual([{ query: `${verb} "journal"` }]);
      }, PATIENT);
    for (let round = 0; round < 2; round += 1) {
      const after = await journal.head('s');
      const pages = journal.read({ stream: 's', after, follow: true })[Symbol.asyncIterator]();
      const next = pages.next();
      await expectStatement('LISTEN');
      await append();
      expect((await next).value).toMatchObject([{ version: after + 1 }]);
      await pages.return?.();
      for (let count = 0; count < 20; count += 1) await append();
      await expectStatement('UNLISTEN');
    }
  });
});
