/** Retained completed jobs, which no replay reads. */
import { readFileSync } from 'node:fs';
import type { Journal, StreamWrite } from '@ds/journal';
import { expect, it } from 'vitest';
import { openBroker, type Queue } from '../../src/index.ts';
import { type Fixture, setUp } from './queue-fixture.ts';

const RETAINED = { retentionMs: 60_000 };
const ARCHIVE = 'ds-completed/q';

const jobs = (count: number) => Array.from({ length: count }, (_, data) => ({ data }));

async function complete({ start, clock }: Fixture, count: number): Promise<string[]> {
  const { queue } = await start();
  const ids = await queue.addMany(jobs(count));
  queue.work(({ data }) => data, { concurrency: 100 });
  await clock.run(100);
  return ids;
}

/** A process whose journal has only the methods of the port, and counts the bytes that it reads. */
async function startMetered({ journal, clock }: Fixture) {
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
  return {
    meter,
    queue: await (await openBroker({ journal: port as Journal, clock })).queue('q', RETAINED),
  };
}

async function listAll(queue: Queue, limit: number): Promise<unknown[]> {
  const all = [];
  let after: string | undefined;
  do {
    const page = await queue.list({ state: 'completed', limit, after });
    expect(page.jobs.length).toBeLessThanOrEqual(limit);
    all.push(...page.jobs.map(({ result }) => result));
    after = page.next;
  } while (after !== undefined);
  return all;
}

it('a new process reads the same amount however many jobs are retained', async () => {
  const bytes = [];
  for (const count of [100, 2_000]) {
    const fixture = await setUp(RETAINED);
    const ids = await complete(fixture, count);
    const { queue, meter } = await startMetered(fixture);
    expect(await queue.counts()).toMatchObject({ completed: count });
    expect(await queue.get(ids[7]!)).toMatchObject({ state: 'completed', data: 7, result: 7 });
    expect(await queue.get('unknown')).toBe(undefined);
    expect(await queue.get('x'.repeat(256))).toBe(undefined);
    expect(await fixture.journal.head(ARCHIVE)).toBe(count);
    await queue.add('new', { deduplicationId: 'new' });
    bytes.push(meter.bytes);
  }
  expect(bytes[1]).toBeLessThan(1.5 * bytes[0]!);
});

it('jobs that were stored without their time are archived too', async () => {
  const fixture = await setUp(RETAINED);
  const old = jobs(700).map(({ data }) => ({ id: `old-${data}`, json: `${data}` }));
  const records = [{ type: 'jobs', data: { format: 1, jobs: old } }];
  await fixture.journal.append([{ stream: 'ds-inbox/q', records }]);
  await complete(fixture, 0);
  expect(await fixture.journal.head(ARCHIVE)).toBe(700);
  const { queue } = await fixture.start();
  for (const limit of [100, 333]) {
    const results = (await listAll(queue, limit)) as number[];
    expect(results.sort((a, b) => a - b)).toEqual(old.map((_, at) => at));
  }
});

it('a journal with the oldest kind of catalog entry archives without an operator', async () => {
  const { journal, start, clock } = await setUp(RETAINED);
  const entry = { type: 'queue', id: 'queue/q', data: { format: 1, name: 'q' } };
  await journal.append([{ stream: 'ds-broker/catalog', records: [entry] }]);
  const { queue } = await start();
  await queue.addMany(jobs(3));
  queue.work(() => 1);
  await clock.run(100);
  expect(await journal.head(ARCHIVE)).toBe(3);
});

it('jobs that are too large for the append that completes them are archived later', async () => {
  const { start, clock, journal } = await setUp(RETAINED);
  const { queue } = await start();
  for (let count = 0; count < 6; count += 1) await queue.add('x'.repeat(200_000));
  queue.work(() => 1, { concurrency: 6 });
  await clock.run(100);
  expect(await journal.head(ARCHIVE)).toBe(6);
  expect(await listAll(queue, 4)).toHaveLength(6);
});

it('an idle worker removes the jobs whose retention has ended, and no others', async () => {
  const fixture = await setUp(RETAINED);
  const { clock, records, start } = fixture;
  const [early] = await complete(fixture, 5);
  await clock.run(30_000);
  const { queue } = await start();
  const late = await queue.add('late');
  await clock.run(33_000);
  expect(await queue.get(early!)).toBe(undefined);
  expect(await records(ARCHIVE)).toMatchObject([{ id: late }]);
  await clock.run(30_000);
  expect(await records(ARCHIVE)).toMatchObject([{ type: 'end' }]);
  await queue.add('again');
  await clock.run(1_000);
  expect(await listAll(queue, 10)).toEqual(['again']);
});

it('deleting a queue removes its completed jobs', async () => {
  const fixture = await setUp(RETAINED);
  const [id] = await complete(fixture, 3);
  const { broker, queue } = await fixture.start();
  await broker.deleteQueue('q');
  expect(await fixture.records(ARCHIVE)).toMatchObject([{ type: 'end' }]);
  await queue.add('after');
  await fixture.clock.run(1_000);
  expect(await queue.get(id!)).toBe(undefined);
  expect(await listAll(queue, 10)).toEqual(['after']);
});

it('opens a stored archive', async () => {
  const { start, journal } = await setUp(RETAINED);
  const golden = readFileSync(new URL('../golden/queue-archive-1.json', import.meta.url), 'utf8');
  await journal.append(JSON.parse(golden) as StreamWrite[]);
  const { queue } = await start();
  expect((await queue.list({ state: 'completed' })).jobs).toMatchObject([
    { data: 'done', result: 'result', addedAtMs: 1_000_000, finishedAtMs: 1_000_000 },
  ]);
  expect((await queue.list({ state: 'dead' })).jobs).toMatchObject([
    { stack: 'Error: bad\n at f' },
  ]);
});
