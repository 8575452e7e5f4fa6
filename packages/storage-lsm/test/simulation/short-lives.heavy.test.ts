/** The overdue work of a close: its progress, its bound, and faults in each of its kinds. */
import { ManualClock } from '@ds/clock/memory';
import type { FileSystem, Operation } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it, vi } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import { randomBatch, sweepClose } from '../../../sim/test/engine-suites/closing.ts';
import {
  type LsmStatus,
  type LsmStore,
  type LsmStoreOptions,
  openLsmStore,
} from '../../src/index.ts';
import { seedsFrom } from '../seeds.ts';
import { text } from '../text.ts';
import { TINY } from '../tiny.ts';
import { fileKind } from './lsm-engine.ts';

const KIB = 1024;
type Options = Partial<LsmStoreOptions>;

/** No timer fires and the compactor never answers, so only a close can finish a compaction. */
function open(files: FileSystem, options: Options = {}): Promise<LsmStore> {
  const clock = new ManualClock();
  const compactor = { clock, listen() {}, run() {}, cancel() {}, async close() {} };
  // On a small volume, even a few deleted kilobytes are worth freeing.
  const fileSystem = Object.assign(files, { clock, volumeBytes: () => 1024 * KIB });
  const unthrottled = { levelZeroSlowdown: 999, levelZeroStop: 999, slowdownDebtBytes: 2 ** 30 };
  return openLsmStore({
    ...TINY,
    ...unthrottled,
    compactor,
    ...options,
    directory: 'd',
    fileSystem,
  });
}

async function live(fileSystem: FileSystem, batch: Operation[], options?: Options) {
  const store = await open(fileSystem, options);
  await store.write(batch, { durable: true });
  await store.close();
  return store.status();
}

const tableBytes = ({ levels }: LsmStatus): number =>
  levels.reduce((sum, { bytes }) => sum + bytes, 0);

const putsOf = (life: number, keys: number): Operation[] =>
  Array.from({ length: 30 }, (_, i) => ({
    type: 'put',
    key: text(`${((life * 30 + i) * 7919) % keys}`),
    value: new Uint8Array(100),
  }));

describe.each(['leveled', 'tiered'] as const)('a %s store', (compaction) => {
  it('keeps up with short lives in bounded closes, and frees what they delete', async () => {
    const fileSystem = new MemoryFileSystem();
    const budgetBytes = 16 * TINY.memtableBytes!;
    const liveBytes = 1_000 * 115;
    for (let life = 0; life < 200; life += 1) {
      const before = new Set(life === 0 ? [] : tablesOf(fileSystem).keys());
      const status = await live(fileSystem, putsOf(life, 1_000), { compaction });
      const added = [...tablesOf(fileSystem)].filter(([name]) => !before.has(name));
      expect(added.reduce((sum, [, bytes]) => sum + bytes, 0)).toBeLessThan(2 * budgetBytes);
      expect(status.levels[0]!.tables).toBeLessThan(20);
      expect(tableBytes(status)).toBeLessThan(3.5 * liveBytes);
    }

    let status = await live(fileSystem, [{ type: 'deleteRange', all: true }], { compaction });
    for (let life = 0; life < 20; life += 1) status = await live(fileSystem, [], { compaction });
    expect(tableBytes(status)).toBeLessThan(4 * KIB);
    expect(status.merges).toBe(0);
  });
});

function tablesOf(fileSystem: FileSystem): Map<string, number> {
  const tables = new Map<string, number>();
  for (const name of fileSystem.list('d').filter((each) => fileKind(each) === 'table')) {
    const file = fileSystem.open(`d/${name}`, { mode: 'read' });
    tables.set(file.path, file.size());
    file.close();
  }
  return tables;
}

it('a close leaves the work that became due after the open', async () => {
  const store = await open(new MemoryFileSystem(), { maxImmutableMemtables: 64 });
  for (let life = 0; life < 10; life += 1) await store.write(putsOf(life, 30), { durable: true });
  await store.close();
  expect(store.status().levels[0]!.tables).toBeGreaterThanOrEqual(2);
  expect(store.status().merges).toBe(0);
});

it('a close frees deleted entries although time passes and no timer fires', async () => {
  const fileSystem: FileSystem = new MemoryFileSystem();
  const options = { levelZeroTrigger: 9 };
  for (const life of [0, 1, 2]) await live(fileSystem, putsOf(life, 90), options);
  await live(fileSystem, [{ type: 'deleteRange', all: true }], options);

  const store = await open(fileSystem, options);
  expect(tableBytes(store.status())).toBeGreaterThan(4 * KIB);
  let nowMs = 0;
  vi.spyOn(fileSystem.clock!, 'monotonic').mockImplementation(() => (nowMs += 10));
  await store.close();
  expect(tableBytes(store.status())).toBe(0);
});

it('a damaged table postpones the compaction, and the close succeeds', async () => {
  const fileSystem = new MemoryFileSystem();
  for (const life of [0, 1]) await live(fileSystem, putsOf(life, 30));
  const [path] = tablesOf(fileSystem).keys();
  const file = fileSystem.open(path!, { mode: 'write' });
  file.write(100, text('damage'));
  file.close();
  expect((await live(fileSystem, [])).levels[0]!.tables).toBe(2);
});

describe.each(seedsFrom(1, 1))('no fault loses a write (seed %d)', (seed) => {
  const small = {
    memtableBytes: KIB,
    tableBytes: 4 * KIB,
    blockBytes: KIB,
    levelOneBytes: 64 * KIB,
  };
  const sweep = (
    options: Options,
    batchOf: (life: number) => Operation[],
    isUnderTest: (before: LsmStatus, after: LsmStatus) => boolean,
  ) =>
    sweepClose({
      open: (fileSystem) => open(fileSystem, { ...small, ...options }),
      batchOf,
      watch(store) {
        const before = store.status();
        return () => isUnderTest(before, store.status());
      },
    });
  const batches = (length: number) => (life: number) => randomBatch(seed, life, length);
  const hasMergedAndLeft = (tables: number) => (_: LsmStatus, after: LsmStatus) =>
    after.merges > 0 && Math.sign(after.levels[0]!.tables) === tables;

  it.each(['leveled', 'tiered'] as const)('in a %s compaction at a close', (compaction) =>
    sweep({ compaction }, batches(8), hasMergedAndLeft(0)),
  );

  it('in the compaction of the oldest tables of level 0', () =>
    sweep({ levelZeroTrigger: 6 }, batches(40), hasMergedAndLeft(1)));

  it('in a merge of tiny tables that do not overlap', () =>
    sweep(
      { memtableBytes: 16 * KIB },
      (life) => [{ type: 'put', key: Uint8Array.of(life), value: Uint8Array.of(life) }],
      hasMergedAndLeft(0),
    ));

  it('in a merge within level 0', () =>
    sweep({}, (life) => randomBatch(seed, life, life < 2 ? 70 : 4), hasMergedAndLeft(1)));

  it.each([
    ['one merge', 40, 1],
    ['trimming', 130, 0],
  ])('in the removal of deleted entries by %s', (_, length, merges) => {
    const deletion: Operation = { type: 'deleteRange', gte: Uint8Array.of(20) };
    const puts = (life: number) =>
      randomBatch(seed, life, length).filter(({ type }) => type === 'put');
    return sweep(
      { levelZeroTrigger: 9 },
      (life) => (life < 2 ? puts(life) : [deletion]),
      (before, after) => after.merges === merges && tableBytes(after) < tableBytes(before),
    );
  });
});
