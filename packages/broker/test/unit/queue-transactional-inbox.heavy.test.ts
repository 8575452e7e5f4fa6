/** Jobs that transactions add to a queue whose workers are down. */
import type { Journal, StreamWrite } from '@ds/journal';
import { expect, it } from 'vitest';
import { openBroker } from '../../src/index.ts';
import { type Fixture, setUp } from './queue-fixture.ts';

const transaction = { query: () => {} };

/** A process whose journal joins transactions, as a cluster's does. Each commits immediately. */
async function start({ journal, clock }: Fixture) {
  const meter = { bytes: 0 };
  const appendIn = (_: object, writes: readonly StreamWrite[]) => journal.append(writes);
  const port: Partial<Journal> = {
    ...{ appendIn, appendOnceIn: appendIn },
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
  return { meter, queue: await broker.queue('q') };
}

it('a lookup reads no more behind a longer backlog of transactional adds', async () => {
  const bytesBehind = async (count: number): Promise<number> => {
    const fixture = await setUp();
    const producer = (await start(fixture)).queue;
    const add = () => producer.add('x'.repeat(500), { transaction });
    const ids = await Promise.all(Array.from({ length: count }, add));
    await fixture.clock.run(10_000);
    const { meter, queue } = await start(fixture);
    expect((await queue.counts()).waiting).toBe(count);
    expect((await queue.get(ids[count / 2]!))?.state).toBe('waiting');
    return meter.bytes;
  };
  expect(await bytesBehind(4_000)).toBeLessThan(2 * (await bytesBehind(1_200)));
});

it('a producer postpones the admission during a burst', async () => {
  const fixture = await setUp();
  const { queue } = await start(fixture);
  for (let second = 0; second < 3; second += 1) {
    await Promise.all(Array.from({ length: 600 }, () => queue.add(0, { transaction })));
    await fixture.clock.run(1_000);
  }
  expect(await fixture.journal.head('ds-queue/q')).toBe(0);
  await fixture.clock.run(1_000);
  expect(await fixture.journal.head('ds-queue/q')).toBeGreaterThan(0);
  await queue.close();
});

it('a producer leaves a few jobs in the inbox, and closes without waiting', async () => {
  const fixture = await setUp();
  const { queue } = await start(fixture);
  await queue.add(1, { transaction });
  await fixture.clock.run(10_000);
  await queue.add(2, { transaction });
  await queue.close();
  expect(await fixture.journal.head('ds-queue/q')).toBe(0);
});
