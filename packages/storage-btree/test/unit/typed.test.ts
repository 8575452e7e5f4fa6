import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore bundles are measured the same way in every package
import { bundleOf } from '../../../../scripts/checks/packed-bytes.ts';
import { openBtree } from '../../src/index.ts';

it('a path alone opens a store on disk, which a wrong encoding leaves unlocked and whole', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-btree-typed-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const first = await openBtree(directory);
  await first.put(['user', 7], { name: 'Ada' });
  await first.close();

  await expect(openBtree(directory, { encoding: 'text' })).rejects.toMatchObject({
    code: 'STORAGE_WRONG_ENCODING',
  });
  const second = await openBtree<{ name: string }>(directory);
  expect(second.get(['user', 7])?.name).toBe('Ada');
  await second.close();
});

it('a program that uses only bytes bundles none of the typed layer', () => {
  const hasTypedLayer = (name: string): boolean => {
    const bundle = bundleOf(`export { ${name} } from '../../src/index.ts';`, import.meta.dirname);
    return Buffer.from(bundle).includes('STORAGE_WRONG_ENCODING');
  };
  expect(['openBtreeStore', 'openBtree'].map(hasTypedLayer)).toEqual([false, true]);
});

it('typed transactions are serializable, and roll back when they throw', async () => {
  const db = await openBtree<number>('d', { fileSystem: new MemoryFileSystem() });
  const increment = () =>
    db.transact(async (tx) => {
      const visits = await Promise.resolve(tx.get('visits') ?? 0);
      tx.put('visits', visits + 1);
      tx.put(['visit', visits], 0);
    });
  await Promise.all([increment(), increment(), increment()]);
  const failing = db.transact((tx) => {
    const savepoint = tx.savepoint();
    tx.deleteRange({ prefix: ['visit'] });
    const counts = [tx.countRange()];
    tx.rollbackTo(savepoint);
    tx.delete('visits');
    throw new Error(`counted ${[...counts, tx.countRange()]}`);
  });
  await expect(failing).rejects.toThrow('counted 1,3');
  expect([db.get('visits'), db.countRange({ prefix: ['visit'] })]).toEqual([3, 3]);
  await db.close();
});
