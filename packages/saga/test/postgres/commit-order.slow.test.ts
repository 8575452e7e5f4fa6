/** The order of signals whose transactions change how PostgreSQL fires triggers. */
import pg from 'pg';
import { beforeAll, expect, it } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import { describeWithPostgres, startPostgres } from '../../../journal/test/postgres/server.ts';
import { type Sagas, saga } from '../../src/index.ts';
import { openPostgresSagas } from '../../src/postgres.ts';

const account = saga('account', async (ctx) => {
  const read = [];
  for (let n = 0; n < 4; n += 1) read.push(await ctx.receive('changed'));
  return read;
});
const IMMEDIATE = 'SET CONSTRAINTS ALL IMMEDIATE';

describeWithPostgres('committed signals', () => {
  let pool: pg.Pool;
  let sagas: Sagas<pg.PoolClient>;

  beforeAll(async () => {
    const server = await startPostgres();
    pool = new pg.Pool({ host: server.folder, user: 'postgres' });
    sagas = await openPostgresSagas<pg.PoolClient>({ pool, sagas: [account] });
    return async () => {
      await sagas.close();
      await pool.end();
      await server.stop();
    };
  }, 60_000);

  // A number is a signal, and a text is a statement.
  it.each<[string, (number | string)[], string?]>([
    ['constraints are checked after them', [2, 3, 4, IMMEDIATE]],
    ['constraints are immediate before them', [IMMEDIATE, 2, 3, 4]],
    ['constraints are checked again and again', [2, IMMEDIATE, 3, IMMEDIATE, IMMEDIATE, 4]],
    ['that check is sent with the commit', [2, 3, 4], `${IMMEDIATE}; COMMIT`],
    ['that check is rolled back', [2, 3, 'SAVEPOINT s', IMMEDIATE, 'ROLLBACK TO s', 4]],
    ['the role is replica', ['SET LOCAL session_replication_role = replica', 2, 3, 4]],
  ])('keep the order of their commits if %s', async (id, work, commit = 'COMMIT') => {
    const run = await sagas.start(account, id);
    const [slow, quick] = [await pool.connect(), await pool.connect()];
    await slow.query('BEGIN');
    for (const each of work) {
      if (typeof each === 'string') await slow.query(each);
      else await sagas.signal(id, 'changed', each, { transaction: slow });
    }
    await quick.query('BEGIN');
    await sagas.signal(id, 'changed', 1, { transaction: quick });
    await quick.query('COMMIT');
    await slow.query(commit);
    for (const client of [slow, quick]) client.release();
    expect(await run.result()).toEqual([1, 2, 3, 4]);
  });

  it('keep their ids when they are copied under the role replica', async () => {
    await pool.query(`BEGIN; SET LOCAL session_replication_role = replica;
      INSERT INTO saga.ds_outbox OVERRIDING SYSTEM VALUE VALUES ('ds-inbox/copy', 900, '[]');
      COMMIT`);
    const copied = await pool.query(
      "SELECT id::int FROM saga.ds_outbox WHERE stream = 'ds-inbox/copy'",
    );
    expect(copied.rows).toEqual([{ id: 900 }]);
  });
});
