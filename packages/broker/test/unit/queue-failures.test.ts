/** What a queue records of failed and cancelled jobs. */
import { sleep } from '@ds/clock';
import { expect, it } from 'vitest';
import { NonRetryableError } from '../../src/index.ts';
import { QUIET, setUp } from './queue-fixture.ts';

it('a NonRetryableError makes a dead letter on the first attempt', async () => {
  const { start, clock } = await setUp();
  const { queue } = await start();
  const id = await queue.add(1);
  class InvalidAddress extends NonRetryableError {}
  queue.work(() => Promise.reject(new InvalidAddress('no address')), QUIET);
  await clock.run(10_000);
  expect(await queue.get(id)).toMatchObject({ state: 'dead', attempts: 1, error: 'no address' });
});

it('a job has its times, and the message and stack of its last failure', async () => {
  const { start, clock } = await setUp({ maxAttempts: 2, maxLeaseMs: 10_000 });
  const { queue } = await start();
  const id = await queue.add(1);
  await clock.run(10);
  queue.work(async function sendMail({ attempt }) {
    await sleep(clock, 2_000);
    throw new Error(`attempt ${attempt}`.padEnd(5_000, '.'));
  }, QUIET);
  await clock.run(2_050);
  expect(await queue.get(id)).toMatchObject({
    state: 'delayed',
    error: undefined,
    lastError: expect.stringMatching(/^attempt 1/),
    stack: expect.stringMatching(/^Error: attempt 1\.+\n +at sendMail/),
    addedAtMs: 1_000_000,
    startedAtMs: 1_000_010,
    finishedAtMs: undefined,
  });
  await clock.run(5_000);
  expect(await (await start()).queue.get(id)).toMatchObject({
    state: 'dead',
    stack: expect.stringMatching(/^Error: attempt 2/),
    startedAtMs: 1_002_110,
    finishedAtMs: 1_004_110,
  });
});

it.each([
  ['its handler ends', 3_000, 3_000],
  ['maxLeaseMs has passed', 60_000, 5_000],
])('a cancelled job keeps its key until %s', async (_, handlerMs, keptMs) => {
  const { start, clock } = await setUp({ maxLeaseMs: 5_000 });
  const [{ queue }, other] = [await start(), await start()];
  const first = await queue.add('first', { key: 'k' });
  await queue.add('second', { key: 'k' });
  const startedAt: Record<string, number> = {};
  const handler = async ({ data }: { data: unknown }): Promise<void> => {
    startedAt[String(data)] ??= clock.monotonic();
    if (data === 'first') await sleep(clock, handlerMs);
  };
  for (const each of [queue, other.queue]) each.work(handler, { ...QUIET, concurrency: 2 });
  await clock.run(100);
  expect(await other.queue.cancel(first)).toBe(true);
  await clock.run(10_000);
  expect(startedAt.second! - startedAt.first!).toBeGreaterThanOrEqual(keptMs);
  expect(await queue.counts()).toMatchObject({ completed: 1, leased: 0, dead: 0 });
});

it.each([
  ['0/15 * * * *', '2027-01-05T10:15:00Z'],
  ['5/10 * * * *', '2027-01-05T10:15:00Z'],
  ['0 0/5 * * * ?', '2027-01-05T10:10:00Z'],
  ['0 0 1/6 * *', '2027-01-07T00:00:00Z'],
  ['0 0 1 2/3 *', '2027-02-01T00:00:00Z'],
  ['0 0 * * 1/6', '2027-01-10T00:00:00Z'],
  ['0 0 0 * * 1,MON/6', '2027-01-10T00:00:00Z'],
  ['3,20/20 * * * *', '2027-01-05T10:20:00Z'],
])('the step of %s counts from its start', async (cron, first) => {
  const { start } = await setUp({}, Date.parse('2027-01-05T10:07:00Z'));
  const { nextAtMs } = await (await start()).queue.schedule('s', { cron, data: 1 });
  expect(nextAtMs).toBe(Date.parse(first));
});
