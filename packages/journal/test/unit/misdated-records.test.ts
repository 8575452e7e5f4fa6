import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { JournalError } from '../../src/errors.ts';
import { openJournal } from '../../src/index.ts';
import { MisdatedRecords } from '../../src/misdated-records.ts';

const YEAR_MS = 365 * 86_400_000;

/** A journal whose stream 's' has two records that are dated a year ahead, and were just seen. */
async function misdated() {
  const clock = new ManualClock();
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const append = () => journal.append([{ stream: 's', records: [{ type: 'a' }, { type: 'b' }] }]);
  const retain = () => journal.retain('s', { maxAgeMs: 1_000 });
  clock.setWall(clock.now() + YEAR_MS);
  await append();
  clock.setWall(clock.now() - YEAR_MS);
  expect(await retain()).toBe(0);
  return { clock, journal, append, retain };
}

it('records that are dated in the future are removed by their true age', async () => {
  const { clock, append, retain } = await misdated();
  await clock.run(900);
  await append();
  expect(await retain()).toBe(0);
  await clock.run(200);
  await append();
  expect(await retain()).toBe(2);
  await clock.run(850);
  expect(await retain()).toBe(2);
});

it('a stream that was deleted does not pass its age on to the next of its name', async () => {
  const { clock, journal, append, retain } = await misdated();
  await clock.run(2_000);
  await journal.deleteStream('s');
  for (let i = 0; i < 2; i += 1) await append();
  expect(await retain()).toBe(0);
});

it('close waits for retention by age that was called before it', async () => {
  const { journal } = await misdated();
  const retaining = journal.retain('s', { maxAgeMs: 1_000, maxRecords: 1 });
  await journal.close();
  expect(await retaining).toBe(1);
});

/** Finds the newest record of a stream whose versions are also its positions. */
const newestOf =
  (head: number, aheadMs = YEAR_MS) =>
  async (before = head + 1) => ({ version: before - 1, position: before - 1, aheadMs });

it('retention by age works on a stream that is empty, or whose old records are gone', async () => {
  const { clock, journal, append, retain } = await misdated();
  expect(await journal.retain('empty', { maxAgeMs: 1_000 })).toBe(0);
  await append();
  await journal.retain('s', { fromVersion: 4 });
  await clock.run(1_000);
  expect(await retain()).toBe(0);
});

it('a failure to find the misdated records is reported, unless the journal has closed', async () => {
  const retainWith = (code: 'JOURNAL_CLOSED' | 'JOURNAL_FAILED') =>
    new MisdatedRecords(new ManualClock()).retain(
      's',
      { maxAgeMs: 1_000 },
      {
        find: () => Promise.reject(new JournalError(code, code)),
        remove: async () => 1,
        isClosed: () => false,
      },
    );
  expect(await retainWith('JOURNAL_CLOSED')).toBe(1);
  await expect(retainWith('JOURNAL_FAILED')).rejects.toThrow('JOURNAL_FAILED');
});

it('only misdated streams are remembered, and at most 10,000 of them', async () => {
  const clock = new ManualClock();
  const records = new MisdatedRecords(clock);
  const limitOf = async (stream: string, aheadMs?: number) =>
    (await records.limit(stream, { maxAgeMs: 1_000 }, newestOf(1, aheadMs))).fromVersion;
  await limitOf('skewed', 60_000);
  for (let stream = 1; stream <= 10_001; stream += 1) await limitOf(`${stream}`);
  clock.advance(1_000);
  const limits = [await limitOf('skewed'), await limitOf('10000'), await limitOf('10001')];
  expect(limits).toEqual([undefined, 2, undefined]);
});

it('a stream has a few observations, however often and long it is retained', async () => {
  const clock = new ManualClock();
  const records = new MisdatedRecords(clock);
  const limitOf = async (maxAgeMs: number, head: number) =>
    (await records.limit('s', { maxAgeMs }, newestOf(head))).fromVersion;
  const limits = new Set<number | undefined>();
  for (let head = 1; head <= 100; head += 1) {
    limits.add(await limitOf(64, head));
    clock.advance(1);
  }
  // One observation in every 4 ms, each of which applies 64 ms later.
  expect([...limits]).toEqual([undefined, 2, 6, 10, 14, 18, 22, 26, 30, 34]);
  // Those from before the one that applies are gone.
  expect(await limitOf(80, 100)).toBeUndefined();
});
