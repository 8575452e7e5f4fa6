/** @ds/saga with its defaults. */
import { saga } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import { ownVersion, peer } from '../contender.ts';
import { CONNECTIONS } from '../saga-orders/shop.ts';
import { runDeployment } from './deployment.ts';
import { BLOCKED, LIMIT, type OpenQueue, work } from './process.ts';

const options = { concurrency: { limit: LIMIT, per: 'tenant' } } as const;
const job = saga('job', options, async (ctx, { tenant }: { tenant: string }) => {
  if (tenant === BLOCKED) await ctx.receive('never');
  await ctx.step('work', { run: work });
});

const open: OpenQueue = async (role, connectionString) => {
  const { Pool } = await peer<{ Pool: new (options: object) => PostgresPool }>('pg');
  const pool = new Pool({ connectionString, max: CONNECTIONS });
  const sagas = await openPostgresSagas({ pool, sagas: role === 'web' ? [] : [job] });
  return { enqueue: (id, tenant) => sagas.startByName('job', id, { tenant }) };
};

const about = { name: '@ds/saga', version: ownVersion('@ds/saga'), configuration: 'defaults' };
await runDeployment(about, open);
