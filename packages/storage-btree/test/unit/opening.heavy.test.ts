/** Opening directories in various states. */

import { StorageError } from '@ds/storage';
import { crc32, setU32 } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';

async function codeOf(opening: Promise<unknown>): Promise<string> {
  try {
    await opening;
    return 'opened';
  } catch (error) {
    return error instanceof StorageError ? error.code : String(error);
  }
}

const SLOTS = [0, 4096];

describe('opening', () => {
  it('rejects a second owner until the first has closed', async () => {
    const options = { fileSystem: new MemoryFileSystem(), directory: 'd' };
    const store = await openBtreeStore(options);
    expect(await codeOf(openBtreeStore(options))).toBe('STORAGE_LOCKED');
    await store.close();
    expect(await codeOf(openBtreeStore(options))).toBe('opened');
  });

  it('rejects a directory path that is a file', async () => {
    const fileSystem = new MemoryFileSystem();
    fileSystem.open('d', { mode: 'create' }).close();
    const code = await codeOf(openBtreeStore({ fileSystem, directory: 'd' }));
    expect(code).toBe('STORAGE_NOT_A_DIRECTORY');
  });

  it('rejects foreign and newer files, names them, and modifies nothing', async () => {
    const fileSystem = new MemoryFileSystem();
    const options = { fileSystem, directory: 'd' };
    const store = await openBtreeStore(options);
    await store.write([{ type: 'put', key: text('k'), value: text('v') }]);
    await store.close();
    const file = fileSystem.open('d/tree.data', { mode: 'write' });
    const before = new Uint8Array(4096);
    file.read(0, before);
    for (const slot of SLOTS) file.write(slot, text('some other file'));
    expect(await codeOf(openBtreeStore(options))).toBe('STORAGE_FORMAT');
    const newer = before.slice();
    newer[8] = 9;
    setU32(newer, 4092, crc32(newer, 0, 4092));
    for (const slot of SLOTS) file.write(slot, newer);
    expect(await codeOf(openBtreeStore(options))).toBe('STORAGE_FORMAT');
    for (const slot of SLOTS) file.write(slot, before);
    await using again = await openBtreeStore(options);
    expect(toText(again.get(text('k'))!)).toBe('v');
  });

  it('repairs a corrupt meta page from the other copy', async () => {
    for (const damaged of SLOTS) {
      const fileSystem = new MemoryFileSystem();
      const options = { fileSystem, directory: 'd' };
      const store = await openBtreeStore(options);
      await store.write([{ type: 'put', key: text('k'), value: text('v') }]);
      await store.close();
      const file = fileSystem.open('d/tree.data', { mode: 'write' });
      file.write(damaged, new Uint8Array(4096));
      await (await openBtreeStore(options)).close();
      file.write(4096 - damaged, new Uint8Array(4096));
      await using again = await openBtreeStore(options);
      expect(toText(again.get(text('k'))!)).toBe('v');
    }
  });

  it('reports an emptied data file as corrupt, not foreign', async () => {
    const fileSystem = new MemoryFileSystem();
    const options = { fileSystem, directory: 'd' };
    await (await openBtreeStore(options)).close();
    const file = fileSystem.open('d/tree.data', { mode: 'write' });
    const size = file.size();
    for (const left of [0, size]) {
      file.truncate(0);
      file.truncate(left);
      expect(await codeOf(openBtreeStore(options))).toBe('STORAGE_CORRUPT');
    }
  });

  it('keeps the page size that the file was created with', async () => {
    const fileSystem = new MemoryFileSystem();
    await (await openBtreeStore({ fileSystem, directory: 'd', pageBytes: 1024 })).close();
    await using store = await openBtreeStore({ fileSystem, directory: 'd', pageBytes: 4096 });
    expect(store.status().pageBytes).toBe(1024);
    expect(store.maxKeyBytes).toBe(232);
  });

  it('rejects options out of range', async () => {
    const options = { fileSystem: new MemoryFileSystem(), directory: 'd' };
    for (const bad of [
      { pageBytes: 1000 },
      { pageBytes: 65_536 },
      { cacheBytes: -1 },
      { extentBytes: 1.5 },
      { bufferBytes: Number.POSITIVE_INFINITY },
      { logPreallocateBytes: -1 },
    ]) {
      await expect(openBtreeStore({ ...options, ...bad })).rejects.toThrow(RangeError);
    }
    const nowhere = openBtreeStore({ ...options, directory: '' });
    await expect(nowhere).rejects.toThrow('directory must be a non-empty string');
  });

  it('stores a 64 MiB value across a reopen', async () => {
    const fileSystem = new MemoryFileSystem();
    const value = new Uint8Array(64 * 1024 * 1024).fill(7);
    value[12_345_678] = 9;
    const store = await openBtreeStore({ fileSystem, directory: 'd' });
    await store.write([{ type: 'put', key: text('large'), value }], { durable: true });
    expect(store.get(text('large'))![12_345_678]).toBe(9);
    await store.close();
    await using again = await openBtreeStore({ fileSystem, directory: 'd' });
    const found = again.get(text('large'))!;
    expect([found.length, found[0], found[12_345_678]]).toEqual([value.length, 7, 9]);
  });
});
