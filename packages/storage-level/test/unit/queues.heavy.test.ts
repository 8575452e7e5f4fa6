/**
 * Queue workloads: repeatedly reading and deleting the first key must not rescan earlier
 * tombstones. The tests count the entries that scans step over.
 */
import type { KeyValueStore, Operation, Snapshot } from '@ds/storage';
import { DeletedRangeCache, MergeCursor } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { afterEach, describe, expect, it, vi } from 'vitest';

const KEYS = 3000;
/** Limit per dequeue: a small constant, far below the number of deleted keys. */
const MOST_STEPS = 60;

const text = (content: string): Uint8Array => new TextEncoder().encode(content);
const key = (queue: string, i: number): Uint8Array =>
  text(`${queue}:${String(i).padStart(6, '0')}`);
const steps = vi.spyOn(MergeCursor.prototype, 'advance');

afterEach(() => steps.mockClear());

async function fill(store: KeyValueStore, queue: string): Promise<void> {
  const value = text('a job');
  const batch = Array.from({ length: KEYS }, (_, i): Operation => {
    return { type: 'put', key: key(queue, i), value };
  });
  await store.write(batch);
}

/** Dequeues keys one by one, and returns the average number of entries scanned per key. */
async function take(store: KeyValueStore, queue: string, count: number, reverse = false) {
  steps.mockClear();
  for (let i = 0; i < count; i += 1) {
    const [entry] = store.range({ prefix: text(queue), limit: 1, reverse });
    if (entry === undefined) throw new Error(`nothing is left after ${i}`);
    await store.write([{ type: 'delete', key: entry.key }]);
  }
  return steps.mock.calls.length / count;
}

type Open = (fileSystem?: MemoryFileSystem) => Promise<KeyValueStore>;
const ENGINES: readonly [string, Open][] = [
  ['the LSM tree', (fileSystem = new MemoryFileSystem()) => openLsmStore(place(fileSystem))],
  ['the B+tree', (fileSystem = new MemoryFileSystem()) => openBtreeStore(place(fileSystem))],
];

function place(fileSystem: MemoryFileSystem) {
  return { fileSystem, directory: 'd' };
}

describe.each(ENGINES)('on %s', (_, open) => {
  it('dequeuing is cheap from either end, and between other keys', async () => {
    await using store = await open();
    for (const queue of ['a', 'b', 'c']) await fill(store, queue);
    expect(await take(store, 'b', KEYS / 2)).toBeLessThan(MOST_STEPS);
    expect(await take(store, 'b', KEYS / 2, true)).toBeLessThan(MOST_STEPS);
    expect([...store.range({ prefix: text('b') })]).toEqual([]);
    expect([...store.range()].length).toBe(2 * KEYS);
  });

  it('a key rewritten into a cached gap is found, in order', async () => {
    await using store = await open();
    await fill(store, 'a');
    await take(store, 'a', KEYS - 10);
    for (const i of [700, 20, 1500]) {
      await store.write([{ type: 'put', key: key('a', i), value: text('again') }]);
    }
    steps.mockClear();
    const found = Array.from(store.range({ limit: 4 }), (entry) => entry.key);
    expect(found).toEqual([20, 700, 1500, KEYS - 10].map((i) => key('a', i)));
    const last = Array.from(store.range({ reverse: true }), (entry) => entry.key);
    expect(last.length).toBe(13);
    expect(steps.mock.calls.length).toBeLessThan(8 * MOST_STEPS);
  });

  it('snapshots see the old entries and do not slow down other readers', async () => {
    await using store = await open();
    await fill(store, 'a');
    await take(store, 'a', 100);
    const snapshot = store.snapshot();
    expect(await take(store, 'a', KEYS - 200)).toBeLessThan(MOST_STEPS);
    const [first] = snapshot.range({ limit: 1 });
    expect(first?.key).toEqual(key('a', 100));
    expect([...snapshot.range()].length).toBe(KEYS - 100);
    expect([...store.range()].length).toBe(100);
    snapshot.release();
  });

  it('scans skip nothing after everything is deleted, also after reopening', async () => {
    const fileSystem = new MemoryFileSystem();
    const store = await open(fileSystem);
    await fill(store, 'a');
    await fill(store, 'b');
    await store.write([{ type: 'deleteRange', prefix: text('a') }]);
    steps.mockClear();
    expect([...store.range({ limit: 1 })][0]?.key).toEqual(key('b', 0));
    expect(steps.mock.calls.length).toBeLessThan(MOST_STEPS);
    await store.close();
    await using again = await open(fileSystem);
    steps.mockClear(); // A flush steps through the memtable with the same cursor.
    for (let i = 0; i < 10; i += 1) expect([...again.range({ limit: 1 })].length).toBe(1);
    expect(steps.mock.calls.length).toBeLessThan(KEYS + 10 * MOST_STEPS);
  });

  it.each([1, 2, 3])(
    'scans return exactly the live keys under random puts and deletes (seed %i)',
    async (seed) => {
      await using store = await open();
      expect(await firstLie(store, seed)).toBeUndefined();
    },
  );

  it('the test detects a gap that a put does not split (planted)', async () => {
    const planted = vi.spyOn(DeletedRangeCache.prototype, 'written').mockImplementation(function (
      this: DeletedRangeCache,
      _batch,
      lastSequence,
    ) {
      this.lastSequence = lastSequence;
    });
    await using store = await open();
    const lie = await firstLie(store, 1);
    planted.mockRestore();
    expect(lie).toBeDefined();
  });
});

/** Deletes runs of keys and rewrites single ones. Describes the first scan with a wrong result. */
async function firstLie(store: KeyValueStore, seed: number): Promise<string | undefined> {
  // Numerical Recipes' generator: its high bits are good enough.
  let state = seed;
  const draw = (below: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
  const living = new Set<number>();
  let past: { snapshot: Snapshot; living: ReadonlySet<number> } | undefined;
  for (let step = 0; step < 600; step += 1) {
    const [from, count] = [draw(500), draw(4) === 0 ? draw(200) : draw(3)];
    const some = Array.from({ length: count }, (_, i) => from + i);
    const kind = draw(5);
    if (kind === 0) {
      const range = { gte: key('q', from), lt: key('q', from + count) };
      await store.write([{ type: 'deleteRange', ...range }]);
    } else if (kind < 3) {
      await store.write(some.map((i) => ({ type: 'delete', key: key('q', i) })));
    } else {
      const value = text('alive');
      await store.write(some.map((i) => ({ type: 'put', key: key('q', i), value })));
    }
    for (const i of some) kind < 3 ? living.delete(i) : living.add(i);
    if (draw(20) === 0) {
      past?.snapshot.release();
      past = { snapshot: store.snapshot(), living: new Set(living) };
    }
    const [reader, wanted] = past && draw(3) === 0 ? [past.snapshot, past.living] : [store, living];
    const [start, reverse, limit] = [draw(600), draw(2) === 0, draw(3) === 0 ? 1000 : 1 + draw(3)];
    const bounds = reverse ? { lt: key('q', start) } : { gte: key('q', start) };
    const seen = Array.from(reader.range({ ...bounds, reverse, limit }), (each) =>
      Number(new TextDecoder().decode(each.key).slice(2)),
    );
    const inOrder = [...wanted].sort((a, b) => (reverse ? b - a : a - b));
    const expected = inOrder.filter((i) => (reverse ? i < start : i >= start)).slice(0, limit);
    if (seen.join() !== expected.join()) return `step ${step}: ${seen} instead of ${expected}`;
  }
  past?.snapshot.release();
  return undefined;
}
