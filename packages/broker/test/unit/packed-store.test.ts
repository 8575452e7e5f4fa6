import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { PackedStore } from '../../src/queue/packed-store.ts';

const below = (bound: number): number => Math.floor(Math.random() * bound);
/** Keys of different lengths, of which some are prefixes of others. */
const keyOf = (id: number): Uint8Array => new TextEncoder().encode(`${id}`);
const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString('latin1');
const listOf = (entries: Iterable<{ key: Uint8Array; value: Uint8Array }>): string[] =>
  Array.from(entries, ({ key, value }) => `${text(key)}=${text(value)}`);

it.each([
  { name: 'many small entries', keys: 1_500, maxValueBytes: 4 },
  { name: 'entries of up to a page and more', keys: 20, maxValueBytes: 80_000 },
])('agrees with a MemoryStore while it grows and shrinks: $name', async (given) => {
  const { keys, maxValueBytes } = given;
  const [store, model] = [new PackedStore(), new MemoryStore()];
  for (const shareOfPuts of [1, 0.5, 0, 0, 0, 1]) {
    const batch = Array.from({ length: keys }, () => {
      const key = keyOf(below(keys));
      if (Math.random() >= shareOfPuts) return { type: 'delete', key } as const;
      const value = new Uint8Array(below(maxValueBytes)).fill(below(256));
      return { type: 'put', key, value } as const;
    });
    await Promise.all([store.write(batch), model.write(batch)]);
    for (const bounds of [{}, { prefix: keyOf(1) }, { gt: keyOf(below(keys)), lt: keyOf(8) }]) {
      expect(listOf(store.range(bounds))).toEqual(listOf(model.range(bounds)));
    }
    const values = (reader: PackedStore | MemoryStore) =>
      batch.map(({ key }) => text(reader.get(key)));
    expect(values(store)).toEqual(values(model));
  }
  await store.write(Array.from(model.range(), ({ key }) => ({ type: 'delete', key })));
  expect(listOf(store.range())).toEqual([]);
});

it('counts only the current entries towards its limit', async () => {
  const store = new PackedStore(100);
  const put = (id: number) =>
    store.write([{ type: 'put', key: keyOf(id), value: new Uint8Array(49) }]);
  for (const id of [1, 2, 1, 2]) await put(id);
  await store.write([{ type: 'delete', key: keyOf(1) }]);
  await put(3);
  await expect(put(4)).rejects.toMatchObject({ code: 'STORAGE_FULL' });
  await store.clear();
  await put(5);
  expect(listOf(store.range())).toHaveLength(1);
});
