/**
 * How long a paid job waits after a slot has become free, behind 5,000 free jobs. Three workers share
 * PostgreSQL. One of them is busy throughout, so the paid jobs that it owns must move to another.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { saga } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import { peer } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { startPostgres } from '../saga/postgres.ts';

const BACKLOG = 5_000;
const PAID_JOBS = 12;
const STEP_MS = 500;

/** When each step has ended, and so freed its slot. */
const freedAtMs: number[] = [];
const begunAtMs = new Map<string, number>();
const job = saga('job', (ctx, ms: number) =>
  ctx.step('work', {
    async run({ signal }) {
      begunAtMs.set(ctx.sagaId, performance.now());
      await sleep(ms, undefined, { signal });
      freedAtMs.push(performance.now());
    },
  }),
);

const { Pool } = await peer<{
  Pool: new (options: object) => PostgresPool & { end(): Promise<void> };
}>('pg');
const waitsMs = await inFolder(async (folder) => {
  const postgres = await startPostgres(folder);
  const connectionString = postgres.url.replace('/bench?', '/postgres?');
  const pools = [0, 1, 2].map(() => new Pool({ connectionString }));
  const workers = [];
  try {
    for (const pool of pools)
      workers.push(await openPostgresSagas({ pool, sagas: [job], maxRunning: 1 }));
    await workers[0]!.start(job, 'film', 500_000);
    for (let n = 0; n < BACKLOG; n += 100) {
      const worker = workers[(n / 100) % workers.length]!;
      await Promise.all(
        Array.from({ length: 100 }, (_, at) => worker.start(job, `free-${n + at}`, STEP_MS)),
      );
    }

    const waits: number[] = [];
    for (let n = 0; n < PAID_JOBS; n += 1) {
      const run = await workers[n % workers.length]!.start(job, `paid-${n}`, STEP_MS, {
        priorityMs: 600_000,
      });
      const startedAtMs = performance.now();
      await run.result();
      const firstFreeMs = freedAtMs.find((ms) => ms >= startedAtMs)!;
      waits.push(Math.max(0, begunAtMs.get(run.id)! - firstFreeMs));
    }
    return waits.sort((a, b) => a - b);
  } finally {
    await Promise.all(workers.map((worker) => worker.close({ graceMs: 0 })));
    await Promise.all(pools.map((pool) => pool.end()));
    await postgres.stop();
  }
});
console.log(
  JSON.stringify({ 'median wait, ms': waitsMs[PAID_JOBS / 2], 'longest wait, ms': waitsMs.at(-1) }),
);
