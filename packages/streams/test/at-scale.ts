/** Jobs with the broker whose commits exceed one append, for every kind of journal. */
import type { Journal } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the broker is in the same layer, so it cannot be a dependency
import { openBroker, type Topic } from '../../broker/src/index.ts';
import { type JobOptions, openJob, Pipeline, tumbling, type Windowed } from '../src/index.ts';

interface Subject {
  /** Returns a connection to the same journal on every call of a test. */
  journal(): Promise<Journal<never>> | Journal<never>;
  store?(): Promise<KeyValueStore>;
  /** The number of windows that close together. */
  readonly windows: number;
}

const TIMEOUT_MS = 300_000;

async function valuesOf<V>(topic: Topic<V, never>): Promise<V[]> {
  const values: V[] = [];
  for (let partition = 0; partition < topic.partitions; partition += 1) {
    for await (const page of topic.read(partition)) values.push(...page.map((it) => it.value));
  }
  return values;
}

export function testAtScale(subject: Subject): void {
  async function worker(name: string, pipeline: Pipeline, options?: Partial<JobOptions>) {
    const journal = await subject.journal();
    const broker = await openBroker({ journal });
    const input = await broker.topic(`${name}-in`, { partitions: 2 });
    const out = await broker.topic<Windowed<number>>(`${name}-out`, { partitions: 2 });
    const store = await subject.store?.();
    const ports = { sources: { in: input }, sinks: { out }, groups: broker };
    const job = await openJob({ name, pipeline, journal, store, ...ports, ...options });
    onTestFinished(async () => {
      await job.close();
      await broker.close();
      await store?.close();
    });
    const advanceTo = (timestamp: number) =>
      input.publish([0, 1].map((partition) => ({ partition, key: 'end', value: 0, timestamp })));
    return { job, input, out, advanceTo };
  }

  it(
    'one watermark closes more windows than an append can hold',
    async () => {
      const pipeline = new Pipeline();
      pipeline.stream('in').window(tumbling(10)).count().to('out');
      const { job, input, out, advanceTo } = await worker('burst', pipeline, { partitions: 1 });
      for (let from = 0; from < subject.windows; from += 2_000) {
        const keys = Array.from({ length: 2_000 }, (_, at) => `key-${from + at}`);
        await input.publish(keys.map((key) => ({ key, value: 1, timestamp: 1 })));
      }
      await job.caughtUp();
      await advanceTo(10);
      await job.caughtUp();
      const counts = (await valuesOf(out)).map(({ value }) => value);
      expect([counts.length, new Set(counts)]).toEqual([subject.windows, new Set([1])]);
    },
    TIMEOUT_MS,
  );

  it(
    'a row larger than an append, under a key longer than a store allows, survives a restart',
    async () => {
      const pipeline = new Pipeline();
      const events = pipeline.stream<string>('in');
      events.aggregate({ initial: '', add: (text, part) => text + part }, { name: 'texts' });
      events.filter(() => false).to('out');
      const [key, value] = ['k'.repeat(20_000), 'é€'.repeat(40_000)];
      const first = await worker('row', pipeline);
      for (let count = 0; count < 7; count += 1) await first.input.publish({ key, value });
      await first.job.caughtUp();
      await first.job.close();
      const { job, input } = await worker('row', pipeline);
      await input.publish({ key, value });
      await job.caughtUp();
      expect((await job.query('texts', key)) === value.repeat(8)).toBe(true);
    },
    TIMEOUT_MS,
  );

  it.each([1, 1_000_000])(
    'workers that join and leave repartition every record once, in batches of %i',
    async (batchSize) => {
      const pipeline = new Pipeline();
      pipeline
        .stream<number>('in', { maxOutOfOrderMs: 100 })
        .keyBy((value) => value % 5)
        .window(tumbling(100))
        .count()
        .to('out');
      const options = { batchSize, partitions: 3, compactAfterBytes: 2_000 };
      const open = () => worker(`shared-${batchSize}`, pipeline, options);
      const first = await open();
      const publish = (from: number) =>
        first.input.publish(
          Array.from({ length: 20 }, (_, at) => ({ value: from + at, timestamp: from + at })),
        );
      await publish(0);
      const { job, out, advanceTo } = await open();
      await publish(20);
      await first.job.caughtUp();
      await publish(40);
      await first.job.close();
      await advanceTo(200);
      await job.caughtUp();
      expect((await valuesOf(out)).map(({ value }) => value)).toEqual([12, 12, 12, 12, 12]);
    },
    TIMEOUT_MS,
  );
}
