/** A worker process for saga-postgres.slow.test.ts. It is bundled against a release and this checkout. */
import { saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import pg from 'pg';

const [host, port, schema] = process.argv.slice(2) as [string, string, string];
process.on('disconnect', () => process.exit());

const booking = {
  async run({ tx, sagaId }: { tx: unknown; sagaId: string }) {
    await (tx as pg.PoolClient).query(`INSERT INTO ${schema}_ledger VALUES ($1)`, [sagaId]);
  },
};
const order = saga('order', async (ctx) => {
  await ctx.step('reserve', { run: () => 'reserved' });
  const first = await ctx.receive('note');
  await ctx.transaction('book', booking);
  return [first, await ctx.receive('note')];
});
// It has no inbox, so each takeover removes those that have ended, beside the running orders.
const visit = saga('visit', (ctx) => ctx.transaction('book', booking));

const pool = new pg.Pool({ host, port: Number(port), user: 'postgres', max: 5 });
const limits = { leaseMs: 3_000, timeoutMs: 30_000, retentionMs: 1_000 };
await openPostgresSagas({ pool, schema, sagas: [order, visit], ...limits });
process.send!('ready');
