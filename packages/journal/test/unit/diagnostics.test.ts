import { recordEvents } from '@ds/internal/channels';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openJournal } from '../../src/index.ts';

it('a failure of the store is published once, and a conflict is not', async () => {
  const failures = recordEvents('ds:journal:failed');
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const append = (expectedVersion: number) =>
    journal
      .append([{ stream: 'a/1', records: [{ type: 'added' }], expectedVersion }])
      .catch((reason: unknown) => reason);
  expect(await append(7)).toMatchObject({ code: 'JOURNAL_CONFLICT' });
  store.write = () => Promise.reject(new Error('I/O error'));
  const error = await append(0);
  await append(0);
  expect(error).toMatchObject({ code: 'JOURNAL_FAILED' });
  expect(failures).toEqual([{ error }]);
  await journal.close();
});
