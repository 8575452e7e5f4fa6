import type { SimDisk } from '@ds/sim';
import type { FileSystem } from '@ds/storage';
import {
  crc32,
  encodeFileHeader,
  FILE_HEADER_BYTES,
  fileName,
  RECORD_HEADER_BYTES,
  readWholeFile,
  setU32,
} from '@ds/storage/internal';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import {
  describeRecovery,
  idsIn,
  killedStore,
  newDisk,
  put,
} from '../../../sim/test/engine-suites/recovery.ts';
import { LOG_FORMAT } from '../../src/file-names.ts';
import { openBtreeForest, openBtreeStore } from '../../src/index.ts';
import { META_SLOT_BYTES } from '../../src/pages/tree-file.ts';
import { emptyMeta } from '../../src/persistence/data-file.ts';
import { encodeMeta, type Meta, readMeta } from '../../src/persistence/meta.ts';
import { TINY } from '../tiny.ts';

const DATA = 'd/tree.data';
const optionsOn = (fileSystem: FileSystem) => ({ ...TINY, fileSystem, directory: 'd' });
const open = (fileSystem: FileSystem) => openBtreeStore(optionsOn(fileSystem));

const logsOn = (fileSystem: FileSystem): string[] =>
  fileSystem.list('d').flatMap((name) => (name.includes('tree-log') ? [`d/${name}`] : []));

function metaOn(fileSystem: FileSystem): Meta {
  const first = readWholeFile(fileSystem, DATA).subarray(0, META_SLOT_BYTES);
  return readMeta([first, first], DATA).meta;
}

function write(fileSystem: FileSystem, path: string, position: number, bytes: Uint8Array): void {
  const file = fileSystem.open(path, { mode: 'write' });
  file.write(position, bytes);
  file.close();
}

/** Opens the store until its `count`th write or sync, which fails. Returns those operations. */
async function firstChanges(disk: SimDisk, count: number): Promise<string[]> {
  const operations: string[] = [];
  disk.onCall(({ operation, path }) => {
    const isChange = ['write', 'datasync', 'syncDirectory'].includes(operation);
    if (!isChange || !/^\/?d(\/|$)/.test(path)) return 'ok';
    return operations.push(operation) === count ? 'fail' : 'ok';
  });
  await expect(open(disk.fileSystem())).rejects.toMatchObject({ code: 'STORAGE_IO' });
  return operations;
}

describeRecovery(open);

describe('opening reports corruption', () => {
  const corruptAt = (path: string) => ({ code: 'STORAGE_CORRUPT', path });

  it('if the log is missing', async () => {
    const fileSystem = (await killedStore(open)).disk.fileSystem();
    const [log] = logsOn(fileSystem) as [string];
    fileSystem.remove(log);
    await expect(open(fileSystem)).rejects.toMatchObject(corruptAt(log));
  });

  it('if a synced record of the log is damaged', async () => {
    const { disk } = await killedStore(open);
    const [path] = logsOn(disk.fileSystem()) as [string];
    disk.flipBit({ path, position: FILE_HEADER_BYTES + RECORD_HEADER_BYTES });
    await expect(open(disk.fileSystem())).rejects.toMatchObject(corruptAt(path));
  });

  it.each([true, false])('if a backup lacks its last step (meta pages: %s)', async (hasMeta) => {
    const fileSystem = (await killedStore(open)).disk.fileSystem();
    await (await open(fileSystem)).close();
    for (const log of logsOn(fileSystem)) fileSystem.remove(log);
    if (!hasMeta) write(fileSystem, DATA, 0, new Uint8Array(2 * META_SLOT_BYTES));
    fileSystem.rename(DATA, 'd/tree-new-000001');
    await expect(open(fileSystem)).rejects.toMatchObject(corruptAt(DATA));
  });

  it('if the meta page has an invalid page size', async () => {
    const fileSystem = (await killedStore(open)).disk.fileSystem();
    write(fileSystem, DATA, 0, encodeMeta({ ...metaOn(fileSystem), version: 99, pageBytes: 1000 }));
    await expect(open(fileSystem)).rejects.toMatchObject({ ...corruptAt(DATA), offset: 12 });
  });
});

it('a forest does not open as a store, nor a store as a forest', async () => {
  for (const [first, second] of [
    [openBtreeStore, openBtreeForest],
    [openBtreeForest, openBtreeStore],
  ] as const) {
    const options = optionsOn(newDisk().fileSystem());
    await (await first(options)).close();
    await expect(second(options)).rejects.toMatchObject({ code: 'STORAGE_FORMAT', path: DATA });
    await (await first(options)).close();
  }
});

it('a recovery removes the log that it has replayed, and ignores it if it returns', async () => {
  const { disk, ids } = await killedStore(open);
  const [oldLog] = logsOn(disk.fileSystem()) as [string];
  const bytes = readWholeFile(disk.fileSystem(), oldLog);
  await open(disk.fileSystem());
  disk.crash('process');
  expect(logsOn(disk.fileSystem())).not.toContain(oldLog);

  write(disk.fileSystem(), oldLog, 0, bytes);
  await using store = await open(disk.fileSystem());
  expect(idsIn(store)).toEqual(ids);
});

it('a recovery on a full disk keeps only the replayed log, and a checkpoint can follow', async () => {
  const { disk, ids } = await killedStore(open);
  const logs = logsOn(disk.fileSystem());
  // A power loss can leave a segment that does not continue its predecessor.
  const { storeId } = metaOn(disk.fileSystem());
  const header = encodeFileHeader({ format: LOG_FORMAT, number: 50, firstSequence: 99, storeId });
  write(disk.fileSystem(), `d/${fileName(LOG_FORMAT, 50)}`, 0, header);
  const newLog = fileName(LOG_FORMAT, 51);
  disk.onCall(({ operation, path }) =>
    operation === 'write' && path.endsWith(newLog) ? 'full' : 'ok',
  );
  const store = await open(disk.fileSystem());
  expect(logsOn(disk.fileSystem())).toEqual(logs);

  disk.onCall(undefined);
  await store.checkpoint();
  await put(store, 9);
  disk.crash('none');
  await using again = await open(disk.fileSystem());
  expect(idsIn(again)).toEqual([...ids, 9]);
});

it("a file that only has the name of a store's is neither overwritten nor removed", async () => {
  const fileSystem = newDisk().fileSystem();
  fileSystem.mkdir('d');
  const paths = ['d/tree-new-000001', 'd/tree-new-000002', 'd/tree-log-000001'];
  const notes = new TextEncoder().encode('notes\0'.repeat(2000));
  for (const path of paths) write(fileSystem, path, 0, notes);
  await (await open(fileSystem)).close();
  for (const path of paths) expect(readWholeFile(fileSystem, path)).toEqual(notes);
});

it('the name of a data file whose creator was killed is synced before a log is written', async () => {
  const disk = newDisk();
  disk.fileSystem().mkdir('d');
  const meta = encodeMeta(emptyMeta({ storeId: 1, isForest: false, pageBytes: 512 }));
  for (const position of [0, META_SLOT_BYTES]) write(disk.fileSystem(), DATA, position, meta);
  expect(await firstChanges(disk, 1)).toEqual(['syncDirectory']);
});

it.each([0, 1])('a newer meta page %i is synced, copied and synced again first', async (slot) => {
  const { disk } = await killedStore(open);
  const meta = metaOn(disk.fileSystem());
  const newer = encodeMeta({ ...meta, version: meta.version + 1 });
  write(disk.fileSystem(), DATA, slot * META_SLOT_BYTES, newer);

  expect(await firstChanges(disk, 3)).toEqual(['datasync', 'write', 'datasync']);
  const other = (1 - slot) * META_SLOT_BYTES;
  const bytes = readWholeFile(disk.fileSystem(), DATA);
  expect(bytes.slice(other, other + META_SLOT_BYTES)).toEqual(newer);
});

it('a damaged space map is rebuilt from the tree, so that no page in use is overwritten', async () => {
  const { disk, ids } = await killedStore(open);
  await (await open(disk.fileSystem())).close();
  const { chunks, pageBytes } = metaOn(disk.fileSystem());
  const position = 2 * META_SLOT_BYTES + (chunks[0]!.page - 1) * pageBytes + 20;
  disk.flipBit({ path: DATA, position });

  const store = await open(disk.fileSystem());
  await store.verify();
  await put(store, 9);
  await store.close();
  await using again = await open(disk.fileSystem());
  await again.verify();
  expect(idsIn(again)).toEqual([...ids, 9]);
});

describe('of two meta pages', () => {
  const meta = (version: number, flag = true): Meta => ({
    ...{ storeId: 2 ** 40, isForest: flag, pageBytes: 512, version, end: 9 },
    root: { page: 3, checksum: 4, entries: 2 ** 33, level: 2, hasOverflow: flag },
    chunks: [5, 6, 7].map((page) => ({ page, checksum: 10 * page })),
    log: { logNumber: 11, appliedSequence: 12, syncedSequence: 13 },
  });
  const blank = new Uint8Array(META_SLOT_BYTES);
  const pageOf = (version: number) => (version === 0 ? blank : encodeMeta(meta(version)));

  it.each([
    [2, 2, 0],
    [2, 1, 0],
    [1, 2, 1],
    [1, 0, 0],
    [0, 1, 1],
  ])('with the versions %i and %i (0 is blank), page %i counts', (first, second, slot) => {
    const expected = { meta: meta(Math.max(first, second)), slot, isSettled: first === second };
    expect(readMeta([pageOf(first), pageOf(second)], DATA)).toEqual(expected);
  });

  it('unset flags stay unset', () => {
    expect(readMeta([encodeMeta(meta(1, false)), blank], DATA).meta).toEqual(meta(1, false));
  });

  it('a damaged one is corruption, and one of another program or format is not', () => {
    const sealed = (position: number, byte: number) => {
      const bytes = pageOf(1).with(position, byte);
      setU32(bytes, META_SLOT_BYTES - 4, crc32(bytes, 0, META_SLOT_BYTES - 4));
      return bytes;
    };
    const reading = (page: Uint8Array) => () => readMeta([page, blank], DATA);
    expect(reading(pageOf(1).with(100, 1))).toThrow('neither meta page is valid');
    expect(reading(blank)).toThrow('neither meta page is valid');
    expect(reading(blank.with(0, 1))).toThrow('is not a file of this store');
    expect(reading(sealed(0, 1))).toThrow('is not a file of this store');
    expect(reading(sealed(8, 1))).toThrow('ds-migrate');
  });
});
