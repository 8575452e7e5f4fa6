/** Table boundaries and syncs in compaction output. */

import type { FileSystem } from '@ds/storage';
import { Memtable } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { Retention } from '../../src/compaction/retention.ts';
import { TableOutput } from '../../src/compaction/table-output.ts';
import { JAVASCRIPT_KERNEL } from '../../src/kernel/javascript-kernel.ts';
import { TableSet } from '../../src/table/table-cache.ts';
import { text, toText } from '../text.ts';

it('a range tombstone that starts at a table boundary goes entirely into the next table', async () => {
  const fileSystem = new MemoryFileSystem();
  fileSystem.mkdir('d');
  const memtable = new Memtable(1, 4096);
  memtable.insert(1, text('a'), text('v'.repeat(900)));
  memtable.insert(2, text('b'), text('w'));
  const end = 'c'.repeat(200);
  // This tombstone fills the table, and starts at the first key of the next one.
  const fragments = [{ start: text('b'), end: text(end), sequences: [1] }];
  const cursor = memtable.cursor();
  cursor.first();
  let number = 0;
  const output = new TableOutput({
    fileSystem,
    directory: 'd',
    shape: { storeId: 1, blockBytes: 256, bloomBitsPerKey: 10, kernel: JAVASCRIPT_KERNEL },
    retention: new Retention({
      snapshots: [],
      fragments,
      nothingBelow: () => false,
    }),
    tableBytes: 1000,
    sliceBytes: 4096,
    newFileNumber: () => ++number,
    onSlice: async () => true,
  });
  const written = await output.write({
    get top() {
      return cursor.valid ? cursor : undefined;
    },
    advance: () => cursor.next(),
  });
  const tables = new TableSet({
    fileSystem,
    directory: 'd',
    maxOpenTables: 4,
    blockCacheBytes: 0,
    compression: undefined,
    codecs: [],
  });
  const found = written?.tables.map((facts) => {
    const table = tables.openOnce(facts);
    return {
      entries: facts.entries,
      ranges: table.tombstones().map((each) => [toText(each.start), toText(each.end)]),
    };
  });
  expect(found).toEqual([
    { entries: 1, ranges: [] },
    { entries: 1, ranges: [['b', end]] },
  ]);
});

it('writing continues during a slow sync, and fails if that sync does', async () => {
  const disk = new MemoryFileSystem();
  disk.mkdir('d');
  const failure = new Error('the device failed');
  let failSync: (error: Error) => void = () => {};
  let nowMs = 0;
  const fileSystem = {
    open: disk.open.bind(disk),
    syncDirectory: () =>
      new Promise<void>((_, reject) => {
        failSync = reject;
      }),
    clock: {
      monotonic: () => (nowMs += 2),
      setTimer: (_: number, fire: () => void) => {
        queueMicrotask(fire);
        return { cancel: () => {} };
      },
    },
  } as unknown as FileSystem;
  const memtable = new Memtable(1, 4096);
  for (let i = 1; i <= 10; i += 1) memtable.insert(i, text(`key ${i}`), new Uint8Array(1024));
  const cursor = memtable.cursor();
  cursor.first();
  const slices: number[] = [];
  const output = new TableOutput({
    fileSystem,
    directory: 'd',
    shape: { storeId: 1, blockBytes: 256, bloomBitsPerKey: 10, kernel: JAVASCRIPT_KERNEL },
    retention: { keeps: () => true, *keptFragments() {} },
    tableBytes: Number.POSITIVE_INFINITY,
    sliceBytes: 1024,
    newFileNumber: () => 1,
    onSlice: async (entriesRead) => {
      slices.push(entriesRead);
      // After the last slice, when only the final sync is left.
      if (entriesRead === 9) setImmediate(failSync, failure);
      return true;
    },
  });
  const written = output.write({
    get top() {
      return cursor.valid ? cursor : undefined;
    },
    advance: () => cursor.next(),
  });
  await expect(written).rejects.toBe(failure);
  expect(slices).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
});
