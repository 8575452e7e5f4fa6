/** Temporary exhaustion of disk space or file descriptors. */
import { SimDisk, seededRandom } from '@ds/sim';
import { type KeyValueStore, StorageError } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { describe, expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';

const SMALL = {
  logPreallocateBytes: 4096,
  bufferBytes: 8 * 1024,
  pageBytes: 1024,
  extentBytes: 4096,
  cacheBytes: 64 * 1024,
};

const encoder = new TextEncoder();
const key = (i: number): Uint8Array => encoder.encode(`key ${String((i * 7919) % 100_003)}`);
const value = (i: number): Uint8Array => encoder.encode(`value ${i}`.repeat(9));
const codeOf = (error: unknown): unknown => (error instanceof StorageError ? error.code : error);

/** Writes until a write is rejected. Returns the number accepted and the error code. */
async function writeUntilRefused(store: KeyValueStore, most: number): Promise<[number, unknown]> {
  for (let i = 0; i < most; i += 1) {
    const batch = [{ type: 'put', key: key(i), value: value(i) }] as const;
    const code = await store.write(batch, { durable: i % 7 === 0 }).then(() => 'ok', codeOf);
    if (code !== 'ok') return [i, code];
  }
  return [most, 'ok'];
}

function expectRecords(store: KeyValueStore, count: number): void {
  expect([...store.range()].length).toBe(count);
  const wrong = Array.from({ length: count }, (_, i) => i).filter(
    (i) => compareBytes(store.get(key(i)) ?? key(0), value(i)) !== 0,
  );
  expect(wrong).toEqual([]);
}

describe('exhaustion', () => {
  it('of disk space rejects a write without effect, and writes resume once space is free', async () => {
    const disk = new SimDisk({ random: seededRandom(1), capacityBytes: 200_000 });
    const open = (): ReturnType<typeof openBtreeStore> =>
      openBtreeStore({ ...SMALL, directory: 'd', fileSystem: disk.fileSystem() });
    const store = await open();
    const [count, code] = await writeUntilRefused(store, 100_000);
    expect([code, store.status().state]).toEqual(['STORAGE_FULL', 'open']);
    expect(count).toBeGreaterThan(250);
    for (let i = 0; i < 20; i += 1) await store.checkpoint().catch(codeOf);
    expect(store.status().state).toBe('open');
    expectRecords(store, count);
    disk.configure({ capacityBytes: 10_000_000 });
    for (let i = count; i < count + 500; i += 1) {
      await store.write([{ type: 'put', key: key(i), value: value(i) }]);
    }
    await store.checkpoint();
    await store.verify();
    expectRecords(store, count + 500);
    await store.close();
    await using again = await open();
    expectRecords(again, count + 500);
  });

  it('of disk space prevents neither opening nor deleting', async () => {
    const disk = new SimDisk({ random: seededRandom(4), capacityBytes: 200_000 });
    const open = (): ReturnType<typeof openBtreeStore> =>
      openBtreeStore({ ...SMALL, directory: 'd', fileSystem: disk.fileSystem() });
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

  it('of disk space at close leaves the writes in the log', async () => {
    const disk = new SimDisk({ random: seededRandom(2), capacityBytes: 200_000 });
    const options = { ...SMALL, directory: 'd' };
    const store = await openBtreeStore({ ...options, fileSystem: disk.fileSystem() });
    const [count] = await writeUntilRefused(store, 100_000);
    await store.close();
    disk.configure({ capacityBytes: 10_000_000 });
    await using again = await openBtreeStore({ ...options, fileSystem: disk.fileSystem() });
    expectRecords(again, count);
  });

  it('of file descriptors is survived', async () => {
    const fileSystem = new SimDisk({ random: seededRandom(3) }).fileSystem();
    const open = fileSystem.open.bind(fileSystem);
    let isShort = false;
    fileSystem.open = (path, options) => {
      if (isShort) throw new StorageError('STORAGE_TOO_MANY_FILES', 'too many', { path });
      return open(path, options);
    };
    const store = await openBtreeStore({ ...SMALL, directory: 'd', fileSystem });
    await writeUntilRefused(store, 200);
    isShort = true;
    const [count] = await writeUntilRefused(store, 2_000);
    expect([store.status().state, count > 50]).toEqual(['open', true]);
    isShort = false;
    expect(await writeUntilRefused(store, 2_000)).toEqual([2_000, 'ok']);
    await store.checkpoint();
    expectRecords(store, 2_000);
    await store.close();
  });
});
