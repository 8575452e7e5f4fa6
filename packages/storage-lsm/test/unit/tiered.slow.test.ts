import { setImmediate } from 'node:timers/promises';
import { drawInteger, SimDisk, seededRandom } from '@ds/sim';
import { alteredFileSystem } from '@ds/sim/engines';
import type { FileSystem, Operation } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type LsmStore, type LsmStoreOptions, openLsmStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';

/** The defaults, scaled down about a thousand times. */
const SMALL = {
  directory: 'd',
  memtableBytes: 8192,
  tableBytes: 4096,
  levelOneBytes: 131_072,
  blockBytes: 1024,
  logPreallocateBytes: 1024,
  mergeSliceBytes: 4096,
};

type Strategy = 'leveled' | 'tiered';

const open = (fileSystem: FileSystem, compaction: Strategy, more?: Partial<LsmStoreOptions>) =>
  openLsmStore({ ...SMALL, fileSystem, compaction, ...more });

async function settled(store: LsmStore): Promise<void> {
  // The file systems here use no timers, so one turn of the event loop finishes all their work.
  await setImmediate();
  expect(store.status().task).toBe('idle');
}

/** Writes random keys out of `keys`, and lets the background finish after each batch. */
async function load(
  store: LsmStore,
  { puts, keys, seed = 1 }: { puts: number; keys: number; seed?: number },
  model = new Map<string, string>(),
): Promise<Map<string, string>> {
  const random = seededRandom(seed);
  for (let done = 0; done < puts; done += 50) {
    const batch = Array.from({ length: 50 }, (_, i): Operation => {
      const [key, value] = [
        `key ${drawInteger(random, 1, keys)}`,
        `${seed} ${done + i}`.padEnd(100),
      ];
      model.set(key, value);
      return { type: 'put', key: text(key), value: text(value) };
    });
    await store.write(batch);
    await settled(store);
  }
  return model;
}

function expectContents(store: LsmStore, model: Map<string, string>): void {
  const found = [...store.range()].map(({ key, value }) => `${toText(key)}=${toText(value)}`);
  expect(found.sort().join()).toBe(
    [...model]
      .map((entry) => entry.join('='))
      .sort()
      .join(),
  );
  const stale = [...model]
    .slice(0, 300)
    .filter(([key, value]) => toText(store.get(text(key))!) !== value);
  expect(stale).toEqual([]);
}

const tableBytes = (store: LsmStore): number =>
  store.status().levels.reduce((sum, { bytes }) => sum + bytes, 0);

describe('tiered compaction', () => {
  it('writes less than half the table bytes of leveled on a random load', async () => {
    const written = async (compaction: Strategy): Promise<number> => {
      await using store = await open(new MemoryFileSystem(), compaction);
      expectContents(store, await load(store, { puts: 6000, keys: 1e9 }));
      return store.status().tableBytesWritten;
    };
    expect(await written('tiered')).toBeLessThan((await written('leveled')) / 2);
  });

  it('bounds the space of overwritten entries', async () => {
    await using store = await open(new MemoryFileSystem(), 'tiered');
    const model = await load(store, { puts: 8000, keys: 1000 });
    expectContents(store, model);
    expect(tableBytes(store)).toBeLessThan(4 * model.size * 115);
  });

  it('carries tombstones to the oldest run and drops them', async () => {
    await using store = await open(new MemoryFileSystem(), 'tiered');
    const model = await load(store, { puts: 4000, keys: 1e9 });
    const before = tableBytes(store);
    for (const keys = [...model.keys()]; keys.length > 0;) {
      await store.write(keys.splice(0, 50).map((key) => ({ type: 'delete', key: text(key) })));
      await settled(store);
    }
    expect(tableBytes(store)).toBeLessThan(before / 8);
  });

  it('leaves one copy of the data after compactRange', async () => {
    await using store = await open(new MemoryFileSystem(), 'tiered');
    const model = await load(store, { puts: 2000, keys: 300 });
    await store.compactRange();
    expectContents(store, model);
    expect(tableBytes(store)).toBeLessThan(1.3 * model.size * 115);
  });

  it('throttles writes during a large merge, but never stalls them', async () => {
    const inner = new MemoryFileSystem();
    // Each slice of background work takes several turns of the writer.
    const syncDirectory = async (): Promise<void> => {
      for (let turn = 0; turn < 20; turn += 1) await undefined;
    };
    const sizes = { memtableBytes: 262_144, tableBytes: 131_072, mergeSliceBytes: 131_072 };
    const limits = { levelZeroSlowdown: 5, levelZeroStop: 11 };
    const fileSystem = alteredFileSystem(inner, { syncDirectory });
    await using store = await open(fileSystem, 'tiered', { ...sizes, ...limits });
    const random = seededRandom(1);
    const seen = new Set<string>();
    for (let i = 0; i < 16_000; i += 1) {
      await store.write([{ type: 'put', key: text(`${random()}`), value: new Uint8Array(2000) }]);
      if (i % 20 === 0) seen.add(store.status().pressure.levelZero);
    }
    expect([...seen].sort()).toEqual(['low', 'raised']);
  });

  it.each([true, false])(
    'fills most of a disk that has no room for a full merge (free space known: %s)',
    async (isKnown) => {
      const disk = new SimDisk({ random: seededRandom(1), capacityBytes: 1_000_000 });
      const fileSystem = isKnown ? disk.fileSystem() : alteredFileSystem(disk.fileSystem(), {});
      await using store = await open(fileSystem, 'tiered', { levelOneBytes: 32_768 });
      expectContents(store, await load(store, { puts: 6000, keys: 1e9 }));
      expect(tableBytes(store)).toBeGreaterThan(650_000);
    },
  );
});

describe('an existing store', () => {
  it('switches between the strategies in both directions', async () => {
    const fileSystem = new MemoryFileSystem();
    const model = new Map<string, string>();
    for (const [seed, compaction] of (
      ['leveled', 'tiered', 'leveled', 'tiered'] as const
    ).entries()) {
      await using store = await open(fileSystem, compaction);
      expectContents(store, model);
      expectContents(store, await load(store, { puts: 2000, keys: 3000, seed }, model));
      await store.verify();
    }
  });

  it('gives up the deep levels of its tiers once it is leveled', async () => {
    const fileSystem = new MemoryFileSystem();
    const tiered = await open(fileSystem, 'tiered');
    const model = await load(tiered, { puts: 4000, keys: 2000 });
    await tiered.close();
    await using store = await open(fileSystem, 'leveled');
    await settled(store);
    expect(store.status().levels.findLastIndex(({ tables }) => tables > 0)).toBe(2);
    expectContents(store, model);
  });

  it.each([true, false])(
    'accepts writes on a disk that has no room to remove a level (free space known: %s)',
    async (isKnown) => {
      const disk = new SimDisk({ random: seededRandom(1), capacityBytes: 1_200_000 });
      const fileSystem = isKnown ? disk.fileSystem() : alteredFileSystem(disk.fileSystem(), {});
      const deep = await open(fileSystem, 'leveled', { levelOneBytes: 65_536 });
      const model = await load(deep, { puts: 4000, keys: 1e9 });
      await deep.compactRange();
      // One table of level 1 overlaps all of level 2.
      for (const key of ['a', 'z']) {
        await deep.write([{ type: 'put', key: text(key), value: text(key) }]);
        model.set(key, key);
      }
      await deep.compactRange({ lt: text('b') });
      expect(deep.status().levels[1]!.tables).toBe(1);
      await deep.close();
      const other = fileSystem.open('other', { mode: 'write' });
      other.write(0, new Uint8Array(450_000));
      other.close();
      await using store = await open(fileSystem, 'leveled', { levelOneBytes: 2_000_000 });
      await settled(store);
      expectContents(store, await load(store, { puts: 200, keys: 1e9, seed: 2 }, model));
    },
  );
});
