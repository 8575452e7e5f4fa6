import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryFileSystem } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openLsmStore } from '../../src/index.ts';

const KEYS = Array.from({ length: 200 }, (_, n) => Uint8Array.of(1, n));
const deletionsOf = (keys: readonly Uint8Array[]) =>
  keys.map((key) => ({ type: 'delete', key }) as const);

/** The short timers, with which the engine yields, run in real time. */
const withRealYields = (clock: ManualClock, monotonic = () => systemClock.monotonic()) => ({
  monotonic,
  setTimer: (delayMs: number, fire: () => void) =>
    (delayMs < 1_000 ? systemClock : clock).setTimer(delayMs, fire),
});

/** A store with 4 MB in its tables. */
async function openFilled(monotonic?: () => number) {
  const directory = mkdtempSync(join(tmpdir(), 'deletions-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const clock = new ManualClock();
  const mixed = withRealYields(clock, monotonic);
  const open = () => openLsmStore({ fileSystem: { ...nodeFileSystem(), clock: mixed }, directory });
  const store = await open();
  await store.write(KEYS.map((key) => ({ type: 'put', key, value: new Uint8Array(20_000) })));
  await store.compactRange();
  return { store, clock, open };
}

const untilEmpty = (store: { approximateSize(): number }) =>
  vi.waitFor(() => expect(store.approximateSize()).toBe(0), { timeout: 20_000 });

it('deleted entries free their space without further writes, once no snapshot needs them', async () => {
  const { store, clock } = await openFilled();
  const compact = vi.spyOn(store, 'compactRange');
  const snapshot = store.snapshot();
  await store.write(deletionsOf(KEYS));
  clock.advance(10_000);
  await new Promise(setImmediate);
  expect(compact).not.toHaveBeenCalled();
  snapshot.release();
  clock.advance(2_000);
  await untilEmpty(store);
  await store.close();
});

it('a store that was closed right after its deletions frees their space when it is opened', async () => {
  const { store, clock, open } = await openFilled();
  await store.write(deletionsOf(KEYS));
  await store.close();
  await using reopened = await open();
  clock.advance(2_000);
  await untilEmpty(reopened);
});

for (const [deleted, compactions] of [
  ['body', 1],
  ['head', 0],
] as const) {
  it(`deleting each ${deleted} of alternating entries counts by its size`, async () => {
    const { store, clock } = await openFilled(() => 0);
    const keyOf = (id: number, part: string) => Buffer.from(`${1e6 + id}/${part}`);
    const ids = Array.from({ length: 12_000 }, (_, id) => id);
    await store.write(
      ids.flatMap((id) => [
        { type: 'put', key: keyOf(id, 'body'), value: new Uint8Array(600) },
        { type: 'put', key: keyOf(id, 'head'), value: new Uint8Array(20) },
      ]),
    );
    await store.compactRange();
    const compact = vi.spyOn(store, 'compactRange');
    await store.write(deletionsOf(ids.map((id) => keyOf(id, deleted))));
    clock.advance(2_000);
    await new Promise(setImmediate);
    expect(compact).toHaveBeenCalledTimes(compactions);
    await store.close();
  });
}

it('the write-ahead log shrinks with the tables', async () => {
  const { store, clock } = await openFilled();
  expect(store.status().bytes).toBeGreaterThan(8e6);
  await store.write(deletionsOf(KEYS));
  clock.advance(2_000);
  await untilEmpty(store);
  await vi.waitFor(() => expect(store.status().bytes).toBeLessThan(3e6), { timeout: 20_000 });
  await store.close();
});

it('many tombstones that hide little cause no compaction', async () => {
  // While time stands still, sampling never yields.
  const { store, clock } = await openFilled(() => 0);
  const compact = vi.spyOn(store, 'compactRange');
  const absent = Array.from({ length: 2_000 }, (_, n) => Uint8Array.of(2, n >> 8, n & 255));
  await store.write(deletionsOf([...absent, ...KEYS.slice(0, 20)]));
  clock.advance(10_000);
  await new Promise(setImmediate);
  expect(compact).not.toHaveBeenCalled();
  await store.close();
});

it('slow sampling yields to the event loop, and stops if the store is closed meanwhile', async () => {
  let nowMs = 0;
  const { store, clock, open } = await openFilled(() => (nowMs += 5));
  const compact = vi.spyOn(store, 'compactRange');
  await store.write(deletionsOf(KEYS));
  clock.advance(2_000);
  await store.close();
  await using reopened = await open();
  clock.advance(2_000);
  await untilEmpty(reopened);
  await new Promise(setImmediate);
  expect(compact).not.toHaveBeenCalled();
});

it('on a small volume, deleting small tables frees their space and that of their reserve', async () => {
  const clock = new ManualClock();
  const volume = new MemoryFileSystem({ maxBytes: 16 * 2 ** 20 });
  const fileSystem = Object.assign(volume, { clock: withRealYields(clock) });
  await using store = await openLsmStore({ fileSystem, directory: 'data' });
  const usedBytes = () => volume.volumeBytes() - volume.freeBytes();
  const fill = async () => {
    const puts = KEYS.map((key) => ({ type: 'put', key, value: randomBytes(2_000) }) as const);
    await store.write(puts);
    await store.compactRange();
    // The tables, and a reserve of at least twice their size.
    expect(usedBytes()).toBeGreaterThan(3 * KEYS.length * 2_000);
  };
  await fill();
  await store.write(deletionsOf(KEYS));
  clock.advance(2_000);
  // Only the log remains, of 320 KiB. The tables alone are larger than this bound.
  await vi.waitFor(() => expect(usedBytes()).toBeLessThan(350_000), { timeout: 20_000 });
  await fill();
});
