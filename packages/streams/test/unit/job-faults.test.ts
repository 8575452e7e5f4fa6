/** Bad input, and commits that span several appends. */
import { murmur3 } from '@ds/hashring/internal';
import { type Journal, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the broker is in the same layer, so it cannot be a dependency
import { openBroker } from '../../../broker/src/index.ts';
import {
  type JobOptions,
  openJob,
  Pipeline,
  runBatch,
  type Stream,
  tumbling,
} from '../../src/index.ts';

type Build = (events: Stream<number>) => { to(sink: string): void };

function pipelineOf(build: Build): Pipeline {
  const pipeline = new Pipeline();
  build(pipeline.stream<number>('in')).to('out');
  return pipeline;
}

const copying: Build = (events) => events;
const counting: Build = (events) => events.count({ name: 'totals' });
const event = (key: string, timestamp = 1) => ({ key, value: 1, timestamp });

async function setUp(store = new MemoryStore()) {
  const journal = await openJournal({ store });
  const broker = await openBroker({ journal });
  const [input, out] = [await broker.topic('in'), await broker.topic('out')];
  const open = async (build: Build, options?: Partial<JobOptions>) => {
    // Without its `journal` property, the sink also fits an intercepted journal.
    const sinks = { out: { writes: out.writes.bind(out) } };
    const ports = { journal, sources: { in: input }, sinks, onError: () => {} };
    const job = await openJob({ name: 'job', pipeline: pipelineOf(build), ...ports, ...options });
    onTestFinished(() => job.close());
    return job;
  };
  const finish = async (build: Build, options?: Partial<JobOptions>) => {
    await using job = await open(build, options);
    await job.caughtUp();
  };
  const results = async () => {
    const values: unknown[] = [];
    for await (const page of out.read(0)) values.push(...page.map(({ value }) => value));
    return values;
  };
  return { journal, broker, input, open, finish, results };
}

function intercepted(journal: Journal, append: Journal['append']): Journal {
  const [read, head] = [journal.read.bind(journal), journal.head.bind(journal)];
  return { append, read, head, retain: journal.retain.bind(journal) } as Journal;
}

it('a sink on another journal is rejected, even if this journal has a topic of its name', async () => {
  const [here, elsewhere] = [await setUp(), await setUp()];
  for (const out of [await elsewhere.broker.topic('out'), await elsewhere.broker.queue('out')]) {
    await expect(here.open(copying, { sinks: { out } })).rejects.toThrow(
      "sink 'out' is on another journal",
    );
  }
});

it('a staged commit gives each result once, wherever its worker stops', async () => {
  const keys = [...'abcdefghijkl'];
  const bytesOf = (key: string) => new Uint8Array([0, 255, key.charCodeAt(0)]);
  const build: Build = (events) =>
    events
      .window(tumbling(10))
      .count()
      .map((_, key) => bytesOf(key));
  let stopAt = 1;
  for (let hasStopped = true; hasStopped; stopAt += 1) {
    const { journal, input, finish, results } = await setUp();
    await input.publish(keys.map((key) => event(key)));
    await finish(build);
    await input.publish(event('a', 10));
    let appends = 0;
    const stopping = intercepted(journal, async (writes) => {
      appends += 1;
      if (appends >= stopAt) throw Object.assign(new Error('stopped'), { code: 'JOURNAL_CLOSED' });
      return journal.append(writes);
    });
    hasStopped = await finish(build, { journal: stopping, maxAppendBytes: 512 }).then(
      () => false,
      (error: Error) => error.message === 'stopped' || Promise.reject(error),
    );
    await finish(build);
    expect(await results()).toEqual(keys.map(bytesOf));
  }
  expect(stopAt).toBeGreaterThan(6);
});

it.each([
  ['the sink', 2 ** 21, 2 ** 26],
  ['the journal', 600_000, 300_000],
])(
  'a result too large for %s stops the job and loses nothing',
  async (_, length, maxValueBytes) => {
    const { input, finish, results } = await setUp(new MemoryStore({ maxValueBytes }));
    await input.publish([event('a'), event('b')]);
    const inflating: Build = (events) =>
      events.map((_, key) => (key === 'b' ? 'x'.repeat(length) : 0));
    await expect(finish(inflating)).rejects.toMatchObject({ code: 'STREAMS_TOO_LARGE' });
    await finish((events) => events.map((_, key) => key));
    expect(await results()).toEqual(['a', 'b']);
  },
);

it('state that the cache cannot hold is not committed', async () => {
  const { input, finish, results } = await setUp();
  await input.publish(event('a'));
  const repeating =
    (length: number): Build =>
    (events) =>
      events.aggregate({ initial: '', add: () => 'x'.repeat(length) });
  const store = new MemoryStore({ maxValueBytes: 1_000 });
  await expect(finish(repeating(1_000), { store })).rejects.toMatchObject({
    code: 'STREAMS_TOO_LARGE',
  });
  await finish(repeating(2), { store });
  expect(await results()).toEqual(['xx']);
});

it('long keys with the same hash keep separate rows', async () => {
  const keys = ['fi42vbr', '5mu7jtjp'].map((suffix) => `${'k'.repeat(300)}${suffix}`);
  const [first, second] = keys.map((key) => murmur3(JSON.stringify(['1/rows', key])));
  expect(first).toBe(second);
  const { input, open, finish } = await setUp();
  const options = { store: new MemoryStore({ maxKeyBytes: 256 }), compactAfterBytes: 1 };
  await input.publish(keys.map((key) => event(key)));
  await finish(counting, options);
  await input.publish(event(keys[0]!));
  const job = await open(counting, options);
  await job.caughtUp();
  expect(await Promise.all(keys.map((key) => job.query('totals', key)))).toEqual([2, 1]);
});

const rejecting = () => Promise.reject(new Error('never awaited')) as never;

it.each<[string, Build]>([
  ['map', (events) => events.map(rejecting)],
  ['filter', (events) => events.filter(rejecting)],
  ['filter', (events) => events.count().filter(rejecting)],
  ['add', (events) => events.aggregate({ initial: 0, add: rejecting })],
  ['join', (events) => events.join(events, { withinMs: 1 }, rejecting)],
])('a promise from %s is an error', async (name, build) => {
  await expect(runBatch(pipelineOf(build), { in: [event('a')] })).rejects.toMatchObject({
    code: 'STREAMS_FUNCTION_FAILED',
    message: expect.stringContaining(`${name} must be synchronous`),
  });
});

it.each([[[undefined]], [Number.NaN], [new Date(0)], [1n]])(
  'a job rejects %o, which JSON does not keep, in state, repartitioning and sinks',
  async (value) => {
    const builds: Build[] = [
      (events) => events.aggregate<unknown>({ initial: 0, add: () => value }).map(() => 0),
      (events) => events.map(() => value).count(),
      (events) => events.map(() => value),
    ];
    for (const build of builds) {
      const { input, finish } = await setUp();
      await input.publish(event('a'));
      await expect(finish(build)).rejects.toMatchObject({ code: 'STREAMS_FUNCTION_FAILED' });
    }
  },
);

it('reports removed offsets of a partition that was empty at the last commit', async () => {
  const { input, finish } = await setUp();
  await finish(copying);
  await input.publish([event('a'), event('b')]);
  await input.retain({ maxRecords: 1 });
  await expect(finish(copying)).rejects.toMatchObject({ code: 'STREAMS_OFFSET_REMOVED' });
});

it('a new job starts at the oldest retained message', async () => {
  const { input, finish, results } = await setUp();
  await input.publish([event('a'), event('b')]);
  await input.retain({ maxRecords: 1 });
  await finish(copying);
  expect(await results()).toEqual([1]);
});

it('reports a changelog from which retention removed live state', async () => {
  const { journal, input, open, finish } = await setUp();
  await input.publish(event('a'));
  await finish(counting);
  await journal.retain('ds-streams/job/1.0', { maxRecords: 1 });
  const store = new MemoryStore();
  for (let attempt = 0; attempt < 2; attempt += 1) {
    const job = await open(counting, { store });
    await expect(job.done).rejects.toMatchObject({ code: 'STREAMS_CORRUPT' });
  }
});

it('an ended job rejects an unbounded source instead of ignoring it', async () => {
  const { open } = await setUp();
  await (await open(copying, { sources: { in: [event('a')] } })).done;
  const job = await open(copying);
  await expect(job.done).rejects.toMatchObject({ code: 'STREAMS_PIPELINE_CHANGED' });
});

it.each([
  [[undefined], /offsets of source 'in'/],
  [[2, 2], /offsets of source 'in'/],
  [[], /live read ended/],
])('rejects a source with the offsets %j', async (offsets, message) => {
  const { open } = await setUp();
  async function* read() {
    yield offsets.map((offset) => ({ ...event('a'), offset: offset! }));
  }
  const job = await open(copying, { sources: { in: { partitions: 1, read } } });
  await expect(job.done).rejects.toThrow(message);
});

it('rejects another topic under the offsets of the old one', async () => {
  const { broker, open, finish } = await setUp();
  await finish(copying);
  await expect(
    open(copying, { sources: { in: await broker.topic('other') } }),
  ).rejects.toMatchObject({
    code: 'STREAMS_PIPELINE_CHANGED',
  });
});

it('a failure is logged and appears in the status', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { input, open } = await setUp();
  await input.publish(event('a'));
  const job = await open((events) => events.map(() => undefined), { onError: undefined });
  const error = await job.done.catch((thrown: unknown) => thrown);
  expect(warn).toHaveBeenCalledWith("@ds/streams: job 'job' failed:", error);
  expect(job.status()).toMatchObject({ state: 'failed', error, tasks: [{ state: 'failed' }] });
});

it('a batch run rejects an accumulator of NaN', async () => {
  const pipeline = pipelineOf((events) => events.aggregate({ initial: 0, add: () => Number.NaN }));
  await expect(runBatch(pipeline, { in: [event('a')] })).rejects.toThrow(/add must return JSON/);
});

it('a job whose group closes fails instead of ending', async () => {
  const { open } = await setUp();
  const job = await open(copying, { groups: { assign: async () => {} } });
  await expect(job.done).rejects.toMatchObject({ code: 'STREAMS_CLOSED' });
});

it('a write that the journal refuses is not retried', async () => {
  const { journal, input, finish } = await setUp();
  await finish(copying);
  await input.publish(event('a'));
  const refusal = Object.assign(new Error('refused'), { code: 'JOURNAL_REFUSED' });
  const refusing = intercepted(journal, () => Promise.reject(refusal));
  await expect(finish(copying, { journal: refusing })).rejects.toBe(refusal);
});
