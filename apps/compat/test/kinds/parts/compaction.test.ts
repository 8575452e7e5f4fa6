/** A job that needs every message refuses a topic from which compaction has removed some. */
import { openBroker } from '@ds/broker';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { type JobOptions, openJob, Pipeline, tumbling } from '@ds/streams';
import { describe, expect, it } from 'vitest';
import { closedLater } from '../names/entrances.ts';

type Build = (pipeline: Pipeline) => void;

const REFUSAL = { code: 'STREAMS_OFFSET_REMOVED', message: expect.stringMatching(/^compaction/) };
const byCustomer = (pipeline: Pipeline) => pipeline.stream('payments').keyBy(() => 'ada');

const NEEDING_ALL: Readonly<Record<string, Build>> = {
  'a count': (pipeline) => byCustomer(pipeline).count().to('out'),
  'a window': (pipeline) => byCustomer(pipeline).window(tumbling(60_000)).count().to('out'),
  'a versioned table': (pipeline) =>
    pipeline.table('payments', { versioned: true }).toStream().to('out'),
};

const NEEDING_LATEST: Readonly<Record<string, Build>> = {
  'a copy': (pipeline) => pipeline.stream('payments').to('out'),
  'a table': (pipeline) => pipeline.table('payments').toStream().to('out'),
};

async function setUp(build: Build) {
  const journal = closedLater(await openJournal({ store: new MemoryStore() }));
  const broker = closedLater(await openBroker({ journal }));
  const payments = await broker.topic('payments', { partitions: 1 });
  const sinks = { out: await broker.topic('out', { partitions: 1 }) };
  const pipeline = new Pipeline();
  build(pipeline);
  return {
    payments,
    pay: (...keys: string[]) => payments.publish(keys.map((key) => ({ key, value: 1 }))),
    async run(changed?: Partial<JobOptions>): Promise<void> {
      const options = { name: 'job', pipeline, journal, sources: { payments }, sinks };
      await using job = await openJob({ ...options, onError() {}, ...changed });
      await job.caughtUp();
    },
  };
}

describe.each(Object.entries(NEEDING_ALL))('%s', (_, build) => {
  it('refuses a gap, unless the caller accepts it', async () => {
    const { payments, pay, run } = await setUp(build);
    await pay('bob', 'ada', 'ada', 'ada');
    await payments.compact();
    await expect(run()).rejects.toMatchObject(REFUSAL);
    await run({ acceptsTrimmedHistory: true });
  });

  it('refuses only a gap in what it has not read', async () => {
    const { payments, pay, run } = await setUp(build);
    await pay('ada', 'ada', 'ada');
    await run();
    await payments.compact();
    await pay('ada');
    await run();

    await pay('ada', 'ada', 'ada');
    await payments.compact();
    await expect(run()).rejects.toMatchObject(REFUSAL);
  });

  it('accepts gaps in a source whose offsets need not be consecutive', async () => {
    const { run } = await setUp(build);
    const messages = [10, 20].map((offset) => ({ offset, key: 'ada', value: 1, timestamp: 0 }));
    async function* read(_: number, { after = 0 }) {
      yield messages.filter(({ offset }) => offset > after);
    }
    const payments = { partitions: 1, bounded: true, read };
    await expect(run({ sources: { payments } })).resolves.toBeUndefined();
  });
});

it.each(Object.entries(NEEDING_LATEST))('%s reads a compacted topic', async (_, build) => {
  const { payments, pay, run } = await setUp(build);
  await pay('bob', 'ada', 'ada', 'ada');
  await payments.compact();
  await expect(run()).resolves.toBeUndefined();
});
