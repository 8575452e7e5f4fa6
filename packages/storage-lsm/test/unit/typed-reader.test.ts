import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openLsm } from '../../src/index.ts';

it('a store that is opened with readOnly has no writes in its type', async () => {
  const options = { fileSystem: new MemoryFileSystem(), encoding: 'msgpack' } as const;
  await using writer = await openLsm<Date>('d', options);
  await writer.put('k', new Date(7));
  await using reader = await openLsm<Date>('d', { ...options, readOnly: true });
  expect(reader.get('k')?.getTime()).toBe(7);
  expect(reader.approximateSize()).toBe(0);
  // @ts-expect-error
  await expect(reader.put('k', new Date(8))).rejects.toMatchObject({ code: 'STORAGE_READ_ONLY' });
});

it('a snapshot of a reader keeps its field names when the writer clears the store', async () => {
  const options = { fileSystem: new MemoryFileSystem(), encoding: 'msgpack' } as const;
  await using writer = await openLsm('d', options);
  await writer.put('k', { a: 1 });
  await using reader = await openLsm('d', { ...options, readOnly: true });
  using snapshot = reader.snapshot();
  await writer.clear();
  await writer.put('k', { b: 2 });
  reader.refresh();
  expect([snapshot.get('k'), reader.get('k')]).toEqual([{ a: 1 }, { b: 2 }]);
});
