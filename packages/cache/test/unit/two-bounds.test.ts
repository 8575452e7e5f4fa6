import { expect, it } from 'vitest';
import { Cache } from '../../src/index.ts';

/** Visitors read 500 popular pages, while a crawler reads two unique pages for each of theirs. */
function hitRateDuringScan(options: { maxWeight: number; maxEntries?: number }): number {
  const cache = new Cache({ ...options, weigh: () => 1_000, random: () => 0.5 });
  const isHit = (path: string): boolean => {
    if (cache.get(path) !== undefined) return true;
    cache.set(path, 'page');
    return false;
  };
  for (let visit = 0; visit < 5_000; visit += 1) isHit(`/popular/${visit % 500}`);

  let hits = 0;
  for (let visit = 0; visit < 10_000; visit += 1) {
    if (isHit(`/popular/${visit % 500}`)) hits += 1;
    isHit(`/archive/${visit}/a`);
    isHit(`/archive/${visit}/b`);
  }
  return hits / 10_000;
}

it.each([
  ['maxWeight alone', { maxWeight: 1_000_000 }],
  ['a generous maxEntries', { maxWeight: 1_000_000, maxEntries: 100_000 }],
  ['a generous maxWeight', { maxWeight: 100_000_000, maxEntries: 1_000 }],
])('a weighted cache with %s resists a scan', (_, bounds) => {
  expect(hitRateDuringScan(bounds)).toBeGreaterThan(0.9);
});

it('entries of weight 0 count towards maxWeight', () => {
  const cache = new Cache<number, string>({ maxWeight: 10, weigh: (text) => text.length });
  for (let key = 0; key < 100; key += 1) cache.set(key, '');
  expect(cache.status()).toMatchObject({ entries: 10, weight: 10 });
});
