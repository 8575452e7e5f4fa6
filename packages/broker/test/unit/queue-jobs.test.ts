/** Inspecting and controlling jobs, and isolating the faulty ones. */
import { readFileSync } from 'node:fs';
import type { StreamWrite } from '@ds/journal';
import { describe, expect, it, vi } from 'vitest';
import type { JobContext, JobStatus, Queue } from '../../src/index.ts';
import { EMPTY, hang, QUIET, setUp } from './queue-fixture.ts';

const jobs = (length: number) => Array.from({ length }, (_, data) => ({ data }));

async function listed(queue: Queue, state: JobStatus): Promise<unknown[]> {
  const all = [];
  let after: string | undefined;
  do {
    const page = await queue.list({ state, limit: 2, after });
    all.push(...page.jobs.map(({ data }) => data));
    after = page.next;
  } while (after !== undefined);
  return all;
}

describe.each([1, undefined])('with cacheBytes %s', (cacheBytes) => {
  it('reads see the inbox without writing, and follow what other processes then do', async () => {
    const { start, records, journal, clock } = await setUp({ cacheBytes });
    const [{ queue: reader }, { queue }] = [await start(), await start()];
    const [first] = await queue.addMany([
      { data: 'a', key: 'k' },
      { data: 'b', key: 'k' },
      { data: 'c', priority: 1 },
      { data: 'd', delayMs: 500 },
    ]);
    await journal.append(queue.writes([1, 2].map((data) => ({ data, deduplicationId: 'd' }))));
    const before = await records();
    expect(await reader.counts()).toEqual({ ...EMPTY, waiting: 4, delayed: 1 });
    // The job that waits for its key is last.
    expect(await listed(reader, 'waiting')).toEqual(['c', 'a', 1, 'b']);
    expect(await reader.get(first!)).toMatchObject({ state: 'waiting', data: 'a', attempts: 0 });
    expect(await records()).toEqual(before);
    queue.work(({ data }) => data === 'b' && hang(), { concurrency: 9 });
    await clock.run(0);
    expect(await reader.counts()).toEqual({ ...EMPTY, leased: 1, delayed: 1, completed: 3 });
    expect(await reader.get(first!)).toBeUndefined();
  });

  it('a reader that then writes admits each job once', async () => {
    const { start } = await setUp({ cacheBytes });
    const { queue } = await start();
    const [id] = await queue.addMany(jobs(3));
    await queue.counts();
    expect(await Promise.all([queue.cancel(id!), queue.cancel(id!)])).toEqual([true, false]);
    expect(await listed((await start()).queue, 'waiting')).toEqual([1, 2]);
  });

  it('progress is visible while a job runs, and its result for retentionMs', async () => {
    const { start, clock } = await setUp({ cacheBytes, retentionMs: 5_000 });
    const [{ queue }, { queue: other }] = [await start(), await start()];
    const id = await other.add(1, { deduplicationId: 'd', key: 'k' });
    let finish = (_: unknown): void => {};
    const worker = queue.work(async (_, { progress, extend }) => {
      await Promise.all([progress({ percent: 40 }), extend()]);
      return new Promise((resolve) => (finish = resolve));
    });
    const finished = other.waitFor(id);
    await clock.run(0);
    expect(await other.get(id)).toMatchObject({ state: 'leased', progress: { percent: 40 } });
    finish({ url: '/done' });
    await clock.run(4_000);
    expect(await finished).toMatchObject({ state: 'completed', result: { url: '/done' } });
    expect(await listed(other, 'completed')).toEqual([1]);
    await clock.run(2_000);
    expect(await other.get(id)).toBeUndefined();
    await worker.close();
    expect(await other.add(2, { deduplicationId: 'd' })).not.toBe(id);
  });
});

it('a result that cannot be stored is reported, and its job completes', async () => {
  const { start, clock } = await setUp({ retentionMs: 5_000 });
  const { queue } = await start();
  await queue.addMany(jobs(2));
  const onError = vi.fn();
  queue.work(({ data }) => (data ? 'x'.repeat(40_000) : new Map()), { onError });
  await clock.run(0);
  expect(await queue.counts()).toEqual({ ...EMPTY, completed: 2 });
  expect(onError.mock.calls.map(([error]) => error.code ?? error.name)).toEqual([
    'TypeError',
    'BROKER_TOO_LARGE',
  ]);
});

// Vitest fails a file in which a rejection is unhandled.
it('progress and extend reject only a caller that awaits them', async () => {
  const { start, clock } = await setUp();
  const { queue } = await start();
  const id = await queue.add(1);
  const onError = vi.fn();
  const [context, finish] = [Promise.withResolvers<JobContext>(), Promise.withResolvers<void>()];
  queue.work(
    (_, given) => {
      context.resolve(given);
      return finish.promise;
    },
    { onError },
  );
  await clock.run(0);
  const { progress, extend } = await context.promise;
  await queue.cancel(id);

  const calls = [progress(Number.NaN), extend()];
  await clock.run(0);
  await new Promise(setImmediate);
  expect(onError.mock.calls).toEqual([[expect.any(TypeError), id]]);
  for (const call of calls) await expect(call).rejects.toThrow();
  finish.resolve();
});

it('a cancelled job aborts its handler, holds its key until that returns, and is not retried', async () => {
  const { start, clock } = await setUp();
  const [{ queue }, { queue: other }] = [await start(), await start()];
  const [id] = await other.addMany(jobs(2).map((job) => ({ ...job, key: 'k' })));
  const signals: AbortSignal[] = [];
  let fail = (): void => {};
  queue.work(
    (_, { signal }) => signals.push(signal) === 1 && new Promise((_, reject) => (fail = reject)),
    { concurrency: 2 },
  );
  await clock.run(0);
  expect(await other.cancel(id!)).toBe(true);
  await clock.run(0);
  expect(signals.map(({ reason }) => reason?.code)).toEqual(['BROKER_CANCELLED']);
  fail();
  await clock.run(5_000);
  expect(signals).toHaveLength(2);
  expect(await other.counts()).toEqual({ ...EMPTY, completed: 1 });
});

it('a promoted job stays due when it is released', async () => {
  const { start, clock } = await setUp();
  const { queue } = await start();
  const id = await queue.add(1, { delayMs: 1e6 });
  expect([await queue.promote(id), await queue.promote(id)]).toEqual([true, false]);
  queue.work(hang);
  await clock.run(0);
  await queue.close();
  expect(await (await start()).queue.counts()).toEqual({ ...EMPTY, waiting: 1 });
});

it("a job's own attempts and backoff override those of the queue", async () => {
  const { start, clock } = await setUp({ maxAttempts: 1 });
  const { queue } = await start();
  await queue.add(1, { maxAttempts: 3, backoff: { initialMs: 700 } });
  const times: number[] = [];
  queue.work(() => Promise.reject(times.push(clock.monotonic())), QUIET);
  await clock.run(9_000);
  expect(times).toEqual([0, 700, 2_100]);
});

it('a lease is renewed while its handler runs, up to maxLeaseMs', async () => {
  const { start, clock } = await setUp({ maxLeaseMs: 4_200, maxAttempts: 1 });
  const [{ queue }, { queue: other }] = [await start(), await start()];
  await queue.add(1);
  let abortedAtMs = 0;
  queue.work((_, { signal }) => {
    signal.addEventListener('abort', () => (abortedAtMs = clock.monotonic()));
    return hang();
  }, QUIET);
  await clock.run(0);
  other.work(() => {});
  await clock.run(4_199);
  expect(await other.counts()).toEqual({ ...EMPTY, leased: 1 });
  await clock.run(1);
  expect(abortedAtMs).toBe(4_200);
  expect(await other.counts()).toEqual({ ...EMPTY, dead: 1 });
});

it('a rate limit holds across processes, restarts and a wrong clock', async () => {
  const { start, clock } = await setUp({ rateLimit: { max: 5, perMs: 1_000 } });
  const times: number[] = [];
  const work = async (aheadMs: number) => {
    const { queue } = await start({}, aheadMs);
    queue.work(() => times.push(clock.monotonic()), { concurrency: 2 });
    await clock.run(0);
    return queue;
  };
  const [first, second] = [await work(0), await work(1e9)];
  await first.addMany(jobs(22));
  await clock.run(1_500);
  await Promise.all([first.close(), second.close()]);
  await work(0);
  await clock.run(2_500);
  expect(times).toEqual(jobs(22).map(({ data }) => 1_000 * Math.floor(data / 5)));
});

it('a paused queue takes jobs and delivers none, in any process', async () => {
  const { start, clock } = await setUp();
  const [{ queue }, { queue: other }] = [await start(), await start()];
  queue.work(() => {});
  await other.pause();
  await queue.add(1);
  await clock.run(5_000);
  expect([await queue.isPaused(), await queue.counts()]).toEqual([true, { ...EMPTY, waiting: 1 }]);
  await other.resume();
  await clock.run(0);
  expect(await queue.counts()).toEqual({ ...EMPTY, completed: 1 });
});

it('deleting a queue removes its data and aborts its handlers, and tokens keep increasing', async () => {
  const { start, clock, records } = await setUp();
  const [{ queue }, { broker, queue: other }] = [await start(), await start()];
  const runs: [number, AbortSignal][] = [];
  queue.work(({ token }, { signal }) => runs.push([token, signal]) && hang(), QUIET);
  await other.addMany([{ data: 'secret' }, { data: 'secret' }]);
  await other.schedule('s', { everyMs: 5_000, data: 'secret' });
  await clock.run(0);
  expect([await broker.deleteQueue('q'), await broker.deleteQueue('q')]).toEqual([true, false]);
  await clock.run(10_000);
  expect(JSON.stringify(await records())).not.toContain('secret');
  expect([await broker.queues(), await other.counts()]).toEqual([[], EMPTY]);
  await other.add(1);
  expect(await broker.queues()).toEqual(['q']);
  await clock.run(0);
  expect(runs.map(([token, { reason }]) => [token, reason?.code])).toEqual([
    [1, 'BROKER_CANCELLED'],
    [2, undefined],
  ]);
});

it.each([2, 3, 5])(
  'a job that crashes its process is the only dead letter, with %i attempts',
  async (maxAttempts) => {
    const { start, clock } = await setUp({ maxAttempts });
    const { queue } = await start();
    await queue.addMany(jobs(30));
    for (let restarts = 0; restarts < 3 * maxAttempts; restarts += 1) {
      const process = await start();
      process.queue.work(({ data }) => data === 3 && process.kill(), { concurrency: 8 });
      await clock.run(1_500);
      process.kill();
    }
    expect(await queue.counts()).toEqual({ ...EMPTY, dead: 1, completed: 29 });
    expect(await queue.deadLetters()).toMatchObject([{ data: 3, attempts: maxAttempts }]);
  },
);

it.each([
  [{}, [3]],
  [{ singleAttemptBatch: 4 }, [0, 1, 2, 3]],
])('a crash spares the single attempts that have not started: %j', async (options, dead) => {
  const { start, clock } = await setUp({ maxAttempts: 1, ...options });
  const [crashing, { queue }] = [await start(), await start()];
  await queue.addMany(jobs(30));
  crashing.queue.work(({ data }) => data === 3 && crashing.kill(), { concurrency: 8 });
  await clock.run(0);
  queue.work(() => {});
  await clock.run(1_500);
  expect((await queue.deadLetters()).map(({ data }) => data)).toEqual(dead);
  expect(await queue.counts()).toEqual({
    ...EMPTY,
    dead: dead.length,
    completed: 30 - dead.length,
  });
});

it("a producer's single attempt holds for a worker with other options", async () => {
  const { start, clock } = await setUp();
  const [{ queue: producer }, { queue }] = [await start({ maxAttempts: 1 }), await start()];
  await producer.add(0);
  await producer.addMany([{ data: 1 }, { data: 2, maxAttempts: 2 }]);
  const runs: unknown[] = [];
  queue.work(({ data }) => {
    runs.push(data);
    throw new Error('the receipt could not be sent');
  }, QUIET);
  await clock.run(60_000);
  expect(runs.sort()).toEqual([0, 1, 2, 2]);
});

it('a single attempt runs beside other jobs, but is not leased behind one', async () => {
  const { start, clock } = await setUp();
  const [crashing, { queue }] = [await start(), await start()];
  await queue.addMany([{ data: 0 }, { data: 1, maxAttempts: 1 }, { data: 2, maxAttempts: 1 }]);
  crashing.queue.work(() => crashing.kill(), { concurrency: 8 });
  await clock.run(0);
  expect(await queue.counts()).toMatchObject({ leased: 1, waiting: 2 });
  queue.work(hang, { concurrency: 8, ...QUIET });
  await clock.run(0);
  expect(await queue.counts()).toMatchObject({ leased: 3, waiting: 0 });
});

it('jobs run concurrently again after one crash, and after hanging any number of times', async () => {
  const { start, clock } = await setUp();
  const [crashing, { queue }] = [await start(), await start()];
  await queue.addMany(jobs(8));
  crashing.queue.work(hang, { concurrency: 8 });
  await clock.run(0);
  crashing.kill();
  queue.work(hang, { concurrency: 8, ...QUIET });
  await clock.run(4_500);
  expect((await queue.list({ state: 'leased' })).jobs.map(({ attempts }) => attempts)).toEqual(
    Array(8).fill(5),
  );
});

it('concurrent calls of every kind share commits', async () => {
  const { start, clock, journal } = await setUp({ maxAttempts: 1 });
  const { queue } = await start();
  const dead = await queue.addMany(jobs(200));
  const worker = queue.work(() => Promise.reject(new Error('no')), { concurrency: 200, ...QUIET });
  await clock.run(0);
  await worker.close();
  const before = await journal.head('ds-queue/q');
  await Promise.all(dead.map((id) => queue.retry(id)));
  await Promise.all(dead.map((id) => queue.cancel(id)));
  await Promise.all(
    jobs(20).map(({ data }) => queue.schedule(`s${data % 10}`, { everyMs: 5, data })),
  );
  expect(await journal.head('ds-queue/q')).toBe(before + 3);
  expect(await (await start()).queue.schedules()).toHaveLength(10);
});

it.each([
  ['log', -2],
  ['log', -1],
  ['inbox', -2],
])('a record lost from the %s is reported as corruption (batch %i)', async (stream, at) => {
  const { start, store } = await setUp({ whenRemoved: 'skip' });
  const { queue } = await start();
  for (const { data } of jobs(5))
    await queue.add(data, stream === 'log' ? { deduplicationId: `${data}` } : {});
  const batches = [...store.range({ prefix: Uint8Array.of(0, 0x6a, 0) })].map(({ key }) =>
    key.slice(),
  );
  await store.write([{ type: 'delete', key: batches.at(at)! }]);
  const reopened = (await start()).queue;
  await expect(reopened.counts()).rejects.toMatchObject({ code: 'BROKER_CORRUPT' });
  await expect(reopened.work(() => {}, QUIET).done).rejects.toMatchObject({
    code: 'BROKER_CORRUPT',
  });
});

it('a value whose text would be enormous is rejected without being serialized', async () => {
  const { broker, queue } = await (await setUp()).start();
  let value: unknown = 'x';
  for (let level = 0; level < 60; level += 1) value = [value, value];
  await expect(queue.add(value)).rejects.toMatchObject({ code: 'BROKER_TOO_LARGE' });
  await expect((await broker.topic('t')).publish({ value })).rejects.toMatchObject({
    code: 'BROKER_TOO_LARGE',
  });
});

it('opens the records of format 2', async () => {
  const { start, clock, journal } = await setUp({ retentionMs: 1e6 });
  const golden = readFileSync(new URL('../golden/queue-v2.json', import.meta.url), 'utf8');
  await journal.append(JSON.parse(golden) as StreamWrite[]);
  const { queue } = await start();
  expect(await queue.isPaused()).toBe(true);
  expect(await queue.schedules()).toMatchObject([{ cron: '0 * * * *', nextAtMs: 3_600_000 }]);
  expect((await queue.list({ state: 'completed' })).jobs).toMatchObject([{ result: 'result' }]);
  expect((await queue.list({ state: 'leased' })).jobs).toMatchObject([
    { progress: 50, isCancelled: true },
  ]);
  await queue.resume();
  const seen: unknown[] = [];
  queue.work(({ data }) => Promise.reject(seen.push(data)), QUIET);
  await clock.run(50);
  expect(seen).toEqual(['promoted', 'inbox']);
  expect(await queue.deadLetters()).toMatchObject([{ data: 'inbox' }]);
});
