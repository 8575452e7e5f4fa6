/** On a disk that the store has filled, deletions reclaim space and no call hangs. */
import { drawInteger, seededRandom } from '@ds/sim';
import { type Batch, StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type BtreeStore, openBtreeStore } from '../../src/index.ts';
import { text } from '../text.ts';

const OPTIONS = {
  logPreallocateBytes: 4096,
  bufferBytes: 8 * 1024,
  pageBytes: 1024,
  extentBytes: 4096,
  cacheBytes: 65_536,
};
const key = (i: number): Uint8Array => text(`key ${String(i).padStart(5, '0')}`);
const put = (i: number) =>
  [{ type: 'put', key: key(i), value: new Uint8Array(200).fill(i) }] as const;

const endOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'ok',
    (error) => (error instanceof StorageError ? error.code : error),
  );

async function filled() {
  const fileSystem = new MemoryFileSystem({ maxBytes: 600_000 });
  const open = () => openBtreeStore({ ...OPTIONS, directory: 'd', fileSystem });
  const store = await open();
  const count = await fill(store, put);
  return { store, count, open };
}

/** Writes until the disk is full and returns the number of accepted puts. */
async function fill(store: BtreeStore, next: (i: number) => Batch): Promise<number> {
  for (let count = 0; ; count += 1) {
    const end = await endOf(store.write(next(count)));
    if (end === 'ok') continue;
    expect(end).toBe('STORAGE_FULL');
    return count;
  }
}

async function expectRoom(store: BtreeStore, count: number): Promise<void> {
  for (let i = 0; i < count / 2; i += 1) {
    expect(await endOf(store.write(put(i))), `put ${i}`).toBe('ok');
  }
  expect(await endOf(store.compact())).toBe('ok');
  await store.verify();
  expect(await endOf(store.close())).toBe('ok');
}

it('everything can be deleted key by key, and written again', async () => {
  const { store, count } = await filled();
  for (let i = 0; i < count; i += 1) {
    const deletion = { type: 'delete', key: key(i) } as const;
    expect(await endOf(store.write([deletion])), `deletion ${i} of ${count}`).toBe('ok');
  }
  expect([...store.range()]).toEqual([]);
  await expectRoom(store, count);
});

describe('written in random order, each key can be deleted too', () => {
  // A sequential load packs pages full, so the first puts between its keys split them.
  for (const [name, loaded] of [
    ['from the beginning', 0],
    ['after a load', 1_700],
  ] as const) {
    for (const seed of [1, 2, 3]) {
      it(`${name} (seed ${seed})`, async () => {
        const random = seededRandom(seed);
        const fileSystem = new MemoryFileSystem({ maxBytes: 300_000 });
        const open = () => openBtreeStore({ ...OPTIONS, directory: 'd', fileSystem });
        const store = await open();
        const keys = Array.from({ length: loaded }, (_, i) => key(i));
        await store.bulkLoad(keys.map((each) => ({ key: each, value: new Uint8Array(100) })));
        await fill(store, () => {
          const drawn = text(`key ${drawInteger(random, 10_000, 99_999)}`);
          keys.push(drawn);
          const value = new Uint8Array(drawInteger(random, 10, 400));
          return [{ type: 'put', key: drawn, value }];
        });
        await store.close();
        await using again = await open();
        for (const [i, each] of keys.entries()) {
          const end = await endOf(again.write([{ type: 'delete', key: each }]));
          expect(end, `deletion ${i} of ${keys.length}`).toBe('ok');
        }
        expect([...again.range()]).toEqual([]);
        await again.verify();
      });
    }
  }
});

it('a range deletion reclaims space, even after reopening', async () => {
  for (const isOpenedAgain of [false, true]) {
    const { store, count, open } = await filled();
    const most = { type: 'deleteRange', lt: key(Math.floor(count * 0.9)) } as const;
    expect(await endOf(store.write([most]))).toBe('ok');
    if (isOpenedAgain) await store.close();
    await expectRoom(isOpenedAgain ? await open() : store, count);
  }
});

it('a backup that fills the disk removes its partial copy', async () => {
  const fileSystem = new MemoryFileSystem({ maxBytes: 600_000 });
  const store = await openBtreeStore({ ...OPTIONS, directory: 'd', fileSystem });
  for (let i = 0; i < 1_400; i += 1) await store.write(put(i));
  expect(await endOf(store.backup('copy'))).toBe('STORAGE_FULL');
  expect(fileSystem.list('copy')).toEqual([]);
  await store.close();
});
