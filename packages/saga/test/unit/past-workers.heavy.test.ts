/** What the workers and signals of the past cost the present ones. */
import type { Journal } from '@ds/journal';
import { expect, it, vi } from 'vitest';
import { saga } from '../../src/index.ts';
import { JournalIndex } from '../../src/store/journal-index.ts';
import { sharedJournal } from './shared-journal.ts';

const nap = saga('nap').sleep('rest', 60_000);
const account = saga<null>('account')
  .signal('entry')
  .continueAsNew(() => null);

async function workersIn(journal: Journal) {
  const names = new Set<string>();
  for await (const page of journal.read({ category: 'saga-program' }))
    for (const { stream, type } of page) if (type !== '$deleted') names.add(stream);
  return names;
}

it.each([
  [20, 1],
  [250, 3],
])('a worker takes over %i past workers with %i appends', async (count, appends) => {
  const { journal, join, pass, until } = await sharedJournal();
  const records = [
    { type: 'joined', data: { sagas: [] } },
    { type: 'left', data: {} },
  ];
  const streams = Array.from({ length: count }, (_, at) => `saga-program/past ${at}`);
  await until(journal.append(streams.map((stream) => ({ stream, records }))));
  const append = vi.spyOn(journal, 'append');
  const worker = await join([nap]);
  await pass(1);
  const takeovers = append.mock.calls
    .map(([writes]) => writes)
    .filter(([write]) => write!.records[0]!.type === 'inherited');
  expect(takeovers).toHaveLength(appends);
  expect(takeovers.flat().map(({ stream }) => stream)).toEqual(expect.arrayContaining(streams));
  await until(worker.close());
});

it('short-lived workers delete the past ones, except those that are recent or own a saga', async () => {
  const { place, journal, join, pass, until } = await sharedJournal();
  let owner: unknown;
  for (let deploy = 0; deploy < 20; deploy += 1) {
    const worker = await join([nap]);
    if (deploy === 0) {
      await until(worker.start(nap, 'n'));
      [owner] = await until(workersIn(journal));
    }
    await pass(2);
    await until(worker.close());
  }
  // The owner, the last worker, and the few that were taken over within ten leases.
  const left = await until(workersIn(journal));
  expect(left).toContain(owner);
  expect(left.size).toBeGreaterThanOrEqual(5);
  expect(left.size).toBeLessThanOrEqual(8);
  await place.clock.run(60_000);
  const last = await join([nap]);
  await until(last.result('n'));
  await until(last.close());
});

it.each([
  ['worker', 'stays'],
  ['worker', 'closes'],
  ['worker', 'is killed'],
  ['client', 'stays'],
  ['client', 'closes'],
  ['client', 'is killed'],
])('a saga runs if a %s starts it for a deleted worker, and %s', async (role, then) => {
  const { journal, join, pass, until } = await sharedJournal();
  const short = saga('short').sleep('rest', 5_000);
  const worker = await join([short]);
  const [deleted] = await until(workersIn(journal));
  const starter = role === 'worker' ? worker : await join([]);
  const reconnect = starter.cutOff();
  const starting = starter.startByName('short', 's');
  await pass(1);
  if (role === 'client') await until(worker.close());
  const survivor = await join([short]);
  await pass(11);
  expect(await until(workersIn(journal))).not.toContain(deleted);
  // It dies before it can write anything about the workers.
  if (then === 'is killed') starter.process.drops = (type) => type === 'joined';
  reconnect();
  await until(starting);
  if (then === 'closes') await until(starter.close());
  if (then === 'is killed') starter.kill();
  await pass(25);
  expect(await until(survivor.describe('s'))).toMatchObject({ state: 'ended' });
  await until(Promise.all([then === 'stays' && starter.close(), survivor.close()]));
});

it('each service runs its own sagas of a deleted owner', async () => {
  const { place, journal, join, pass, until } = await sharedJournal();
  const doze = saga('doze').sleep('rest', 60_000);
  const first = await join([nap, doze]);
  for (const each of [nap, doze]) await until(first.start(each, each.name));
  const [stream] = await until(workersIn(journal));
  await until(first.close());
  await until(journal.deleteStream(stream!));
  await place.clock.run(60_000);
  const other = await join([account]);
  await pass(2);
  for (const each of [nap, doze]) {
    expect(await until(other.describe(each.name))).toMatchObject({ state: 'asleep' });
    const worker = await join([each]);
    await pass(1);
    expect(await until(other.describe(each.name))).toMatchObject({ state: 'ended' });
    await until(worker.close());
  }
  await until(other.close());
});

it('a step that was assigned to a deleted worker does not count as interrupted', async () => {
  const { join, pass, until } = await sharedJournal();
  const [run, compensate] = [vi.fn(), vi.fn()];
  const once = saga('once').step('charge', { run, compensate, retry: { attempts: 1 } });
  const worker = await join([once]);
  const client = await join([]);
  const reconnect = client.cutOff();
  const starting = client.startByName('once', 'o');
  await pass(1);
  await until(worker.close());
  const survivor = await join([once]);
  await pass(11);
  reconnect();
  await until(starting);
  await pass(3);
  expect([run.mock.calls.length, compensate.mock.calls.length]).toEqual([1, 0]);
  await until(Promise.all([client.close(), survivor.close()]));
});

it('short-lived clients leave no stream, and few records', async () => {
  const { journal, join, until } = await sharedJournal();
  for (let client = 0; client < 50; client += 1) await until((await join([])).close());
  expect(await until(workersIn(journal))).toEqual(new Set());
  expect((await until(Array.fromAsync(journal.read()))).flat().length).toBeLessThanOrEqual(16);
});

it('a deploy does not make a worker reread the inboxes that it has found empty', async () => {
  const { journal, join, pass, until } = await sharedJournal();
  const worker = await join([account]);
  for (const id of ['a', 'b'])
    await until(worker.signalWithStart(account, id, { input: null, name: 'entry' }));
  await until(worker.signal('a', 'entry'));
  await pass(1);
  const other = await join([account]);
  await pass(1);
  const read = vi.spyOn(journal, 'read');
  await until(other.close());
  await pass(1);
  const streams = read.mock.calls.map(([options]) => options?.stream ?? '');
  expect(streams).toContain('saga-receipt/wake/account');
  expect(streams.filter((stream) => stream.startsWith('saga-receipt/inbox/'))).toEqual([]);

  // Only its wake-up tells the worker of this signal.
  const client = await join([]);
  client.process.drops = (type) => type === 'told';
  await until(client.signal('a', 'entry', 1, { idempotencyKey: 'late' }));
  await pass(1);
  expect(await until(client.receipt('a', 'late'))).toMatchObject({ status: 'applied' });
  await until(Promise.all([client.close(), worker.close()]));
});

it('queries of the index that wait for the same read share the next one', async () => {
  const { journal, until } = await sharedJournal();
  const index = new JournalIndex(journal);
  const read = vi.spyOn(journal, 'read');
  const list = () => index.list({ state: 'ready', limit: 10 });
  expect(await until(Promise.all([list(), list(), list()]))).toEqual([[], [], []]);
  expect(read).toHaveBeenCalledTimes(1);
  await until(journal.append([index.writeFor('a', undefined, { state: 'ready', atMs: 0 })]));
  expect(await until(list())).toMatchObject([{ id: 'a' }]);
});

/** A worker in a step that never ends on its first attempt. */
async function stuckWorker() {
  const shared = await sharedJournal();
  const run = vi.fn().mockReturnValueOnce(new Promise(() => {}));
  const slow = saga('slow').step('work', { run, compensate: null, timeoutMs: 600_000 });
  const worker = await shared.join([slow]);
  await shared.until(worker.start(slow, 's'));
  await shared.pass(1);
  const runJob = async (lifetimeMs: number) => {
    const job = await shared.join([slow]);
    for (let step = 0; step < 10; step += 1) await shared.place.clock.run(lifetimeMs / 10);
    await shared.until(job.close());
  };
  return { ...shared, run, worker, runJob };
}

it.each([
  { lifetimeMs: 50, gapLeases: 1 },
  { lifetimeMs: 50, gapLeases: 30 },
  { lifetimeMs: 150, gapLeases: 0 },
  { lifetimeMs: 150, gapLeases: 30 },
])('short-lived workers take over from a crashed one: %o', async ({ lifetimeMs, gapLeases }) => {
  const { run, worker, runJob, pass, place } = await stuckWorker();
  const runFourJobs = async () => {
    for (let job = 0; job < 4; job += 1) {
      await pass(gapLeases);
      await runJob(lifetimeMs);
    }
  };
  await runFourJobs();
  expect(run).toHaveBeenCalledTimes(1);
  worker.kill();
  await runFourJobs();
  // The retry has a backoff.
  await place.clock.run(10_000);
  await runJob(lifetimeMs);
  expect(run).toHaveBeenCalledTimes(2);
});

it('a burst of joins after an outage does not take over a live worker', async () => {
  const { run, worker, runJob, pass, journal, until } = await stuckWorker();
  const [stream] = await until(workersIn(journal));
  worker.cutOff();
  await pass(30);
  const head = await until(journal.head(stream!));
  for (let job = 0; job < 8; job += 1) await runJob(10);
  expect(await until(journal.head(stream!))).toBe(head);
  expect(run).toHaveBeenCalledTimes(1);
});

it('a start reads a few records for each past worker, however many sagas that was told of', async () => {
  const { place, journal, join, pass, until } = await sharedJournal();
  const client = await join([]);
  const deploys = 12;
  for (let deploy = 0; deploy < deploys; deploy += 1) {
    const worker = await join([nap]);
    await pass(1);
    for (let n = 0; n < 20; n += 1) await until(client.startByName('nap', `${deploy}/${n}`));
    await pass(1);
    await until(worker.close());
  }
  await until(client.close());
  const past = await until(workersIn(journal));
  const survivor = await join([nap]);
  await pass(11);
  let records = 0;
  for await (const page of journal.read({ category: 'saga-program' }))
    records += page.filter(({ stream }) => past.has(stream)).length;
  expect(records).toBeLessThan(10 * deploys);
  // What remains is enough for the next worker to find their sagas.
  await until(survivor.close());
  await place.clock.run(60_000);
  const last = await join([nap]);
  await pass(2);
  expect(await until(last.list({ state: 'ended', limit: 1_000 }))).toHaveLength(20 * deploys);
  await until(last.close());
});
