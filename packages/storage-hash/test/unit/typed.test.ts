import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openHash } from '../../src/index.ts';

it('typed data reopens in key order, and only with its own encoding', async () => {
  const fileSystem = new MemoryFileSystem();
  const first = await openHash('d', { fileSystem, encoding: 'text' });
  await first.put(['user', 10], 'Grace');
  await first.put(['user', 9], 'Ada');
  await first.close();

  await expect(openHash('d', { fileSystem })).rejects.toThrow("pass { encoding: 'text' }");
  const second = await openHash('d', { fileSystem, encoding: 'text' });
  expect(second.store.status().isSorted).toBe(false);
  const names: string[] = Array.from(second.range({ prefix: ['user'] }), ({ value }) => value);
  expect(names).toEqual(['Ada', 'Grace']);
  await second.close();
});

it('a transaction reads its own writes, and writes nothing if it throws', async () => {
  await using db = await openHash<number>('d', { fileSystem: new MemoryFileSystem() });
  await db.write(['a', 'b', 'c'].map((key) => ({ type: 'put', key, value: 1 })));
  const keys = await db.transact((tx) => {
    tx.deleteRange({ gte: 'b' });
    tx.put('d', tx.get('a')! + 1);
    return [...tx.keys()];
  });
  const failing = db.transact((tx) => {
    tx.delete('a');
    throw new Error('undo');
  });
  await expect(failing).rejects.toThrow('undo');
  expect([keys, db.getMany(['a', 'b', 'd'])]).toEqual([
    ['a', 'd'],
    [1, undefined, 2],
  ]);
});
