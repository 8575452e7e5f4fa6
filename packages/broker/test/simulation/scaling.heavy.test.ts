/** The cost of a job with many worker processes, on a model of PostgreSQL in virtual time. */
import { type Clock, sleep } from '@ds/clock';
import { type Journal, openJournal } from '@ds/journal';
import { World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type JobContext, openBroker, type QueueOptions } from '../../src/index.ts';
import type { LockStream } from '../../src/queue/commit-lock.ts';
import type { Changes } from '../../src/queue/records.ts';
import { advisoryLock } from './advisory-lock.ts';

const JOBS = 400;
const SYNC_MS = 1;

interface Load {
  readonly options?: QueueOptions;
  readonly concurrency?: number;
  /** Without a pooler, a conditional append is one statement, and a second explains a conflict. */
  readonly isDirect?: boolean;
  readonly hasLock?: boolean;
  /** Whether each job adds one for much later, with a call that must win an append. */
  readonly addsJobs?: boolean;
  /** Runs at the start of each job. */
  readonly before?: (data: number, context: JobContext, clock: Clock) => Promise<void>;
}

/** @param gapMs the time between two jobs; without it, all arrive at once */
async function measure(
  processes: number,
  jobMs: number,
  queryMs: number,
  gapMs?: number,
  { options, concurrency = 2, isDirect, hasLock, addsJobs, before }: Load = {},
) {
  const world = new World({ seed: 1, maxEvents: 2_000_000 });
  let [queries, done, startMs, endMs] = [0, 0, 0, 0];
  let admissions = 0;
  const errors: unknown[] = [];
  world.addNode('all', async ({ clock, random }) => {
    const inner = await openJournal({ store: new MemoryStore(), clock });
    const query = (count: number): Promise<void> => {
      queries += count;
      return sleep(clock, count * queryMs * (0.5 + random()));
    };
    let lock: Promise<unknown> = Promise.resolve();
    const advisory = advisoryLock(world);
    const lockStream: LockStream = async (...args) => {
      await query(1);
      const unlock = await advisory(...args);
      return unlock && (() => query(1).then(unlock));
    };
    const remote: Partial<Journal> = {
      ...(hasLock && { lockStream }),
      async append(writes) {
        const isStatement = isDirect && writes[0]!.expectedVersion !== undefined;
        const { put = [] } = (writes[0]!.records[0]?.data ?? {}) as Partial<Changes>;
        if (put[0]?.sequence === 1) admissions += 1;
        await query(isStatement ? 1 : 2);
        const turn = lock.then(async () => {
          if (!isStatement) await query(4);
          const appended = await inner.append(writes);
          await sleep(clock, SYNC_MS);
          return appended;
        });
        lock = turn.catch(() => {});
        return isStatement ? turn.catch(() => query(1).then(() => turn)) : turn;
      },
      head: (stream) => query(1).then(() => inner.head(stream)),
      async *read(options) {
        await query(1);
        for await (const page of inner.read(options)) {
          if (options?.follow) await query(1);
          yield page;
          if (options?.follow) await query(1);
        }
      },
    };
    const journal = new Proxy(inner, {
      get: (target, name) => Reflect.get(remote, name) ?? Reflect.get(target, name).bind(target),
      has: (target, name) => name in remote || name in target,
    });
    const open = async () =>
      (await openBroker({ journal, clock, random })).queue<number>('q', options);
    const producer = await open();
    const queues = [];
    while (queues.length < processes) queues.push(await open());
    for (const queue of queues) {
      queue.work(
        async ({ data }, context) => {
          if (before) await before(data, context, clock);
          if (addsJobs) {
            const later = { delayMs: 1e9, deduplicationId: `${data}` };
            await queue.add(data, later).catch((error) => errors.push(error));
          }
          await sleep(clock, jobMs);
        },
        { concurrency, onError: (error) => void errors.push(error) },
      );
    }
    await sleep(clock, 100);
    [queries, startMs] = [0, world.now];
    const jobs = Array.from({ length: JOBS }, (_, data) => ({ data }));
    if (gapMs === undefined) await producer.addMany(jobs);
    else for (const { data } of jobs) await Promise.all([producer.add(data), sleep(clock, gapMs)]);
    while (done < JOBS) {
      await sleep(clock, 10);
      done = queues.reduce((sum, queue) => sum + queue.status().acknowledged, 0);
    }
    endMs = world.now;
  });
  try {
    await world.runUntil(() => endMs > 0, { withinMs: 600_000 });
    return { queriesPerJob: queries / JOBS, elapsedMs: endMs - startMs, errors, admissions };
  } finally {
    await world.close();
  }
}

it.each([
  { jobMs: 0, queryMs: 0.4, gapMs: undefined },
  { jobMs: 50, queryMs: 0.4, gapMs: undefined },
  { jobMs: 50, queryMs: 20, gapMs: undefined },
  { jobMs: 10, queryMs: 0.4, gapMs: 20 },
])('20 processes make at most twice the queries of 2: %j', async ({ jobMs, queryMs, gapMs }) => {
  const two = await measure(2, jobMs, queryMs, gapMs);
  const twenty = await measure(20, jobMs, queryMs, gapMs);
  expect(twenty.queriesPerJob).toBeLessThanOrEqual(2 * two.queriesPerJob);
  // Virtual time. Jobs that are shorter than a commit are limited by the log, not by the workers.
  if (jobMs > 100 * queryMs) expect(twenty.elapsedMs).toBeLessThan(two.elapsedMs);
});

it('with an advisory lock, 20 processes are several times as fast as 2', async () => {
  const load = { isDirect: true, hasLock: true };
  const two = await measure(2, 50, 0.4, undefined, load);
  const twenty = await measure(20, 50, 0.4, undefined, load);
  expect(twenty.queriesPerJob).toBeLessThanOrEqual(2 * two.queriesPerJob);
  expect(twenty.elapsedMs).toBeLessThan(two.elapsedMs / 4);
});

it('with empty jobs, one process of 20 does the work of a burst', async () => {
  const load = { isDirect: true, hasLock: true };
  const one = await measure(1, 0, 0.4, undefined, load);
  const twenty = await measure(20, 0, 0.4, undefined, load);
  expect(twenty.queriesPerJob).toBeLessThan(2 * one.queriesPerJob);
  expect(twenty.elapsedMs).toBeLessThan(1.1 * one.elapsedMs);
});

it.each([2, 20])(
  'one process of 20 reads and admits a burst (queries of %i ms)',
  async (queryMs) => {
    const { admissions } = await measure(20, 0, queryMs, undefined, { hasLock: true });
    expect(admissions).toBe(1);
  },
);

it('the others take over when the jobs of an owner become slow', async () => {
  const { elapsedMs } = await measure(20, 0, 0.4, undefined, {
    isDirect: true,
    hasLock: true,
    before: async (data, _, clock) => (data < JOBS / 2 ? undefined : sleep(clock, 1_000)),
  });
  // 40 slots need 5 s, and the owner alone 100 s.
  expect(elapsedMs).toBeLessThan(8_000);
});

it.each([true, false])('20 processes keep up on a slow journal (direct: %s)', async (isDirect) => {
  const two = await measure(2, 50, 60, undefined, { isDirect });
  const twenty = await measure(20, 50, 60, undefined, { isDirect });
  expect(twenty.errors).toEqual([]);
  expect(twenty.queriesPerJob).toBeLessThanOrEqual(2 * two.queriesPerJob);
});

it.each([
  { processes: 2, queryMs: 5, reportsProgress: false },
  { processes: 3, queryMs: 10, reportsProgress: true },
  { processes: 20, queryMs: 4, reportsProgress: true },
])('a steady producer and busy peers cost no process its leases: %j', async (load) => {
  const { errors } = await measure(load.processes, 50, load.queryMs, 100, {
    options: { leaseMs: 10_000, maxLeaseMs: 600_000 },
    concurrency: 8,
    async before(data, { progress }, clock) {
      if (load.reportsProgress) await progress(data);
      if (data % 50 === 0) await sleep(clock, 20_000);
    },
  });
  expect(errors).toEqual([]);
});

it('no call starves among 30 processes on a slow journal', async () => {
  const load = { isDirect: true, hasLock: true, addsJobs: true };
  expect((await measure(30, 50, 100, undefined, load)).errors).toEqual([]);
});
