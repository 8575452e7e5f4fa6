/** The copy of MessagePack's shared structures, when it is damaged or its disk fails. */
import { StorageError } from '@ds/storage';
import { FILE_HEADER_BYTES, readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { openLsm, salvageLsmStore } from '../../src/index.ts';

const PATH = 'd/lsm-structures';

/** A closed store with the structure `['a']`, which is stored in the first of two tables. */
async function written() {
  const fileSystem = new MemoryFileSystem();
  const options = { fileSystem, encoding: 'msgpack' } as const;
  for (const keys of [[0], [1], []]) {
    await using db = await openLsm('d', options);
    for (const key of keys) await db.put(key, { a: key });
  }
  const open = fileSystem.open.bind(fileSystem);
  const overwrite = (path: string, bytes: Uint8Array): void => {
    fileSystem.remove(path);
    const file = open(path, { mode: 'create' });
    file.write(0, bytes);
    file.close();
  };
  const [onRead, onCreate, onClose] = [vi.fn(), vi.fn(), vi.fn()];
  fileSystem.open = (path, how) => {
    if (!path.endsWith(PATH)) return open(path, how);
    (how.mode === 'create' ? onCreate : onRead)();
    const file = open(path, how);
    const close = file.close.bind(file);
    if (how.mode === 'create') file.close = () => onClose(close());
    return file;
  };
  return { fileSystem, options, overwrite, onRead, onCreate, onClose };
}

const failure = (code: StorageError['code']) => (): never => {
  throw new StorageError(code, code);
};

it('a file with a flipped bit or a missing end has no structures', async () => {
  const { fileSystem, options, overwrite } = await written();
  await using db = await openLsm('d', options);
  const copy = db.store.structureBackup;
  expect(copy.read()).toEqual([['a']]);
  const bytes = readWholeFile(fileSystem, PATH);
  const flipped = [0, 20, -4].map((at) => bytes.with(at, bytes.at(at)! ^ 1));
  const torn = [0, FILE_HEADER_BYTES, -1].map((end) => bytes.slice(0, end));
  for (const damaged of [...flipped, ...torn]) {
    overwrite(PATH, damaged);
    expect(copy.read()).toEqual([]);
  }
});

it('is rewritten only for new structures, twice for a burst, and never after closing', async () => {
  const { options, onCreate, onClose } = await written();
  const db = await openLsm('d', options);
  expect(onCreate).not.toHaveBeenCalled();
  await Promise.all(['b', 'c', 'd'].map((field) => db.put(field, { [field]: 1 })));
  await db.close();
  db.store.structureBackup.write([]);
  expect(db.store.structureBackup.read()).toEqual([['a'], ['b'], ['c'], ['d']]);
  expect([onCreate.mock.calls.length, onClose.mock.calls.length]).toEqual([2, 2]);
});

it('a full disk postpones the copy, and any other error fails the store', async () => {
  const { fileSystem, options, onCreate } = await written();
  fileSystem.remove(PATH);
  onCreate.mockImplementationOnce(failure('STORAGE_FULL'));
  const db = await openLsm('d', options);
  const copy = db.store.structureBackup;
  await copy.synced;
  copy.write([['a']]);
  await copy.synced;
  expect(copy.read()).toEqual([['a']]);
  onCreate.mockImplementationOnce(failure('STORAGE_IO'));
  copy.write([['a'], ['b']]);
  await copy.synced;
  expect(db.store.status().state).toBe('failed');
});

it('opening reports an error of reading the file, except for a lack of descriptors', async () => {
  const { options, onRead } = await written();
  onRead.mockImplementationOnce(failure('STORAGE_IO'));
  await expect(openLsm('d', options)).rejects.toMatchObject({ code: 'STORAGE_IO' });
  onRead.mockImplementationOnce(failure('STORAGE_TOO_MANY_FILES'));
  await using db = await openLsm('d', options);
  expect(db.get(0)).toEqual({ a: 0 });
});

it('a salvage restores the structures of a lost table from the file', async () => {
  const { fileSystem, options, overwrite } = await written();
  const first = fileSystem
    .list('d')
    .sort()
    .find((name) => name.includes('table'));
  overwrite(`d/${first}`, new Uint8Array(100));
  await salvageLsmStore({ fileSystem, directory: 'd', target: 'saved' });
  await using saved = await openLsm('saved', options);
  expect(saved.getMany([0, 1])).toEqual([undefined, { a: 1 }]);
});

it('a salvage that loses no key ignores an outdated file', async () => {
  const { fileSystem, options } = await written();
  const db = await openLsm('d', options);
  db.store.structureBackup.write([['outdated']]);
  await db.close();
  await salvageLsmStore({ fileSystem, directory: 'd', target: 'saved' });
  await using saved = await openLsm('saved', options);
  expect(saved.get(0)).toEqual({ a: 0 });
});
