/** A store at rest continues in its files. The power fails at each call of a run that begins so. */
import { importPatched } from '@ds/internal/planted';
import { SimDisk, seededRandom } from '@ds/sim';
import { alteredFiles } from '@ds/sim/engines';
import type { FileSystem, Operation } from '@ds/storage';
import { expect, it } from 'vitest';
import { openLsmStore } from '../../src/index.ts';
import { edit } from '../planted.ts';
import { seedsFrom } from '../seeds.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

type Open = typeof openLsmStore;

const WRITES = 12;
const put = (key: string, bytes = 500): Operation[] => [
  { type: 'put', key: text(key), value: new Uint8Array(bytes) },
];

function place(fileSystem: FileSystem, hasOtherName = false) {
  const unlinked = alteredFiles(fileSystem, () => ({ hasOtherName: () => hasOtherName }));
  return { ...TINY, directory: 'd', fileSystem: unlinked };
}

const journals = (disk: SimDisk) =>
  disk
    .fileSystem()
    .list('d')
    .filter((name) => /log|manifest/.test(name));

async function diskAtRest(seed: number, open: Open = openLsmStore): Promise<SimDisk> {
  const disk = new SimDisk({ random: seededRandom(seed) });
  const store = await open(place(disk.fileSystem()));
  await store.write(put('before'));
  await store.close();
  // This run flushes the log.
  await (await open(place(disk.fileSystem()))).close();
  return disk;
}

/** Writes until the power fails, and returns how many of the writes must have survived. */
async function writeAndClose(disk: SimDisk, open: Open, name: string, count: number) {
  let durable = 0;
  const store = await open(place(disk.fileSystem())).catch(() => undefined);
  try {
    for (let i = 0; i < count && store !== undefined; i += 1) {
      await store.write(put(`${name} ${10 + i}`), { durable: i % 4 === 3 });
      if (i % 4 === 3) durable = i + 1;
    }
  } catch (error) {
    if (disk.status().crashes === 0) throw error;
  }
  await store?.close().catch(() => {});
  return durable;
}

async function sweep(open: Open, seed: number): Promise<void> {
  for (let call = 0; ; call += 1) {
    const disk = await diskAtRest(seed * 1_000 + call, open);
    disk.failAt(disk.calls + call, 'crash');
    const durable = await writeAndClose(disk, open, 'key', WRITES);
    if (disk.status().crashes === 0) return void expect(call).toBeGreaterThan(WRITES);

    // A record of the same size must not make an old one behind it the next.
    const second = await open(place(disk.fileSystem()));
    const found = Array.from(second.range(), ({ key }) => toText(key));
    await second.write(put('new 10'), { durable: true });
    disk.crash();
    await second.close().catch(() => {});

    const written = Array.from({ length: WRITES }, (_, i) => `key ${10 + i}`);
    expect(found).toEqual(['before', ...written.slice(0, Math.max(durable, found.length - 1))]);
    await using third = await open(place(disk.fileSystem()));
    expect(Array.from(third.range(), ({ key }) => toText(key))).toEqual([...found, 'new 10']);
  }
}

it('a run that only reads changes no file, and syncs none', async () => {
  const disk = await diskAtRest(1);
  const before = journals(disk);
  const calls: string[] = [];
  disk.onCall(({ operation, path }) => {
    if (/write|datasync|truncate/.test(operation) && /log|manifest/.test(path)) calls.push(path);
    return 'ok';
  });
  const store = await openLsmStore(place(disk.fileSystem()));
  expect(store.has(text('before'))).toBe(true);
  await store.close();
  expect([journals(disk), calls]).toEqual([before, []]);
});

it('files that a copy shares through hard links are not continued', async () => {
  const disk = await diskAtRest(1);
  const before = journals(disk);
  await using _ = await openLsmStore(place(disk.fileSystem(), true));
  expect(journals(disk).filter((name) => before.includes(name))).toEqual([]);
});

it.each(seedsFrom(1, 30))('a power cut at any call loses no durable write (seed %i)', (seed) =>
  sweep(openLsmStore, seed),
);

it('the sweep catches a store that ignores a record behind a torn one', async () => {
  const patch = edit('recovery.ts', 'later.done === true', 'true');
  const url = new URL('../../src/open.ts', import.meta.url);
  const planted = await importPatched<{ openLsmStore: Open }>(url, patch);
  const sweeps = async () => {
    for (let seed = 1; seed <= 30; seed += 1) await sweep(planted.openLsmStore, seed);
  };
  await expect(sweeps()).rejects.toMatchObject({ name: 'AssertionError' });
});
