/**
 * Loops of awaited calls yield to the event loop. The test clock advances one millisecond per read,
 * so the tests are independent of the machine.
 */
import type { KeyValueStore } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, it } from 'vitest';
import { StoreLevel } from '../../src/index.ts';

class BusyClock {
  #nowMs = 0;
  turns = 0;

  monotonic(): number {
    this.#nowMs += 1;
    return this.#nowMs;
  }

  /** Counts yields, which take no simulated time. */
  setTimer(_delayMs: number, fire: () => void): { cancel(): void } {
    this.turns += 1;
    void Promise.resolve().then(fire);
    return { cancel() {} };
  }
}

type Open = (clock: BusyClock) => Promise<KeyValueStore>;
const STORES: readonly [string, Open][] = [
  ['MemoryStore', async (clock) => new MemoryStore({ clock })],
  ['the LSM tree', (clock) => openLsmStore(place(clock))],
  ['the B+tree', (clock) => openBtreeStore(place(clock))],
];

function place(clock: BusyClock) {
  return { fileSystem: Object.assign(new MemoryFileSystem(), { clock }), directory: 'd' };
}

const ENTRIES = 2000;
const key = (i: number): Uint8Array => Uint8Array.of(i >> 8, i, 1);

it.each(STORES)('%s yields between awaited writes, and during a scan', async (_, open) => {
  const clock = new BusyClock();
  await using store = await open(clock);
  for (let i = 0; i < ENTRIES; i += 1) {
    await store.write([{ type: 'put', key: key(i), value: key(i) }]);
  }
  expect(clock.turns).toBeGreaterThan(10);
  clock.turns = 0;
  const seen: Uint8Array[] = [];
  for await (const entry of store.range()) seen.push(entry.key);
  expect(seen).toEqual(Array.from({ length: ENTRIES }, (_, i) => key(i)));
  expect(clock.turns).toBeGreaterThan(10);
  clock.turns = 0;
  const snapshot = store.snapshot();
  for await (const { value } of snapshot.range({ views: true, limit: 1000 })) seen.push(value);
  snapshot.release();
  expect(clock.turns).toBeGreaterThan(5);
  for await (const _ of store.range()) break;
  expect([...store.range()].length).toBe(ENTRIES);
});

it('a Level database yields in every loop of awaited calls, and in long reads', async () => {
  const clock = new BusyClock();
  await using db = new StoreLevel(new MemoryStore(), { clock });
  const loops: Record<string, () => Promise<unknown>> = {
    put: async () => {
      for (let i = 0; i < ENTRIES; i += 1) await db.put(String(i), 'value');
    },
    get: async () => {
      for (let i = 0; i < ENTRIES; i += 1) await db.get(String(i));
    },
    'for await': async () => {
      for await (const [name] of db.iterator()) expect(name).toBeDefined();
    },
    all: () => db.keys().all(),
    clear: () => db.clear({ limit: ENTRIES }),
  };
  const silent: string[] = [];
  for (const [name, run] of Object.entries(loops)) {
    clock.turns = 0;
    await run();
    if (clock.turns === 0) silent.push(name);
  }
  expect(silent).toEqual([]);
});
