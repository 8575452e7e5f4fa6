/** Opening a store whose log has a write that cannot be merged into the tree. */
import { StorageError } from '@ds/storage';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { openBtree } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

const KEYS = Array.from({ length: 100 }, (_, key) => key);
const markOf = (key: number): string => `record-${key}-`.padEnd(100, '.');

/** The files after a crash, with key 0 in the tree and several buffers of writes in the log. */
async function crashed(change: (tree: Buffer) => void = () => {}) {
  const original = new MemoryFileSystem();
  await using db = await openBtree('d', { ...TINY, fileSystem: original, bufferBytes: 2 ** 20 });
  await db.bulkLoad([{ key: 0, value: 'in the tree' }]);
  for (const key of KEYS) await db.put(key, markOf(key), { durable: true });
  const fileSystem = new MemoryFileSystem();
  fileSystem.mkdir('d');
  for (const name of original.list('d')) {
    const bytes = Buffer.from(readWholeFile(original, `d/${name}`));
    if (name === 'tree.data') change(bytes);
    const file = fileSystem.open(`d/${name}`, { mode: 'create' });
    file.write(0, bytes);
    file.close();
  }
  return { ...TINY, fileSystem };
}

it('with a damaged page, every opening serves the whole log and rejects writes', async () => {
  const options = await crashed((tree) => tree.write('!', tree.indexOf('in the tree')));
  for (const _opening of ['first', 'second']) {
    await using db = await openBtree('d', options);
    expect(db.getMany(KEYS)).toEqual(KEYS.map(markOf));
    await expect(db.put(0, 1)).rejects.toMatchObject({
      code: 'STORAGE_FAILED',
      cause: { code: 'STORAGE_CORRUPT' },
    });
  }
});

it('an I/O error during recovery is reported, and the next opening succeeds', async () => {
  const options = await crashed();
  const { fileSystem } = options;
  const open = fileSystem.open.bind(fileSystem);
  const failing = vi.spyOn(fileSystem, 'open').mockImplementation((path, how) => {
    if (how.mode === 'create') throw new StorageError('STORAGE_IO', 'broken');
    return open(path, how);
  });
  await expect(openBtree('d', options)).rejects.toMatchObject({ code: 'STORAGE_IO' });
  failing.mockRestore();
  await using db = await openBtree('d', options);
  expect(db.getMany(KEYS)).toEqual(KEYS.map(markOf));
});
