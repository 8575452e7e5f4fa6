import { expect, it } from 'vitest';
import { hopping, Pipeline, runBatch, session, TestDriver, tumbling } from '../../src/index.ts';

const clock = { now: () => 1_000 };
const at = (...times: number[]): { key: string; value: number; timestamp: number }[] =>
  times.map((timestamp) => ({ key: 'k', value: timestamp, timestamp }));

function counts(sizeMs: number): Pipeline {
  const pipeline = new Pipeline();
  pipeline.stream('in').window(tumbling(sizeMs)).count().to('out');
  return pipeline;
}

it('a window closes when the watermark reaches its end', () => {
  const driver = new TestDriver(counts(10));
  for (const record of at(1, 9)) driver.feed('in', record);
  expect(driver.output('out')).toEqual([]);
  driver.advanceTo(10);
  expect(driver.output('out')).toEqual([
    { key: 'k', value: { start: 0, end: 10, value: 2 }, timestamp: 9 },
  ]);
  driver.end();
  expect(() => driver.feed('in', { value: 1 })).toThrow(
    expect.objectContaining({ code: 'STREAMS_CLOSED' }),
  );
});

it('results that waited for allowed lateness are not late downstream', async () => {
  const pipeline = new Pipeline();
  const first = pipeline.stream('in').window(tumbling(5), { allowedLatenessMs: 20 }).count();
  first
    .keyBy(() => 1)
    .window(tumbling(10))
    .count()
    .to('out');
  const { out, late } = await runBatch(pipeline, { in: at(1, 12, 7, 26, 40) });
  expect(out?.map(({ value }) => value.value)).toEqual([2, 1, 1, 1]);
  expect(late).toBeUndefined();
});

it('a batch rejects if a late record has no sink', async () => {
  await expect(runBatch(counts(10), { in: at(1, 15, 2, 3) })).rejects.toMatchObject({
    code: 'STREAMS_LATE_RECORDS',
    message: expect.stringMatching(/2 records were late, .* timestamp 2; .*maxOutOfOrderMs/),
  });
});

it('a batch reads asynchronous input like an array', async () => {
  async function* input(): AsyncGenerator<{ value: number }> {
    yield* at(1, 2, 15);
  }
  const outputs = await runBatch(counts(10), { in: input() });
  expect(outputs.out).toHaveLength(2);
  expect(outputs).toEqual(await runBatch(counts(10), { in: at(1, 2, 15) }));
});

it('a missing or future timestamp is rejected and leaves the watermark unchanged', () => {
  const driver = new TestDriver(counts(10), { clock });
  for (const timestamp of [undefined, Number.NaN, 1e12]) {
    expect(() => driver.feed('in', { value: 1, timestamp })).toThrow(
      expect.objectContaining({ code: 'STREAMS_INVALID_TIMESTAMP' }),
    );
  }
  driver.feed('in', { value: 1, timestamp: 1 });
  driver.end();
  expect(driver.output('out')).toHaveLength(1);
});

it('the sink for invalid timestamps receives the value and the reason', async () => {
  const pipeline = new Pipeline();
  pipeline
    .stream('in', { timestamp: (value) => value.time, maxFutureMs: 5, invalid: 'bad' })
    .to('out');
  const values = [null, { time: 1_006 }, { time: 1_005 }];
  const { bad, out } = await runBatch(
    pipeline,
    { in: values.map((value) => ({ value })) },
    { clock },
  );
  expect(bad?.map(({ value }) => value)).toEqual([
    { reason: 'missing', value: null },
    { reason: 'future', value: values[1] },
  ]);
  expect(out).toHaveLength(1);
});

it('a failing function is reported with its cause, and a driver then rejects further input', () => {
  const pipeline = new Pipeline();
  pipeline
    .stream('in')
    .keyBy((value) => value.absent)
    .to('out');
  const driver = new TestDriver(pipeline);
  const failure = expect.objectContaining({
    code: 'STREAMS_FUNCTION_FAILED',
    cause: expect.any(TypeError),
  });
  expect(() => driver.feed('in', { value: {}, timestamp: 1 })).toThrow(failure);
  expect(() => driver.feed('in', { value: { absent: 'a' }, timestamp: 1 })).toThrow(failure);
});

it('emitted accumulators are unaffected by later records', async () => {
  const pipeline = new Pipeline();
  const add = (list: number[], value: number): number[] => {
    list.push(value);
    return list;
  };
  const stream = pipeline.stream<number>('in');
  stream
    .aggregate({ initial: [], add })
    .filter((list) => list.length < 3)
    .to('table');
  stream.window(hopping(10, 5), { emit: 'update' }).aggregate({ initial: [], add }).to('windows');
  const { table, windows } = await runBatch(pipeline, { in: at(1, 2, 6) });
  expect(table?.map(({ value }) => value)).toEqual([[1], [1, 2], null]);
  expect(windows?.map(({ value }) => value.value)).toEqual([
    [1],
    [1],
    [1, 2],
    [1, 2],
    [1, 2, 6],
    [6],
  ]);
});

it('the builder rejects what cannot run', () => {
  const pipeline = new Pipeline();
  const stream = pipeline.stream('in');
  expect(() => pipeline.table('in')).toThrow(/already has/);
  expect(() => stream.map(async () => 1)).toThrow(/synchronous/);
  expect(() => stream.window(session(1)).aggregate({ initial: 0, add: () => 1 })).toThrow(/merge/);
  expect(() => hopping(5, 10)).toThrow(RangeError);
});

it('the fingerprint follows the shape, and Mermaid escapes names', () => {
  expect(counts(10).fingerprint()).toBe(counts(10).fingerprint());
  expect(counts(10).fingerprint()).not.toBe(counts(11).fingerprint());
  const pipeline = new Pipeline();
  pipeline.stream('a"]').to('<b>');
  expect(pipeline.toMermaid()).toBe(
    'flowchart LR\n  s0[("#60;b#62;")]\n  n0(["stream a#34;#93;"])\n  n0 --> s0',
  );
});

it('flatMap emits any number of records, and merge follows its slowest input', () => {
  const pipeline = new Pipeline();
  const words = pipeline.stream<string>('lines').flatMap((line) => line.match(/\w+/g) ?? []);
  words.merge(pipeline.stream<string>('words')).window(tumbling(10)).count().to('out');
  const driver = new TestDriver(pipeline);
  driver.feed('lines', { value: 'a b', timestamp: 1 });
  driver.feed('lines', { value: '', timestamp: 20 });
  driver.feed('words', { value: 'c', timestamp: 2 });
  expect(driver.output('out')).toEqual([]);
  driver.feed('words', { value: 'd', timestamp: 10 });
  expect(driver.output('out').map(({ value }) => value.value)).toEqual([3]);
});

it('flatMap rejects a string, which would become its characters, and merge a table', async () => {
  const pipeline = new Pipeline();
  const lines = pipeline.stream<string>('lines');
  lines.flatMap((line) => line.trim()).to('out');
  const run = runBatch(pipeline, { lines: [{ value: 'ab', timestamp: 1 }] });
  await expect(run).rejects.toThrow(/flatMap must return an array/);
  expect(() => lines.merge(lines.count() as never)).toThrow(/a stream/);
  expect(() => lines.merge()).toThrow(/at least one/);
});
