import { SimDisk, seededRandom } from '@ds/sim';
import { alteredFiles } from '@ds/sim/engines';
import type { FileSystem, Operation } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type HashStore, type HashStoreOptions, openHashStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

const open = (fileSystem: FileSystem, more?: Partial<HashStoreOptions>): Promise<HashStore> =>
  openHashStore({ ...TINY, directory: 'd', fileSystem, ...more });
const put = (key: string, value = key): Operation => ({
  type: 'put',
  key: text(key),
  value: text(value.padEnd(100)),
});
const remove = (key: string): Operation => ({ type: 'delete', key: text(key) });
const read = (store: Pick<HashStore, 'get'>, key: string): string | undefined => {
  const value = store.get(text(key));
  return value && toText(value).trim();
};
const dataFiles = (fileSystem: FileSystem): string[] =>
  fileSystem.list('d').filter((name) => name.startsWith('hash-data'));

async function fill(store: HashStore, count: number, value?: string): Promise<void> {
  for (let i = 0; i < count; i += 1) await store.write([put(`key ${i}`, value)]);
}

describe('merging', () => {
  it('keeps the size in proportion to the live data under endless overwrites', async () => {
    await using store = await open(new MemoryFileSystem());
    let peakBytes = 0;
    for (let round = 0; round < 40; round += 1) {
      await store.write(Array.from({ length: 50 }, (_, i) => put(`key ${i}`, `${round}`)));
      peakBytes = Math.max(peakBytes, store.status().bytes);
    }
    const { bytes, deadBytes, bytesWritten } = store.status();
    expect(peakBytes).toBeLessThan(5 * (bytes - deadBytes));
    expect(bytesWritten).toBeLessThan(2.2 * 40 * (bytes - deadBytes));
    expect(read(store, 'key 7')).toBe('39');
  });

  it('keeps up with short runs that do not await their writes, and copies little at a close', async () => {
    const fileSystem = new MemoryFileSystem();
    for (let run = 0; run < 20; run += 1) {
      const store = await open(fileSystem);
      // The first run also writes keys that stay live.
      const length = run === 0 ? 200 : 80;
      const writes = Array.from({ length }, (_, i) => store.write([put(`key ${i}`, `${run}`)]));
      const before = store.status().bytesWritten;
      await Promise.all([store.close(), ...writes]);
      expect(store.status().bytesWritten - before).toBeLessThan(3 * TINY.fileBytes!);
    }

    await using store = await open(fileSystem);
    const { bytes, deadBytes } = store.status();
    expect(bytes).toBeLessThan(5 * (bytes - deadBytes));
    expect([read(store, 'key 7'), read(store, 'key 199')]).toEqual(['19', '0']);
  });

  it('ends even if record headers alone exceed the ratio', async () => {
    const options = { maxDeadRatio: 0.1, mergeSliceBytes: 64 };
    await using store = await open(new MemoryFileSystem(), options);
    await fill(store, 40);
    await store.compact();
    expect(store.status()).toMatchObject({ keys: 40, isMerging: false });
  });

  it('never brings back a key that is deleted or overwritten meanwhile', async () => {
    const fileSystem = new MemoryFileSystem();
    const store = await open(fileSystem);
    await fill(store, 200, 'old');
    const compacted = store.compact();
    for (let i = 0; i < 200; i += 2)
      await store.write([remove(`key ${i}`), put(`key ${i + 1}`, 'new')]);
    await compacted;
    await store.close();
    await using again = await open(fileSystem);
    const values = [...again.range()].map(({ value }) => toText(value).trim());
    expect(values).toEqual(Array.from({ length: 100 }, () => 'new'));
  });

  it('leaves the files of a snapshot until it is released', async () => {
    const fileSystem = new MemoryFileSystem();
    await using store = await open(fileSystem);
    await fill(store, 100);
    const snapshot = store.snapshot();
    await store.write([{ type: 'deleteRange', all: true }]);
    await store.compact();
    expect(read(snapshot, 'key 3')).toBe('key 3');
    snapshot.release();
    // A range that is closed before its first step releases its files too.
    store.range()[Symbol.iterator]().return?.();
    await store.compact();
    expect(dataFiles(fileSystem)).toHaveLength(1);
    expect(store.status().bytes).toBeLessThan(200);
  });

  it('stops for an aborted caller, and rejects when the store closes', async () => {
    const store = await open(new MemoryFileSystem());
    await fill(store, 200);
    const controller = new AbortController();
    const aborted = store.compact({ signal: controller.signal });
    controller.abort(new Error('enough'));
    await expect(aborted).rejects.toThrow('enough');
    const pending = expect(store.compact()).rejects.toMatchObject({ code: 'STORAGE_CLOSED' });
    await store.close();
    await pending;
  });
});

describe('opening', () => {
  it('reads the hint files and not the values', async () => {
    const files = new MemoryFileSystem();
    const store = await open(files);
    await fill(store, 300);
    await store.close();
    let dataBytes = 0;
    const counting = alteredFiles(files, (file) => ({
      read(position, target) {
        if (file.path.includes('hash-data')) dataBytes += target.length;
        return file.read(position, target);
      },
    }));
    await using again = await open(counting);
    expect(dataBytes).toBeLessThan(again.status().bytes / 5);
    expect(again.status()).toMatchObject({ keys: 300, isSorted: false });
  });

  it('adds no file, however often it happens', async () => {
    const fileSystem = new MemoryFileSystem();
    for (let i = 0; i < 5; i += 1) {
      await using store = await open(fileSystem);
      await store.write([put(`key ${i}`)]);
    }
    expect(dataFiles(fileSystem)).toEqual(['hash-data-000001']);
  });

  it('is refused while another store holds the directory', async () => {
    const fileSystem = new MemoryFileSystem();
    await using _ = await open(fileSystem);
    await expect(open(fileSystem)).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
  });
});

describe('a full disk', () => {
  async function filled(): Promise<{ disk: SimDisk; store: HashStore; count: number }> {
    const disk = new SimDisk({ random: seededRandom(1), capacityBytes: 200_000 });
    const store = await open(disk.fileSystem());
    let count = 0;
    const filling = async (): Promise<void> => {
      for (; ; count += 1) await store.write([put(`key ${count}`)]);
    };
    await expect(filling()).rejects.toMatchObject({ code: 'STORAGE_FULL' });
    return { disk, store, count };
  }

  it('accepts deletions, and then puts again', async () => {
    const { store, count } = await filled();
    expect(store.status()).toMatchObject({ state: 'open', keys: count });
    for (let i = count >> 1; i < count; i += 1) await store.write([remove(`key ${i}`)]);
    for (let i = 0; i < count / 4; i += 1) await store.write([put(`new ${i}`)]);
    expect([read(store, 'key 0'), read(store, 'new 0')]).toEqual(['key 0', 'new 0']);
    await store.close();
  });

  it('can be reopened, and accepts puts once there is space', async () => {
    const { disk, store, count } = await filled();
    await store.close();
    disk.configure({ capacityBytes: disk.status().bytes });
    await using again = await open(disk.fileSystem());
    await again.write([remove('key 0')], { durable: true });
    await expect(again.write([put('x'.repeat(1000))])).rejects.toMatchObject({
      code: 'STORAGE_FULL',
    });
    disk.configure({ capacityBytes: 10_000_000 });
    await again.write([put('later')]);
    expect(again.status().keys).toBe(count);
  });
});
