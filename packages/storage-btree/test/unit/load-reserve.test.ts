import { StorageError } from '@ds/storage';
import { SpaceReserve } from '@ds/storage/internal';
import { expect, it } from 'vitest';
import { LoadReserve } from '../../src/persistence/load-reserve.ts';

const KIB = 1_024;
/** The size of a load's reserve, with pages of 4 KiB. */
const OWN_KIB = 800;

/** A disk that only counts its space. The store has a reserve, and 100 KiB of free pages. */
async function start(freeKib: number, storeReserveKib = 1_000) {
  let freeBytes = (freeKib + storeReserveKib) * KIB;
  const open = () => {
    let bytes = 0;
    const preallocate = (size: number) => {
      if (size - bytes > freeBytes) throw new StorageError('STORAGE_FULL', 'full');
      [freeBytes, bytes] = [freeBytes - (size - bytes), size];
    };
    return { preallocate, close: () => preallocate(0) };
  };
  const fileSystem = { open, remove() {}, async syncDirectory() {}, freeBytes: () => freeBytes };
  const options = { fileSystem: fileSystem as never, directory: 'd' };
  const bytes = storeReserveKib * KIB;
  const ofStore = new SpaceReserve({ ...options, bytes, newName: () => 'reserve' }, false);
  await ofStore.take();
  const pageBytes = 4 * KIB;
  const data = { meta: { pageBytes }, writer: { pageBytes, space: { end: 30, usedPages: 5 } } };
  const reserve = new LoadReserve(options as never, data as never, ofStore);
  return { reserve, ofStore, freeKib: () => freeBytes / KIB };
}

it('a load keeps space for a step and for deletions once the disk is nearly full', async () => {
  const { reserve, freeKib } = await start(257 * KIB);
  expect(reserve.stepPages).toBe(144);
  await reserve.prepare(KIB * KIB);
  expect(freeKib()).toBe(257 * KIB);
  await reserve.prepare(KIB * KIB + 1);
  expect(freeKib()).toBe(257 * KIB - OWN_KIB);
  reserve.release();
  expect(freeKib()).toBe(257 * KIB);
});

it("it takes that space from the store's reserve, or else goes ahead without it", async () => {
  const [roomy, tiny] = [await start(0), await start(0, 100)];
  for (const { reserve } of [roomy, tiny]) await reserve.prepare(576 * KIB);
  expect([roomy.freeKib(), tiny.freeKib()]).toEqual([1_000 - OWN_KIB, 100]);
});

it("a large value may use free pages and the store's reserve, but not that of the load", async () => {
  const { reserve, ofStore } = await start(OWN_KIB + 900);
  await reserve.prepare(1_000 * KIB);
  expect(ofStore.isMissing).toBe(false);
  await reserve.prepare(2_000 * KIB);
  expect(ofStore.isMissing).toBe(true);
  await expect(reserve.prepare(2_000 * KIB + 1)).rejects.toMatchObject({ code: 'STORAGE_FULL' });
});
