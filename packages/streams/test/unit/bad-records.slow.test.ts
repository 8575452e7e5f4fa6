/** Records that are late, from the future or poisonous harm only themselves, and never silently. */
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  type DeadLetter,
  type Dropped,
  hopping,
  Pipeline,
  session,
  sliding,
  tumbling,
  type Windowed,
} from '../../src/index.ts';
import { type Build, brokered, pipelineOf, valuesOf } from '../brokered.ts';

const HOUR_MS = 3_600_000;
const event = (value: number, timestamp = value) => ({ key: 'a', value, timestamp });
const counting = pipelineOf((events) => events.window(tumbling(10)).count());
const refuse = <T>(value: number, result: T): T => {
  if (value === 2) throw new Error('no twos');
  return result;
};

it('a record from the future is accepted, but closes no window of the present', async () => {
  const { input, out, finish } = await brokered();
  const start = Math.floor(Date.now() / 10) * 10 - HOUR_MS;
  const times = [start, start + 4 * HOUR_MS, start + 1, start + 10];
  await input.publish(times.map((time) => event(1, time)));
  await finish(counting);
  expect(await valuesOf(out)).toEqual([{ start, end: start + 10, value: 2 }]);
});

it('event times that run ahead of the clock close windows, also across a restart', async () => {
  const { input, out, finish } = await brokered();
  const start = Math.floor(Date.now() / 10) * 10 + HOUR_MS;
  await input.publish([start, start + 3 * HOUR_MS, start + 1].map((time) => event(1, time)));
  await finish(counting);
  await input.publish([event(1, start + 10)]);
  await finish(counting);
  expect(await valuesOf(out)).toEqual([{ start, end: start + 10, value: 2 }]);
});

it('a replay judges the future by the append time, not by its own clock', async () => {
  const { out, open } = await brokered();
  async function* read() {
    yield [{ ...event(1, 48 * HOUR_MS), offset: 1, appendedAt: 0 }];
  }
  const pipeline = new Pipeline();
  pipeline.stream('in', { invalid: 'out' });
  await (await open(pipeline, { sources: { in: { partitions: 1, bounded: true, read } } })).done;
  expect(await valuesOf(out)).toEqual([{ reason: 'future', value: 1 }]);
});

it('a late record without a sink is logged, reported and durably counted', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { broker, input, finish } = await brokered();
  await input.publish([event(20), event(1)]);
  await finish(counting);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("1 records of job 'job' were late")]]);
  const reports: Dropped[] = [];
  await input.publish([event(2), event(3)]);
  await finish(counting, { onDropped: (dropped) => reports.push(dropped) });
  expect(reports).toEqual([{ job: 'job', task: '1.0', reason: 'late', count: 2 }]);
  expect(await broker.streamJobs()).toMatchObject([{ name: 'job', lag: 0, dropped: 3 }]);
});

it('a late record without a sink becomes a dead letter, with or without deadLetters', async () => {
  const { broker, input, open, finish } = await brokered();
  const dead = await broker.topic<DeadLetter>('dead');
  const late = { error: 'the record was late', key: 'a', origin: { source: 'in' } };
  await input.publish([event(20), event(1)]);
  await finish(counting, { deadLetters: dead, onDropped() {} });
  expect(await valuesOf(dead)).toMatchObject([{ ...late, value: 1, timestamp: 1 }]);

  await input.publish([event(2)]);
  await using job = await open(counting, { onDropped() {} });
  await job.caughtUp();
  const letters = [];
  for await (const letter of job.deadLetters()) letters.push(letter);
  expect(letters).toMatchObject([{ ...late, value: 2 }]);
});

const summing = {
  initial: () => ({ sum: 0 }),
  // Fails after it has modified the accumulator.
  add: (total: { sum: number }, value: number) =>
    refuse(value, Object.assign(total, { sum: total.sum + value })),
  merge: (a: { sum: number }, b: { sum: number }) => ({ sum: a.sum + b.sum }),
};

const POISONED: [string, Build][] = [
  ['a map', (events) => events.map((value) => refuse(value, value))],
  [
    'a flatMap',
    (events) =>
      events.flatMap(function* (value) {
        yield value;
        refuse(value, 0);
      }),
  ],
  [
    'a value that cannot be repartitioned',
    (events) => events.map((it) => (it === 2 ? 2n : it)).count(),
  ],
  ['a value that the sink rejects', (events) => events.map((it) => (it === 2 ? 2n : it))],
  ['an aggregate', (events) => events.aggregate(summing)],
  ['a tumbling window', (events) => events.window(tumbling(2)).aggregate(summing)],
  ['a hopping window', (events) => events.window(hopping(4, 2)).aggregate(summing)],
  ['a session', (events) => events.window(session(1)).aggregate(summing)],
];

it.each(POISONED)('a failure in %s names the partition and offset', async (_, build) => {
  const { input, finish } = await brokered(2);
  await input.publish([1, 2].map((value) => ({ ...event(value), partition: 1 })));
  await expect(finish(pipelineOf(build))).rejects.toMatchObject({
    origin: { source: 'in', partition: 1, offset: 2 },
    message: expect.stringContaining("offset 2 of partition 1 of 'in'"),
  });
});

it.each<[string, Build]>([
  ...POISONED,
  ['a sliding window', (events) => events.window(sliding(2)).aggregate(summing)],
  [
    'an accumulator that is not JSON',
    (events) => events.aggregate({ initial: [0], add: (_, it) => [1 / (it - 2)] }),
  ],
])(
  'with dead letters, a failure in %s leaves the results of the other records',
  async (_, build) => {
    const run = async (values: number[]) => {
      const { broker, input, out, finish } = await brokered();
      const deadLetters = await broker.topic('dead');
      await input.publish(values.map((value) => event(value)));
      await finish(pipelineOf(build), { deadLetters });
      return [await valuesOf(out), await valuesOf(deadLetters)];
    };
    const [[results, letters], [expected]] = [await run([1, 2, 4, 50]), await run([1, 4, 50])];
    expect(results).toEqual(expected);
    expect(letters).toMatchObject([{ job: 'job', key: 'a', origin: { partition: 0, offset: 2 } }]);
  },
);

it.each([
  ['hopping', hopping(6, 2), 'close'],
  ['sliding', sliding(4), 'close'],
  ['updating sliding', sliding(4), 'update'],
] as const)('a %s window whose result fails harms no other window', async (_, window, emit) => {
  const clash = (values: number[]) => values.includes(3) && values.includes(5);
  const run = async (fails: typeof clash, hasDeadLetters = true) => {
    const { broker, input, out, finish } = await brokered();
    const deadLetters = await broker.topic('dead');
    const merge = (all: number[], more: number[]) => {
      all.push(...more);
      if (fails(all)) throw new Error('clash');
      return all;
    };
    const add = (all: number[], value: number) => merge(all, [value]);
    await input.publish([1, 3, 5, 7, 9, 50].map((value) => event(value)));
    await finish(
      pipelineOf((events) =>
        events.window(window, { emit }).aggregate({ initial: [], add, merge }),
      ),
      hasDeadLetters ? { deadLetters } : {},
    );
    const results = (await valuesOf(out)) as Windowed<number[]>[];
    return { results, letters: (await valuesOf(deadLetters)) as DeadLetter[] };
  };
  const [{ results, letters }, { results: all }] = [await run(clash), await run(() => false)];
  expect(results).toEqual(all.filter(({ value }) => !clash(value)));
  expect(
    letters.map(({ value: { parts, ...span } }) => ({ ...span, value: parts.flat() })),
  ).toEqual(all.filter(({ value }) => clash(value)));
  await expect(run(clash, false)).rejects.toMatchObject({ code: 'STREAMS_FUNCTION_FAILED' });
});

it('a pair that fails in a join, and a record without a time, become dead letters', async () => {
  const { broker, input, out, finish } = await brokered();
  const deadLetters = await broker.topic('dead');
  const pipeline = new Pipeline();
  const events = pipeline.stream<number>('in', { timestamp: (value) => value });
  events.join(events, { withinMs: 0 }, (left) => refuse(left, left)).to('out');
  await input.publish([event(1), event(2), { value: 'timeless' }, event(3)]);
  await finish(pipeline, { deadLetters });
  expect(await valuesOf(out)).toEqual([1, 3]);
  expect(await valuesOf(deadLetters)).toMatchObject([
    { value: 'timeless' },
    { value: { left: 2, right: 2 } },
  ]);
});

it('a result whose key the sink rejects is set aside, even without a dead-letter sink', async () => {
  const { input, out, open } = await brokered();
  const writes: typeof out.writes = (messages) => {
    if ([messages].flat().some(({ key }) => key === 'long')) throw new RangeError('too long');
    return out.writes(messages);
  };
  await input.publish([{ ...event(1), key: 'long' }, event(2), event(10)]);
  const onDropped = vi.fn();
  const job = await open(counting, { sinks: { out: { writes } }, onDropped });
  await job.caughtUp();
  expect(await valuesOf(out)).toHaveLength(1);
  const letters = [];
  for await (const letter of job.deadLetters()) letters.push(letter);
  expect(letters).toMatchObject([{ key: 'long', operator: 'to out', value: { value: 1 } }]);
  expect(onDropped).toHaveBeenCalledWith(expect.objectContaining({ reason: 'key', count: 1 }));
});

it('state that is too large is rejected before it is serialized', async () => {
  const { input, finish } = await brokered();
  await input.publish(event(1));
  const huge = new Array(10_000).fill('x'.repeat(2 ** 20));
  await expect(finish(pipelineOf((events) => events.map(() => huge).count()))).rejects.toThrow(
    /at most/,
  );
  const keeping = pipelineOf((events) =>
    events.window(tumbling(10)).aggregate({ initial: [] as string[], add: () => huge }),
  );
  await expect(finish(keeping, { name: 'other' })).rejects.toMatchObject({
    code: 'STREAMS_TOO_LARGE',
  });
});
