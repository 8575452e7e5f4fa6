import { ManualClock } from '@ds/clock/memory';
import type { FileSystem } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { hostAccessOf, nodeFileSystem } from '@ds/storage/node';
import { expect, it } from 'vitest';
import { Headroom } from '../../src/member/files/headroom.ts';

const KIB = 1_024;
const FULL = expect.objectContaining({ code: 'STORAGE_FULL' });

/** A volume of 1,600 KiB, of which 100 are headroom. */
function volume() {
  const base: FileSystem = new MemoryFileSystem();
  base.mkdir('d');
  const usedBytes = (path: string): number => base.open(`d/${path}`, { mode: 'read' }).size();
  base.volumeBytes = () => 1_600 * KIB;
  base.freeBytes = () => base.list('d').reduce((free, path) => free - usedBytes(path), 1_600 * KIB);
  const create = (files: FileSystem, name: string, kib: number) => {
    const file = files.open(`d/${name}`, { mode: 'write' });
    file.preallocate(kib * KIB);
    return file;
  };
  return { base, create, data: new Headroom(base, new ManualClock()).fileSystem };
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

it("an engine keeps its worker threads on a member's disk", () => {
  expect(hostAccessOf(new Headroom(nodeFileSystem(), new ManualClock()).fileSystem)).toBeDefined();
});
