/** How disk failures and resource exhaustion are reported, beyond the error of a single write. */
import { SimDisk, seededRandom } from '@ds/sim';
import { type KeyValueStore, StorageError } from '@ds/storage';
import { describe, expect, it } from 'vitest';
import { type LsmStoreOptions, openLsmStore } from '../../src/index.ts';
import { fileKind } from '../simulation/lsm-engine.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';
import { filledStore } from './filled.ts';

const codeOf = (error: unknown): unknown => (error instanceof StorageError ? error.code : error);

function openOn(disk: SimDisk, options: Partial<LsmStoreOptions> = {}): Promise<KeyValueStore> {
  return openLsmStore({ ...TINY, ...options, directory: 'd', fileSystem: disk.fileSystem() });
}

const key = (i: number): Uint8Array => text(`key ${String(i).padStart(4, '0')}`);

describe('after a failure in the background', () => {
  it('closing rejects when acknowledged writes have not become durable', async () => {
    const disk = new SimDisk({ random: seededRandom(1) });
    const store = await openOn(disk);
    disk.onCall(({ operation, path }) =>
      operation === 'datasync' && fileKind(path) === 'table' ? 'fail' : 'ok',
    );
    let written = 0;
    for (; store.status().state === 'open'; written += 1) {
      await store.write([{ type: 'put', key: key(written), value: new Uint8Array(100) }]);
    }
    expect(store.get(key(written - 1))).toBeDefined();
    await expect(store.close().catch(codeOf)).resolves.toBe('STORAGE_FAILED');
    disk.onCall(undefined);
    await using again = await openOn(disk);
    expect([...again.range()].length).toBe(written);
  });

  it('a failed sync of the log stops writes, although the flush beside it finds the disk full', async () => {
    const disk = new SimDisk({ random: seededRandom(1) });
    const store = await openOn(disk);
    disk.onCall(({ operation, path }) => {
      if (operation === 'datasync' && fileKind(path) === 'log') return 'fail';
      return operation === 'write' && fileKind(path) === 'table' ? 'full' : 'ok';
    });
    let code: unknown;
    for (let i = 0; code === undefined && i < 1_000; i += 1) {
      code = await store.write(record(i)).catch(codeOf);
    }
    expect([code, store.status().state]).toEqual(['STORAGE_FAILED', 'failed']);
    await expect(store.close().catch(codeOf)).resolves.toBe('STORAGE_FAILED');
  });
});

const record = (i: number): [{ type: 'put'; key: Uint8Array; value: Uint8Array }] => [
  { type: 'put', key: key(i), value: text(`value ${i}`.repeat(9)) },
];

/** Writes until a write is rejected. Returns the number of successful writes and the error code. */
async function writeUntilRefused(store: KeyValueStore, most: number): Promise<[number, unknown]> {
  for (let i = 0; i < most; i += 1) {
    const code = await store.write(record(i), { durable: i % 7 === 0 }).then(() => 'ok', codeOf);
    if (code !== 'ok') return [i, code];
  }
  return [most, 'ok'];
}

function expectRecords(store: KeyValueStore, count: number): void {
  expect([...store.range()].length).toBe(count);
  for (let i = 0; i < count; i += 1) {
    expect(toText(store.get(key(i)) ?? text('missing'))).toBe(`value ${i}`.repeat(9));
  }
}

describe('exhaustion', () => {
  it('of disk space rejects a write and changes nothing; writes resume once there is space', async () => {
    const disk = new SimDisk({ random: seededRandom(1), capacityBytes: 40_000 });
    const store = await openOn(disk);
    const [count, code] = await writeUntilRefused(store, 100_000);
    expect([code, store.status().state]).toEqual(['STORAGE_FULL', 'open']);
    expect(count).toBeGreaterThan(50);
    for (let i = 0; i < 20; i += 1) await store.write(record(count)).catch(codeOf);
    expect(store.status().state).toBe('open');
    for (let i = 0; i < count; i += 1) expect(store.get(key(i))).toBeDefined();
    disk.configure({ capacityBytes: 10_000_000 });
    for (let i = count; i < count + 500; i += 1) await store.write(record(i));
    expectRecords(store, count + 500);
    await store.close();
    await using again = await openOn(disk);
    expectRecords(again, count + 500);
  });

  it('of disk space does not prevent opening or emptying a store', async () => {
    const disk = new SimDisk({ random: seededRandom(1), capacityBytes: 200_000 });
    const open = (): Promise<KeyValueStore> => openOn(disk, { logPreallocateBytes: 4096 });
    const store = await open();
    const [count] = await writeUntilRefused(store, 100_000);
    await store.close();
    for (let life = 0; life < 3; life += 1) {
      disk.configure({ capacityBytes: disk.status().bytes });
      const again = await open();
      expectRecords(again, count - life);
      await again.write([{ type: 'delete', key: key(count - life - 1) }], { durable: true });
      expectRecords(again, count - life - 1);
      await again.close();
    }
    const last = await open();
    await last.write([{ type: 'deleteRange', all: true }], { durable: true });
    expect([...last.range()]).toEqual([]);
    await last.close();
  });

  it('of file descriptors is temporary', async () => {
    const disk = new SimDisk({ random: seededRandom(1) });
    const fileSystem = disk.fileSystem();
    const open = fileSystem.open.bind(fileSystem);
    let isShort = false;
    fileSystem.open = (path, options) => {
      if (isShort) throw new StorageError('STORAGE_TOO_MANY_FILES', 'too many', { path });
      return open(path, options);
    };
    const store = await openLsmStore({ ...TINY, directory: 'd', fileSystem });
    for (let i = 0; i < 300; i += 1) await store.write(record(i));
    isShort = true;
    const [count, code] = await writeUntilRefused(store, 10_000);
    expect([code, store.status().state]).toEqual(['STORAGE_TOO_MANY_FILES', 'open']);
    isShort = false;
    for (let i = 0; i < 1_000; i += 1) await store.write(record(i));
    expect(count).toBeGreaterThan(5);
    expectRecords(store, 1_000);
    await store.close();
  });

  it("of file descriptors is resolved by closing the store's own tables", async () => {
    const fileSystem = new SimDisk({ random: seededRandom(1) }).fileSystem();
    const open = fileSystem.open.bind(fileSystem);
    const most = 25;
    let count = 0;
    fileSystem.open = (path, options) => {
      if (count >= most) throw new StorageError('STORAGE_TOO_MANY_FILES', 'too many', { path });
      const file = open(path, options);
      const close = file.close.bind(file);
      let isOpen = true;
      count += 1;
      file.close = () => {
        if (isOpen) count -= 1;
        isOpen = false;
        close();
      };
      return file;
    };
    const options = { ...TINY, directory: 'd', maxOpenTables: 500 };
    const store = await openLsmStore({ ...options, fileSystem });
    for (let i = 0; i < 1_000; i += 1) {
      await store.write(record(i));
      if (i % 100 === 0) expectRecords(store, i + 1);
    }
    expect(store.status().failedJobs).toBe(0);
    await store.close();
  });
});

it('an exception in onProgress fails only that request', async () => {
  const { store } = await filledStore();
  const onProgress = (): never => {
    throw new RangeError('no such bar');
  };
  await expect(store.compactRange({}, { onProgress })).rejects.toThrow('no such bar');
  expect(store.status().state).toBe('open');
  await store.compactRange();
  await store.close();
});
