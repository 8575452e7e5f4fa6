/** With default options, a store that fills a volume of any size recovers by deleting keys. */
import { seededRandom } from '@ds/sim';
import type { Operation, Reader, Snapshot } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type LsmStore, type LsmStoreOptions, openLsmStore } from '../../src/index.ts';
import { text } from '../text.ts';

const MIB = 1024 * 1024;
const VALUE = new Uint8Array(16 * 1024);
const ORDERS = {
  ascending: (i: number) => text(String(i).padStart(6, '0')),
  scattered: (i: number) => text(String((i * 7919) % 10_007).padStart(6, '0')),
};
type Order = keyof typeof ORDERS;

/** Puts keys until the disk is full, and returns their number. */
async function fill(store: LsmStore, order: Order): Promise<number> {
  for (let count = 0; ; count += 1) {
    try {
      await store.write([{ type: 'put', key: ORDERS[order](count), value: VALUE }]);
    } catch (error) {
      expect(error).toMatchObject({ code: 'STORAGE_FULL' });
      return count;
    }
  }
}

/** Fills the volume, restarts, deletes every key, and returns how many keys fit before and after. */
async function fillTwice(maxBytes: number, order: Order, sizes: Partial<LsmStoreOptions> = {}) {
  const options = { ...sizes, directory: 'd', fileSystem: new MemoryFileSystem({ maxBytes }) };
  const first = await openLsmStore(options);
  const before = await fill(first, order);
  await first.close();
  const store = await openLsmStore(options);
  expect([...store.range()]).toHaveLength(before);
  for (let i = 0; i < before; i += 1)
    await store.write([{ type: 'delete', key: ORDERS[order](i) }]);
  const after = await fill(store, order);
  expect([...store.range()]).toHaveLength(after);
  await store.close();
  return { before, after };
}

it.each<[number, Order]>([
  [2, 'ascending'],
  [2, 'scattered'],
  [16, 'ascending'],
  [16, 'scattered'],
  [32, 'scattered'],
])(
  'a volume of %d MiB can be filled, emptied and filled again with %s keys',
  async (mib, order) => {
    const { before, after } = await fillTwice(mib * MIB, order);
    const half = (mib * MIB) / VALUE.length / 2;
    expect(before).toBeGreaterThan(half);
    expect(after).toBeGreaterThan(half);
  },
);

it('deleted entries are reclaimed while all tables are in level 0', async () => {
  const levelZero = { levelZeroTrigger: 100, levelZeroSlowdown: 100, levelZeroStop: 100 };
  const { before, after } = await fillTwice(4 * MIB, 'ascending', levelZero);
  expect(after).toBeGreaterThan(before / 2);
});

it.each([8, 16, 64])(
  'on %d MiB, deletions continue although each one logs the old value for a while',
  async (mib) => {
    const fileSystem = new MemoryFileSystem({ maxBytes: mib * MIB });
    const store = await openLsmStore({ directory: 'd', fileSystem });
    const count = await fill(store, 'ascending');
    for (let i = 0; i < count; i += 1) {
      await store.write(
        [
          { type: 'delete', key: ORDERS.ascending(i) },
          { type: 'put', key: text(`log ${i}`), value: VALUE },
          { type: 'delete', key: text(`log ${i - 32}`) },
        ],
        { useReserve: true },
      );
    }
    expect([...store.range()]).toHaveLength(32);
    await store.close();
  },
);

it.each([1, 2, 3, 4, 5, 6])('trimming level 0 changes no read (seed %d)', async (seed) => {
  const random = seededRandom(seed);
  const options = {
    levelZeroTrigger: 100,
    levelZeroSlowdown: 100,
    levelZeroStop: 100,
    directory: 'd',
    fileSystem: new MemoryFileSystem({ maxBytes: MIB }),
  };
  const keyOf = ORDERS.ascending;
  const contents = (reader: Reader) => ({
    gets: Array.from({ length: 60 }, (_, i) => reader.get(keyOf(i))?.subarray(0, 2).join()),
    listed: Array.from(reader.range(), ({ value }) => value.subarray(0, 2).join()),
  });
  const expected = (model: Map<number, Uint8Array>) => {
    const gets = Array.from({ length: 60 }, (_, i) => model.get(i)?.subarray(0, 2).join());
    return { gets, listed: gets.filter((value) => value !== undefined) };
  };
  let store = await openLsmStore(options);
  // Between two trims, a get, which trusts the order of the tables, must agree with a scan.
  let misreads = 0;
  const remove = options.fileSystem.remove.bind(options.fileSystem);
  options.fileSystem.remove = (path) => {
    remove(path);
    if (!path.includes('table') || store.status().state !== 'open') return;
    const { gets, listed } = contents(store);
    if (`${gets.filter((value) => value !== undefined)}` !== `${listed}`) misreads += 1;
  };
  const model = new Map();
  let held: { snapshot: Snapshot; contents: object } | undefined;
  let refusals = 0;
  for (let step = 0; step < 2500; step += 1) {
    const [i, draw] = [Math.floor(random() * 60), random()];
    const value = new Uint8Array(2000).fill(step % 256).fill(step >> 8, 0, 1);
    const removed = draw < 0.01 ? [i, i + 1, i + 2] : draw < 0.3 ? [i] : [];
    let operation: Operation = { type: 'put', key: keyOf(i), value };
    if (removed.length === 1) operation = { type: 'delete', key: keyOf(i) };
    if (removed.length > 1) operation = { type: 'deleteRange', gte: keyOf(i), lt: keyOf(i + 3) };
    try {
      await store.write([operation]);
      for (const each of removed) model.delete(each);
      if (removed.length === 0) model.set(i, value);
    } catch (error) {
      expect(error).toMatchObject({ code: 'STORAGE_FULL' });
      refusals += 1;
    }
    if (step % 50 !== 0) continue;
    expect(contents(store)).toEqual(expected(model));
    if (held) expect(contents(held.snapshot)).toEqual(held.contents);
    held?.snapshot.release();
    held = undefined;
    if (random() < 0.1) {
      await store.close();
      store = await openLsmStore(options);
    }
    if (random() < 0.5) held = { snapshot: store.snapshot(), contents: expected(model) };
  }
  held?.snapshot.release();
  expect(misreads).toBe(0);
  // The puts total three times the volume, so most succeed only if space is reclaimed.
  expect(refusals).toBeLessThan(1000);
  await store.close();
});

it('a memtable size that the user chose is kept on a small volume', async () => {
  const fileSystem = new MemoryFileSystem({ maxBytes: 4 * MIB });
  const store = await openLsmStore({ directory: 'd', fileSystem, memtableBytes: MIB });
  for (let i = 0; i < 32; i += 1) {
    await store.write([{ type: 'put', key: ORDERS.ascending(i), value: VALUE }]);
  }
  expect(store.status().memtableBytes).toBeGreaterThan(MIB / 2);
  await store.close();
});
