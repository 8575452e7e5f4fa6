/** A reader that cannot claim its pages, as on a read-only mount, still gets a backup. */
import { drawInteger, seededRandom } from '@ds/sim';
import { alteredFileSystem } from '@ds/sim/engines';
import { type Operation, StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';
import { PageMirror } from '../../src/read/page-mirror.ts';
import { seedsFrom } from '../seeds.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

const KEYS = 600;

it.each(seedsFrom(1, 30))('it has one state of a busy writer (seed %i)', async (seed) => {
  const random = seededRandom(seed);
  const fileSystem = new MemoryFileSystem();
  await using writer = await openBtreeStore({ ...TINY, fileSystem, directory: 'd' });
  const contents = () => Array.from(writer.range(), ({ value }) => toText(value)).join();
  const states = new Set<string>();
  async function change(keys: number[], isCommitted = true): Promise<void> {
    // Few different values, so that the same page often returns to the same place.
    const put = (key: number): Operation => {
      const value = `${drawInteger(random, 0, 1)}`.repeat(key % 40 === 0 ? 1_500 : 30);
      return { type: 'put', key: text(`${1000 + key}`), value: text(value) };
    };
    await writer.write(keys.map(put));
    states.add(contents());
    if (isCommitted) await writer.checkpoint();
  }
  const all = Array.from({ length: KEYS }, (_, key) => key);
  const some = () => [40 * drawInteger(random, 0, 14), drawInteger(random, 0, KEYS - 1)];
  await change(all);

  const claim = () => {
    throw new StorageError('STORAGE_IO', 'read-only file system');
  };
  await using reader = await openBtreeStore({
    ...TINY,
    fileSystem: alteredFileSystem(fileSystem, { claim }),
    directory: 'd',
    readOnly: true,
  });
  for (const _ of [1, 2, 3]) await change(all);
  await change(some(), false);

  // The writer never rests: it commits after every few pages that the backup copies.
  const { catchUp } = PageMirror.prototype;
  let [pages, commits] = [0, 0];
  const spy = vi.spyOn(PageMirror.prototype, 'catchUp').mockImplementation(function (
    this: PageMirror,
  ) {
    return catchUp.call(this, async () => {
      if (++pages % 10 !== 0) return;
      commits += 1;
      await change(some());
    });
  });
  onTestFinished(() => spy.mockRestore());
  await reader.backup('copy');

  expect(commits).toBeGreaterThan(5);
  expect(fileSystem.list('copy')).toEqual(['tree.data']);
  await using copy = await openBtreeStore({ fileSystem, directory: 'copy' });
  await copy.verify();
  expect(states).toContain(Array.from(copy.range(), ({ value }) => toText(value)).join());
});
