import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import {
  type Input,
  type JobOptions,
  type Output,
  openJob,
  Pipeline,
  runBatch,
  type SourceOptions,
  tumbling,
} from '../../src/index.ts';
import { topicOn } from '../topic.ts';

const event = (key: string, timestamp: number): Input => ({ key, value: 1, timestamp });
const sorted = (outputs: Output[]) =>
  outputs.map(({ key, value, timestamp }) => JSON.stringify([key, timestamp, value])).sort();

function counting(options?: SourceOptions<number>): Pipeline {
  const pipeline = new Pipeline();
  const events = pipeline.stream('in', options);
  events.count({ name: 'totals' });
  events.window(tumbling(10)).count().to('out');
  return pipeline;
}

async function setUp(partitions = 1) {
  const journal = await openJournal({ store: new MemoryStore() });
  const [input, out] = [topicOn(journal, 'in', partitions), topicOn(journal, 'out')];
  const open = async (options?: Partial<JobOptions>) => {
    const job = await openJob({
      name: 'job',
      pipeline: counting(),
      journal,
      sources: { in: input },
      sinks: { out },
      ...options,
    });
    onTestFinished(() => job.close());
    return job;
  };
  return { journal, input, out, open };
}

it('a job over arrays ends with the results of a batch run', async () => {
  const { out, open } = await setUp();
  const pipeline = new Pipeline();
  pipeline
    .stream('in', { maxOutOfOrderMs: 5 })
    .join(pipeline.table('regions'), {}, (_, region) => region)
    .keyBy((region) => region)
    .window(tumbling(50))
    .count()
    .to('out');
  const sources = {
    in: Array.from({ length: 1_500 }, (_, at) => event(`k${at % 7}`, at - (at % 5))),
    regions: Array.from({ length: 7 }, (_, at) => ({ key: `k${at}`, value: `r${at % 3}` })),
  };
  const expected = sorted((await runBatch(pipeline, sources)).out!);
  expect(expected).toHaveLength(90);
  for (let run = 0; run < 2; run += 1) {
    const job = await open({ pipeline, sources, partitions: 3 });
    await job.done;
    expect(job.status().state).toBe('ended');
    expect(sorted(await out.all())).toEqual(expected);
  }
});

it('a reopened job continues its open windows, and answers queries', async () => {
  const { input, out, open } = await setUp(2);
  await input.publish(0, [event('a', 1)]);
  await input.publish(1, [event('a', 2)]);
  const first = await open();
  await first.caughtUp();
  expect([await first.query('totals', 'a'), await first.query('totals', 'b')]).toEqual([
    2,
    undefined,
  ]);
  await expect(first.query('other', 'a')).rejects.toThrow(/totals/);
  await first.close();
  await expect(first.query('totals', 'a')).rejects.toMatchObject({ code: 'STREAMS_CLOSED' });
  const second = await open();
  await input.publish(0, [event('a', 3), event('b', 11)]);
  await second.caughtUp();
  expect(await out.all()).toEqual([]);
  await input.publish(1, [event('b', 10)]);
  await second.caughtUp();
  expect(await out.all()).toEqual([
    { key: 'a', value: { start: 0, end: 10, value: 3 }, timestamp: 9 },
  ]);
});
