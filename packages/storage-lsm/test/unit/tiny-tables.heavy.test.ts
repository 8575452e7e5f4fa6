/** The tables that short runs leave are merged, even if their keys do not overlap. */
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import type { Operation } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type LsmStoreOptions, openLsmStore } from '../../src/index.ts';
import { seedsFrom } from '../seeds.ts';
import { text, toText } from '../text.ts';
import { settled } from './filled.ts';

const RUNS = 60;
const keyOf = (number: number): Uint8Array => text(String(number).padStart(6, '0'));
const put = (number: number, bytes = 20): Operation => ({
  type: 'put',
  key: keyOf(number),
  value: new Uint8Array(bytes),
});

const placeOf = (options: Partial<LsmStoreOptions>) => ({
  fileSystem: new MemoryFileSystem(),
  directory: 'd',
  logPreallocateBytes: 0,
  ...options,
});

async function live(place: LsmStoreOptions, batch: Operation[]): Promise<number> {
  const store = await openLsmStore(place);
  await store.write(batch);
  await store.close();
  return store.status().levels.reduce((sum, { tables }) => sum + tables, 0);
}

describe.each(['leveled', 'tiered'] as const)('a %s store', (compaction) => {
  it.each<[string, (run: number) => Operation[]]>([
    ['ascending', (run) => [put(run)]],
    ['descending', (run) => [put(RUNS - run)]],
    ['partly deleted', (run) => [put(2 * run), { type: 'delete', key: keyOf(2 * run + 1) }]],
  ])('keeps few tables when runs write %s keys', async (_, batchOf) => {
    const place = placeOf({ compaction });
    for (let run = 0; run < RUNS; run += 1) {
      expect(await live(place, batchOf(run))).toBeLessThanOrEqual(16);
    }
    await using store = await openLsmStore(place);
    expect([...store.range()]).toHaveLength(RUNS);
  });

  it.each(seedsFrom(1, 1))('neither loses nor revives a key in them (seed %i)', async (seed) => {
    const random = seededRandom(seed);
    const place = placeOf({ compaction, tableBytes: 2048, levelOneBytes: 2048, blockBytes: 256 });
    const model = new Map<number, number>();
    let near = 0;
    for (let run = 0; run < 200; run += 1) {
      // The runs of one compaction write near each other, so that it has neighbours.
      if (run % 4 === 0) near = drawInteger(random, 0, 150);
      const key = near + drawInteger(random, 0, 9);
      const bytes = drawOne(random, [0, 10, 20, 30, 900]);
      if (bytes === 0) for (const each of [key, key + 1, key + 2]) model.delete(each);
      else model.set(key, bytes);
      const deletion = { type: 'deleteRange', gte: keyOf(key), lt: keyOf(key + 3) } as const;
      await live(place, [bytes === 0 ? deletion : put(key, bytes)]);
    }

    await using store = await openLsmStore(place);
    await store.verify();
    const found = [...store.range()].map(({ key, value }) => [Number(toText(key)), value.length]);
    expect(found).toEqual([...model].sort(([a], [b]) => a - b));
  });
});

it('the tiny tables that have piled up are merged by later runs', async () => {
  const place = placeOf({});
  let tables = 0;
  // No table is tiny beside such a memtable.
  for (let run = 0; run < 40; run += 1) {
    tables = await live({ ...place, memtableBytes: 1024 }, [put(run)]);
  }
  expect(tables).toBeGreaterThan(35);
  for (let run = 40; run < 45; run += 1) tables = await live(place, [put(run)]);
  expect(tables).toBeLessThanOrEqual(5);
});

it('a sequential load still rewrites nothing', async () => {
  await using store = await openLsmStore(placeOf({ memtableBytes: 16_384 }));
  for (let key = 0; key < 2_000; key += 1) await store.write([put(key, 100)]);
  await settled(store);
  expect(store.status().moves).toBeGreaterThan(0);
  expect(store.status().merges).toBe(0);
});
