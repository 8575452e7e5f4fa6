import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { MISSES_BEFORE_SCAN } from '../../src/embedded/stream-filter.ts';

it('new streams skip the store lookup, and no existing stream is taken for a new one', async () => {
  const store = new MemoryStore();
  let journal = await openJournal({ store });
  const appendTo = (from: number, to: number, expectedVersion: number) =>
    Promise.all(
      Array.from({ length: to - from }, (_, at) =>
        // The names are unordered, so some are created behind the scan's cursor.
        journal.append([
          { stream: `${(from + at) % 10}-${from + at}`, records: [{ type: 't' }], expectedVersion },
        ]),
      ),
    );
  await appendTo(0, 3_000, 0);
  await journal.close();
  journal = await openJournal({ store });
  const scanned = 3_000 + 2 * MISSES_BEFORE_SCAN;
  for (let from = 3_000; from < scanned; from += 512) await appendTo(from, from + 512, 0);
  const get = vi.spyOn(store, 'get');
  await appendTo(scanned, scanned + 1_000, 0);
  expect(get.mock.calls.length).toBeLessThan(10);
  get.mockRestore();
  await appendTo(0, scanned + 1_000, 1);
  await journal.close();
});
