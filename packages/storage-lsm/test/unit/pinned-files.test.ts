import { WriteAheadLog } from '@ds/storage/internal';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parseFileName } from '../../src/files/file-names.ts';
import { openLsm } from '../../src/index.ts';

const isTable = (name: string): boolean => parseFileName(name)?.kind === 'table';

it('a scan that has reached its limit keeps no table on disk', async () => {
  const fileSystem = new MemoryFileSystem();
  const db = await openLsm('d', { fileSystem, encoding: 'text' });
  for (const value of ['first', 'second', 'third']) {
    await db.put('key', value);
    await db.store.compactRange();
    expect(db.range({ limit: 1 })[Symbol.iterator]().next().value).toEqual({ key: 'key', value });
    expect(db.store.range({ limit: 1, views: true })[Symbol.iterator]().next().done).toBe(false);
  }
  await db.close();
  expect(fileSystem.list('d').filter(isTable)).toHaveLength(1);
});

it('verify releases the logs before it reads the tables', async () => {
  await using db = await openLsm('d', { fileSystem: new MemoryFileSystem() });
  await db.put('key', 1);
  await db.store.compactRange();
  const events: string[] = [];
  const hold = vi.spyOn(WriteAheadLog.prototype, 'hold');
  hold.mockReturnValue(() => void events.push('released'));
  onTestFinished(() => hold.mockRestore());

  await db.store.verify({
    onProgress: ({ path }) => isTable(path.split('/').at(-1)!) && events.push('table'),
  });
  expect(events.slice(0, 2)).toEqual(['released', 'table']);
});
