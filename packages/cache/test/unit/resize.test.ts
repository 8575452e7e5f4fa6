import { describe, expect, it } from 'vitest';
import { POLICY_NAMES } from '../../src/eviction/create.ts';
import { Cache } from '../../src/index.ts';
import { create } from './small-cache.ts';

describe('resize', () => {
  it.each(POLICY_NAMES)(
    'keeps %s within each new bound, and lets it fill a larger one',
    (policy) => {
      const cache = new Cache<number, number>({ maxEntries: 100, policy });
      let next = 0;
      for (const maxEntries of [100, 7, 300, 1, 50]) {
        cache.resize({ maxEntries });
        expect(cache.size).toBeLessThanOrEqual(maxEntries);
        for (let i = 0; i < 400; i += 1) cache.set(next++, cache.get(next - (i % 9)) ?? i);
        expect([cache.size, [...cache].length]).toEqual([maxEntries, maxEntries]);
      }
    },
  );

  it('keeps the frequently used entries of a cache that shrinks a hundredfold', () => {
    const cache = new Cache<number, number>({ maxEntries: 2_000 });
    for (let key = 0; key < 2_000; key += 1) cache.set(key, key);
    const hot = Array.from({ length: 10 }, (_, i) => 100 * i);
    for (let round = 0; round < 5; round += 1) for (const key of hot) cache.get(key);
    cache.resize({ maxEntries: 20 });
    expect(hot.filter((key) => cache.has(key))).toEqual(hot);
  });

  it('removes expired entries before it evicts by weight', () => {
    const removed: string[] = [];
    const { cache, clock } = create({
      policy: 'lru',
      maxWeight: 10,
      weigh: () => 2,
      onRemove: (_value, key, cause) => void removed.push(`${key} ${cause}`),
    });
    cache.set('a', 1);
    cache.set('b', 1);
    cache.set('brief', 1, { ttlMs: 5 });
    clock.advance(10);
    cache.resize({ maxWeight: 3 });
    expect(removed).toEqual(['brief expired', 'a evicted']);
  });

  it('rejects a weight that the cache cannot measure, and a call without a bound', () => {
    expect(() => create().cache.resize({ maxWeight: 3 })).toThrow('created with weigh');
    expect(() => create().cache.resize({})).toThrow('must have a bound');
  });
});

it('removeExpired spares the entries that fetch may still serve', () => {
  const { cache, clock } = create({ staleIfErrorMs: 20 });
  cache.set('lasting', 1);
  cache.set('stale', 1, { ttlMs: 20 });
  cache.set('dead', 1, { ttlMs: 5 });
  clock.advance(30);
  expect([cache.removeExpired(), cache.size]).toEqual([1, 2]);
  clock.advance(30);
  expect([cache.removeExpired(), cache.size]).toEqual([1, 1]);
});
