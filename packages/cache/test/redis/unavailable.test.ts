/** Tests of the tiered cache that need no server. */
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it, vi } from 'vitest';
import { instant, Lease } from '../../src/lease.ts';
import { nextCacheHandler } from '../../src/next.ts';
import { CacheError, type Tier, TieredCache } from '../../src/redis.ts';
import { byHand, settled } from '../unit/by-hand.ts';

const away = (): Promise<never> => Promise.reject(new CacheError('CACHE_TIER_AWAY', 'away'));
const tier: Tier = {
  maxStaleMs: 1_000,
  problem: new Error('away'),
  onChange: () => {},
  close: () => {},
  get: away,
  take: away,
  fill: away,
  release: away,
  delete: away,
  clear: away,
};

it('during an outage, a value still gains the tags of its loader and of later callers', async () => {
  const tagged = { ...tier, stamp: away, deleteTag: away };
  const cache = new TieredCache<number>({ maxEntries: 9, tier: tagged, clock: new ManualClock() });
  let loads = 0;
  const fetch = (...tags: string[]) =>
    cache.fetch(
      'a',
      (_, { keep }) => {
        keep({ tags: ['loader'] });
        return ++loads;
      },
      { tags },
    );
  expect([await fetch(), await fetch('caller'), await fetch('caller')]).toEqual([1, 2, 2]);
  for (const tag of ['caller', 'loader']) {
    await expect(cache.deleteTag(tag)).rejects.toThrow('away');
    expect(cache.get('a')).toBeUndefined();
    await fetch();
  }
});

it('during an outage, a caller does not join a load older than maxStaleMs', async () => {
  const clock = new ManualClock();
  const cache = new TieredCache<string>({ maxEntries: 9, tier, clock });
  const { work: load, answer, calls } = byHand<string>();
  const asked = [cache.fetch('a', load)];
  for (const passedMs of [999, 1]) {
    await settled();
    clock.advance(passedMs);
    asked.push(cache.fetch('a', load));
  }
  await settled();
  expect(calls()).toBe(2);
  answer('old');
  answer('new');
  expect(await Promise.all(asked)).toEqual(['old', 'old', 'new']);
  expect(cache.get('a')).toBe('new');
});

describe('with an available store', () => {
  const clock = new ManualClock();
  const lease = new Lease();
  lease.extend(instant(clock), 1_000);

  function over(answers: Partial<Tier>): TieredCache<string> {
    return new TieredCache<string>({ maxEntries: 9, clock, tier: { ...tier, ...answers } });
  }

  it.each(['late', undefined])(
    'a load that ends late with %s does not overwrite a newer value',
    async (late) => {
      let claims = 0;
      let good = '';
      const cache = over({
        get: async () => undefined,
        take: async () => ({ type: 'load', claim: (good = `${(claims += 1)}`), lease }),
        fill: async (_, claim) => claim === good,
        release: async () => {},
        delete: async () => {},
      });
      const { work: load, answer } = byHand<string>();
      const before = cache.fetch('a', load);
      await settled();
      await cache.delete('a');
      expect(await cache.fetch('a', () => 'newer')).toBe('newer');
      answer(late as string);
      expect([await before, cache.get('a')]).toEqual([late, 'newer']);
    },
  );

  it('a value that expires on arrival is returned but not cached', async () => {
    const found = { text: '"value"', remainingMs: 0, lease };
    const read = over({ get: async () => found });
    const taken = over({
      get: async () => undefined,
      take: async () => ({ type: 'value', ...found }),
    });
    for (const cache of [read, taken]) {
      expect(await cache.fetch('a', () => 'loaded')).toBe('value');
      expect(cache.get('a')).toBeUndefined();
    }
  });
});

it.each([
  [{}, 2 * 302 + 4 + 3 + 1_100],
  [{ maxWeight: 1_000 }, 302 + 3 + 100],
])('with %j, the handler of Next.js has values weighed in bytes', async (options, weight) => {
  const cache = new TieredCache<unknown>({
    maxEntries: 9,
    tier: { ...tier },
    clock: new ManualClock(),
    ...options,
  });
  nextCacheHandler(cache);
  for (const length of [1_000, 100]) {
    expect(await cache.fetch(`${length}`, () => 'x'.repeat(length))).toHaveLength(length);
  }
  expect(cache.status().weight).toBe(weight);
});

it('a loss of all keys is reported, until the cache is closed', () => {
  const [onChange, listener] = [vi.fn(), vi.fn()];
  const cache = new TieredCache({ maxEntries: 9, tier: { ...tier, onChange } });
  cache.onReset(listener);
  for (const key of ['a', undefined]) onChange.mock.lastCall![0](key);
  expect(listener).toHaveBeenCalledOnce();
  cache.close();
  expect(listener).toHaveBeenCalledOnce();
});
