import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtree } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, it } from 'vitest';
import { StoreLevel } from '../../src/index.ts';

/** Writes the keys 1000 to 1999, with 100 bytes for each entry. */
function fill(db: StoreLevel): Promise<void> {
  const value = 'x'.repeat(96);
  return db.batch(
    Array.from({ length: 1000 }, (_, i) => ({ type: 'put' as const, key: `${1000 + i}`, value })),
  );
}

it("the LSM tree's estimate is forwarded", async () => {
  await using store = await openLsmStore({ directory: 'd', fileSystem: new MemoryFileSystem() });
  const db = new StoreLevel(store);
  await fill(db);
  await store.compactRange();
  const size = await db.approximateSize('', '1500');
  expect(size).toBe(store.approximateSize({ lt: Buffer.from('1500') }));
  expect(size).toBeGreaterThan(40_000);
});

it('the B+tree scales a sample, and answers only while the database is open', async () => {
  const db = new StoreLevel(() => openBtree('d', { fileSystem: new MemoryFileSystem() }));
  expect(await db.approximateSize('', '~')).toBe(0);
  await fill(db);
  expect(await db.approximateSize('1100', '1600')).toBe(50_000);
  expect(await db.approximateSize('3131', '3132', { keyEncoding: 'hex' })).toBe(10_000);
  expect(await db.approximateSize('2', '1')).toBe(0);
  await expect(db.approximateSize('1', undefined as never)).rejects.toThrow(TypeError);
  await db.close();
  await expect(db.approximateSize('', '~')).rejects.toMatchObject({
    code: 'LEVEL_DATABASE_NOT_OPEN',
  });
});

it('another store adds up a short range, and reports its whole size for a long one', async () => {
  const db = new StoreLevel(new MemoryStore());
  await fill(db);
  expect(await db.approximateSize('1100', '1110')).toBe(1_000);
  expect(await db.approximateSize('1100', '1600')).toBe(db.store.status().bytes);
});
