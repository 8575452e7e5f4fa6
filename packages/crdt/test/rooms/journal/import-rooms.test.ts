import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { importRooms } from '../../../src/rooms/journal/import-rooms.ts';
import { JournalLog } from '../../../src/rooms/journal/journal-log.ts';
import { begin } from '../../../src/rooms/server-document.ts';
import { StoreLog } from '../../../src/rooms/store-log.ts';
import { failure } from '../memory-journal.ts';
import { Fixture } from './fixture.ts';

/** A store whose room 'a' has a new identity and a watermark. */
async function stored(fixture: Fixture) {
  const { journal, clock } = fixture;
  const store = new MemoryStore();
  const source = new StoreLog(store, 'a', { pruneAfterMs: 100, clock });
  begin(source.document, Math.random);
  Array.from(source.prune());
  await source.save();
  return { source, run: () => fixture.settle(importRooms({ store, journal, clock })) };
}

it('an imported room keeps its watermark', async () => {
  const fixture = new Fixture();
  const { source, run } = await stored(fixture);
  await run();
  const target = new JournalLog('a', fixture.ports());
  await target.load();
  expect(target.mark?.known).toEqual(source.document.version());
});

it('of two concurrent imports of different documents, one wins and the other names the room', async () => {
  const fixture = new Fixture();
  const [first, second] = [await stored(fixture), await stored(fixture)];
  const [result, error] = await Promise.all([first.run(), second.run().catch((thrown) => thrown)]);
  expect([result, fixture.types()]).toEqual([{ imported: 1, skipped: 0 }, ['snapshot']]);
  expect([error.code, error.cause.get('a').code]).toEqual(['CRDT_DIVERGED', 'CRDT_DIVERGED']);
});

it('a failure of the journal is not reported as a corrupt room, and a rerun resumes', async () => {
  const fixture = new Fixture();
  const { run } = await stored(fixture);
  const closed = failure('JOURNAL_CLOSED');
  vi.spyOn(fixture.journal, 'append').mockRejectedValueOnce(closed);
  await expect(run()).rejects.toBe(closed);
  expect(await run()).toEqual({ imported: 1, skipped: 0 });
});
