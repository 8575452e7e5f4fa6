/** Retention, when one of the processes that share a journal has a clock that is a year off. */
import { expect, it, vi } from 'vitest';
import type { Queue } from '../../src/index.ts';
import { type Fixture, QUIET, setUp } from './queue-fixture.ts';

const MINUTE_MS = 60_000;
const YEAR_MS = 365 * 24 * 60 * MINUTE_MS;
const RETAINED = { retentionMs: 10 * MINUTE_MS, leaseMs: MINUTE_MS };

/** Completes one job in a process that then dies. */
async function complete({ start, clock }: Fixture, aheadMs: number): Promise<string> {
  const { queue, kill } = await start({}, aheadMs);
  const id = await queue.add('job');
  const worker = queue.work(() => 'done');
  await clock.run(1_000);
  await worker.close();
  kill();
  return id;
}

async function startWorker({ start }: Fixture, aheadMs: number): Promise<Queue> {
  const { queue } = await start({}, aheadMs);
  queue.work(() => 'done');
  return queue;
}

const archived = async ({ records }: Fixture): Promise<unknown[]> =>
  (await records('ds-completed/q')).flatMap(({ type, id }) => (type === 'job' ? id : []));

it('a worker that is ahead removes a completed job only when its retention has ended', async () => {
  const fixture = await setUp(RETAINED);
  const id = await complete(fixture, 0);
  await startWorker(fixture, YEAR_MS);
  await fixture.clock.run(9 * MINUTE_MS);
  expect(await archived(fixture)).toEqual([id]);
  await fixture.clock.run(3 * MINUTE_MS);
  expect(await archived(fixture)).toEqual([]);
});

it('a completed job that is dated in the future is removed with the next one', async () => {
  const fixture = await setUp(RETAINED);
  const ids = [await complete(fixture, YEAR_MS), await complete(fixture, 0)];
  await startWorker(fixture, 0);
  await fixture.clock.run(9 * MINUTE_MS);
  expect(await archived(fixture)).toEqual(ids);
  await fixture.clock.run(3 * MINUTE_MS);
  expect(await archived(fixture)).toEqual([]);
});

it('a compaction in a process that is ahead keeps a recent tombstone', async () => {
  const topic = await (await (await setUp()).start({}, YEAR_MS)).broker.topic('t');
  await topic.publish([
    { key: 'a', value: null },
    { key: 'b', value: 1 },
  ]);
  expect(await topic.compact({ tombstoneMs: MINUTE_MS })).toBe(0);
});

it('a completed job that is dated in the future outlives an earlier one', async () => {
  const fixture = await setUp(RETAINED);
  await complete(fixture, 0);
  await fixture.clock.run(8 * MINUTE_MS);
  const ids = [await complete(fixture, YEAR_MS), await complete(fixture, 0)];
  await startWorker(fixture, 0);
  await fixture.clock.run(4 * MINUTE_MS);
  expect(await archived(fixture)).toEqual(ids);
});

it('completed jobs are removed while the journal rejects appends', async () => {
  const fixture = await setUp(RETAINED);
  await complete(fixture, 0);
  await fixture.clock.run(5 * MINUTE_MS);
  const recent = await complete(fixture, 0);
  (await fixture.start()).queue.work(() => 'done', QUIET);
  await fixture.clock.run(1_000);
  vi.spyOn(fixture.journal, 'append').mockRejectedValue(new Error('the disk is full'));
  await fixture.clock.run(8 * MINUTE_MS);
  expect(await archived(fixture)).toEqual([recent]);
});
