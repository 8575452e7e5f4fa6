import { expect, it } from 'vitest';
import { hopping, Pipeline, runBatch, session, sliding, tumbling } from '../../src/index.ts';
import { brokered, pipelineOf, valuesOf } from '../brokered.ts';

const at = (...times: number[]) =>
  times.map((time) => ({ key: 'a', value: time, timestamp: time }));

it.each([
  ['tumbling', tumbling(10), [1, 10, 9]],
  ['hopping', hopping(60, 10), [1, 11, 9]],
  ['sliding', sliding(60), [1, 22, 20]],
  ['session', session(10), [1, 12, 10]],
])('a batch rejects a record that has missed one of its %s windows', async (_, window, times) => {
  const pipeline = pipelineOf((events) => events.window(window).count());
  await expect(runBatch(pipeline, { in: at(...times) })).rejects.toMatchObject({
    code: 'STREAMS_LATE_RECORDS',
  });
});

it('a record behind the watermark is not late if it misses no session', async () => {
  const pipeline = pipelineOf((events) => events.window(session(10)).count());
  const { out } = await runBatch(pipeline, { in: at(1, 20, 18, 11) });
  expect(out!.map(({ value }) => value)).toEqual([
    { start: 1, end: 11, value: 1 },
    { start: 11, end: 30, value: 3 },
  ]);
});

it.each([
  ['a restart', {}],
  ['an eviction', { memoryBytes: 1 }],
  ['a savepoint', { name: 'next', savepoint: 'kept', partitions: 3 }],
])('a job remembers where a closed session ended across %s', async (_, options) => {
  const { input, out, open, finish } = await brokered();
  const pipeline = pipelineOf((events) => events.window(session(10), { late: 'out' }).count());
  await input.publish([...at(1), { key: 'b', value: 0, timestamp: 12 }]);
  await using first = await open(pipeline);
  await first.caughtUp();
  await first.savepoint('kept');
  await first.close();

  await input.publish(at(10));
  await finish(pipeline, options);
  expect(await valuesOf(out)).toEqual([{ start: 1, end: 11, value: 1 }, 10]);
});

it('a job remembers across a savepoint which versions of a row come too late', async () => {
  const { broker, input, out, open, finish } = await brokered();
  const rates = await broker.topic('rates');
  const sources = { in: input, rates };
  const pipeline = new Pipeline();
  const table = pipeline.table('rates', { versioned: true });
  pipeline
    .stream('in')
    .join(table, { late: 'out' }, (_, rate) => `joined ${rate}`)
    .to('out');
  const key = 'eur/usd';
  await rates.publish({ key, value: 'first', timestamp: 1 });
  await input.publish({ key, value: 0, timestamp: 5 });
  await using first = await open(pipeline, { sources });
  await first.caughtUp();
  await first.savepoint('kept', { stop: true });

  await rates.publish({ key, value: 'missed', timestamp: 5 });
  await rates.publish({ key, value: 'in time', timestamp: 6 });
  await finish(pipeline, { sources, name: 'next', savepoint: 'kept', partitions: 5 });
  expect(await valuesOf(out)).toEqual(['joined first', 'missed']);
});
