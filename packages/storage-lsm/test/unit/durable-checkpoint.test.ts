/** A completed checkpoint survives a power loss, including data that was only in the log. */
import { SimDisk, seededRandom } from '@ds/sim';
import { alteredFiles } from '@ds/sim/engines';
import type { FileSystem } from '@ds/storage';
import { expect, it } from 'vitest';
import { openLsmStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

const KEYS = 80;

/** Number of entries in the checkpoint after a power loss; 0 if it does not open. */
async function entriesAfterCut(wrap: (inner: FileSystem) => FileSystem): Promise<number> {
  const disk = new SimDisk({ random: seededRandom(1) });
  const options = { ...TINY, directory: 'd' };
  const store = await openLsmStore({ ...options, fileSystem: wrap(disk.fileSystem()) });
  for (let i = 0; i < KEYS; i += 1) {
    await store.write([{ type: 'put', key: text(`key ${i}`), value: text(`value ${i}`) }]);
  }
  expect(store.status().memtableBytes).toBeGreaterThan(0);
  await store.checkpoint('copy');
  disk.crash('none');
  const fileSystem = disk.fileSystem();
  try {
    await using copy = await openLsmStore({ ...options, fileSystem, directory: 'copy' });
    const found = [...copy.range()].map(({ value }) => toText(value));
    return found.filter((value) => value.startsWith('value ')).length;
  } catch {
    return 0;
  }
}

it('a checkpoint has all data after a power loss', async () => {
  expect(await entriesAfterCut((inner) => inner)).toBe(KEYS);
});

it('it would not if the copied log were not synced (planted)', async () => {
  const withoutLogSync = (inner: FileSystem): FileSystem =>
    alteredFiles(inner, ({ path }) =>
      path.startsWith('copy/lsm-log-') ? { datasync: async () => {} } : {},
    );
  expect(await entriesAfterCut(withoutLogSync)).toBeLessThan(KEYS);
});
