import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openJournal } from '../../src/index.ts';

it('`with` may change more keys than a call can have arguments', async () => {
  const store = new MemoryStore();
  await using journal = await openJournal({ store });
  const key = (i: number): Uint8Array => Uint8Array.of(1, i >> 16, i >> 8, i);
  await store.write([{ type: 'put', key: key(0), value: key(0) }]);
  await journal.append([{ stream: 's', records: [{ type: 'cleared' }] }], {
    with: (tx) => {
      for (let i = 0; i < 200_000; i += 1) tx.delete(key(i));
    },
  });
  expect([await journal.head('s'), store.get(key(0))]).toEqual([1, undefined]);
});
