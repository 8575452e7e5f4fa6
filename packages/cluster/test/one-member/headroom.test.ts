import { ManualClock } from '@ds/clock/memory';
import type { File, FileSystem } from '@ds/storage';
import { hostAccessOf } from '@ds/storage/internal/node';
import { MemoryFileSystem } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { expect, it, vi } from 'vitest';
import { withDeferredWrites } from '../../src/member/files/deferred-writes.ts';
import { Headroom } from '../../src/member/files/headroom.ts';
import { OwnDisk } from '../../src/member/health/own-disk.ts';
import { runHeadroom } from './headroom-scenario.ts';

const KIB = 1_024;
const FULL = expect.objectContaining({ code: 'STORAGE_FULL' });

/** By default, a volume of 1,600 KiB, of which 100 are headroom. */
function volume(volumeKib = 1_600) {
  const base: FileSystem = new MemoryFileSystem();
  base.mkdir('d');
  const usedBytes = (path: string): number => base.open(`d/${path}`, { mode: 'read' }).size();
  base.volumeBytes = () => volumeKib * KIB;
  base.freeBytes = () =>
    base.list('d').reduce((free, path) => free - usedBytes(path), volumeKib * KIB);
  const create = (files: FileSystem, name: string, kib: number) => {
    const file = files.open(`d/${name}`, { mode: 'write' });
    file.preallocate(kib * KIB);
    return file;
  };
  const clock = new ManualClock();
  const headroom = new Headroom(base, clock);
  return { base, create, clock, headroom, data: headroom.fileSystem };
}

it('data leaves the headroom free, but may overwrite what it has allocated', () => {
  const { create, data } = volume();
  const file = create(data, 'log', 1_500);
  expect(() => file.write(1_500 * KIB, Uint8Array.of(1))).toThrow(FULL);
  expect(() => create(data, 'table', 1)).toThrow(FULL);
  file.write(0, new Uint8Array(KIB));
  expect(data.freeBytes!('d')).toBe(0);
});

it('data may reuse what it has freed, even if another program has taken the headroom', () => {
  const { base, create, data } = volume();
  create(data, 'reserve', 60).close();
  create(base, 'other', 1_530);
  expect(() => create(data, 'table', 5)).toThrow(FULL);
  data.remove('d/reserve');
  create(data, 'table', 60);
  expect(() => create(data, 'next', 5)).toThrow(FULL);
});

it.for<[string, (file: File, data: FileSystem) => void]>([
  ['truncated', (file) => file.truncate(0)],
  [
    'removed while it was open',
    (file, data) => {
      data.remove('d/reserve');
      expect(data.freeBytes!('d')).toBe(0);
      file.close();
    },
  ],
])('data may reuse the space of a file that was %s, once', ([, free]) => {
  const { base, create, data } = volume();
  const file = create(data, 'reserve', 30);
  file.write(30 * KIB, new Uint8Array(30 * KIB));
  create(base, 'other', 1_530);
  free(file, data);
  expect(data.freeBytes!('d')).toBe(60 * KIB);
  create(data, 'table', 60);
  expect(data.freeBytes!('d')).toBe(0);
});

it('a file that was truncated needs space to grow again', () => {
  const { create, data } = volume();
  const file = create(data, 'log', 10);
  file.truncate(0);
  create(data, 'table', 1_500);
  expect(() => file.write(0, new Uint8Array(KIB))).toThrow(FULL);
});

it('space that was freed long ago opens at most half of the headroom', () => {
  const { base, create, data } = volume();
  create(data, 'old', 1_000).close();
  data.remove('d/old');
  expect(data.freeBytes!('d')).toBe(1_500 * KIB);
  create(base, 'other', 1_510);
  expect(data.freeBytes!('d')).toBe(50 * KIB);
  create(base, 'more', 70);
  expect(data.freeBytes!('d')).toBe(20 * KIB);
});

it('a member that starts on a full disk gives its stores half of what is left', () => {
  const { base, create, data } = volume();
  create(base, 'other', 1_520);
  expect(data.freeBytes!('d')).toBe(40 * KIB);
});

it('a large volume keeps 64 MiB, also from one large allocation', () => {
  const { base, create, data } = volume(2 ** 30);
  create(data, 'first', 1);
  base.freeBytes = () => 200 * KIB * KIB;
  expect(data.freeBytes!('d')).toBe(136 * KIB * KIB);
  expect(() => create(data, 'table', 137 * KIB)).toThrow(FULL);
  base.freeBytes = () => 64 * KIB * KIB;
  expect(() => create(data, 'next', 1)).toThrow(FULL);
});

it('a disk counts as full for three seconds after a refusal', async () => {
  const { create, data, clock, headroom } = volume();
  expect(headroom.isRefusing).toBe(false);
  expect(() => create(data, 'table', 1_501)).toThrow(FULL);
  await clock.run(2_999);
  expect(headroom.isRefusing).toBe(true);
  await clock.run(1);
  expect(headroom.isRefusing).toBe(false);
});

it.each([
  { freeKib: 101, ownKib: 400, isFull: false, isFullOfOwnData: false, compactions: 0 },
  { freeKib: 50, ownKib: 400, isFull: true, isFullOfOwnData: false, compactions: 0 },
  { freeKib: 49, ownKib: 399, isFull: true, isFullOfOwnData: false, compactions: 1 },
  { freeKib: 49, ownKib: 400, isFull: true, isFullOfOwnData: true, compactions: 1 },
])(
  'a member judges a disk with $freeKib KiB free and $ownKib KiB of its own data',
  ({ freeKib, ownKib, compactions, ...state }) => {
    const { base, create, clock, headroom } = volume();
    create(base, 'used', 1_600 - freeKib);
    const compactLog = vi.fn(async () => {});
    const store = { status: () => ({ bytes: (ownKib - 300) * KIB }) };
    const core = { machine: {}, log: { bytes: 300 * KIB }, store, compactLog };
    const disk = new OwnDisk({ ...core, headroom, clock, directory: 'd' } as never);
    disk.check();
    expect(disk.check()).toEqual({ ...state, roomBytes: Math.max(0, freeKib - 100) * KIB });
    expect(compactLog).toHaveBeenCalledTimes(compactions);
  },
);

it("an engine keeps its worker threads on a member's disk", () => {
  expect(hostAccessOf(new Headroom(nodeFileSystem(), new ManualClock()).fileSystem)).toBeDefined();
});

it('only the change in the size of a file is claimed or credited', () => {
  const { base, create, data } = volume();
  const file = create(data, 'reserve', 30);
  create(data, 'log', 1_000).preallocate(1_470 * KIB);
  create(base, 'other', 90);
  file.truncate(10 * KIB);
  expect(data.freeBytes!('d')).toBe(20 * KIB);
  file.preallocate(15 * KIB);
  expect(data.freeBytes!('d')).toBe(15 * KIB);
  file.write(0, Uint8Array.of(1));
  data.remove('d/reserve');
  file.close();
  expect(data.freeBytes!('d')).toBe(30 * KIB);
});

it('a removal before the first write does not switch the headroom off', () => {
  const { base, create, data } = volume();
  create(base, 'old', 10).close();
  data.remove('d/old');
  expect(data.freeBytes!('d')).toBe(1_500 * KIB);
});

it.each(['freeBytes', 'volumeBytes'])('a file system without %s has no headroom', (method) => {
  const { base, create, data } = volume();
  Object.assign(base, { [method]: undefined });
  expect(data.freeBytes!('d')).toBe(base.freeBytes?.('d'));
  expect(create(data, 'table', 1_600).size()).toBe(1_600 * KIB);
});

it('syncs, locks and renames reach the disk, and their failures reach the store', () => {
  const { base, data } = volume();
  const fail = (): never => {
    throw new Error('broken');
  };
  const open = () => ({ datasync: fail, datasyncBlocking: fail });
  Object.assign(base, { open, syncDirectory: fail, lock: fail, rename: fail, link: fail });
  const file = data.open('d/log', { mode: 'write' });
  expect(() => file.datasync()).toThrow('broken');
  expect(() => file.datasyncBlocking!()).toThrow('broken');
  for (const method of ['syncDirectory', 'lock', 'rename', 'link'] as const)
    expect(() => data[method]('d/a', 'd/b'), method).toThrow('broken');
});

it.each(['machine', 'log'])('a disk is full while the %s uses its reserve', (part) => {
  const { clock, headroom } = volume();
  const store = { status: () => ({ bytes: 0 }) };
  const core = { machine: {}, store, [part]: { isLowOnSpace: true } };
  const disk = new OwnDisk({ ...core, headroom, clock, directory: 'd' } as never);
  expect(disk.check().isFull).toBe(true);
});

it('a random workload leaves space for the log, and can spend its reserve', async () => {
  for (let seed = 0; seed < 10; seed += 1)
    expect((await runHeadroom(seed)).refusals, `seed ${seed}`).toBeGreaterThan(0);
});

it('free space is measured at the directory, because an open file may have been removed', () => {
  const { base, create, data } = volume();
  const freeBytes = vi.spyOn(base, 'freeBytes');
  create(data, 'log', 1);
  expect(new Set(freeBytes.mock.calls.flat())).toEqual(new Set(['d']));
});

it("a member's file systems show Raft where a shard's link leads", () => {
  const { base, clock, data } = volume();
  base.realPath = (directory) => `/disk/${directory}`;
  const { signal } = new AbortController();
  const deferring = withDeferredWrites(base, {
    clock,
    signal,
    mayDefer: () => true,
    onProblem() {},
  });
  expect([data, deferring].map((each) => each.realPath?.('d'))).toEqual(['/disk/d', '/disk/d']);
});
