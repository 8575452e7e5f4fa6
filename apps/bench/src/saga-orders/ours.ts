/** @ds/saga with its defaults. */
import { saga } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import { ownVersion, peer } from '../contender.ts';
import { runDeployments } from './deployments.ts';
import { CARDS, CONNECTIONS, step } from './shop.ts';

const order = saga('order', async (ctx) => {
  await ctx.step('reserve', { run: step('reserved'), compensate: step('released') });
  for (let tries = 0; tries < 3; tries++) {
    const card = await ctx.receive('card', { timeoutMs: 86_400_000 });
    if (card === undefined) break;
    const isPaid = await ctx.step('charge', { run: step(card === 'good') });
    if (isPaid) return ctx.pivot('ship', { run: step('sent') });
  }
  throw new Error('not paid');
});

const about = { name: '@ds/saga', version: ownVersion('@ds/saga'), configuration: 'defaults' };

await runDeployments(about, async (role, connectionString) => {
  const { Pool } = await peer<{ Pool: new (options: object) => PostgresPool }>('pg');
  const pool = new Pool({ connectionString, max: CONNECTIONS });
  const sagas = await openPostgresSagas({ pool, sagas: role === 'web' ? [] : [order] });
  return {
    async place(id) {
      const run = await (role === 'web' ? sagas.startByName('order', id) : sagas.start(order, id));
      for (const card of CARDS) await sagas.signal(id, 'card', card);
      return run.result();
    },
  };
});
