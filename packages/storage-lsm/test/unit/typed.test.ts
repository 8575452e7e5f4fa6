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
