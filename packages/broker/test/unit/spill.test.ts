import { systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { SpillArea, SpillMap } from '../../src/queue/spill.ts';

it('a full cache spills a small part of its entries at a time, and loses none', async () => {
  const area = new SpillArea(undefined, 'q', 2 ** 19, new ManualClock());
  const map = new SpillMap<number, number>(area, 'j', () => 256);
  const keys = Array.from({ length: 3_000 }, (_, key) => key);
  let most = 0;
  for (const key of keys) {
    map.add(key, key);
    map.evict();
    most = Math.max(most, area.pending.size);
    await area.flush();
  }
  // The cache holds 2,048 entries.
  expect(most).toBe(257);
  expect(keys.map((key) => map.get(key))).toEqual(keys);
  expect(map.size).toBe(keys.length);
});

it('a series of large flushes lets the event loop run, even if the store answers in microtasks', async () => {
  let nowMs = 0;
  const area = new SpillArea(undefined, 'q', 1, { ...systemClock, monotonic: () => nowMs });
  const map = new SpillMap<number, number>(area, 'j');
  const turn = vi.fn();
  systemClock.setTimer(0, turn);
  for (; nowMs <= 10; nowMs += 10) {
    for (let key = 0; key < 100; key += 1) map.add(100 * nowMs + key, key);
    map.evict();
    await area.flush();
  }
  expect(turn).toHaveBeenCalled();
});

it('the first step after a yield counts towards the next slice', async () => {
  let nowMs = 0;
  const area = new SpillArea(undefined, 'q', 1, { ...systemClock, monotonic: () => nowMs });
  expect(area.due()).toBeUndefined();
  for (let step = 0; step < 3; step += 1) {
    nowMs += 10;
    const turn = area.due();
    expect(turn).toBeDefined();
    await turn;
  }
  area.release();
});

it('clearing an area leaves the other keys of a shared store', async () => {
  const store = new MemoryStore();
  const areas = [0, 1].map(() => new SpillArea(store, 'q', 1, new ManualClock()));
  for (const area of areas) {
    area.pending.put(area.prefix('key'), new Uint8Array());
    await area.flush();
  }
  await areas[0]!.clear();
  expect(Array.from(store.range(), ({ key }) => key)).toEqual([areas[1]!.prefix('key')]);
});
