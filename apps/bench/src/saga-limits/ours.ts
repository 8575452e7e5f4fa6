/** @ds/saga with its defaults. */
import { saga, throttle } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import { ownVersion, peer } from '../contender.ts';
import { CONNECTIONS } from '../saga-orders/shop.ts';
import { runDeployment } from './deployment.ts';
import {
  BLOCKED,
  CALLS_PER_SECOND,
  call,
  LIMIT,
  type OpenQueue,
  PAID,
  SHARED_LIMIT,
  work,
} from './process.ts';

const options = { concurrency: { limit: LIMIT, per: 'tenant' } } as const;
const job = saga('job', options, async (ctx, { tenant }: { tenant: string }) => {
  if (tenant === BLOCKED) await ctx.receive('never');
  await ctx.step('work', { run: work });
});

const byPriority = { concurrency: { limit: SHARED_LIMIT, order: 'priority' } } as const;
const ranked = saga('job', byPriority, (ctx) => ctx.step('work', { run: work }));

const service = throttle('service', { limit: CALLS_PER_SECOND, per: 'second' });
const throttled = saga('job', (ctx, { tenant }: { tenant: string }) =>
  ctx.step('call', { throttle: service, run: () => call(tenant) }),
);

const open: OpenQueue = async (role, connectionString, order) => {
  const { Pool } = await peer<{ Pool: new (options: object) => PostgresPool }>('pg');
  const pool = new Pool({ connectionString, max: CONNECTIONS });
  const definition = { start: job, priority: ranked, turns: throttled }[order];
  const sagas = await openPostgresSagas({ pool, sagas: role === 'web' ? [] : [definition] });
  return {
    enqueue(id, tenant) {
      const priorityMs = order === 'priority' && tenant === PAID ? 600_000 : 0;
      return sagas.startByName(
        'job',
        id,
        { tenant },
        order === 'turns' ? { tenant } : { priorityMs },
      );
    },
  };
};

const about = { name: '@ds/saga', version: ownVersion('@ds/saga'), configuration: 'defaults' };
await runDeployment(about, open);
