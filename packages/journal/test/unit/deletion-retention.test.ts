/** Tombstones expire after 30 days: consumers still see them, and storage stays bounded. */
import { ManualClock } from '@ds/clock/memory';
import { type Journal, openJournal, type ReadOptions } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';

const DAY_MS = 24 * 3_600_000;

const clock = new ManualClock({ wallMs: 1_000 });

async function comeAndGo(journal: Journal, stream: string): Promise<void> {
  await journal.append([{ stream, records: [{ type: 'noted', id: 'n' }] }]);
  await journal.deleteStream(stream);
}

async function streamsIn(journal: Journal, options?: ReadOptions): Promise<string[]> {
  const found: string[] = [];
  for await (const page of journal.read(options)) found.push(...page.map(({ stream }) => stream));
  return found;
}

it.each([
  { what: 'in one category', daysBetween: 0.5, streamOf: (i: number) => `cart/${i}` },
  { what: 'each in its own category', daysBetween: 0.5, streamOf: (i: number) => `${i}/cart` },
  { what: 'one in a month', daysBetween: 31, streamOf: (i: number) => `cart/${i}` },
])('short-lived streams leave no data behind, $what', async ({ daysBetween, streamOf }) => {
  const store = new MemoryStore();
  const journal = await openJournal({ store, clock });
  const live = async (from: number): Promise<number> => {
    for (let i = from; i < from + 100; i += 1) {
      await comeAndGo(journal, streamOf(i));
      clock.advance(daysBetween * DAY_MS);
    }
    return [...store.range()].length;
  };
  const keys = await live(0);
  await live(100);
  // The fill of a category's index blocks varies.
  expect(await live(200)).toBeLessThanOrEqual(keys + 5);
});

it('an abandoned consumer holds back only its own category', async () => {
  const store = new MemoryStore();
  let journal = await openJournal({ store, clock });
  await journal.append([{ stream: 'old/0', records: [{ type: 'noted' }] }]);
  await journal.moveCheckpoint('gone', { from: 0, to: 1, category: 'old' });
  for (let i = 1; i <= 150; i += 1) await comeAndGo(journal, `old/${i}`);
  for (let i = 1; i <= 10; i += 1) await comeAndGo(journal, `cart/${i}`);
  clock.advance(31 * DAY_MS);
  // Each deletion examines a bounded number of tombstones.
  for (let i = 11; i <= 13; i += 1) await comeAndGo(journal, `cart/${i}`);
  expect(await streamsIn(journal, { category: 'cart' })).toEqual(['cart/11', 'cart/12', 'cart/13']);
  expect(await streamsIn(journal, { category: 'old', after: 1 })).toHaveLength(150);
  clock.advance(31 * DAY_MS);
  await journal.close();
  journal = await openJournal({ store, clock });
  // A short-lived process also completes the scan.
  expect(await streamsIn(journal, { category: 'cart' })).toEqual([]);
  expect(await streamsIn(journal, { category: 'old', after: 1 })).toHaveLength(150);
});

it('a reader that starts at the beginning is unaffected by expired tombstones', async () => {
  const journal = await openJournal({ store: new MemoryStore(), clock });
  await comeAndGo(journal, 'cart/1');
  await journal.append([{ stream: 'cart/2', records: [{ type: 'noted' }] }]);
  clock.advance(31 * DAY_MS);
  await comeAndGo(journal, 'other');
  for (const options of [{ category: 'cart' }, {}]) {
    expect(await streamsIn(journal, { ...options, after: 0 })).toContain('cart/2');
    // This reader may have seen the deleted records, and would miss the tombstone.
    const later = streamsIn(journal, { ...options, after: 1 });
    await expect(later).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
    expect(await streamsIn(journal, { ...options, after: 2 })).toContain('cart/2');
  }
});

it('an emptied category can be reused, also by its consumers', async () => {
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const waiting = journal.read({ category: 'cart', follow: true })[Symbol.asyncIterator]();
  const first = waiting.next();
  await comeAndGo(journal, 'other/1');
  clock.advance(31 * DAY_MS);
  await comeAndGo(journal, 'other/2');
  await comeAndGo(journal, 'cart/1');
  expect((await first).value).toHaveLength(1);
  await journal.moveCheckpoint('mailer', { from: 0, to: 6, category: 'cart' });
  clock.advance(31 * DAY_MS);
  await comeAndGo(journal, 'other/3');
  expect(await streamsIn(journal, { category: 'cart' })).toEqual([]);
  // A reader that saw the first record but not the tombstone gets an error.
  const early = (): Promise<string[]> => streamsIn(journal, { category: 'cart', after: 5 });
  await expect(early()).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
  await journal.append([{ stream: 'cart/2', records: [{ type: 'noted' }] }]);
  await expect(early()).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
  expect(await streamsIn(journal, { category: 'cart', after: 6 })).toEqual(['cart/2']);
  expect(await streamsIn(journal, { category: 'cart', after: 0 })).toEqual(['cart/2']);
});

it('retention frees the ids of the records that it removes, whatever they contain', async () => {
  const journal = await openJournal({ store: new MemoryStore(), clock });
  const records = ['a', 'a,', ',"', '","b', '\\', 'é,\\"'].flatMap((id) => [
    { type: 't', id, data: ['x', 'kept'] },
    { type: 't', id: `bytes${id}`, data: Uint8Array.of(0x2c, 0x22) },
    { type: 't', id: `metadata${id}`, metadata: { a: 'x', kept: 'x' } },
  ]);
  const kept = { type: 't', id: 'kept' };
  await journal.append([{ stream: 's', records: [...records, kept] }]);
  expect(await journal.retain('s', { maxRecords: 1 })).toBe(records.length);
  for (const record of [...records, kept]) {
    const { added } = await journal.append([{ stream: 's', records: [record] }]);
    expect(added).toBe(record === kept ? 0 : 1);
  }
});
