/** The handler of Next.js on a Redis that restarts with its data. */
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { nextCacheHandler } from '../../src/next.ts';
import { DURABLE } from '../../src/redis/entry.ts';
import { RedisTier, TieredCache } from '../../src/redis.ts';
import { eventually } from './fixture.ts';
import { hasRedis, RedisServer } from './redis-server.ts';

const FILES: Record<string, string> = {
  '/pages/ds-cache-build-time.txt': '1000',
  '/pages/ds-cache-build-fingerprint.txt': '1000',
  '/../BUILD_ID': 'one',
  '/../prerender-manifest.json': JSON.stringify({ routes: { '/post': {} } }),
  '/app/post.html': 'prerendered',
  '/app/post.meta': JSON.stringify({ headers: { 'x-next-cache-tags': 'posts' } }),
};
const fs = { readFile: async (path: string) => FILES[path] ?? Promise.reject({ code: 'ENOENT' }) };

describe.skipIf(!hasRedis)('on a persistent Redis', { timeout: 60_000 }, () => {
  let server: RedisServer;
  beforeAll(async () => {
    server = await RedisServer.start();
  });
  beforeEach(() => server.client().flushall());
  afterAll(() => server?.close());

  function open(): TieredCache<unknown> {
    const tier = new RedisTier({
      redis: server.client(),
      prefix: 'cache',
      timeoutMs: 20_000,
      maxStaleMs: 20_000,
    });
    const cache = new TieredCache<unknown>({ maxEntries: 100, tier });
    onTestFinished(() => cache.close());
    return cache;
  }
  const handlerOn = (cache: TieredCache<unknown>) => new (nextCacheHandler(cache))({ fs });

  async function stopRedis(): Promise<void> {
    await server.client().save();
    await server.kill();
  }

  it.each<[string, (cache: TieredCache<unknown>) => Promise<unknown>]>([
    ['a revalidation', (cache) => handlerOn(cache).revalidateTag('posts')],
    ['a new rendering', (cache) => handlerOn(cache).set('/post', { html: 'new' })],
    [
      'a server without the page',
      (cache) => new (nextCacheHandler(cache))().revalidateTag('posts'),
    ],
    [
      'a record of 0.9.0',
      (cache) =>
        cache.set('next1:built-tag:posts', 2_000).then(() => handlerOn(cache).get('/post')),
    ],
  ])('a page that %s has outdated does not return after a reboot', async (_, outdate) => {
    const cache = open();
    expect(await handlerOn(cache).get('/post')).not.toBeNull();
    await outdate(cache);

    cache.close();
    await stopRedis();
    await server.run();
    expect(await handlerOn(open()).get('/post')).toBeNull();
  });

  it('a durable key is pushed to its readers, and survives clear and failed writes', async () => {
    const key = `${DURABLE}time`;
    const writer = open();
    const reader = open();
    expect(await reader.fetch(key, () => 0)).toBe(0);
    await Promise.all([writer.setMax(key, 1), writer.clear()]);
    await eventually(async () => expect(await reader.getShared(key)).toBe(1));
    await writer.setMax(key, 2);
    await eventually(async () => expect(await reader.getShared(key)).toBe(2));

    await server.client().config('SET', 'maxmemory', 1);
    await expect(writer.setMax(key, 3)).rejects.toMatchObject({ code: 'CACHE_TIER_AWAY' });
    await stopRedis();
    await expect(writer.setMax(key, 4)).rejects.toMatchObject({ code: 'CACHE_TIER_AWAY' });
    await server.run();
    await eventually(() => writer.delete('other'));
    expect(await open().getShared(key)).toBe(2);
  });

  it('a prerendered page is served without being copied into Redis', async () => {
    expect(await handlerOn(open()).get('/post')).toMatchObject({ value: { html: 'prerendered' } });
    const redis = server.client();
    expect((await redis.mget(await redis.keys('*'))).join()).not.toContain('prerendered');
  });
});
