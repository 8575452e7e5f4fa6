import { StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import { testSalvage } from '../../../sim/test/engine-suites/salvage.ts';
import { openBtree, openBtreeForest, openBtreeStore, salvageBtreeStore } from '../../src/index.ts';
import { SPACE_PAGE } from '../../src/pages/page.ts';
import { META_BYTES } from '../../src/pages/tree-file.ts';
import { text } from '../text.ts';
import { TINY } from '../tiny.ts';
import { damaged, diskWith, filesOf } from './store-files.ts';

const KEYS = Array.from({ length: 100 }, (_, key) => key);
const markOf = (key: number): string => `record-${key}-`.padEnd(100, '.');
const salvage = (fileSystem: MemoryFileSystem, more: object = {}) =>
  salvageBtreeStore({ fileSystem, directory: 'd', target: 't', ...more });

/** The files after a crash, with the last three keys in the log. */
async function crashed() {
  const fileSystem = new MemoryFileSystem();
  await using db = await openBtree('d', { ...TINY, fileSystem });
  await db.bulkLoad(KEYS.slice(0, -3).map((key) => ({ key, value: markOf(key) })));
  for (const key of KEYS.slice(-3)) await db.put(key, markOf(key), { durable: true });
  const files = filesOf(fileSystem);
  const [log] = [...files].find(([, bytes]) => bytes.includes('record-98-'))!;
  return { files, log };
}

/** The keys that the copy lacks. It must also take writes. */
async function missingFrom(fileSystem: MemoryFileSystem): Promise<number[]> {
  await using db = await openBtree('t', { ...TINY, fileSystem });
  const missing = KEYS.filter((key) => db.get(key) !== markOf(key));
  await db.write(KEYS.map((key) => ({ type: 'put', key, value: 'new' })));
  await db.store.checkpoint();
  await db.store.verify();
  return missing;
}

testSalvage(openBtreeStore, salvageBtreeStore);

it('an intact store is copied whole', async () => {
  const fileSystem = diskWith((await crashed()).files);
  expect(await salvage(fileSystem)).toEqual({ entries: 100, lost: [] });
  expect(await missingFrom(fileSystem)).toEqual([]);
});

it('the errors of a damaged leaf name salvage, which reports its neighbours', async () => {
  const fileSystem = diskWith(damaged((await crashed()).files, ['record-50-']));
  const { lost } = await salvage(fileSystem);
  const missing = await missingFrom(fileSystem);
  expect(missing).toContain(50);
  expect(lost).toMatchObject([{ typed: { gte: missing[0]! - 1, lte: missing.at(-1)! + 1 } }]);

  await using db = await openBtree('d', { ...TINY, fileSystem });
  expect(() => db.get(50)).toThrow(/salvageBtreeStore/);
  await db.put(50, 1, { durable: true });
  await expect(db.store.checkpoint()).rejects.toThrow(/copied with salvageBtreeStore/);
});

it('the leaves below a damaged root are found', async () => {
  const { files } = await crashed();
  const root = files.get('tree.data')!.readUInt32LE(32);
  const fileSystem = diskWith(damaged(files, [META_BYTES + (root - 1) * 512]));
  expect((await salvage(fileSystem)).lost[0]!.reason).toContain('97 of its 97 entries were found');
  expect(await missingFrom(fileSystem)).toEqual([]);
});

it.each([
  ['record', 'record-98-', [98, 99]],
  ['header', 0, [97, 98, 99]],
  ['file', undefined, [97, 98, 99]],
])(
  'a log without a %s keeps the store closed, and may have lost any key',
  async (_, place, missing) => {
    const { files, log } = await crashed();
    if (place === undefined) files.delete(log);
    const fileSystem = diskWith(place === undefined ? files : damaged(files, [place], log));
    await expect(openBtree('d', { ...TINY, fileSystem })).rejects.toThrow(/salvageBtreeStore/);
    expect((await salvage(fileSystem)).lost).toMatchObject([{ gte: undefined, lte: undefined }]);
    expect(await missingFrom(fileSystem)).toEqual(missing);
  },
);

it('unreadable sectors count as damage', async () => {
  const { files } = await crashed();
  const fileSystem = diskWith(files);
  const sectors = [0, files.get('tree.data')!.indexOf('record-50-') & ~511];
  const file = fileSystem.open('d/tree.data', { mode: 'read' });
  const read = file.read.bind(file);
  file.read = (at, bytes) => {
    if (sectors.includes(at)) throw new StorageError('STORAGE_IO', 'bad sector');
    return read(at, bytes);
  };
  vi.spyOn(fileSystem, 'open').mockReturnValueOnce(file);
  expect((await salvage(fileSystem)).lost).toHaveLength(1);
  expect(await missingFrom(fileSystem)).toContain(50);
});

it('a tree that lost its name gets one, and no new tree inherits its entries', async () => {
  const original = new MemoryFileSystem();
  const forest = await openBtreeForest({ ...TINY, fileSystem: original, directory: 'd' });
  for (const name of ['users', 'orders']) {
    const tree = await forest.tree(name);
    await tree.write(
      KEYS.slice(0, 10).map((key) => ({
        type: 'put',
        key: text(`${key}`),
        value: text(markOf(key)),
      })),
    );
  }
  await forest.close();
  const fileSystem = diskWith(damaged(filesOf(original), ['orders']));
  await salvage(fileSystem);

  await using copy = await openBtreeForest({ ...TINY, fileSystem, directory: 't' });
  expect(copy.names()).toEqual(['salvaged-1', 'salvaged-2']);
  expect((await copy.tree('salvaged-2')).countRange()).toBe(10);
  expect((await copy.tree('new')).countRange()).toBe(0);
});

it('a full disk or an abort leaves only a marker in the target', async () => {
  const { files } = await crashed();
  const usedBytes = [...files.values()].reduce((sum, { length }) => sum + length, 0);
  const small = diskWith(files, new MemoryFileSystem({ maxBytes: usedBytes + 12_000 }));
  await expect(salvage(small)).rejects.toMatchObject({ code: 'STORAGE_FULL' });
  expect(small.list('t')).toEqual(['salvage-incomplete']);

  const fileSystem = diskWith(files);
  const abort = new AbortController();
  const salvaging = salvage(fileSystem, { signal: abort.signal });
  abort.abort('enough');
  await expect(salvaging).rejects.toBe('enough');
  expect(fileSystem.list('t')).toEqual(['salvage-incomplete']);
});

it('a store is never replaced, even if its first bytes are damaged', async () => {
  const tree = damaged((await crashed()).files, [0]).get('tree.data')!;
  const fileSystem = diskWith(new Map([['tree.data', tree]]));
  await expect(salvage(fileSystem, { target: 'd' })).rejects.toMatchObject({
    code: 'STORAGE_EXISTS',
  });
  await expect(salvage(fileSystem, { directory: 'x' })).rejects.toMatchObject({
    code: 'STORAGE_NOT_FOUND',
  });
});

it("a writer's commit is not reported as damage", async () => {
  const fileSystem = diskWith((await crashed()).files);
  await using db = await openBtree('d', { ...TINY, fileSystem });
  await db.put(0, 1);
  // Creating the target is the first step after the meta page has been read.
  vi.spyOn(fileSystem, 'syncDirectory').mockImplementationOnce(() => db.store.checkpoint());
  await expect(salvage(fileSystem)).rejects.toMatchObject({ code: 'STORAGE_CHANGED' });
});

it('without branches and space map, a search of all pages finds every key among old leaves', async () => {
  const original = new MemoryFileSystem();
  const db = await openBtree('d', { ...TINY, fileSystem: original });
  // The snapshot keeps the early leaves, each of which spans most of the keys.
  const snapshot = db.snapshot();
  for (const key of KEYS.map((each) => (each * 37) % 100)) {
    await db.put(key, markOf(key));
    if (key % 3 === 0) await db.store.checkpoint();
  }
  await db.store.checkpoint();
  const files = filesOf(original);
  snapshot.release();
  await db.close();
  const tree = files.get('tree.data')!;
  for (let at = META_BYTES; at < tree.length; at += 512) {
    const [kind, level] = tree.subarray(at + 8);
    if (kind === SPACE_PAGE || level! > 0) tree.fill(0, at, at + 512);
  }

  const warnings = [expect.stringContaining('searchAllPages')];
  expect(await salvage(diskWith(files))).toMatchObject({ entries: 0, warnings });
  const fileSystem = diskWith(files);
  const report = await salvage(fileSystem, { searchAllPages: true });
  expect(report.warnings).toBeUndefined();
  expect(report.lost).toMatchObject([{ gte: undefined, lte: undefined }]);
  expect(await missingFrom(fileSystem)).toEqual([]);
});
