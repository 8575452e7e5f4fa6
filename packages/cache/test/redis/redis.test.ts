/** Tests against a real server that is paused, killed and restarted. */
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { RedisTier, type RedisTierOptions, TieredCache } from '../../src/redis.ts';
import { hasRedis, RedisServer } from './redis-server.ts';

const never = (): never => {
  throw new Error('this was not to be loaded');
};

const NOTHING = [undefined, undefined];

/** Longer than any test. Tests of a timeout use a manual clock. */
const LONG_MS = 600_000;

vi.setConfig({ testTimeout: 60_000 });

const until = (check: () => unknown): Promise<unknown> => vi.waitFor(check, 30_000);

describe.skipIf(!hasRedis)('a cache in memory over Redis', () => {
  let server: RedisServer;
  let prefix = 0;
  const caches: TieredCache<unknown>[] = [];

  /** Opens one process's cache. All caches of a test share a key prefix. */
  function open<V>(options: Partial<RedisTierOptions> = {}): TieredCache<V> {
    const patient = { timeoutMs: LONG_MS, maxStaleMs: LONG_MS, claimMs: LONG_MS, ...options };
    const tier = new RedisTier({ redis: server.client(), prefix: `${prefix}`, ...patient });
    const limits = { maxEntries: 100, ttlMs: LONG_MS, loadTimeoutMs: LONG_MS };
    const cache = new TieredCache<V>({
      ...limits,
      tier,
      ...(options.clock && { clock: options.clock }),
    });
    caches.push(cache as TieredCache<unknown>);
    return cache;
  }

  beforeAll(async () => {
    server = await RedisServer.start();
  });
  afterEach(() => {
    for (const cache of caches.splice(0)) cache.close();
    prefix += 1;
  });
  afterAll(() => server.close());

  it('loads a value once for all processes, then serves it from memory', async () => {
    const [one, other] = [open<string>(), open<string>()];
    let loads = 0;
    const load = async (): Promise<string> => {
      loads += 1;
      await new Promise((resolve) => setTimeout(resolve, 20));
      return 'value';
    };
    const callers = Array.from({ length: 100 }, (_, i) => (i % 2 ? one : other).fetch('key', load));
    expect(new Set(await Promise.all(callers))).toEqual(new Set(['value']));
    expect(loads).toBe(1);
    await Promise.all([one.fetch('key', never), other.fetch('key', never)]);
    expect([one.get('key'), other.get('key')]).toEqual(['value', 'value']);
  });

  it('receives the invalidation from another process', async () => {
    const [one, other] = [open<string>(), open<string>()];
    await one.fetch('key', () => 'old');
    await other.fetch('key', never);
    expect(other.get('key')).toBe('old');
    await one.delete('key');
    expect(one.get('key')).toBeUndefined();
    await until(() => expect(other.get('key')).toBeUndefined());
    expect(await other.fetch('key', () => 'new')).toBe('new');
  });

  it('clears all processes on clear() and on a server flush', async () => {
    const [one, other] = [open<string>(), open<string>()];
    await one.fetch('key', () => 'old');
    await other.fetch('key', never);
    await one.clear();
    await until(() => expect(other.get('key')).toBeUndefined());
    expect(await one.fetch('key', () => 'new')).toBe('new');
    await until(async () => expect(await other.fetch('key', () => 'odd')).toBe('new'));
    await server.client().flushall();
    await until(() => expect([one.get('key'), other.get('key')]).toEqual(NOTHING));
  });

  // ben-manes/caffeine#193
  it('stores nothing that was loaded before a deletion', async () => {
    const [one, other] = [open<string>(), open<string>()];
    let finish: (value: string) => void = () => {};
    const began = new Promise<void>((resolve) => {
      void one.fetch('key', () => {
        resolve();
        return new Promise((done) => {
          finish = done;
        });
      });
    });
    await began;
    await other.delete('key');
    finish('old');
    expect(await other.fetch('key', () => 'new')).toBe('new');
    expect(await one.fetch('key', () => 'odd')).toBe('new');
  });

  it('does not let a caller join a load from before a remote deletion', async () => {
    const clock = new ManualClock();
    const [one, other] = [open<string>({ clock, claimMs: LONG_MS / 2 }), open<string>()];
    let loads = 0;
    const finish: ((value: string) => void)[] = [];
    const load = (): Promise<string> => {
      loads += 1;
      return new Promise((done) => finish.push(done));
    };
    const before = one.fetch('key', load);
    await until(() => expect(loads).toBe(1));
    // The next heartbeat renews the claim.
    const client = server.client();
    await client.config('RESETSTAT');
    clock.advance(LONG_MS / 4);
    await until(async () => expect(await client.info('commandstats')).toContain('cmdstat_pexpire'));
    await other.delete('key');
    await until(() => {
      void one.fetch('key', load);
      expect(loads).toBe(2);
    });
    finish[0]!('old');
    finish[1]!('new');
    expect(await before).toBe('old');
    expect(await one.fetch('key', never)).toBe('new');
  });

  // jaredwray/cacheable#1208, PostHog/posthog#91613
  it('keeps serving and reports an outage, then discards older values', async () => {
    const [one, other] = [open<number>(), open<number>()];
    await one.fetch('held', () => 1);
    await other.fetch('held', never);
    await server.kill();
    await until(() => expect(one.status().problem).toBeInstanceOf(Error));
    expect(await one.fetch('held', () => 2)).toBe(1);
    expect(await one.fetch('key', () => 3)).toBe(3);
    await expect(one.delete('held')).rejects.toMatchObject({ code: 'CACHE_TIER_AWAY' });
    await server.run();
    await until(() => {
      for (const { problem } of [one.status(), other.status()]) expect(problem).toBeUndefined();
    });
    expect([one.get('held'), other.get('held')]).toEqual(NOTHING);
    expect(one.get('key')).toBeUndefined();
  });

  it('responds while the server hangs, and serves from memory for a bounded time', async () => {
    const clock = new ManualClock();
    const cache = open<number>({ clock, timeoutMs: 2_000, maxStaleMs: 4_000 });
    await cache.fetch('held', () => 1);
    await server.freeze();
    try {
      const fetched = cache.fetch('key', () => 2);
      clock.advance(3_000);
      expect(await fetched).toBe(2);
      expect(cache.get('held')).toBe(1);
      clock.advance(1_001);
      expect(cache.get('held')).toBeUndefined();
    } finally {
      server.thaw();
    }
  });

  it('serves nothing that was deleted when the server restarts with an older snapshot', async () => {
    const cache = open<string>();
    await cache.fetch('key', () => 'old');
    await server.client().save();
    await cache.delete('key');
    await server.kill();
    await until(() => expect(cache.status().problem).toBeDefined());
    await server.run();
    const names = await server.client().keys(`${prefix}:*:key`);
    expect(names).toHaveLength(1);
    await until(() => expect(cache.status().problem).toBeUndefined());
    expect(await cache.fetch('key', () => 'new')).toBe('new');
  });

  it('replays a deletion that did not reach the server', async () => {
    const clock = new ManualClock();
    const [one, other] = [open<string>({ clock, timeoutMs: 20_000 }), open<string>()];
    await one.fetch('key', () => 'old');
    await server.freeze();
    try {
      const deleted = one.delete('key');
      clock.advance(30_000);
      await expect(deleted).rejects.toMatchObject({ code: 'CACHE_TIER_AWAY' });
    } finally {
      server.thaw();
    }
    await until(() => {
      clock.advance(100);
      expect(one.status().problem).toBeUndefined();
    });
    expect(await other.fetch('key', () => 'new')).toBe('new');
  });

  it('recovers from an outage while a key is deleted in every turn of the event loop', async () => {
    const cache = open<string>();
    await cache.delete('first');
    await server.kill();
    await until(() => expect(cache.status().problem).toBeDefined());
    let [isDeleting, failed] = [true, 0];
    const deleting = (async () => {
      for (let key = 0; isDeleting; key += 1) {
        cache.delete(`${key % 100}`).catch(() => (failed += 1));
        await setImmediate();
      }
    })();
    try {
      await server.run();
      await until(() => expect(cache.status().problem).toBeUndefined());
    } finally {
      isDeleting = false;
      await deleting;
    }
    expect(failed).toBeGreaterThan(0);
  });

  // redis/redis-py#2624
  it('detects a reply that belongs to another request', async () => {
    const cache = open<string>();
    const client = server.client();
    await cache.fetch('mine', () => 'my secret');
    const [name] = await client.keys(`${prefix}:*:mine`);
    await client.copy(name!, name!.replace('mine', 'yours'));
    expect(await cache.fetch('yours', () => 'yours')).toBe('yours');
  });

  // jaredwray/keyv#455, Julien-R44/bentocache#61
  it('gives every entry a TTL, and supports TTLs of months', async () => {
    const month = 30 * 86_400_000;
    const cache = open<string>();
    const client = server.client();
    await cache.fetch('short', () => 'value', { ttlMs: LONG_MS });
    await cache.fetch('long', () => 'value', { ttlMs: month });
    const names = (await client.keys(`${prefix}:*`)).filter((name) => !name.endsWith('generation'));
    const times = await Promise.all(names.map((name) => client.pttl(name)));
    expect(times).toHaveLength(2);
    expect(Math.min(...times)).toBeGreaterThan(0);
    expect(Math.max(...times)).toBeGreaterThan(month - 60_000);
    expect(cache.get('long')).toBe('value');
  });

  // jaredwray/cacheable#137
  it('freezes shared values, and rejects values that JSON would alter', async () => {
    const cache = open<{ name: string }>();
    const row = { name: 'Ada' };
    const first = await cache.fetch('row', () => row);
    row.name = 'Eve';
    expect(() => {
      first.name = 'Eve';
    }).toThrow(TypeError);
    expect(await cache.fetch('row', never)).toEqual({ name: 'Ada' });
    const dated = open<object>().fetch('dated', () => ({ at: new Date(0) }));
    await expect(dated).rejects.toThrow("'at' in the value is a Date");
  });
});
