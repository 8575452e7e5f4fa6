/** Non-durable writes may be buffered in memory, so a killed process loses the most recent ones. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openLsmStore } from '../../src/index.ts';

const directory = 'd';
const value = new Uint8Array(100);

/** Copies the files as they would be if the process were killed now. */
function killed(fileSystem: MemoryFileSystem): MemoryFileSystem {
  const copy = new MemoryFileSystem();
  copy.mkdir(directory);
  for (const name of fileSystem.list(directory).filter((each) => !each.endsWith('lock'))) {
    const file = fileSystem.open(`${directory}/${name}`, { mode: 'read' });
    const bytes = new Uint8Array(file.size());
    file.read(0, bytes);
    file.close();
    copy.open(`${directory}/${name}`, { mode: 'create' }).write(0, bytes);
  }
  return copy;
}

/** Counts the surviving prefix of keys 0, 1, 2, ..., and asserts that there are no others. */
async function kept(fileSystem: MemoryFileSystem): Promise<number> {
  await using store = await openLsmStore({ fileSystem, directory });
  const keys = Array.from(store.range(), ({ key }) => key[0]!);
  expect(keys).toEqual(keys.map((_, place) => place));
  return keys.length;
}

it('keeps synced writes, and loses at most one buffer of the rest', async () => {
  const fileSystem = new MemoryFileSystem();
  await using store = await openLsmStore({ fileSystem, directory, logBufferBytes: 1_000 });
  const put = (key: number, durable = false): Promise<void> =>
    store.write([{ type: 'put', key: Uint8Array.of(key), value }], { durable });
  for (let key = 0; key < 5; key += 1) await put(key);
  expect(await kept(killed(fileSystem))).toBe(0);
  await put(5, true);
  expect(await kept(killed(fileSystem))).toBe(6);
  for (let key = 6; key < 100; key += 1) await put(key);
  const count = await kept(killed(fileSystem));
  expect(count).toBeGreaterThan(90);
  expect(count).toBeLessThan(100);
  await store.sync();
  expect(await kept(killed(fileSystem))).toBe(100);
});

it('leaves no gap when the log rotates with buffered records', async () => {
  const fileSystem = new MemoryFileSystem();
  const sizes = { logBufferBytes: 2_000, memtableBytes: 4_096 };
  await using store = await openLsmStore({ fileSystem, directory, ...sizes });
  for (let key = 0; key < 80; key += 1) {
    await store.write([{ type: 'put', key: Uint8Array.of(key), value }]);
    expect(await kept(killed(fileSystem))).toBeGreaterThan(key - 25);
  }
});

it('writes each batch to the file immediately by default', async () => {
  const fileSystem = new MemoryFileSystem();
  await using store = await openLsmStore({ fileSystem, directory });
  await store.write([{ type: 'put', key: Uint8Array.of(0), value }]);
  expect(await kept(killed(fileSystem))).toBe(1);
});
