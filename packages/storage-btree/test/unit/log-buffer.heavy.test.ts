/** With `logBufferBytes`, a process crash may lose the latest non-durable writes. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';

const directory = 'd';
const value = new Uint8Array(100);

/** Copies the files as a process crash at this moment would leave them. */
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

/**
 * Returns the length of the surviving prefix of keys 0, 1, 2..., and checks that it has no gaps.
 */
async function kept(fileSystem: MemoryFileSystem): Promise<number> {
  await using store = await openBtreeStore({ fileSystem, directory });
  const keys = Array.from(store.range(), ({ key }) => key[0]!);
  expect(keys).toEqual(keys.map((_, place) => place));
  return keys.length;
}

it('a crash keeps all synced writes and loses less than the buffer size', async () => {
  const fileSystem = new MemoryFileSystem();
  await using store = await openBtreeStore({ fileSystem, directory, logBufferBytes: 1_000 });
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
  const sizes = { logBufferBytes: 2_000, bufferBytes: 4_096 };
  await using store = await openBtreeStore({ fileSystem, directory, ...sizes });
  for (let key = 0; key < 80; key += 1) {
    await store.write([{ type: 'put', key: Uint8Array.of(key), value }]);
    expect(await kept(killed(fileSystem))).toBeGreaterThan(key - 25);
  }
});

it('writes each record to the file immediately by default', async () => {
  const fileSystem = new MemoryFileSystem();
  await using store = await openBtreeStore({ fileSystem, directory });
  await store.write([{ type: 'put', key: Uint8Array.of(0), value }]);
  expect(await kept(killed(fileSystem))).toBe(1);
});
