/** The adapters on two caches that share one Redis. scripts/test/release runs them in their frameworks. */
import { keyvApiTests, keyvNamespaceTest, keyvValueTests } from '@keyv/test-suite';
import Keyv from 'keyv';
import * as vitest from 'vitest';
import { KeyvStore } from '../../src/keyv.ts';
import { nextCacheHandler } from '../../src/next.ts';
import { type Deployment, hasRedis, startStandalone } from './deployments.ts';
import { eventually, useCaches } from './fixture.ts';

const { afterAll, beforeAll, describe, expect, it, vi } = vitest;

describe.skipIf(!hasRedis)('on a TieredCache', { timeout: 60_000 }, () => {
  let server: Deployment;
  const { open } = useCaches('ioredis', () => server);
  beforeAll(async () => {
    server = await startStandalone();
  }, 60_000);
  afterAll(() => server?.close());

  it('does not let a set with tags overtake a later set or clear', async () => {
    const cache = open<number>();
    await cache.getShared('a');
    await Promise.all([cache.set('a', 1, { tags: ['t'] }), cache.set('a', 2)]);
    expect(await cache.getShared('a')).toBe(2);
    await Promise.all([cache.set('b', 1, { tags: ['t'] }), cache.clear(), cache.set('c', 3)]);
    expect([await cache.getShared('b'), await cache.getShared('c')]).toEqual([undefined, 3]);
  });

  describe('Keyv', () => {
    // Some of these tests give a value 100 ms to be stored and read, which a busy machine may exceed.
    describe("'s own suite, without iteration", { retry: 5 }, () => {
      for (const suite of [keyvApiTests, keyvValueTests, keyvNamespaceTest]) {
        suite(vitest as never, Keyv, () => new KeyvStore(open()));
      }
    });

    it('applies a set and a deletion of one key in the order of their calls', async () => {
      const store = new KeyvStore(open());
      store.namespace = 'users';
      await Promise.all([store.set('a', 1), store.delete('a')]);
      await Promise.all([store.set('b', 1), store.delete('b'), store.set('b', 2)]);
      expect(await store.getMany(['a', 'b'])).toEqual([undefined, 2]);
    });

    it('gets what another server has set, and clears only its namespace there', async () => {
      const keyvOf = (namespace: string) => new Keyv({ store: new KeyvStore(open()), namespace });
      const [one, other, apart] = [keyvOf('users'), keyvOf('users'), keyvOf('teams')];
      await Promise.all([one.set('a', 1, Number.POSITIVE_INFINITY), apart.set('a', 2)]);
      expect([await other.get('a'), other.iterator]).toEqual([1, undefined]);
      await one.clear();
      await eventually(async () => expect(await other.get('a')).toBeUndefined());
      expect(await apart.get('a')).toBe(2);
    });
  });

  describe('the handler of Next.js', () => {
    const page = (tags: string) => ({
      kind: 'APP_PAGE',
      rscData: Buffer.from([0, 255]),
      segmentData: new Map([['/_tree', Buffer.from('tree')]]),
      headers: { 'x-next-cache-tags': tags, other: ['bytes', 'AA=='] },
    });
    const DATA = { kind: 'FETCH', data: { body: 'old' } };
    const servers = () => [nextCacheHandler(open()), nextCacheHandler(open())] as const;
    const buildOf = (id: string, deploymentId?: string, notFoundRoutes?: string[]) => {
      const readFile = async (path: string) =>
        path.endsWith('BUILD_ID')
          ? id
          : JSON.stringify({ config: { deploymentId }, notFoundRoutes });
      return { serverDistDir: id, fs: { readFile } };
    };

    it('outdates a prerendered page after Redis has refused or lost the record', async () => {
      const cache = open<unknown>();
      const build = buildOf('one', undefined, ['/new']);
      const admin = new (nextCacheHandler(open()))(build);
      const isOutdated = async (): Promise<void> => {
        const entry = await new (nextCacheHandler(cache))(build).get('/new');
        expect(entry?.lastModified).toBe(-1);
      };
      const setMaxMemory = (bytes: number) =>
        server.nodes[0]!.call('CONFIG', 'SET', 'maxmemory', bytes);
      await admin.get('/new');
      await setMaxMemory(1);
      const rendering = admin.set('/new', page('a')).finally(() => setMaxMemory(0));
      await expect(rendering).rejects.toMatchObject({ code: 'CACHE_TIER_AWAY' });
      await eventually(isOutdated);
      await server.nodes[0]!.call('FLUSHALL');
      await cache.clear();
      await eventually(isOutdated);
    });

    it('weighs its memory in bytes, with or without a maxWeight', async () => {
      const [usual, small] = [open<unknown>(), open<unknown>({ cache: { maxWeight: 25_000 } })];
      for (const cache of [usual, small]) {
        const handler = new (nextCacheHandler(cache))();
        for (const key of 'abcd') await handler.set(key, { html: 'x'.repeat(10_000) });
      }
      expect(small.status().weight).toBeGreaterThan(10_000);
      expect(small.status().weight).toBeLessThanOrEqual(25_000);
      await usual.set('own', 'x'.repeat(10_000));
      expect(usual.status().weight).toBeGreaterThan(10_000);
    });

    it('keeps apart the pages of deployments that have the same build id', async () => {
      vitest.onTestFinished(() => void vi.unstubAllEnvs());
      const start = (id?: string) => new (nextCacheHandler(open()))(buildOf('constant', id));
      await start('one').set('/', page('a'));
      expect(await start('one').get('/')).not.toBeNull();
      expect(await start('two').get('/')).toBeNull();
      vi.stubEnv('NEXT_DEPLOYMENT_ID', 'two');
      expect(await start('one').get('/')).toBeNull();
    });

    /** Lets the clock pass the time of the previous step. */
    const tick = async () => {
      const nowMs = Date.now();
      await eventually(async () => expect(Date.now()).toBeGreaterThan(nowMs + 1));
    };

    it('does not let a slow rendering replace a page that began later', async () => {
      const [One, Other] = servers();
      const slow = new One();
      await slow.get('/');
      await tick();
      await new Other().set('/', { html: 'new' });
      await slow.set('/', { html: 'old' });
      expect((await new One().get('/'))?.value).toEqual({ html: 'new' });
    });

    const ON_DEMAND = { _requestHeaders: { 'x-prerender-revalidate': 'id' } };

    it('applies res.revalidate to other builds, also to their renderings in flight', async () => {
      const One = nextCacheHandler(open());
      const key = (build: string) => `/route-cache/PAGES/${build}/$/a`;
      await new One(buildOf('2')).set(key('2'), { html: 'old' });
      await new One(buildOf('2')).set('/b', { html: 'other' });
      const slow = new One(buildOf('3'));
      await slow.get(key('3'));
      await tick();
      await new One({ ...buildOf('1'), ...ON_DEMAND }).set(key('1'), { html: 'new' });
      await slow.set(key('3'), { html: 'old' });
      const pages = await Promise.all(
        ['1', '2', '3'].map((id) => new One(buildOf(id)).get(key(id))),
      );
      expect(pages).toMatchObject([{ value: { html: 'new' } }, null, null]);
      expect(await new One(buildOf('2')).get('/b')).not.toBeNull();
    });

    it('keeps the page if the rendering of res.revalidate fails', async () => {
      const One = nextCacheHandler(open());
      await new One().set('/', { html: 'old' });
      await tick();
      const failing = new One(ON_DEMAND);
      await failing.set('/', (await failing.get('/'))?.value);
      expect((await new One().get('/'))?.value).toEqual({ html: 'old' });
    });

    it('keeps the latest of concurrent revalidations, in whatever order they arrive', async () => {
      const caches = [open<unknown>(), open<unknown>()];
      const laterMs = Date.now() + 60_000;
      const times = [2, 5, 1, 4, 3, 0].map((ms) => laterMs + ms);
      await Promise.all(times.map((ms, at) => caches[at % 2]!.setMax('next1:tag:a', ms)));
      await new (nextCacheHandler(caches[0]!))().revalidateTag('a');
      expect(await open().getShared('next1:tag:a')).toBe(laterMs + 5);
    });

    it("goes by the server's cacheMaxMemorySize, not by that of the build", async () => {
      const get = (cacheMaxMemorySize: number, maxMemoryCacheSize: number) => {
        const config = { cacheComponents: true, cacheMaxMemorySize };
        const fs = { readFile: async () => JSON.stringify({ config }) };
        return new (nextCacheHandler(open()))({ fs, maxMemoryCacheSize }).get('/');
      };
      expect(await get(1, 0)).toBeNull();
      await expect(get(0, 1)).rejects.toThrow('cacheMaxMemorySize');
    });

    it('replaces a page that was stored again after a later, failed rendering', async () => {
      const One = nextCacheHandler(open());
      await new One().set('/', { html: 'old' });
      const slow = new One();
      await slow.get('/');
      await tick();
      const failing = new One();
      await failing.set('/', (await failing.get('/'))?.value);
      await slow.set('/', { html: 'new' });
      expect((await new One().get('/'))?.value).toEqual({ html: 'new' });
    });

    it('replaces a page from a server whose clock is ahead', async () => {
      const cache = open<unknown>();
      const ahead = { entry: ['object', []], startedAtMs: Date.now() + 3_600_000, tags: [] };
      await cache.set('next1:page::/', ahead);
      const handler = new (nextCacheHandler(cache))();
      await handler.get('/');
      await handler.set('/', { html: 'new' });
      expect((await handler.get('/'))?.value).toEqual({ html: 'new' });
    });

    it.each([0, 2])('drops data revalidated during its load, after %i lookups', async (lookups) => {
      const One = nextCacheHandler(open());
      const loading = new One();
      const read = (handler = loading) => handler.get('hash', { kind: 'FETCH', tags: ['a'] });
      if (lookups > 0) await read();
      await new One().revalidateTag('a');
      await tick();
      if (lookups > 1) await read();
      await loading.set('hash', DATA, { fetchCache: true, tags: ['a'] });
      expect(await read(new One())).toBeNull();
    });

    it('does not take a page that is stored again after a failure for a new one', async () => {
      const cache = open<unknown>();
      const One = nextCacheHandler(cache);
      await new One().set('/', page('a'));
      const revalidatedAtMs = Date.now();
      await tick();
      const failing = new One();
      await failing.set('/', (await failing.get('/'))?.value);
      expect(await new One().get('/')).not.toBeNull();
      await cache.set('next1:tag:a', revalidatedAtMs);
      expect(await new One().get('/')).toBeNull();
    });

    it.each([
      ['rejected', { cacheComponents: true }],
      ['fulfilled', { cacheComponents: true, cacheMaxMemorySize: 0 }],
      ['fulfilled', { cacheComponents: true, cacheHandlers: { default: 'shared.js' } }],
      ['fulfilled', {}],
    ])(
      "has its calls for pages %s with %j, for the sake of 'use cache'",
      async (status, config) => {
        const fs = { readFile: async () => JSON.stringify({ config }) };
        const handler = new (nextCacheHandler(open()))({ fs });
        const calls = await Promise.allSettled([handler.get('/a'), handler.set('/b', page('b'))]);
        expect(calls).toMatchObject([{ status }, { status }]);
      },
    );

    it('stores a date and NaN as JSON does', async () => {
      const handler = new (nextCacheHandler(open()))();
      await handler.set('/', { pageData: { at: new Date(0), mean: Number.NaN } });
      expect((await handler.get('/'))?.value).toEqual({
        pageData: { at: new Date(0).toJSON(), mean: null },
      });
    });

    it('does not repeat the 404 of the build once the page was found', async () => {
      const handler = new (nextCacheHandler(open()))(buildOf('1', undefined, ['/', '/draft']));
      const scoped = (path: string) => `/route-cache/PAGES/0a1b/$${path}`;
      expect(await handler.get('/draft')).toEqual({ lastModified: 1, value: null });
      for (const key of ['/index', '/draft', scoped('/draft')]) {
        await handler.set(key, page('gone'));
        await handler.revalidateTag('gone');
        expect(await handler.get(key)).toMatchObject({ lastModified: -1, value: null });
      }
      // After a failed rendering, Next.js stores what it got, with a new `revalidate`.
      const cacheControl = { ...(await handler.get('/draft'))?.cacheControl, revalidate: 3 };
      await handler.set('/draft', null, { cacheControl });
      expect((await handler.get('/draft'))?.lastModified).toBe(-1);
      expect(await handler.get(scoped('/other'))).toBeNull();
      await handler.set('/draft', page('a'));
      expect((await handler.get('/draft'))?.value).toEqual(page('a'));
    });

    it('does not serve data that was stored with a longer ttlMs than its own', async () => {
      const Before = nextCacheHandler(open());
      await new Before().set('hash', DATA, { fetchCache: true });
      const After = nextCacheHandler(open({ cache: { ttlMs: 1 } }));
      await eventually(async () =>
        expect(await new After().get('hash', { kind: 'FETCH' })).toBeNull(),
      );
      expect(await new Before().get('hash', { kind: 'FETCH' })).not.toBeNull();
    });

    it('drops data when the revalidation of its path cannot be recorded', async () => {
      const handler = new (nextCacheHandler(open()))();
      await handler.set('hash', DATA, { fetchCache: true });
      const limit = (bytes: number) => server.nodes[0]!.call('CONFIG', 'SET', 'maxmemory', bytes);
      await limit(1);
      const revalidating = handler.revalidateTag('_N_T_/a').finally(() => limit(0));
      await expect(revalidating).rejects.toMatchObject({ code: 'CACHE_TIER_AWAY' });
      expect(await handler.get('hash', { kind: 'FETCH', softTags: ['_N_T_/a'] })).toBeNull();
    });

    it('does not keep a page that read old data before new data with the same tag', async () => {
      const cache = open<unknown>();
      const One = nextCacheHandler(cache);
      const rendering = new One();
      await rendering.get('/');
      for (const key of ['old', 'new']) {
        await new One().set(key, DATA, { fetchCache: true, tags: ['a'] });
        expect(await new One().get(key, { kind: 'FETCH', tags: ['a'] })).not.toBeNull();
        await cache.set('next1:tag:a', 1_000);
      }
      await rendering.set('/', page('a'));
      expect(await new One().get('/')).toBeNull();
    });

    it('shares a page with its lifetime within a build, and data between builds', async () => {
      const [One, Other] = servers();
      const cacheControl = { revalidate: 60 };
      await new One(buildOf('1')).set('/', page('a'), { cacheControl });
      await new One(buildOf('1')).set('hash', DATA, { fetchCache: true });
      const lastModified = expect.any(Number);
      expect(await new Other(buildOf('1')).get('/')).toEqual({
        value: page('a'),
        cacheControl,
        lastModified,
      });
      expect(await new Other(buildOf('2')).get('/')).toBeNull();
      expect((await new Other(buildOf('2')).get('hash', { kind: 'FETCH' }))?.value).toEqual(DATA);
    });

    it('reads an entry of format 1', async () => {
      const cache = open<unknown>({ cache: { ttlMs: 2 * Date.now() } });
      const value = ['map', [['a', ['array', [['bytes', 'AP8='], null]]]]];
      const entry = [
        'object',
        [
          ['lastModified', 7],
          ['value', value],
        ],
      ];
      await cache.set('next1:page:build:/', { entry, startedAtMs: 5, tags: [['a', 5]] });
      await cache.set('next1:tag:a', 4);
      expect(await new (nextCacheHandler(cache))(buildOf('build')).get('/')).toEqual({
        lastModified: 7,
        value: new Map([['a', [Buffer.from([0, 255]), null]]]),
      });
    });

    it('drops data when the path that reads it is revalidated', async () => {
      const [One, Other] = servers();
      const read = (path: string) => new Other().get('hash', { kind: 'FETCH', softTags: [path] });
      await new One().set('hash', DATA, { fetchCache: true });
      expect(await read('_N_T_/a')).not.toBeNull();
      await new One().revalidateTag('_N_T_/a');
      await eventually(async () => expect(await read('_N_T_/a')).toBeNull());
      expect(await read('_N_T_/b')).not.toBeNull();
    });

    it('does not keep a page that was being rendered during its revalidation', async () => {
      const [One, Other] = servers();
      const rendering = new One();
      await rendering.get('/');
      await new Other().revalidateTag(['a']);
      await rendering.set('/', page('a'));
      expect(await new Other().get('/')).toBeNull();
    });

    it('does not keep a page that was rendered from data whose revalidation came late', async () => {
      const cache = open<unknown>();
      const One = nextCacheHandler(cache);
      await new One().set('hash', DATA, { fetchCache: true, tags: ['a'] });
      const rendering = new One();
      await rendering.get('/');
      // Next.js reads the data through another handler than the page.
      expect(await new One().get('hash', { kind: 'FETCH', tags: ['a'] })).not.toBeNull();
      await rendering.set('/', page('a'));
      expect(await new One().get('/')).not.toBeNull();
      // The news of a revalidation that took place before the rendering began.
      await cache.set('next1:tag:a', Date.now() - 3_600_000);
      expect(await new One().get('/')).toBeNull();
    });
  });
});
