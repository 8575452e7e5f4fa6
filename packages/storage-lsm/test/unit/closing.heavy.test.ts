/** A clean close flushes large memtables. Whatever happens to that flush, no write is lost. */
import { SimDisk, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { type LsmStore, openLsmStore } from '../../src/index.ts';
import { fileKind } from '../simulation/lsm-engine.ts';
import { text } from '../text.ts';

const KIB = 1024;
const value = (i: number): Uint8Array => new Uint8Array(16 * KIB).fill(i);

function openOn(disk: SimDisk): Promise<LsmStore> {
  const fileSystem = disk.fileSystem();
  return openLsmStore({ directory: 'd', fileSystem, logPreallocateBytes: 4 * KIB });
}

async function loaded(count: number, seed = 1): Promise<{ disk: SimDisk; store: LsmStore }> {
  const disk = new SimDisk({ random: seededRandom(seed) });
  const store = await openOn(disk);
  for (let i = 0; i < count; i += 1) {
    await store.write([{ type: 'put', key: Uint8Array.of(i), value: value(i) }]);
  }
  await store.sync();
  return { disk, store };
}

function bytesOf(disk: SimDisk, kind: string): number {
  const fileSystem = disk.fileSystem();
  let bytes = 0;
  for (const name of fileSystem.list('d')) {
    if (fileKind(`d/${name}`) !== kind) continue;
    const file = fileSystem.open(`d/${name}`, { mode: 'read' });
    bytes += file.size();
    file.close();
  }
  return bytes;
}

async function expectWhole(disk: SimDisk, count: number): Promise<void> {
  await using store = await openOn(disk);
  const isRight = Array.from(store.range(), (entry, i) => Buffer.compare(entry.value, value(i)));
  expect(isRight).toEqual(Array(count).fill(0));
  await store.write([{ type: 'delete', key: text('absent') }]);
}

it('closing leaves no large log to replay, and writes no table for a small one', async () => {
  const large = await loaded(20);
  await large.store.close();
  expect(bytesOf(large.disk, 'log')).toBeLessThan(16 * KIB);
  await expectWhole(large.disk, 20);

  const small = await loaded(4);
  await small.store.close();
  expect(bytesOf(small.disk, 'table')).toBe(0);
  await expectWhole(small.disk, 4);
});

it.each(['crash', 'fail'] as const)('a %s at any call of a close loses nothing', async (fault) => {
  const clean = await loaded(20);
  const before = clean.disk.calls;
  await clean.store.close();
  for (let call = 0; call < clean.disk.calls - before; call += 1) {
    const { disk, store } = await loaded(20, call);
    disk.failAt(disk.calls + call, fault);
    await Promise.allSettled([store.close()]);
    disk.crash();
    await expectWhole(disk, 20);
  }
});

it('closing succeeds if the disk fills up during its flush', async () => {
  for (const freeBytes of [0, 4 * KIB, 16 * KIB, 200 * KIB]) {
    const { disk, store } = await loaded(20);
    const closing = store.close();
    // Another program takes the space that the store's reserve has just released.
    disk.onCall(({ operation }) => {
      if (operation !== 'datasync') return 'ok';
      disk.configure({ capacityBytes: disk.status().bytes + freeBytes });
      disk.onCall(undefined);
      return 'ok';
    });
    await closing;
    expect(bytesOf(disk, 'table')).toBe(0);
    await expectWhole(disk, 20);
  }
});
