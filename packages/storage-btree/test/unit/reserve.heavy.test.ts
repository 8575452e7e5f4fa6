/** A store of any size can be emptied and refilled after another program has filled its disk. */
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';
import { text } from '../text.ts';

const DISK_BYTES = 4 * 2 ** 20;
const OPTIONS = { bufferBytes: 256 * 1024, logPreallocateBytes: 4096 };

const key = (i: number): Uint8Array => text(`key ${String(i).padStart(5, '0')}`);
const put = (i: number) => [{ type: 'put', key: key(i), value: new Uint8Array(100) }] as const;
/** This disk has no latency, so background work ends within a few turns of the event loop. */
async function idle(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await new Promise((next) => setImmediate(next));
}

const cases = [100, 600, 3000].flatMap((count) =>
  ['never', 'before', 'after'].map((restart) => ({ count, restart })),
);

it.each(cases)('$count keys, restart: $restart the disk fills', async ({ count, restart }) => {
  const fileSystem = new MemoryFileSystem({ maxBytes: DISK_BYTES });
  const open = () => openBtreeStore({ ...OPTIONS, directory: 'd', fileSystem });
  let store = await open();
  for (let i = 0; i < count; i += 1) await store.write(put(i));
  if (restart === 'before') store = await store.close().then(open);
  await idle();
  fileSystem.open('d/other', { mode: 'create' }).preallocate(fileSystem.freeBytes());
  if (restart === 'after') store = await store.close().then(open);

  for (let i = 0; i < count; i += 1) await store.write([{ type: 'delete', key: key(i) }]);
  expect([...store.range()]).toEqual([]);
  for (let i = 0; i < count / 4; i += 1) await store.write(put(i));
  await store.close();
});

it('the reserve is proportional to a small store', async () => {
  const fileSystem = new MemoryFileSystem({ maxBytes: DISK_BYTES });
  await using store = await openBtreeStore({ directory: 'd', fileSystem });
  await idle();
  const usedBytes = () => DISK_BYTES - fileSystem.freeBytes();
  const emptyBytes = usedBytes();
  expect(emptyBytes).toBeLessThan(1.2 * 2 ** 20);
  for (let i = 0; i < 500; i += 1) await store.write(put(i));
  await idle();
  expect(usedBytes() - emptyBytes).toBeLessThan(2 ** 20);
});

it.each([1.5, 3.5, 5])(
  'a put follows the deletion of half of a store that filled %d MiB',
  async (mib) => {
    const fileSystem = new MemoryFileSystem({ maxBytes: mib * 2 ** 20 });
    await using store = await openBtreeStore({ directory: 'd', fileSystem });
    let count = 0;
    const fill = async (): Promise<void> => {
      // Each value takes two pages, and so far more than it does in the write buffer.
      for (; ; count += 1)
        await store.write([{ type: 'put', key: key(count), value: new Uint8Array(10_000) }]);
    };
    await expect(fill()).rejects.toMatchObject({ code: 'STORAGE_FULL' });
    for (let i = 0; i < count / 2; i += 1) await store.write([{ type: 'delete', key: key(i) }]);
    await store.write(put(0));
    expect(store.countRange()).toBe(Math.floor(count / 2) + 1);
  },
);
