/** The order in which a broker stops its consumers and its queues' workers. */
import { setImmediate as turn } from 'node:timers/promises';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type Broker, openBroker, type Queue } from '../../src/index.ts';

/** Runs one of two jobs, of 2 s each, while a batch of a topic has 7 s left. */
async function startBusyBroker(owner: 'broker' | 'sibling', maxAttempts = 2) {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const broker = await openBroker({ journal, clock });
  const host = owner === 'broker' ? broker : broker.sibling();
  const queue = await host.queue('payouts', { maxAttempts });
  const started: unknown[] = [];
  queue.work(({ data }, { signal }) => {
    started.push(data);
    return sleep(clock, 2_000, signal);
  });
  await queue.addMany([{ data: 1 }, { data: 2 }]);

  const reports = await host.topic('reports');
  await reports.publish({ value: 'monthly' });
  const printed: string[] = [];
  const print = async (_: unknown, { signal }: { signal: AbortSignal }): Promise<void> => {
    await sleep(clock, 8_000, signal);
    printed.push(await queue.add(3));
  };
  reports.consume('printers', print, { onError() {} });
  await clock.run(1_000);

  async function countsLeft() {
    await using next = await openBroker({ journal, clock });
    return await (await next.queue('payouts', { maxAttempts })).counts();
  }
  return { clock, broker, started, printed, countsLeft };
}

it.each(['broker', 'sibling'] as const)(
  "a close with a signal releases the %s's jobs while it waits for a consumer",
  async (owner) => {
    const { clock, broker, started, countsLeft } = await startBusyBroker(owner);
    const deadline = new AbortController();
    const closed = broker.close({ signal: deadline.signal });
    await clock.run(2_500);
    deadline.abort();
    await closed;

    await turn();
    expect(started).toEqual([1]);
    expect(await countsLeft()).toMatchObject({ waiting: 2, dead: 0 });
  },
);

it('a consumer that finishes before the signal aborts can still add a job', async () => {
  const { clock, broker, printed, countsLeft } = await startBusyBroker('broker');
  const closed = broker.close({ signal: new AbortController().signal });
  await clock.run(8_000);
  await closed;
  expect(printed).toHaveLength(1);
  expect(await countsLeft()).toMatchObject({ waiting: 3 });
});

it.each(['broker', 'sibling'] as const)(
  "a close without a signal runs the %s's jobs until the consumers have finished",
  async (owner) => {
    const { clock, broker, started } = await startBusyBroker(owner);
    const closed = broker.close();
    await clock.run(8_000);
    await closed;
    expect(started.slice(0, 2)).toEqual([1, 2]);
  },
);

it.each([
  ['before', 2_000],
  ['after', 500],
])('a consumer gets its job done if it calls waitFor %s the close', async (_, closeAtMs) => {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const broker = await openBroker({ journal, clock });
  const queue = await broker.queue('invoices', { retentionMs: 60_000 });
  let runs = 0;
  queue.work(async (_, { signal }) => {
    runs += 1;
    await sleep(clock, 2_000, signal);
    return 'pdf';
  });

  const orders = await broker.topic('orders');
  await orders.publish({ value: 1 });
  const mailed: unknown[] = [];
  orders.consume('mailers', async () => {
    await sleep(clock, 1_000);
    mailed.push((await queue.waitFor(await queue.add(1)))?.result);
  });
  await clock.run(closeAtMs);

  const closed = broker.close({ signal: new AbortController().signal });
  await clock.run(5_000);
  expect({ mailed, runs }).toEqual({ mailed: ['pdf'], runs: 1 });
  await closed;
});

it.each([
  ['runs a job once if the consumer is closed first', true, 2, 1],
  ['aborts a running job, which a later waitFor runs again', false, 2, 2],
  ['runs a job with a single attempt once', false, 1, 1],
])('a close with a signal %s', async (_, closesConsumer, maxAttempts, expectedRuns) => {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const broker = await openBroker({ journal, clock });
  const queue = await broker.queue('invoices', { maxAttempts, retentionMs: 60_000 });
  let runs = 0;
  queue.work(async (_, { signal }) => {
    runs += 1;
    await sleep(clock, 2_000, signal);
  });

  const orders = await broker.topic('orders');
  await orders.publish({ value: 1 });
  const consumer = orders.consume('mailers', async () => {
    const id = await queue.add(1);
    await sleep(clock, 1_000);
    await queue.waitFor(id);
  });
  await clock.run(500);

  const closed = (async () => {
    if (closesConsumer) await consumer.close();
    await broker.close({ signal: new AbortController().signal });
  })();
  await clock.run(10_000);
  await closed;
  expect(runs).toBe(expectedRuns);
});

/** A payout with a single attempt takes a minute, of which a second has passed. Another waits. */
async function startPayout() {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const broker = await openBroker({ journal, clock });
  const queue = await broker.queue('payouts');
  const receipts = await broker.queue('receipts');
  const signals: AbortSignal[] = [];
  const refusals: unknown[] = [];
  const pay = async (_: unknown, { signal }: { signal: AbortSignal }): Promise<void> => {
    signals.push(signal);
    await sleep(clock, 60_000, signal);
    await receipts.add('paid').catch((error) => refusals.push(error));
  };
  queue.work(pay, { onError() {} });
  const ids = await queue.addMany([1, 2].map((data) => ({ data, maxAttempts: 1 })));
  await clock.run(1_000);

  const reopen = async () => (await openBroker({ journal, clock })).queue('payouts');
  return { clock, broker, queue, ids, signals, refusals, reopen };
}

it.each<[string, (broker: Broker, queue: Queue, id: string) => Promise<void>]>([
  ['the queue', (_, queue) => queue.close()],
  ['the broker', (broker) => broker.close()],
  [
    'the broker, during a waitFor,',
    (broker, queue, id) => {
      queue.waitFor(id).catch(() => {});
      return broker.close();
    },
  ],
  [
    'the broker, with a signal,',
    (broker) => broker.close({ signal: new AbortController().signal }),
  ],
])('closing %s lets a started single attempt finish, beyond its first lease', async (_, close) => {
  const { clock, broker, queue, ids, signals, refusals, reopen } = await startPayout();
  const closed = close(broker, queue, ids[0]!).then(() => clock.monotonic());
  await clock.run(70_000);
  expect(await closed).toBe(60_000);
  expect(signals.map(({ aborted }) => aborted)).toEqual([false]);
  expect(refusals).toEqual([]);
  expect(await (await reopen()).counts()).toMatchObject({ completed: 1, waiting: 1, dead: 0 });
});

it('single attempts that start during the close, for a waitFor, can still add jobs', async () => {
  const { clock, broker, queue, refusals, reopen } = await startPayout();
  const receipts = await broker.queue('receipts');
  const neverDue = await queue.add(3, { delayMs: 3_600_000 });
  const waited = queue.waitFor(neverDue).catch((error) => error.code);
  const closed = broker.close().then(() => clock.monotonic());
  queue.work(async () => {
    await sleep(clock, 90_000);
    await receipts.add('paid').catch((error) => refusals.push(error));
  });
  await clock.run(100_000);
  expect([await closed, await waited]).toEqual([91_000, 'BROKER_CLOSED']);
  expect(refusals).toEqual([]);
  expect(await (await reopen()).counts()).toMatchObject({ completed: 2, dead: 0 });
});

it('an aborted close stops a single attempt, which becomes a dead letter and never runs again', async () => {
  const { clock, broker, signals, reopen } = await startPayout();
  const deadline = new AbortController();
  const closed = broker.close({ signal: deadline.signal });
  await clock.run(1_000);
  deadline.abort();
  await expect(closed).rejects.toMatchObject({ unconfirmed: 1 });
  await turn();
  expect(signals.map(({ aborted }) => aborted)).toEqual([true]);

  const next = await reopen();
  const ran: unknown[] = [];
  next.work(({ data }) => ran.push(data));
  await clock.run(60_000);
  expect(ran).toEqual([2]);
  expect(await next.deadLetters()).toMatchObject([{ data: 1 }]);
});

it('by default a job keeps its lease for an hour', async () => {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  await using broker = await openBroker({ journal, clock });
  const queue = await broker.queue('newsletters');
  const startsMs: number[] = [];
  const hang = () => new Promise(() => startsMs.push(clock.monotonic()));
  queue.work(hang, { onError() {} });
  await queue.add('January');
  await clock.run(3_700_000);
  expect(startsMs).toEqual([0, 3_600_000]);
});
