import { describe, expect, it } from 'vitest';
import { POLICY_NAMES } from '../../src/eviction/create.ts';
import { create } from './small-cache.ts';

describe('iteration', () => {
  it('skips expired entries and counts no access', () => {
    const { cache, clock } = create();
    cache.set('a', 1);
    cache.set('b', 2, { ttlMs: 5 });
    clock.advance(10);
    const seen: unknown[] = [];
    cache.forEach((value, key) => void seen.push(key, value));
    expect([[...cache.keys()], [...cache.values()], seen]).toEqual([['a'], [1], ['a', 1]]);
    expect(cache.status().hits).toBe(0);
  });
});

describe('iteration in eviction order', () => {
  it.each(POLICY_NAMES)('follows the dump with %s', (policy) => {
    const { cache } = create({ policy, maxEntries: 5 });
    for (const key of 'abcadbefa') cache.set(key, 1);
    const dumped = cache.dump().map(([key, { value }]) => [key, value]);
    expect([...cache.entriesInEvictionOrder()]).toEqual(dumped);
  });

  it('visits each key once, although the loop reads, deletes and adds keys', () => {
    const { cache } = create({ policy: 'lru', maxEntries: 5 });
    for (const key of 'abc') cache.set(key, 1);
    const seen = [];
    for (const [key] of cache.entriesInEvictionOrder()) {
      seen.push(key);
      cache.get(key);
      cache.delete('b');
      cache.set('d', 1);
    }
    expect(seen).toEqual(['a', 'c']);
  });
});

describe('a dump', () => {
  it.each(POLICY_NAMES)('restores values, tags and expiry times with %s', (policy) => {
    const { cache } = create({ policy });
    for (const key of ['deleted', 'lasting']) cache.set(key, 1);
    cache.set('tagged', 2, { ttlMs: 100, tags: ['t'] });
    cache.set('brief', 3, { ttlMs: 10 });
    cache.delete('deleted');
    const { cache: next, clock } = create({ policy });
    clock.advance(40);
    next.load(JSON.parse(JSON.stringify(cache.dump())));
    expect(Object.fromEntries(next)).toEqual({ lasting: 1, tagged: 2 });
    expect([next.remainingMs('lasting'), next.remainingMs('tagged')]).toEqual([Infinity, 60]);
    expect(next.deleteTag('t')).toBe(1);
  });

  it('preserves the LRU order and the full sliding TTL', () => {
    const options = { policy: 'lru', sliding: true, ttlMs: 100 } as const;
    const { cache } = create(options);
    for (const key of 'abca') cache.set(key, 1);
    const { cache: next, clock } = create({ ...options, maxEntries: 2 });
    clock.advance(40);
    next.load(cache.dump());
    expect([...next.keys()].sort()).toEqual(['a', 'c']);
    next.get('a');
    expect(next.remainingMs('a')).toBe(100);
  });

  it.each([[['b', 2]], [['b', { value: 2, ttl: 5 }]]])('loads nothing if it has %j', (bad) => {
    const { cache } = create();
    expect(() => cache.load([['a', { value: 1 }], bad as never])).toThrow('entry 1');
    expect(cache.size).toBe(0);
  });
});
