import { describe, expect, it } from 'vitest';
import { POLICY_NAMES, type PolicyName } from '../../src/eviction/create.ts';
import { Cache } from '../../src/index.ts';
import { naiveHits } from './naive.ts';

/** A seeded random number generator. */
function draws(seed: number): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

/** A skewed workload, mixed with a loop and one-time keys. */
function requests(count: number, seed: number): number[] {
  const draw = draws(seed);
  return Array.from({ length: count }, (_, i) => {
    if (i % 1_000 < 300) return 10_000 + (i % 150);
    return Math.floor(200 * draw() ** 3);
  });
}

function hitsOf(policy: PolicyName, maxEntries: number, keys: readonly number[]): number {
  const cache = new Cache<number, number>({ maxEntries, policy, random: draws(1) });
  let hits = 0;
  for (const key of keys) {
    if (cache.get(key) === undefined) cache.set(key, key);
    else hits += 1;
    if (cache.size > maxEntries) throw new Error(`${cache.size} entries`);
  }
  return hits;
}

describe('eviction follows the policy', () => {
  it.each(['lru', 'fifo', 'lfu'] as const)('%s matches its naive implementation', (policy) => {
    for (const capacity of [1, 2, 7, 50]) {
      const keys = requests(5_000, capacity);
      expect(hitsOf(policy, capacity, keys)).toBe(naiveHits(policy, capacity, keys));
    }
  });

  it('sieve skips visited entries, including after the hand wraps', () => {
    const removed: string[] = [];
    const cache = new Cache<string, number>({
      maxEntries: 3,
      policy: 'sieve',
      onRemove: (_, key) => removed.push(key),
    });
    for (const key of 'abc') cache.set(key, 1);
    cache.get('a');
    cache.get('b');
    cache.get('c');
    cache.set('d', 1); // Clears all visited bits, then evicts the oldest.
    cache.get('b');
    cache.set('e', 1); // b is skipped.
    cache.set('f', 1);
    expect(removed).toEqual(['a', 'c', 'd']);
  });

  it('a loop larger than the cache does not empty the default', () => {
    const loop = Array.from({ length: 100_000 }, (_, i) => i % 1_100);
    expect(hitsOf('lru', 1_000, loop)).toBe(0);
    expect(hitsOf('adaptive', 1_000, loop) / loop.length).toBeGreaterThan(0.8);
  });

  it('the default shrinks a large window when a loop follows', () => {
    const draw = draws(3);
    const keys: number[] = [];
    for (let i = 0; i < 100_000; i += 1) {
      // Strong temporal locality, which favors LRU.
      const again = keys[i - 1 - Math.floor(-400 * Math.log(1 - draw()))];
      keys.push(draw() < 0.3 || again === undefined ? 10_000 + i : again);
    }
    const before = hitsOf('adaptive', 1_000, keys);
    expect(before).toBeGreaterThan(0.97 * hitsOf('lru', 1_000, keys));
    for (let i = 0; i < 100_000; i += 1) keys.push(i % 1_500);
    expect((hitsOf('adaptive', 1_000, keys) - before) / 100_000).toBeGreaterThan(0.5);
  });

  it.each<[string, (i: number, draw: () => number) => number]>([
    ['a back-and-forth scan', (i) => Math.abs((i % 2_000) - 999.5) - 0.5],
    ['keys that are used twice, far apart', (i) => (i >> 1) - (i % 2) * 200],
    ['a drifting working set', (i, draw) => Math.floor(i / 20 + 450 * draw())],
    ['a hot set that is replaced', (i, draw) => Math.floor(i / 5_000) * 1e4 + ~~(2_500 ** draw())],
  ])('the default is within 2 points of LRU and ARC on %s', (_, key) => {
    const draw = draws(5);
    const keys = Array.from({ length: 50_000 }, (_, i) => key(i, draw));
    const rate = (policy: PolicyName): number => (100 * hitsOf(policy, 500, keys)) / keys.length;
    expect(rate('adaptive')).toBeGreaterThan(Math.max(rate('lru'), rate('arc')) - 2);
  });

  it('the default stays fast in a cache that was once large', () => {
    const cache = new Cache<number, number>({ maxWeight: 400_000, weigh: () => 1 });
    for (let i = 0; i < 400_000; i += 1) cache.set(i, i);
    cache.clear();
    const start = process.cpuUsage();
    for (let i = 0; i < 300_000; i += 1) if (cache.get(i % 2) === undefined) cache.set(i % 2, i);
    // About 300 ms. Aging the oversized tables at the normal rate would take 4,300 ms.
    expect(process.cpuUsage(start).user / 1_000).toBeLessThan(2_000);
  });

  it.each(POLICY_NAMES)('%s survives deletions, weights and one entry', (policy) => {
    const draw = draws(7);
    for (const bound of [{ maxEntries: 1 }, { maxEntries: 40 }, { maxWeight: 90, weigh }]) {
      const cache = new Cache<number, number>({ ...bound, policy, random: draw });
      const known = new Map<number, number>();
      for (let i = 0; i < 20_000; i += 1) {
        const key = Math.floor(90 * draw() ** 2);
        const action = draw();
        if (action < 0.4) {
          known.set(key, i);
          cache.set(key, i);
        } else if (action < 0.5) {
          known.delete(key);
          cache.delete(key);
        } else {
          const value = cache.get(key);
          if (value !== undefined && value !== known.get(key)) throw new Error(`${key}: ${value}`);
        }
      }
      const { entries, weight } = cache.status();
      expect(entries).toBe([...cache].length);
      expect(entries).toBeGreaterThan(0);
      const weights = [...cache].map(([key]) => Math.max(1, key % 7));
      expect(weight).toBe('weigh' in bound ? sum(weights) : 0);
      expect(weight).toBeLessThanOrEqual(90);
    }
  });
});

const weigh = (_value: number, key: number): number => key % 7;
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
