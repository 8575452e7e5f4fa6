/** A worker process for saga-limits.slow.test.ts. */
import { setTimeout } from 'node:timers/promises';
import { type Definition, NonRetryableError, type SagaContext, saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import pg from 'pg';

process.on('disconnect', () => process.exit());

const options = { version: 2, concurrency: { limit: 2, per: 'tenant' } } as const;
const job = saga(
  'job',
  options,
  async (ctx, input: { tenant: string; parks?: boolean; ms?: number }) => {
    await ctx.pivot('work', {
      run(call) {
        // This program is also bundled against a release whose steps cannot report.
        if ('progress' in call) call.progress('working');
        return setTimeout(input.ms ?? 40);
      },
    });
    // A failed step stays parked. A new worker would retry a function that has thrown.
    if (input.parks)
      await ctx.step('fail', { run: () => Promise.reject(new NonRetryableError('refused')) });
  },
);

// Only the newer release has `order`, which needs a new version.
const work = (ctx: SagaContext) => ctx.step('work', { run: () => setTimeout(40) });
const ranked: Definition[] = [saga('ranked', { concurrency: { limit: 2 } }, work)];
if (process.argv[3] === 'with priorities') {
  ranked.push(saga('ranked', { version: 2, concurrency: { limit: 2, order: 'priority' } }, work));
}

const pool = new pg.Pool({ host: process.argv[2], user: 'postgres' }).on('error', () => {});
const limits = { leaseMs: 1_500, timeoutMs: 30_000 };
const sagas = await openPostgresSagas({ pool, sagas: [job, ...ranked], ...limits, onProblem() {} });
process.on('SIGTERM', () => sagas.close().then(() => process.exit()));
process.send!('ready');
