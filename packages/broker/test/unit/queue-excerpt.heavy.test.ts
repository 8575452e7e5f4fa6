/** Processes without workers answer from the stored index, as they would from the whole backlog. */
import { readFileSync } from 'node:fs';
import type { Journal, StreamWrite } from '@ds/journal';
import { drawOne, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { type JobStatus, openBroker, type Queue, type QueueOptions } from '../../src/index.ts';
import type { Changes } from '../../src/queue/records.ts';
import { type Fixture, hang, QUIET, setUp } from './queue-fixture.ts';

const INDEX = 'ds-queue-index/q';

/** A new process that counts the bytes that it reads. */
async function startMetered({ journal, clock }: Fixture, options?: QueueOptions) {
  const meter = { bytes: 0 };
  const port: Partial<Journal> = {
    append: journal.append.bind(journal),
    head: journal.head.bind(journal),
    retain: journal.retain.bind(journal),
    async *read(options) {
      for await (const page of journal.read(options)) {
        meter.bytes += JSON.stringify(page).length;
        yield page;
      }
    },
  };
  const broker = await openBroker({ journal: port as Journal, clock });
  return { meter, queue: await broker.queue('q', options) };
}

const STATES: readonly JobStatus[] = ['waiting', 'delayed', 'leased', 'dead', 'completed'];

/** Lists all jobs in a state. The queues take turns, so each continues the cursor of another. */
async function listAll(
  queues: readonly Queue[],
  state: JobStatus,
  limit: number,
  order?: 'priority',
) {
  const jobs = [];
  for (let turn = 0, after: string | undefined; turn === 0 || after !== undefined; turn += 1) {
    const page = await queues[turn % queues.length]!.list({ state, limit, after, order });
    jobs.push(...page.jobs);
    after = page.next;
  }
  return jobs;
}

/** Half of the jobs become dead letters, and the others wait in a paused queue. */
async function fill(fixture: Fixture, count: number): Promise<string[]> {
  const { queue } = await fixture.start({ maxAttempts: 1, singleAttemptBatch: 512 });
  const jobs = (from: number) =>
    Array.from({ length: count / 2 }, (_, at) => ({
      data: 'x'.repeat(200),
      deduplicationId: `d${from + at}`,
    }));
  await queue.schedule('hourly', { everyMs: 3_600_000, data: 0 });
  const ids = await queue.addMany(jobs(0));
  queue.work(() => Promise.reject('bad'), { concurrency: 500, ...QUIET });
  while ((await queue.counts()).dead < count / 2) await fixture.clock.run(10);
  await queue.pause();
  ids.push(...(await queue.addMany(jobs(count / 2))));
  await queue.close();
  return ids;
}

it('a new process reads about the same however many jobs wait or are dead', async () => {
  const bytes = [];
  for (const count of [3_000, 15_000]) {
    const fixture = await setUp();
    const ids = await fill(fixture, count);
    const { queue, meter } = await startMetered(fixture);
    expect(await queue.counts()).toMatchObject({ waiting: count / 2, dead: count / 2 });
    expect(await queue.isPaused()).toBe(true);
    expect(await queue.schedules()).toMatchObject([{ name: 'hourly' }]);
    expect(await queue.get(ids[7]!)).toMatchObject({ state: 'dead', error: expect.any(String) });
    expect(await queue.get('unknown')).toBe(undefined);
    expect(await queue.add('again', { deduplicationId: `d${count / 2}` })).toBe(ids[count / 2]);
    const added = await queue.add('free', { deduplicationId: 'd7' });
    expect(await queue.get(added)).toMatchObject({ state: 'waiting', data: 'free' });
    expect(await queue.retry(ids[8]!)).toBe(true);
    expect(await queue.cancel(ids[count / 2 + 1]!)).toBe(true);
    expect((await queue.list({ state: 'leased' })).jobs).toEqual([]);
    expect(await queue.counts()).toMatchObject({ waiting: count / 2 + 1, dead: count / 2 - 1 });
    bytes.push(meter.bytes);
  }
  expect(bytes[1]).toBeLessThan(2 * bytes[0]!);
  expect(bytes[1]).toBeLessThan(1_000_000);
});

it('a page costs about the same however many jobs are in any state', async () => {
  const bytes = [];
  for (const count of [3_000, 30_000]) {
    const fixture = await setUp();
    const ids = await fill(fixture, count);
    const producer = (await fixture.start()).queue;
    const soon = await producer.add('soon', { deduplicationId: 's', delayMs: 50, priority: 1 });
    const late = await producer.add('late', { deduplicationId: 'l', delayMs: 1e6 });
    await fixture.clock.run(100);
    const { queue, meter } = await startMetered(fixture);
    const idsOf = (jobs: readonly { id: string }[]) => jobs.map(({ id }) => id);
    expect(await queue.counts()).toMatchObject({ waiting: count / 2 + 1, delayed: 1 });
    const first = await queue.list({ state: 'waiting', limit: 50 });
    const second = await queue.list({ state: 'waiting', limit: 50, after: first.next });
    expect(idsOf([...first.jobs, ...second.jobs])).toEqual([
      soon,
      ...ids.slice(count / 2, count / 2 + 99),
    ]);
    expect(idsOf((await queue.list({ state: 'delayed' })).jobs)).toEqual([late]);
    expect(idsOf((await queue.list({ state: 'dead' })).jobs)).toEqual(ids.slice(0, 100));
    const letters = await queue.deadLetters({ after: ids[count / 2 - 21], limit: 50 });
    expect(idsOf(letters)).toEqual(ids.slice(count / 2 - 20, count / 2));
    bytes.push(meter.bytes);
  }
  expect(bytes[1]).toBeLessThan(2 * bytes[0]!);
  expect(bytes[1]).toBeLessThan(2_000_000);
});

it('pages through runs whose blocks take several appends', async () => {
  const fixture = await setUp();
  const producer = (await fixture.start()).queue;
  const jobs = Array.from({ length: 9_000 }, (_, data) => ({
    data,
    priority: data % 3,
    key: data % 2 ? 'k' : undefined,
  }));
  await producer.addMany(jobs);
  await producer.pause();
  await producer.close();
  const { queue, meter } = await startMetered(fixture);
  const [first] = (await queue.list({ state: 'waiting', limit: 1, order: 'priority' })).jobs;
  expect(meter.bytes).toBeLessThan(300_000);
  expect(first).toMatchObject({ data: 2 });
  const expected = jobs.toSorted((a, b) => b.priority - a.priority).map(({ data }) => data);
  expect((await listAll([queue], 'waiting', 1_000, 'priority')).map(({ data }) => data)).toEqual(
    expected,
  );
});

it('lists the jobs that an earlier release has updated, or updated and removed', async () => {
  const fixture = await setUp({ cacheBytes: 4_000 });
  const producer = (await fixture.start()).queue;
  const [dead, gone] = await producer.addMany([1, 2, 3].map(() => ({ data: 'x'.repeat(999) })));
  await producer.pause();
  await producer.close();
  const last = (await fixture.records('ds-queue/q')).at(-1)!.data as Changes;
  const state = { attempts: 1, error: 'bad' };
  const counters = { ...last.counters, live: 2 };
  const data = {
    ...last,
    counters,
    tally: undefined,
    update: [
      [1, state],
      [2, state],
    ],
    remove: [2],
  };
  await fixture.journal.append([{ stream: 'ds-queue/q', records: [{ type: 'changes', data }] }]);
  const { queue } = await fixture.start();
  expect(await queue.get(gone!)).toBe(undefined);
  expect(await queue.deadLetters()).toMatchObject([{ id: dead }]);
});

it.each([
  ['the end of the log', 0],
  ['the stored index', 100_000],
])('lists without a replay when %s has updates of an earlier release', async (_, laterBytes) => {
  const fixture = await setUp();
  const producer = (await fixture.start()).queue;
  const job = { data: 'x'.repeat(2_000), priority: 1 };
  const ids = await producer.addMany(Array.from({ length: 1_000 }, () => job));
  await producer.schedule('hourly', { everyMs: 3_600_000, data: 0 });
  await fixture.clock.run(100);
  const last = (await fixture.records('ds-queue/q')).at(-1)!.data as Changes;
  const update = [
    [1, { attempts: 1, error: 'bad' }],
    [2, { attempts: 1 }],
    [1_001, { attempts: 0, dueAt: fixture.clock.now() + 1e6 }],
  ];
  const data = { format: 2, counters: last.counters, remove: [], update, put: [] };
  const record = { type: 'changes', data };
  await fixture.journal.append([{ stream: 'ds-queue/q', records: [record, record] }]);
  await producer.add('x'.repeat(laterBytes), { deduplicationId: 'later' });
  await producer.close();
  const { queue, meter } = await startMetered(fixture);
  expect(await queue.deadLetters()).toMatchObject([{ id: ids[0] }]);
  const { jobs } = await queue.list({ state: 'waiting', limit: 2 });
  expect(jobs).toMatchObject([{ id: ids[1], attempts: 1 }, { id: ids[2] }]);
  expect(meter.bytes).toBeLessThan(700_000);
});

it.each([1, 2_000])('lists jobs of %i bytes in the order of release 0.4.0', async (bytes) => {
  const fixture = await setUp({ cacheBytes: 20_000 });
  const { queue: whole } = await fixture.start();
  const add = (key?: string, priority = 0) => whole.add('x'.repeat(bytes), { key, priority });
  const [leasedLast, leasedFirst] = [await add(), await add(undefined, 1)];
  for (let workers = 0; workers < 2; workers += 1) {
    whole.work(hang, QUIET);
    await fixture.clock.run(10);
  }
  const [plain, a1, b1] = [await add(), await add('a'), await add('b')];
  const [b2, a2, last] = [await add('b', 1), await add('a'), await add()];
  await fixture.clock.run(10);
  for (const queue of [whole, (await fixture.start()).queue]) {
    const idsIn = async (state: JobStatus) =>
      (await listAll([queue], state, 1)).map(({ id }) => id);
    // A replay takes no time on this clock, so all its leases would expire together.
    const replays = queue !== whole && bytes === 1;
    if (!replays) expect(await idsIn('leased')).toEqual([leasedFirst, leasedLast]);
    expect(await idsIn('waiting')).toEqual([plain, a1, b1, last, a2, b2]);
  }
});

it('lists jobs with distinct keys without a replay', async () => {
  const fixture = await setUp();
  const producer = (await fixture.start()).queue;
  const jobs = Array.from({ length: 1_000 }, (_, at) => ({
    data: 'x'.repeat(2_000),
    key: `${at}`,
  }));
  const [id] = await producer.addMany(jobs);
  await producer.pause();
  await producer.close();
  const { queue, meter } = await startMetered(fixture);
  expect((await queue.list({ state: 'waiting', limit: 1 })).jobs).toMatchObject([{ id }]);
  expect(meter.bytes).toBeLessThan(300_000);
});

it('a process that has used an excerpt works all jobs, and then removes the index', async () => {
  const fixture = await setUp();
  const producer = (await fixture.start()).queue;
  const job = { data: 'x'.repeat(1_000), key: 'k' };
  const ids = await producer.addMany(Array.from({ length: 700 }, () => job));
  await producer.add('last', { deduplicationId: 'last' });
  await producer.close();
  const { queue, meter } = await startMetered(fixture);
  await queue.get(ids[500]!);
  expect(meter.bytes).toBeLessThan(300_000);
  const seen: string[] = [];
  queue.work(({ id, key }) => void (key && seen.push(id)), { concurrency: 2 });
  await fixture.clock.run(1_000);
  expect(seen).toEqual(ids);
  expect(await fixture.records(INDEX)).toMatchObject([{ data: { runs: [] } }]);
});

it.each([1, 2, 3, 4])('an excerpt agrees with the whole backlog (seed %i)', async (seed) => {
  const random = seededRandom(seed);
  const fixture = await setUp({ cacheBytes: 4_000, maxAttempts: 2, retentionMs: 2_000 });
  const { queue: whole } = await fixture.start();
  await whole.counts();
  const { queue: working } = await fixture.start();
  const handlers = [() => 1, () => Promise.reject('bad'), () => Promise.reject('bad'), hang];
  working.work(() => drawOne(random, handlers)(), QUIET);
  const ids: string[] = [];
  const holders = new Map<string, string>();
  const add = async (queue: Queue): Promise<void> => {
    const deduplicationId = `d${Math.floor(random() * 40)}`;
    const key = drawOne(random, [undefined, undefined, 'a', 'b']);
    const delayMs = key && seed % 2 === 0 ? 0 : drawOne(random, [0, 0, 300, 5_000]);
    const holder = await whole.get(holders.get(deduplicationId) ?? 'none');
    const isHeld = holder !== undefined && !['dead', 'completed'].includes(holder.state);
    const priority = drawOne(random, [0, 0, 1]);
    const id = await queue.add('x'.repeat(500), { deduplicationId, key, delayMs, priority });
    expect(ids.includes(id) ? id : 'new').toBe(isHeld ? holder.id : 'new');
    holders.set(deduplicationId, id);
    ids.push(id);
  };
  const actions: ((queue: Queue) => Promise<unknown>)[] = [
    ...[add, add, add, add],
    (queue) => queue.cancel(drawOne(random, ids)),
    (queue) => queue.promote(drawOne(random, ids)),
    (queue) => queue.discard(drawOne(random, ids)),
    (queue) => queue.schedule(drawOne(random, ['s', 't']), { everyMs: 900, data: random() }),
    (queue) => queue.unschedule('s'),
  ];
  await add(whole);
  let { queue } = await fixture.start();
  for (let step = 0; step < 150; step += 1) {
    if (random() < 0.5) {
      await queue.close();
      ({ queue } = await fixture.start());
    }
    let isDone = false;
    const action = drawOne(random, actions)(queue).finally(() => (isDone = true));
    for (await fixture.clock.run(0); !isDone;) await fixture.clock.run(1);
    await action;
    await fixture.clock.run(random() * 200);
    for (const id of [drawOne(random, ids), ids.at(-1)!]) {
      expect(await queue.get(id)).toEqual(await whole.get(id));
    }
    expect(await queue.schedules()).toEqual(await whole.schedules());
    expect(await queue.counts()).toEqual(await whole.counts());
    const state = drawOne(random, STATES);
    const readers = drawOne(random, [[queue], [queue, whole], [whole, queue]]);
    const [listed, expected] = [
      await listAll(readers, state, 3, 'priority'),
      await listAll([whole], state, 99, 'priority'),
    ];
    // Each process times the leases on its own clock.
    const byId = (a: { id: string }, b: { id: string }) => a.id.localeCompare(b.id);
    if (state === 'leased') for (const jobs of [listed, expected]) jobs.sort(byId);
    expect(listed).toEqual(expected);
    // The order of the keys among blocked jobs depends on where a replay starts.
    const [own, all] = [
      await listAll([queue], 'waiting', 3),
      await listAll([whole], 'waiting', 99),
    ];
    const unkeyed = (jobs: typeof all) => jobs.map(({ id, key }) => key === undefined && id);
    expect(unkeyed(own)).toEqual(unkeyed(all));
    expect(own.sort(byId)).toEqual(all.sort(byId));
    expect(await queue.deadLetters()).toEqual(await whole.deadLetters());
  }
  expect(await fixture.journal.head(INDEX)).toBeGreaterThan(100);
});

it.each(['queue-index-1.json', 'queue-index-1-states.json'])('opens %s', async (file) => {
  const fixture = await setUp();
  const golden = readFileSync(new URL(`../golden/${file}`, import.meta.url), 'utf8');
  const writes = JSON.parse(golden) as StreamWrite[];
  await fixture.journal.append(writes);
  const { queue } = await fixture.start();
  const id = await queue.add('again', { deduplicationId: 'first' });
  expect(await queue.get(id)).toMatchObject({ state: 'waiting', data: 'first' });
  expect(await queue.schedules()).toMatchObject([{ name: 'hourly' }]);
  expect(await queue.counts()).toMatchObject({ waiting: 2, delayed: 1 });
  expect(await listAll([queue], 'waiting', 1)).toMatchObject([{ data: 'first' }, { data: 'last' }]);
  expect(await listAll([queue], 'delayed', 1)).toMatchObject([{ data: 'later' }]);
});

it('while no worker runs, a lookup reads no more behind a longer backlog', async () => {
  const bytesBehind = async (count: number): Promise<number> => {
    const fixture = await setUp();
    const producer = (await startMetered(fixture)).queue;
    const jobs = Array.from({ length: 500 }, () => ({ data: 'x'.repeat(200) }));
    const ids: string[] = [];
    while (ids.length < count) ids.push(...(await producer.addMany(jobs)));
    await producer.close();
    const { meter, queue } = await startMetered(fixture);
    expect((await queue.counts()).waiting).toBe(count);
    expect((await queue.get(ids[count / 2]!))?.state).toBe('waiting');
    await queue.add(0, { deduplicationId: 'one' });
    return meter.bytes;
  };
  expect(await bytesBehind(12_000)).toBeLessThan(2 * (await bytesBehind(3_000)));
});

it('a producer that may not write the log keeps adding jobs', async () => {
  const { journal, clock, start } = await setUp();
  let refusals = 0;
  const port: Partial<Journal> = {
    read: journal.read.bind(journal),
    head: journal.head.bind(journal),
    retain: journal.retain.bind(journal),
    async append(writes) {
      if (!writes.some(({ stream }) => stream === 'ds-queue/q')) return journal.append(writes);
      refusals += 1;
      throw new Error('permission denied');
    },
  };
  const queue = await (await openBroker({ journal: port as Journal, clock })).queue('q');
  for (let count = 0; count < 800; count += 1) await queue.add(count);
  expect(refusals).toBe(1);
  expect((await (await start()).queue.counts()).waiting).toBe(800);
});
