/** Three workers on PostgreSQL serve 5,000 jobs, whose only step has a throttle of 100 calls a second. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { saga, throttle } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import { peer } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { countQueries } from '../saga/costs.ts';
import { startPostgres } from '../saga/postgres.ts';
import { replyOf } from '../saga-orders/deployments.ts';

const WORKERS = 3;
const JOBS = 5_000;
const LIMIT = 100;
const MEASURED_MS = 15_000;

/** A worker's reply to each message, which is the number of jobs that it is to start first. */
interface Sample {
  readonly callsAtMs: readonly number[];
  readonly queries: number;
}

async function serve(connectionString: string): Promise<void> {
  process.on('disconnect', () => process.exit());
  const queries = await countQueries();
  const callsAtMs: number[] = [];
  const service = throttle('service', { limit: LIMIT, per: 'second' });
  const run = (): void => void callsAtMs.push(Date.now());
  const job = saga('job', (ctx) => ctx.step('call', { throttle: service, run }));

  const { Pool } = await peer<{ Pool: new (options: object) => PostgresPool }>('pg');
  const sagas = await openPostgresSagas({ pool: new Pool({ connectionString }), sagas: [job] });
  process.on('message', async (length: number) => {
    await Promise.all(Array.from({ length }, (_, n) => sagas.start(job, `${process.pid}-${n}`)));
    process.send!({ callsAtMs, queries: queries() } satisfies Sample);
  });
  process.send!('ready');
}

async function ask(workers: readonly ChildProcess[], jobs: number): Promise<Sample> {
  for (const worker of workers) worker.send(Math.ceil(jobs / WORKERS));
  const samples = await Promise.all(workers.map((worker) => replyOf<Sample>(worker)));
  return {
    callsAtMs: samples.flatMap(({ callsAtMs }) => callsAtMs).sort((a, b) => a - b),
    queries: samples.reduce((sum, { queries }) => sum + queries, 0),
  };
}

async function measure(workers: readonly ChildProcess[]): Promise<Record<string, number>> {
  const before = await ask(workers, JOBS);
  const startMs = Date.now();
  await sleep(MEASURED_MS);
  const { callsAtMs, queries } = await ask(workers, 0);

  const between = (fromMs: number, lengthMs: number): number =>
    callsAtMs.filter((atMs) => atMs >= fromMs && atMs < fromMs + lengthMs).length;
  const allowed = (LIMIT * MEASURED_MS) / 1_000;
  return {
    'most calls in a second': Math.max(...callsAtMs.map((atMs) => between(atMs, 1_000))),
    'percent of the limit': (100 * between(startMs, MEASURED_MS)) / allowed,
    'queries per call': (queries - before.queries) / (callsAtMs.length - before.callsAtMs.length),
  };
}

async function main(folder: string): Promise<void> {
  const postgres = await startPostgres(folder);
  const url = postgres.url.replace('/bench?', '/postgres?');
  const workers: ChildProcess[] = [];
  try {
    while (workers.length < WORKERS) {
      workers.push(fork(process.argv[1]!, [url]));
      await replyOf(workers.at(-1)!);
    }
    console.log(JSON.stringify(await measure(workers)));
  } finally {
    const running = workers.filter(({ connected }) => connected);
    const exits = running.map((each) => once(each, 'exit'));
    for (const each of running) each.disconnect();
    await Promise.all(exits);
    await postgres.stop();
  }
}

await (process.send ? serve(process.argv[2]!) : inFolder(main));
