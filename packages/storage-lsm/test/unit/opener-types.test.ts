import type { Key, TypedStore } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openLsm, type ReadOnlyLsmStore } from '../../src/index.ts';

it('a wrapper has the type of the opener, with a value type, MessagePack and readOnly', async () => {
  const fileSystem = new MemoryFileSystem();
  const open: typeof openLsm = (name, options) => openLsm(name, { ...options, fileSystem });
  await using writer = await open<Date>('d', { encoding: 'msgpack' });
  await writer.put('k', new Date(7));
  await using reader: TypedStore<Date, Key, ReadOnlyLsmStore> = await open<Date>('d', {
    encoding: 'msgpack',
    readOnly: true,
  });
  expect(reader.get('k')?.getTime()).toBe(7);
});
