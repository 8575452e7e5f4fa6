/** Trimming a queue's streams must bound their size, and keep what a replay needs. */
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { openBroker } from '../../src/index.ts';
import { inboxStream, logStream } from '../../src/queue/records.ts';

const LARGE = 'x'.repeat(140_000);

async function setUp() {
  const clock = new ManualClock({ wallMs: 1_000_000 });
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const broker = await openBroker({ journal, clock });
  const open = async () => (await openBroker({ journal, clock })).queue('q');
  const [queue, producer] = [await broker.queue('q'), await open()];
  /** Passes each job through the inbox into a log record of its own. */
  const add = async (count: number, data = LARGE) => {
    const ids = [];
    for (let i = 0; i < count; i += 1) {
      ids.push(await producer.add(data));
      await queue.cancel(await producer.add(0));
    }
    return ids;
  };
  const recordsOf = async (stream: string) => {
    const records = [];
    for await (const page of journal.read({ stream })) records.push(...page);
    return records;
  };
  const largeJobsIn = async (stream: string) =>
    Math.floor(JSON.stringify(await recordsOf(stream)).length / LARGE.length);
  return { clock, journal, queue, open, add, recordsOf, largeJobsIn };
}

it('the log keeps every waiting job, and about 1 MiB of finished ones', async () => {
  const { clock, journal, queue, open, add, largeJobsIn } = await setUp();
  const ids = await add(14);
  expect(await largeJobsIn(logStream('q'))).toBe(14);
  expect(await largeJobsIn(inboxStream('q'))).toBe(7);
  expect(await (await open()).counts()).toMatchObject({ waiting: 14 });

  for (const id of ids.splice(0, 3)) await queue.cancel(id);
  expect(await largeJobsIn(logStream('q'))).toBeLessThan(14);
  expect(await (await open()).counts()).toMatchObject({ waiting: 11 });

  // The last jobs finish while a trim is in progress.
  const retain = journal.retain.bind(journal);
  const trims = vi.spyOn(journal, 'retain').mockImplementation(async (...given) => {
    await sleep(clock, 50);
    return retain(...given);
  });
  for (const id of ids) await queue.cancel(id);
  expect(trims).toHaveBeenCalledOnce();
  await clock.run(200);
  expect(await largeJobsIn(logStream('q'))).toBe(7);
});

it('small records are trimmed 128 at a time, and the latest 128 stay', async () => {
  const { journal, queue, add, recordsOf } = await setUp();
  const trims = vi.spyOn(journal, 'retain');
  for (let i = 0; i < 140; i += 1) await queue.cancel((await add(1, 'small'))[0]!);
  for (const stream of [logStream('q'), inboxStream('q')]) {
    const { length } = await recordsOf(stream);
    expect(length).toBeGreaterThanOrEqual(128);
    expect(length).toBeLessThanOrEqual(256);
  }
  expect(trims.mock.calls.length).toBeLessThan(5);
});
