import { ManualClock } from '@ds/clock/memory';
import { type Batch, StorageError, type WriteOptions } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, it } from 'vitest';
import { openKv } from '../../src/index.ts';

const place = () => ({
  directory: '/data',
  fileSystem: new MemoryFileSystem({ maxBytes: 2_000_000 }),
  logPreallocateBytes: 32_768,
});
const ENGINES = {
  memory: async () => new MemoryStore({ maxBytes: 500_000 }),
  lsm: () => openLsmStore({ ...place(), memtableBytes: 65_536, tableBytes: 65_536 }),
  btree: () => openBtreeStore({ ...place(), bufferBytes: 65_536 }),
};

let state = 1;
const noise = (length: number) =>
  Uint8Array.from({ length }, () => {
    state = (state * 48_271) % 2_147_483_647;
    return state >> 8;
  });

it.each(Object.entries(ENGINES))('%s: a full disk rejects only growth', async (_, open) => {
  await using store = await open();
  const clock = new ManualClock();
  let kv = await openKv({ store, clock });
  let count = 0;
  for (const size of [10_000, 200]) {
    while (await kv.put(`k${count}`, noise(size)).catch(() => false)) count += 1;
  }
  expect(kv.status().problems).toMatchObject([{ kind: 'disk-full' }]);
  await kv.close();
  kv = await openKv({ store, clock });
  const mixed = await Promise.allSettled([kv.put('large', noise(400_000)), kv.delete('k0')]);
  expect(mixed).toMatchObject([{ reason: { code: 'KV_UNAVAILABLE' } }, { status: 'fulfilled' }]);
  expect((await kv.range({ prefix: 'l' })).entries).toEqual([]);
  expect((await kv.get('k1'))?.value).toHaveLength(10_000);
  for (let i = 1; i < count; i += 1) await kv.delete(`k${i}`);
  await kv.put('next', noise(10_000));
  expect(kv.status().problems).toEqual([]);
  await kv.close();
});

/** When it is full, it rejects even a write with `useReserve`. */
class StoreWithoutReserve extends MemoryStore {
  isFull = false;

  override async write(batch: Batch, options?: WriteOptions): Promise<void> {
    if (this.isFull) throw new StorageError('STORAGE_FULL', 'no space left');
    return super.write(batch, options);
  }
}

it('the problem ends without a write, on an engine without a reserve too', async () => {
  const [store, clock] = [new StoreWithoutReserve(), new ManualClock()];
  await using kv = await openKv({ store, clock });
  store.isFull = true;
  await expect(kv.put('a', 'b')).rejects.toThrow(/free disk space/);
  await clock.advance(3000);
  expect(kv.status().problems).toHaveLength(1);
  store.isFull = false;
  await clock.advance(2000);
  await expect.poll(() => kv.status().problems, { timeout: 60_000 }).toEqual([]);
});
