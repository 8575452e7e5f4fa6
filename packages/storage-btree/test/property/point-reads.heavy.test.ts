import { countWhile } from '@ds/internal';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openBtreeStore } from '../../src/index.ts';
import { seedsFrom } from '../seeds.ts';
import { text, toText } from '../text.ts';

// A leaf is searched by the four bytes after its prefix, padded with zeros, so the keys differ only
// before those bytes, after them, or in trailing zeros. The values' length decides whether its
// index has room for every cell, and whether they overflow.
it.each(seedsFrom(1, 4).flatMap((seed) => [0, 60, 600].map((longest) => [seed, longest] as const)))(
  'get and rank tell apart keys that share their search bytes (seed %i, values of up to %i)',
  async (seed, longest) => {
    const random = seededRandom(seed);
    const drawKey = (): string =>
      drawOne(random, ['a', 'shared prefix', 'shared prefiy']) +
      Array.from({ length: drawInteger(random, 0, 7) }, () =>
        drawOne(random, ['\0', 'm', '\xff']),
      ).join('');
    const place = {
      directory: 'd',
      fileSystem: new MemoryFileSystem(),
      pageBytes: 512 << (seed % 4),
    };
    const stored = new Set(Array.from({ length: 1000 }, drawKey));
    await using store = await openBtreeStore(place);
    const sorted = [...stored].sort();
    const values = new Map(
      sorted.map((key) => [key, key.padEnd(longest).slice(-drawInteger(random, 1, longest + 1))]),
    );
    await store.bulkLoad(sorted.map((key) => ({ key: text(key), value: text(values.get(key)!) })));
    const wrong = Array.from({ length: 1500 }, drawKey).filter((key) => {
      const value = store.get(text(key));
      const rank = countWhile(sorted, (each) => each < key);
      return (value && toText(value)) !== values.get(key) || store.rank(text(key)) !== rank;
    });
    expect(wrong).toEqual([]);
  },
);

it.each([8, 40])(
  'get follows no link to an evicted or recycled page (cache of %i pages)',
  async (pages) => {
    const random = seededRandom(pages);
    const keys = Array.from({ length: 3000 }, (_, i) => `${i}`.padStart(12, '0'));
    await using store = await openBtreeStore({
      directory: 'd',
      fileSystem: new MemoryFileSystem(),
      pageBytes: 512,
      cacheBytes: pages * 512,
    });
    await store.bulkLoad(keys.map((key) => ({ key: text(key), value: text(key) })));
    // In a full cache, only a leaf that is searched repeatedly gets an index.
    const drawn = keys.flatMap(() =>
      new Array<string>(drawOne(random, [1, 1, 10])).fill(drawOne(random, keys)),
    );
    expect(drawn.map((key) => toText(store.get(text(key))!))).toEqual(drawn);
  },
);
