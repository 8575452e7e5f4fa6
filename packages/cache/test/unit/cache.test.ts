import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { POLICY_NAMES } from '../../src/eviction/create.ts';
import { Cache } from '../../src/index.ts';
import { Tags } from '../../src/tags.ts';
import { busyClock, create } from './small-cache.ts';

describe('an entry', () => {
  it('is served until it expires, for any TTL', () => {
    const { cache, clock } = create({ ttlMs: 100 });
    cache.set('a', 1);
    cache.set('month', 2, { ttlMs: 30 * 24 * 3_600_000 });
    expect(cache.remainingMs('a')).toBe(100);
    clock.advance(99);
    expect(cache.get('a')).toBe(1);
    clock.advance(1);
    expect([cache.get('a'), cache.has('a'), cache.peek('a'), cache.remainingMs('a')]).toEqual([
      undefined,
      false,
      undefined,
      0,
    ]);
    expect(cache.get('month')).toBe(2);
    clock.advance(30 * 24 * 3_600_000);
    expect(cache.get('month')).toBeUndefined();
  });

  it('expires for every accessor even while the event loop is blocked', async () => {
    const load = (): string => 'new';
    const finds: readonly ((cache: Cache<string, string>) => unknown)[] = [
      (cache) => cache.get('a'),
      (cache) => cache.has('a'),
      (cache) => cache.peek('a'),
      (cache) => cache.remainingMs('a'),
      (cache) => [...cache].length,
      async (cache) => (await cache.fetch('a', load)) === 'old',
    ];
    for (const find of finds) {
      const clock = busyClock();
      const cache = new Cache<string, string>({ maxEntries: 9, ttlMs: 10, clock });
      cache.set('a', 'old');
      clock.nowMs = 10;
      let reads = 0;
      while (reads < 5_000 && (await find(cache))) reads += 1;
      expect(reads, `${find}`).toBeLessThan(5_000);
    }
  });

  it('gets its full TTL, however long its value took to compute', async () => {
    const clock = busyClock();
    const cache = new Cache<string, string>({ maxEntries: 9, ttlMs: 10, clock });
    const make = (): string => {
      clock.nowMs += 100;
      return 'slow';
    };
    cache.set('other', 'value');
    await cache.fetch('a', make);
    clock.fire();
    expect(cache.remainingMs('a')).toBe(10);
    for (const look of ['get', 'has', 'peek', 'remainingMs'] as const) {
      cache.set('other', 'value');
      if (!cache[look]('b')) cache.set('b', make());
      clock.fire();
      expect(cache.remainingMs('b'), look).toBe(10);
      cache.delete('b');
    }
    const timeless = new Cache<string, string>({ maxEntries: 9, clock });
    timeless.set('other', 'value', { ttlMs: 10 });
    timeless.set('own', make(), { ttlMs: 10 });
    clock.fire();
    expect(timeless.remainingMs('own')).toBe(10);
  });

  it('restarts a sliding TTL on get', () => {
    const { cache, clock } = create({ ttlMs: 100, sliding: true });
    cache.set('a', 1);
    cache.set('b', 1, { ttlMs: 30 });
    for (let i = 0; i < 10; i += 1) {
      clock.advance(25);
      expect([cache.get('a'), cache.get('b')]).toEqual([1, 1]);
    }
    clock.advance(30);
    expect([cache.get('a'), cache.get('b')]).toEqual([1, undefined]);
  });

  it('restarts a sliding TTL on fetch', async () => {
    const { cache, clock } = create({ ttlMs: 100, sliding: true });
    cache.set('a', 'first');
    for (let i = 0; i < 10; i += 1) {
      clock.advance(60);
      expect(await cache.fetch('a', () => 'loaded')).toBe('first');
    }
    clock.advance(100);
    expect(await cache.fetch('a', () => 'loaded')).toBe('loaded');
  });

  it('without a TTL outlives entries that have one', () => {
    const { cache, clock } = create({ sliding: true });
    cache.set('a', 1);
    cache.set('b', 1, { ttlMs: 10 });
    for (let i = 0; i < 3; i += 1) {
      clock.advance(9);
      expect([cache.get('a'), cache.get('b')]).toEqual([1, 1]);
    }
    cache.expire('a');
    clock.advance(10);
    expect([cache.get('a'), cache.get('b')]).toEqual([undefined, undefined]);
  });

  it('is reclaimed soon after expiry without being read', () => {
    const { cache, clock } = create({ maxEntries: 1_000, ttlMs: 100 });
    for (let i = 0; i < 500; i += 1) cache.set(`old ${i}`, i);
    clock.advance(100);
    for (let i = 0; i < 300; i += 1) cache.set('new', i);
    expect(cache.size).toBe(1);
  });

  it('leaves no timer behind', () => {
    const { cache, clock } = create({ ttlMs: 1_000 });
    cache.set('a', 1);
    clock.advance(1);
    expect(clock.pendingTimers).toBe(0);
  });

  it('is deleted with its tag', () => {
    const { cache } = create({ staleIfErrorMs: 1_000 });
    cache.set('a', 1, { tags: ['x', 'y'] });
    cache.set('b', 2, { tags: ['y'] });
    cache.set('c', 3);
    cache.set('a', 1, { tags: ['y'] });
    cache.set('c', 3, { tags: ['z'] });
    cache.set('c', 3);
    expect([cache.deleteTag('x'), cache.deleteTag('z')]).toEqual([0, 0]);
    expect(cache.deleteTag('y')).toBe(2);
    expect([...cache]).toEqual([['c', 3]]);
  });

  it('survives the rejected deletion of a non-string tag', () => {
    const { cache } = create();
    cache.set('a', 1, { tags: ['7'] });
    expect(() => cache.deleteTag(7 as never)).toThrow('the tag must be a string, got 7');
    expect(() => cache.expireTag(7 as never)).toThrow('the tag must be a string, got 7');
  });

  it('keeps its tags if the caller mutates the list', async () => {
    const { cache } = create();
    const [set, loaded] = [['mine'], ['mine']];
    cache.set('a', 1, { tags: set });
    const loading = cache.fetch('b', async () => 2, { tags: loaded });
    set[0] = loaded[0] = 'other';
    await loading;
    cache.set('c', 3);
    expect([cache.deleteTag('other'), cache.deleteTag('mine')]).toEqual([0, 2]);
    cache.set('p', 'of p');
    cache.set('q', 'of q');
    expect([cache.deleteTag('mine'), cache.get('p'), cache.get('q')]).toEqual([0, 'of p', 'of q']);
  });

  it('respects maxWeight, and set reports a value that does not fit', () => {
    const { cache } = create({ maxWeight: 10, weigh: (value) => value as number });
    expect([cache.set('a', 6), cache.set('b', 4), cache.set('c', 11)]).toEqual([true, true, false]);
    cache.set('d', 5);
    expect(cache.status().weight).toBeLessThanOrEqual(10);
    cache.clear();
    cache.set('a', 6);
    cache.set('a', 2);
    expect(cache.status().weight).toBe(2);
    expect(() => cache.set('e', Number.NaN)).toThrow('finite number of at least 0, got NaN');
    expect(() => cache.set('e', -1)).toThrow(RangeError);
  });

  it.each(POLICY_NAMES)('is stored under %s whenever it fits, also if it grows', async (policy) => {
    const writes = fc.array(fc.tuple(fc.nat(30), fc.nat(100)), { minLength: 100, maxLength: 300 });
    const isStored = fc.property(writes, (all) => {
      const cache = new Cache<number, number>({ maxWeight: 10, weigh: (n) => n / 10, policy });
      return all.every(
        ([key, value]) =>
          cache.set(key, value) && cache.get(key) === value && cache.status().weight <= 10,
      );
    });
    await fc.assert(isStored, { numRuns: 20 });
  });

  it('is removed if its new value cannot be weighed', async () => {
    const weigh = (value: unknown): number => (value as string).length;
    const { cache } = create({ maxWeight: 10, weigh });
    for (const wrong of [{ name: 'new' }, null]) {
      cache.set('a', 'old');
      expect(() => cache.set('a', wrong)).toThrow();
      expect([cache.get('a'), cache.status().weight]).toEqual([undefined, 0]);
    }
  });

  it('is reported to onRemove with the cause', () => {
    const told: unknown[] = [];
    const { cache, clock } = create({
      maxEntries: 2,
      policy: 'lru',
      onRemove: (value, key, cause) => told.push([key, value, cause]),
    });
    cache.set('a', 1);
    cache.set('a', 2);
    cache.set('b', 1, { ttlMs: 5 });
    cache.set('c', 1);
    clock.advance(5);
    cache.get('b');
    cache.delete('c');
    expect(told).toEqual([
      ['a', 1, 'replaced'],
      ['a', 2, 'evicted'],
      ['b', 1, 'expired'],
      ['c', 1, 'deleted'],
    ]);
    const once = { replaced: 1, evicted: 1, expired: 1, deleted: 1 };
    expect(cache.status()).toMatchObject({ entries: 0, removals: once });
  });

  it('is stored or removed even if onRemove throws, and the error surfaces', async () => {
    const before = process.listeners('unhandledRejection');
    process.removeAllListeners('unhandledRejection');
    const thrown: unknown[] = [];
    process.on('unhandledRejection', (error) => thrown.push(error));
    const onRemove = (_: unknown, key: string): never => {
      throw key;
    };
    const { cache } = create({ onRemove });
    for (const key of ['a', 'a', 'b']) expect(cache.set(key, {})).toBe(true);
    expect(cache.delete('a')).toBe(true);
    cache.clear();
    await setImmediate();
    process.removeAllListeners('unhandledRejection');
    for (const listener of before) process.on('unhandledRejection', listener);
    expect([cache.size, thrown]).toEqual([0, ['a', 'a', 'b']]);
  });

  it('ages while the host is suspended, and gains nothing if the wall clock is set back', () => {
    const { cache, clock } = create({ ttlMs: 10_100 });
    cache.set('a', 1);
    clock.advance(50);
    for (const [stepMs, remainingMs] of [
      [10_000, 49],
      [-5_000, 48],
    ] as const) {
      clock.setWall(clock.now() + stepMs);
      clock.advance(1);
      expect([cache.get('a'), cache.remainingMs('a')]).toEqual([1, remainingMs]);
    }
    clock.advance(48);
    expect(cache.has('a')).toBe(false);
  });

  it('is found by keys of every type', async () => {
    const keys = ['1', 1, 1n, true, null, undefined, Number.NaN, 0.5, Symbol('s'), {}, [], () => 1];
    for (const policy of ['adaptive', 'arc'] as const) {
      const cache = new Cache<unknown, number>({ maxEntries: keys.length, policy });
      for (const [index, key] of keys.entries()) cache.set(key, index);
      expect(keys.map((key) => cache.get(key))).toEqual(keys.map((_, index) => index));
      for (let i = 0; i < 100; i += 1) cache.set(`other ${i}`, i);
      expect(await cache.fetch(keys[9], () => -1)).toBeGreaterThanOrEqual(-1);
      cache.delete(undefined);
      await expect(cache.fetch(undefined, () => 1)).rejects.toThrow('the key must be');
    }
  });

  it('leaves nothing in the tag index after removal', () => {
    const { cache, clock } = create({ maxEntries: 5, ttlMs: 100, policy: 'lru' });
    for (let i = 0; i < 100; i += 1) cache.set(`${i}`, i, { tags: [`user ${i}`, 'all'] });
    expect([cache.deleteTag('user 1'), cache.deleteTag('user 99')]).toEqual([0, 1]);
    clock.advance(100);
    cache.set('new', 1);
    expect([cache.size, cache.deleteTag('all')]).toEqual([1, 0]);
    const tags = new Tags();
    for (let slot = 0; slot < 9; slot += 1) tags.set(slot, ['all', `user ${slot}`]);
    for (let slot = 0; slot < 9; slot += 1) tags.delete(slot);
    expect([tags.size, tags.known]).toEqual([0, 0]);
  });

  it('counts as replaced on overwrite, with or without a listener', () => {
    for (const listening of [{}, { onRemove: () => {} }]) {
      const { cache } = create(listening);
      for (const value of [1, 2, 2, 3]) cache.set('a', value);
      expect(cache.status().removals.replaced).toBe(2);
    }
  });

  it('needs a bounded cache', () => {
    expect(() => new Cache({})).toThrow('Cache must have a bound');
    expect(() => new Cache({ maxWeight: 3 })).toThrow('must be passed together');
  });
});
