import { type Journal, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { beforeAll, describe } from 'vitest';
import { describeBroker } from '../behaviour.ts';

describe('on the embedded journal', () => {
  let journal: Journal;
  beforeAll(async () => {
    journal = await openJournal({ store: new MemoryStore() });
    return () => journal.close();
  });
  describeBroker(() => journal);
});
