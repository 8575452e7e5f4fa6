import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openLsm } from '../../src/index.ts';

it('compresses unless told not to', async () => {
  const sizes = [];
  for (const compression of [undefined, false] as const) {
    const db = await openLsm('d', { fileSystem: new MemoryFileSystem(), compression });
    for (let i = 0; i < 100; i += 1) await db.put(i, 'the same words '.repeat(20));
    await db.store.compactRange();
    sizes.push(db.store.approximateSize());
    await db.close();
  }
  expect(sizes[0]).toBeLessThan(sizes[1]! / 4);
});

it('typed data reopens in key order, and only with its own encoding', async () => {
  const fileSystem = new MemoryFileSystem();
  const first = await openLsm('d', { fileSystem, encoding: 'text' });
  await first.put(['user', 10], 'Grace');
  await first.put(['user', 9], 'Ada');
  await first.close();

  await expect(openLsm('d', { fileSystem })).rejects.toThrow("pass { encoding: 'text' }");
  const second = await openLsm('d', { fileSystem, encoding: 'text' });
  const names: string[] = Array.from(second.range({ prefix: ['user'] }), ({ value }) => value);
  expect(names).toEqual(['Ada', 'Grace']);
  await second.close();
});

it('has memtables of 16 MiB, unless the volume is small or another size is given', async () => {
  const MIB = 1024 * 1024;
  const mibBeforeFlush = async (maxBytes: number, memtableBytes?: number): Promise<number> => {
    const fileSystem = new MemoryFileSystem({ maxBytes });
    const sizes = memtableBytes === undefined ? {} : { memtableBytes };
    await using db = await openLsm('d', { fileSystem, encoding: 'bytes', ...sizes });
    for (let mib = 0; ; mib += 1) {
      await db.put(mib, new Uint8Array(MIB));
      if (db.store.status().memtableBytes < (mib + 1) * MIB) return mib;
    }
  };
  expect(await mibBeforeFlush(1024 * MIB)).toBe(16);
  expect(await mibBeforeFlush(64 * MIB)).toBe(2);
  expect(await mibBeforeFlush(64 * MIB, 4 * MIB)).toBe(4);
});
