import { MemoryFileSystem } from '@ds/storage/memory';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, it } from 'vitest';
import { commit } from '../../src/index.ts';
import { openTextIndex } from '../../src/text.ts';

it('an index that has filled its disk can be emptied, and then grows again', async () => {
  const fileSystem = new MemoryFileSystem({ maxBytes: 800_000 });
  const sizes = { memtableBytes: 65_536, tableBytes: 65_536, logPreallocateBytes: 32_768 };
  await using store = await openLsmStore({ directory: 'd', fileSystem, ...sizes });
  const index = await openTextIndex({ store, name: 't', fields: { body: 1 } });
  const put = (id: number) =>
    index.put(`${id}`, { body: Array.from({ length: 40 }, (_, at) => `${at}x${id}`.repeat(8)) });
  let count = 0;
  const fill = async (): Promise<void> => {
    for (; ; count += 1) await put(count);
  };
  await expect(fill()).rejects.toMatchObject({ code: 'STORAGE_FULL' });
  const key = Uint8Array.of(1);
  const removal = [{ type: 'delete', id: '0' }] as const;
  const replacing = commit(store, (tx) => {
    tx.put(key, new Uint8Array(50_000));
    index.update(tx, removal);
  });
  await expect(replacing).rejects.toMatchObject({ code: 'STORAGE_FULL' });
  await commit(store, (tx) => {
    tx.delete(key);
    index.update(tx, removal);
  });
  for (let id = 1; id < count; id += 1) await index.delete(`${id}`);
  await put(0);
  expect(index.search('1x*').total).toBe(1);
});
