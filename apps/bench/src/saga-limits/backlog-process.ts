/** One process of backlog.ts. Its arguments are a phase, a kind of store, its address, and a number of jobs. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Definition, openSagas, type Sagas, saga } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import { openLsm } from '@ds/storage-lsm';
import { peer } from '../contender.ts';
import { medianMs } from './median-time.ts';

type Figures = Record<string, number>;

const BATCH = 1_000;
/** Every tenth job is paid, and goes before all free ones. */
const PAID_EVERY = 10;
const PAID_PRIORITY_MS = 86_400_000;
const PAGE = 50;
const LARGE_INPUT_BYTES = 3_000_000;

const [phase, kind, address, count] = process.argv.slice(2) as [string, string, string, string];
const jobs = Number(count);

/** Keeps its slot until the worker closes, so that all later jobs wait. */
const blockedJob = saga('job', async (ctx, _input: unknown) => {
  await ctx.step('work', { run: ({ signal }) => sleep(2 ** 30, undefined, { signal }) });
});

async function withWorker(
  options: { readonly sagas: readonly Definition[]; readonly maxRunning?: number },
  use: (sagas: Pick<Sagas, 'start' | 'find'>) => Promise<Figures>,
): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  if (kind === 'lsm') {
    const store = stack.use(await openLsm(address));
    const sagas = await openSagas({ store, ...options });
    stack.defer(() => sagas.close({ graceMs: 0 }));
    return await use(sagas);
  }

  type Pool = PostgresPool & { end(): Promise<void> };
  const { Pool } = await peer<{ Pool: new (options: object) => Pool }>('pg');
  const pool = stack.adopt(new Pool({ connectionString: address }), (each) => each.end());
  const sagas = await openPostgresSagas({ pool, ...options });
  stack.defer(() => sagas.close({ graceMs: 0 }));
  return await use(sagas);
}

function fill(): Promise<Figures> {
  return withWorker({ sagas: [blockedJob], maxRunning: 1 }, async (sagas) => {
    const start = (n: number): Promise<unknown> => {
      const isPaid = n % PAID_EVERY === 0;
      const priorityMs = isPaid ? PAID_PRIORITY_MS : 0;
      return sagas.start(blockedJob, `job-${n}`, isPaid, { priorityMs });
    };
    for (let first = 0; first < jobs; first += BATCH) {
      const length = Math.min(BATCH, jobs - first);
      await Promise.all(Array.from({ length }, (_, n) => start(first + n)));
    }
    return {};
  });
}

function drain(): Promise<Figures> {
  let [calls, freeCalls, freeBeforePaid] = [0, 0, 0];
  const job = saga('job', async (ctx, isPaid: boolean) => {
    const run = (): void => {
      calls += 1;
      if (isPaid) freeBeforePaid = freeCalls;
      else freeCalls += 1;
    };
    await ctx.step('work', { run });
  });

  const startMs = performance.now();
  return withWorker({ sagas: [job] }, async () => {
    let heapBytes = 0;
    do {
      await sleep(2_000);
      globalThis.gc!();
      heapBytes = Math.max(heapBytes, process.memoryUsage().heapUsed);
    } while (calls < jobs);

    return {
      'jobs drained': calls,
      'free jobs that began before the last paid one': freeBeforePaid,
      'largest heap after a garbage collection, MB': heapBytes / 1e6,
      'time to open and drain, s': (performance.now() - startMs) / 1_000,
    };
  });
}

function find(): Promise<Figures> {
  return withWorker({ sagas: [blockedJob], maxRunning: 1 }, async (sagas) => {
    // Random text, because both stores compress.
    const large = randomBytes((LARGE_INPUT_BYTES * 3) / 4).toString('base64');
    for (let n = 0; n < PAGE; n += 1) {
      await sagas.start(blockedJob, `small/${n}`, 'text');
      await sagas.start(blockedJob, `large/${n}`, large);
    }

    const pageMs = (prefix: string): Promise<number> =>
      medianMs(async () => {
        const { length } = (await sagas.find({ prefix, limit: PAGE })).sagas;
        if (length !== PAGE) throw new Error(`find has returned ${length} of ${PAGE} sagas`);
      });
    for (const warmUp of ['small/', 'large/']) await pageMs(warmUp);
    return {
      [`a page of ${PAGE} from find, with small inputs, ms`]: await pageMs('small/'),
      'the same with inputs of 3 MB, ms': await pageMs('large/'),
    };
  });
}

console.log(JSON.stringify(await { fill, drain, find }[phase]!()));
