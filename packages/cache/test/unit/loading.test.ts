import { getEventListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { CacheError, type Loader } from '../../src/index.ts';
import { byHand, settled } from './by-hand.ts';
import { create } from './small-cache.ts';

describe('loading', () => {
  it('runs once for concurrent callers', async () => {
    const { cache } = create();
    const { work: load, answer, calls } = byHand<number>();
    const all = Promise.all(Array.from({ length: 10_000 }, () => cache.fetch('a', load)));
    answer(7);
    expect(new Set(await all)).toEqual(new Set([7]));
    expect([calls(), cache.get('a')]).toEqual([1, 7]);
  });

  it("adds one listener to a signal shared by fifty fetches, avoiding Node's leak warning", async () => {
    const { cache } = create();
    const { signal } = new AbortController();
    const { work: load, answer } = byHand<unknown>();
    const keys = Array.from({ length: 50 }, (_, i) => `${i}`);
    const all = Promise.all(keys.map((key) => cache.fetch(key, load, { signal })));
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    for (const key of keys) answer(key);
    expect(await all).toEqual(keys);
    expect(getEventListeners(signal, 'abort')).toHaveLength(0);
  });

  it('aborts nothing once it has ended', async () => {
    const { cache } = create();
    const signals: AbortSignal[] = [];
    const load: Loader<string, unknown> = (key, { signal }) => {
      signals.push(signal);
      if (key === 'bad') throw new Error('away');
    };
    const caller = new AbortController();
    await cache.fetch('good', load, { signal: caller.signal });
    await expect(cache.fetch('bad', load)).rejects.toThrow('away');
    caller.abort();
    cache.clear();
    expect(signals.map(({ aborted }) => aborted)).toEqual([false, false]);
  });

  it('that began before the key was deleted or set never writes', async () => {
    const { cache } = create();
    for (const change of [() => cache.delete('a'), () => cache.set('a', 'new')]) {
      const first = byHand<string>();
      const asked = cache.fetch('a', first.work);
      change();
      const now = cache.get('a');
      const second = now === undefined ? cache.fetch('a', () => 'fresh') : now;
      first.answer('old');
      expect(await asked).toBe('old');
      expect(await second).not.toBe('old');
      expect(cache.get('a')).not.toBe('old');
      cache.delete('a');
    }
  });

  it('does not extend the stale period when the key is expired again', async () => {
    const { cache, clock } = create({ ttlMs: 10, staleIfErrorMs: 100 });
    const away = (): never => {
      throw new Error('away');
    };
    cache.set('a', 'old', { tags: ['team'] });
    clock.advance(100);
    cache.expireTag('team');
    cache.expire('a');
    clock.advance(9);
    expect(await cache.fetch('a', away)).toBe('old');
    clock.advance(1);
    await expect(cache.fetch('a', away)).rejects.toThrow('away');
  });

  it('in the background never writes if the key was deleted meanwhile', async () => {
    const { cache, clock } = create({ ttlMs: 10, staleWhileRevalidateMs: 100 });
    const { work: load, answer } = byHand<string>();
    cache.set('a', 'old');
    clock.advance(10);
    expect(await cache.fetch('a', load)).toBe('old');
    cache.delete('a');
    answer('as it was before');
    await settled();
    expect([cache.get('a'), await cache.fetch('a', () => 'now')]).toEqual([undefined, 'now']);
  });

  it('returns no stale value after deleteTag, unlike after expireTag', async () => {
    const { cache } = create({ staleIfErrorMs: 1_000, staleWhileRevalidateMs: 1_000 });
    const away = (): never => {
      throw new Error('away');
    };
    cache.set('a', 1, { tags: ['t'] });
    cache.expireTag('t');
    expect([cache.get('a'), await cache.fetch('a', away)]).toEqual([undefined, 1]);
    cache.deleteTag('t');
    await expect(cache.fetch('a', away)).rejects.toThrow('away');
  });

  it('that began before its tag was deleted never writes', async () => {
    const { cache } = create();
    const { work: load, answer } = byHand<number>();
    const asked = cache.fetch('a', load, { tags: ['t'] });
    cache.deleteTag('t');
    answer(1);
    await asked;
    expect(cache.has('a')).toBe(false);
  });

  it('that began before its tag was deleted is not returned to later callers', async () => {
    for (const change of ['deleteTag', 'expireTag'] as const) {
      const { cache } = create();
      const { work: old, answer } = byHand<string>();
      const before = cache.fetch('a', old, { tags: ['t'] });
      const other = cache.fetch('b', old);
      cache[change]('t');
      const after = [
        cache.fetch('a', () => 'new', { tags: ['t'] }),
        cache.fetchMany(['a', 'b', 'c'], async (keys) => new Map(keys.map((key) => [key, 'new']))),
      ];
      answer('old');
      answer('as ever');
      expect(await Promise.all([before, other])).toEqual(['old', 'as ever']);
      expect(await after[0]).toBe('new');
      expect(Object.fromEntries((await after[1]) as Map<string, unknown>)).toEqual({
        a: 'new',
        b: 'as ever',
        c: 'new',
      });
      expect([cache.get('a'), cache.get('b'), cache.status().loads]).toEqual(['new', 'as ever', 4]);
    }
  });

  it('of a key deleted by tag never writes, even if it does not name the tag', async () => {
    for (const change of ['deleteTag', 'expireTag'] as const) {
      const { cache, clock } = create({ ttlMs: 10, staleWhileRevalidateMs: 100 });
      const { work: load, answer } = byHand<string>();
      cache.set('a', 'old', { tags: ['t'] });
      clock.advance(10);
      expect(await cache.fetch('a', load)).toBe('old');
      cache[change]('t');
      answer('as it was before');
      await settled();
      expect(cache.get('a')).toBeUndefined();
    }
  });

  it('continues while a caller waits, and aborts when the last one cancels', async () => {
    const { cache } = create();
    let seen: AbortSignal | undefined;
    const load = (_: string, { signal }: { signal: AbortSignal }): Promise<never> => {
      seen = signal;
      return new Promise(() => {});
    };
    const [one, two] = [new AbortController(), new AbortController()];
    const first = cache.fetch('a', load, { signal: one.signal });
    const second = cache.fetch('a', load, { signal: two.signal });
    one.abort(new Error('one leaves'));
    await expect(first).rejects.toThrow('one leaves');
    expect(seen?.aborted).toBe(false);
    two.abort(new Error('two leaves'));
    await expect(second).rejects.toThrow('two leaves');
    expect(seen?.aborted).toBe(true);
    expect(await cache.fetch('a', () => 'again')).toBe('again');
  });

  it('that times out rejects with a code and releases the key', async () => {
    const { cache, clock } = create({ loadTimeoutMs: 50 });
    const asked = cache.fetch('a', () => new Promise(() => {}));
    asked.catch(() => {});
    await clock.run(50);
    await expect(asked).rejects.toMatchObject({ code: 'CACHE_LOAD_TIMEOUT' });
    expect(await cache.fetch('a', () => 1)).toBe(1);
  });

  it('that waits for itself, directly or indirectly, is rejected', async () => {
    const { cache } = create();
    const self = cache.fetch('a', () => cache.fetch('a', () => 1));
    await expect(self).rejects.toMatchObject({ code: 'CACHE_REENTRANT' });
    const circle = cache.fetch('b', async () => {
      await undefined;
      return cache.fetch('c', async () => {
        await undefined;
        return cache.fetch('b', () => 1);
      });
    });
    await expect(circle).rejects.toBeInstanceOf(CacheError);
    expect(await cache.fetch('d', () => cache.fetch('e', () => 5))).toBe(5);
    const mutual: Loader<string, unknown> = async (key) => {
      return `${key} and ${await cache.fetch(key === 'f' ? 'g' : 'f', mutual)}`;
    };
    await expect(cache.fetch('f', mutual)).rejects.toMatchObject({ code: 'CACHE_REENTRANT' });
    expect([cache.has('f'), cache.has('g')]).toEqual([false, false]);
  });

  it('does not cache a failure, and serves the stale value while allowed', async () => {
    const { cache, clock } = create({ ttlMs: 10, staleIfErrorMs: 100 });
    const fail = (): never => {
      throw new Error('away');
    };
    await expect(cache.fetch('a', fail)).rejects.toThrow('away');
    cache.set('a', 1);
    clock.advance(10);
    expect(cache.get('a')).toBeUndefined();
    expect(await cache.fetch('a', fail)).toBe(1);
    clock.advance(100);
    await expect(cache.fetch('a', fail)).rejects.toThrow('away');
    cache.set('a', 2);
    cache.expire('a');
    expect(await cache.fetch('a', fail)).toBe(2);
    cache.delete('a');
    await expect(cache.fetch('a', fail)).rejects.toThrow('away');
  });

  it('revalidates in the background while the stale value is served', async () => {
    const { cache, clock } = create({ ttlMs: 10, staleWhileRevalidateMs: 100 });
    const { work: load, answer, fail, calls } = byHand<number>();
    cache.set('a', 1);
    clock.advance(50);
    expect([await cache.fetch('a', load), await cache.fetch('a', load), calls()]).toEqual([
      1, 1, 1,
    ]);
    fail(new Error('background failure'));
    await settled();
    expect([await cache.fetch('a', load), calls()]).toEqual([1, 2]);
    answer(2);
    await settled();
    expect([await cache.fetch('a', load), calls(), cache.status().failedLoads]).toEqual([2, 2, 1]);
  });

  it('of a key that is evicted meanwhile is not lost', async () => {
    const { cache } = create({ maxEntries: 1 });
    const { work: load, answer } = byHand<number>();
    const asked = cache.fetch('a', load);
    cache.set('b', 1);
    cache.set('c', 1);
    answer(3);
    expect([await asked, cache.get('a')]).toEqual([3, 3]);
  });

  it('caches a missing value for missingTtlMs', async () => {
    const { cache, clock } = create({ missingTtlMs: 10 });
    let calls = 0;
    const load = (): undefined => void (calls += 1);
    for (let i = 0; i < 3; i += 1) expect(await cache.fetch('a', load)).toBeUndefined();
    expect(calls).toBe(1);
    clock.advance(10);
    await cache.fetch('a', load);
    expect(calls).toBe(2);
  });

  it('of many keys is one call for the missing ones', async () => {
    const { cache } = create();
    cache.set('a', 'A');
    const asked: (readonly string[])[] = [];
    const load = async (keys: readonly string[]): Promise<Map<string, unknown>> => {
      asked.push(keys);
      return new Map(keys.filter((key) => key !== 'none').map((key) => [key, key.toUpperCase()]));
    };
    const [both, other] = await Promise.all([
      cache.fetchMany(['a', 'b', 'c', 'b', 'none'], load),
      cache.fetch('c', () => 'never called'),
    ]);
    expect(both).toEqual(new Map(Object.entries({ a: 'A', b: 'B', c: 'C' })));
    expect([other, asked]).toEqual(['C', [['b', 'c', 'none']]]);
  });

  it('of many keys detects a mix of numeric and string ids', async () => {
    const { cache } = create();
    const load = async () => new Map([[1, 'one']]);
    const asked = cache.fetchMany(['1', '2'], load as never);
    await expect(asked).rejects.toThrow('called with the string 1, but returned the number 1');
    expect(await cache.fetchMany(['x', ''], load as never)).toEqual(new Map());
  });

  it('of many keys rejects a string, which would be iterated by character', async () => {
    const { cache } = create();
    const asked = cache.fetchMany('user:7' as never, async () => new Map());
    await expect(asked).rejects.toThrow('such as an array');
  });

  it('rejects a key that was not awaited', async () => {
    const { cache } = create();
    const asked = cache.fetch(Promise.resolve('a') as never, () => 1);
    await expect(asked).rejects.toThrow('got a promise: await it');
    expect(cache.size).toBe(0);
  });

  it('refreshes ahead only in the second half of the TTL', async () => {
    const { cache, clock } = create({ ttlMs: 1_000, refreshAheadMs: 500 });
    let calls = 0;
    const load: Loader<string, unknown> = (_, { keep }) => {
      keep({ ttlMs: 100 });
      return (calls += 1);
    };
    for (let ms = 0; ms < 50; ms += 1) {
      expect(await cache.fetch('token', load)).toBe(1);
      clock.advance(1);
    }
    clock.advance(1);
    await cache.fetch('token', load);
    expect(calls).toBe(2);
  });

  it('starts before expiry with refreshAheadMs', async () => {
    const { cache, clock } = create({ ttlMs: 100, refreshAheadMs: 20 });
    const { work: load, answer, calls } = byHand<number>();
    cache.set('a', 1);
    clock.advance(80);
    expect([await cache.fetch('a', load), calls()]).toEqual([1, 0]);
    clock.advance(1);
    expect([await cache.fetch('a', load), await cache.fetch('a', load), calls()]).toEqual([
      1, 1, 1,
    ]);
    answer(2);
    await settled();
    expect([cache.get('a'), cache.remainingMs('a')]).toEqual([2, 100]);
  });

  it('can set the TTL and tags of its result', async () => {
    const { cache, clock } = create({ ttlMs: 100 });
    const load: Loader<string, unknown> = (key, { keep, previous }) => {
      keep({ ttlMs: 500 });
      keep({ tags: ['all'] });
      return `${key} after ${previous}`;
    };
    await cache.fetch('a', load);
    clock.advance(499);
    expect(cache.get('a')).toBe('a after undefined');
    expect([cache.expireTag('all'), await cache.fetch('a', load)]).toEqual([
      1,
      'a after a after undefined',
    ]);
    expect([cache.deleteTag('all'), cache.get('a')]).toEqual([1, undefined]);
  });

  it('merges the options of all callers, including late ones', async () => {
    const { cache, clock } = create({ ttlMs: 100 });
    const { work: load, answer } = byHand<number>();
    const asked = [
      cache.fetch('a', load, { tags: ['one'] }),
      cache.fetch('a', load, { tags: ['two'], ttlMs: 50 }),
      cache.fetch('a', load),
    ];
    answer(1);
    await Promise.all(asked);
    expect(cache.remainingMs('a')).toBe(50);
    await cache.fetch('a', load, { tags: ['three'] });
    for (const tag of ['one', 'two', 'three']) {
      expect([cache.deleteTag(tag), cache.get('a')]).toEqual([1, undefined]);
      cache.set('a', 1, { tags: ['one', 'two', 'three'] });
    }
    clock.advance(100);
  });

  it('that hangs in the background blocks neither process exit nor later callers', async () => {
    const options = { ttlMs: 10, staleWhileRevalidateMs: 10, loadTimeoutMs: 100 };
    const { cache, clock } = create(options);
    let seen: AbortSignal | undefined;
    const hang: Loader<string, unknown> = (_, { signal }) => {
      seen = signal;
      return new Promise(() => {});
    };
    for (const waitedMs of [99, 100]) {
      cache.set('a', 'old');
      clock.advance(10);
      expect(await cache.fetch('a', hang)).toBe('old');
      await clock.run(1);
      expect(clock.pendingTimers).toBe(0);
      clock.advance(waitedMs - 1);
      const asked = cache.fetch('a', () => 'new');
      if (waitedMs < 100) await clock.run(1);
      expect([await asked, seen?.aborted]).toEqual(['new', true]);
    }
  });

  it('reports its latency', async () => {
    const { cache, clock } = create();
    for (let i = 1; i <= 100; i += 1) {
      const loaded = cache.fetch(
        `${i}`,
        () => new Promise((done) => clock.setTimer(i, () => done(i))),
      );
      await clock.run(i);
      await loaded;
    }
    const { p50LoadMs, p99LoadMs, loads } = cache.status();
    expect(loads).toBe(100);
    expect([p50LoadMs / 50, p99LoadMs / 99].every((x) => x >= 0.99 && x < 1.2)).toBe(true);
  });

  it('refreshes early with a probability that rises towards expiry', async () => {
    const { cache, clock } = create({ ttlMs: 1_000, earlyRefresh: 1, random: () => 0.5 });
    const slow = async (): Promise<number> => {
      await new Promise<void>((resolve) => clock.setTimer(100, resolve));
      return 1;
    };
    const first = cache.fetch('a', slow);
    await clock.run(100);
    await first;
    await clock.run(900);
    await cache.fetch('a', slow);
    expect(cache.status().loading).toBe(0);
    await clock.run(50);
    expect(await cache.fetch('a', slow)).toBe(1);
    expect(cache.status().loading).toBe(1);
  });
});
