import type { FileSystem } from '@ds/storage';
import { FILE_HEADER_BYTES, RECORD_HEADER_BYTES, readWholeFile } from '@ds/storage/internal';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import {
  describeRecovery,
  idsIn,
  killedStore,
  put,
} from '../../../sim/test/engine-suites/recovery.ts';
import { logName, parseFileName, tableName } from '../../src/files/file-names.ts';
import { openLsmStore } from '../../src/index.ts';
import { readCurrent, readManifest } from '../../src/levels/manifest.ts';
import { foldEdits } from '../../src/recovery.ts';
import { TINY } from '../tiny.ts';

const open = (fileSystem: FileSystem) => openLsmStore({ ...TINY, fileSystem, directory: 'd' });

const pathsOf = (fileSystem: FileSystem, kind: string): string[] =>
  fileSystem
    .list('d')
    .filter((name) => parseFileName(name)?.kind === kind)
    .map((name) => `d/${name}`);

const editsOn = (fileSystem: FileSystem) =>
  readManifest({ fileSystem, directory: 'd' }, readCurrent(fileSystem, 'd').number);

function write(fileSystem: FileSystem, path: string, position: number, bytes: Uint8Array): void {
  const file = fileSystem.open(path, { mode: 'write' });
  file.write(position, bytes);
  file.close();
}

async function expectCorrupt(fileSystem: FileSystem, path: string): Promise<void> {
  const before = fileSystem.list('d');
  await expect(open(fileSystem)).rejects.toMatchObject({ code: 'STORAGE_CORRUPT', path });
  expect(fileSystem.list('d')).toEqual(before);
}

describeRecovery(open);

describe('opening reports corruption, and removes nothing,', () => {
  it.each(['log', 'table', 'manifest', 'current', 'current, log', 'current, table'])(
    'if these files are missing: %s',
    async (kinds) => {
      const fileSystem = (await killedStore(open)).disk.fileSystem();
      const paths = kinds.split(', ').flatMap((kind) => pathsOf(fileSystem, kind));
      for (const path of paths) fileSystem.remove(path);
      await expectCorrupt(fileSystem, paths[0]!);
    },
  );

  it('if the manifest has lost all its edits', async () => {
    const fileSystem = (await killedStore(open)).disk.fileSystem();
    const [path] = pathsOf(fileSystem, 'manifest') as [string];
    fileSystem.open(path, { mode: 'write' }).truncate(FILE_HEADER_BYTES);
    await expectCorrupt(fileSystem, path);
  });

  it('if the last edit of the manifest is damaged', async () => {
    const { disk } = await killedStore(open);
    const store = await open(disk.fileSystem());
    await put(store, 9);
    await store.compactRange();
    disk.crash('process');

    const [path] = pathsOf(disk.fileSystem(), 'manifest') as [string];
    // The edit is followed by a sync marker, which is a record without a payload.
    const position = readWholeFile(disk.fileSystem(), path).length - RECORD_HEADER_BYTES - 1;
    disk.flipBit({ path, position });
    await expectCorrupt(disk.fileSystem(), path);
  });
});

it('a recovery removes the files that it has replaced, and ignores an old log that returns', async () => {
  const { disk, ids } = await killedStore(open);
  const fileSystem = disk.fileSystem();
  const [oldLog] = pathsOf(fileSystem, 'log') as [string];
  const bytes = readWholeFile(fileSystem, oldLog);
  await (await open(fileSystem)).close();
  expect(pathsOf(fileSystem, 'log')).not.toContain(oldLog);
  expect(pathsOf(fileSystem, 'manifest')).toHaveLength(1);

  write(fileSystem, oldLog, 0, bytes);
  await using store = await open(fileSystem);
  expect(idsIn(store)).toEqual(ids);
});

it("files that only have the names of a store's are neither overwritten nor removed", async () => {
  const { disk, ids } = await killedStore(open);
  const fileSystem = disk.fileSystem();
  const { number } = readCurrent(fileSystem, 'd');
  const names = [tableName(number + 1), logName(number + 2), tableName(2 ** 32 - 1)];
  const notes = new TextEncoder().encode('notes'.repeat(20));
  for (const name of names) write(fileSystem, `d/${name}`, 0, notes);

  await (await open(fileSystem)).close();
  await using store = await open(fileSystem);
  expect(idsIn(store)).toEqual(ids);
  for (const name of names) expect(readWholeFile(fileSystem, `d/${name}`)).toEqual(notes);
});

it('on a full disk, a store continues its log and its manifest, behind a torn edit', async () => {
  const { disk, ids } = await killedStore(open);
  const fileSystem = disk.fileSystem();
  const [manifest] = pathsOf(fileSystem, 'manifest') as [string];
  const end = readWholeFile(fileSystem, manifest).length;
  write(fileSystem, manifest, end, new Uint8Array(500).fill(7));
  disk.onCall(({ operation, path }) =>
    operation === 'write' && path.includes('table') ? 'full' : 'ok',
  );

  const store = await open(fileSystem);
  expect(idsIn(store)).toEqual(ids);
  expect(readWholeFile(fileSystem, manifest).subarray(end)).toEqual(new Uint8Array(500));

  disk.onCall(undefined);
  await put(store, 8);
  await store.compactRange();
  await put(store, 9);
  expect(pathsOf(fileSystem, 'manifest')).toEqual([manifest]);
  disk.crash('none');
  await using again = await open(disk.fileSystem());
  expect(idsIn(again)).toEqual([...ids, 8, 9]);
});

it('a log of another store is neither adopted nor removed', async () => {
  const fileSystem = (await killedStore(open)).disk.fileSystem();
  await (await openLsmStore({ fileSystem, directory: 'other' })).close();
  fileSystem.rename(`other/${logName(1)}`, `d/${logName(1)}`);
  await (await open(fileSystem)).close();
  expect(fileSystem.list('d')).toContain(logName(1));
});

it.each(['ok', 'full'] as const)(
  'after a recovery whose flush was %s, edits record how far the log is synced',
  async (outcome) => {
    const { disk, ids } = await killedStore(open);
    const fileSystem = disk.fileSystem();
    disk.onCall(({ operation, path }) =>
      operation === 'write' && path.includes('table') ? outcome : 'ok',
    );
    await using store = await open(fileSystem);
    disk.onCall(undefined);
    await put(store, 9);
    await store.compactRange();
    expect(foldEdits(editsOn(fileSystem)).syncedSequence).toBe(ids.length + 1);
  },
);

it('an edit keeps the counters that it does not name', async () => {
  const fileSystem = (await killedStore(open)).disk.fileSystem();
  const counters = { syncedSequence: 70, nextFileNumber: 80 };
  expect(foldEdits([...editsOn(fileSystem), counters, {}])).toMatchObject(counters);
});
