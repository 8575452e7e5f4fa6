import { WriteSet } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtree, openBtreeStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

const KEYS = Array.from({ length: 200 }, (_, key) => key);

it.for(['json', 'msgpack', 'text'] as const)('a scan of %s ends at its limit', async (encoding) => {
  await using db = await openBtree('d', { fileSystem: new MemoryFileSystem(), encoding });
  await db.bulkLoad(KEYS.map((key) => ({ key, value: 'value' })));

  // JSON is decoded in batches of 32.
  for (const limit of [1, 32, 33]) {
    const iterators = [
      db.range({ limit })[Symbol.iterator](),
      db.range({ limit, reverse: true })[Symbol.asyncIterator](),
      db.keys({ limit })[Symbol.iterator](),
      db.store.range({ limit })[Symbol.iterator](),
      new WriteSet(db.store).range({ limit })[Symbol.iterator](),
    ];
    for (const iterator of iterators) {
      for (let step = 0; step < limit; step += 1) expect((await iterator.next()).done).toBe(false);
    }
    expect(db.store.status().readers).toBe(0);
    for (const iterator of iterators) expect((await iterator.next()).done).toBe(true);
  }
});

it('the view at the limit stays valid while its page is reused', async () => {
  const fileSystem = new MemoryFileSystem();
  await using store = await openBtreeStore({ ...TINY, directory: 'd', fileSystem });
  const markOf = (key: number): string => `${key}`.padEnd(100, '.');
  await store.bulkLoad(KEYS.map((key) => ({ key: Uint8Array.of(key), value: text(markOf(key)) })));

  for (const reader of [store, new WriteSet(store)]) {
    const first = reader.range({ limit: 1, views: true })[Symbol.iterator]().next().value;
    expect([...store.range()]).toHaveLength(KEYS.length);
    expect(toText(first.value)).toBe(markOf(0));
  }
});
