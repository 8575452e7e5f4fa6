import { type Journal, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { describe } from 'vitest';
import { openSagas } from '../../src/index.ts';
import { countReads, testBacklogs } from '../backlogs.ts';

describe('on an embedded store', () => {
  testBacklogs(async () => {
    const store = new MemoryStore();
    const journal = await openJournal({ store });
    const without = (space: number) =>
      ({ type: 'deleteRange', prefix: Uint8Array.of(0xff, 0x73, space) }) as const;
    return {
      open: (sagas) => openSagas({ store, journal, sagas, maxRunning: 2 }),
      recordsRead: countReads(journal),
      downgrade: () => store.write([without(0x65), without(0x66)]),
    };
  });
});

describe('on a journal without transactions', () => {
  testBacklogs(async () => {
    const inner = await openJournal({ store: new MemoryStore() });
    const recordsRead = countReads(inner);
    const methods = ['append', 'read', 'head', 'retain', 'deleteStream'] as const;
    const bound = Object.fromEntries(methods.map((name) => [name, inner[name].bind(inner)]));
    const journal = { ...bound, store: null } as unknown as Journal;
    return {
      open: (sagas) => openSagas({ journal, sagas, maxRunning: 2 }),
      recordsRead,
      async downgrade() {
        const records = (await Array.fromAsync(inner.read({ category: 'saga-index' }))).flat();
        const newest = new Map(records.map((record) => [record.stream, record]));
        for (const { stream, type, data } of newest.values()) {
          const { atMs, owner, rank } = Object(data);
          await inner.append([{ stream, records: [{ type, data: { atMs, owner, rank } }] }]);
        }
      },
    };
  });
});
