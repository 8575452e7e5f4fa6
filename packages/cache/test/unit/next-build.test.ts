/** The pages that a build has prerendered. scripts/test/release runs real builds. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nextCacheHandler } from '../../src/next.ts';
import { SharedMap } from './shared-map.ts';

type Files = Record<string, string | undefined>;

/** A deploy has reset the modification times, to after every revalidation. */
const COPIED_AT_MS = 8e12;
const META = JSON.stringify({ headers: { 'x-next-cache-tags': 'posts' } });
const START = '/pages/ds-cache-build-time.txt';
const FINGERPRINT = '/pages/ds-cache-build-fingerprint.txt';
const FILES: Files = {
  [START]: '1000',
  '/../BUILD_ID': 'one',
  '/../prerender-manifest.json': JSON.stringify({
    routes: { '/': { srcRoute: '/' }, '/first': { srcRoute: '/[post]' } },
    dynamicRoutes: { '/[post]': { fallback: false } },
  }),
  '/app/index.html': 'home',
  '/app/index.meta': META,
  '/app/first.html': 'post',
  '/app/first.meta': META,
  '/app/unlisted.html': 'left over',
};

function startServer(cache: SharedMap, changes: Files = {}, times: Record<string, number> = {}) {
  const fs = {
    async readFile(path: string, encoding?: string) {
      const text = { ...FILES, ...changes }[path];
      if (text === undefined) return Promise.reject({ code: 'ENOENT' });
      return encoding ? text : Buffer.from(text);
    },
    writeFile: async (path: string, text: string) => Object.assign(changes, { [path]: text }),
    stat: async (path: string) => ({ mtime: new Date(times[path] ?? COPIED_AT_MS) }),
  };
  return new (nextCacheHandler(cache.asTiered))({ fs });
}

function expireOrdinaryKeys({ entries }: SharedMap): void {
  for (const key of entries.keys()) if (/next1:(page|tag):/.test(key)) entries.delete(key);
}

it('the listed pages of a build are served, however old it is', async () => {
  const server = startServer(new SharedMap());
  await server.revalidateTag('other');
  expect(await server.get('/index')).toMatchObject({
    lastModified: 1_000,
    value: { html: 'home' },
  });
  expect(await server.get('/unlisted')).toBeNull();
});

it('a revalidation lasts for the tags of the build, but not for a later build', async () => {
  const cache = new SharedMap();
  await startServer(cache).revalidateTag(['posts', 'other']);
  expireOrdinaryKeys(cache);
  expect([...cache.entries.keys()]).toEqual(['@ds/durable:next1:built-tag:posts']);
  expect(await startServer(cache).get('/index')).toBeNull();
  expect(
    await startServer(cache, { [START]: `${Date.now() + 60_000}` }).get('/index'),
  ).not.toBeNull();
});

it.each(['1000', '', undefined])(
  'a build dated %j gets the revalidations before its deploy',
  async (start) => {
    for (const record of ['next1:tag:posts', 'next1:built-tag:posts']) {
      const cache = new SharedMap();
      const deploy = () => startServer(cache, { [START]: start }).get('/index');
      expect(await deploy()).toMatchObject({ lastModified: start ? 1_000 : COPIED_AT_MS });
      await cache.set(record, 2_000);
      expect(await deploy()).toBeNull();
      expireOrdinaryKeys(cache);
      expect(await deploy()).toBeNull();
    }
  },
);

it('only the first handler of `next build` dates the build', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const startAfter = async (start: string | undefined) => {
    const files = { [START]: start };
    await startServer(new SharedMap(), files).get('hash', { kind: 'FETCH' });
    return files[START];
  };
  expect(await startAfter(undefined)).toBeUndefined();
  vi.stubEnv('NEXT_PHASE', 'phase-production-build');
  expect(await startAfter(undefined)).toMatch(/^\d{13}$/);
  expect(await startAfter('1000')).toBe('1000');
});

it('`next build` gives its build a fingerprint', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('NEXT_PHASE', 'phase-production-build');
  const files: Files = { [START]: undefined };
  await startServer(new SharedMap(), files).get('hash', { kind: 'FETCH' });
  expect(files[FINGERPRINT]).toMatch(/^\d{13}$/);
});

it.each(['7', undefined])(
  'a built page is stored as a marker (fingerprint: %s)',
  async (fingerprint) => {
    const cache = new SharedMap();
    const fetch = vi.spyOn(cache, 'fetch');
    const page = await startServer(cache, { [FINGERPRINT]: fingerprint }).get('/index');
    expect(page).toMatchObject({ value: { html: 'home' } });
    expect(fetch).toHaveNthResolvedWith(1, 0);
  },
);

it('the data of a build reaches only its own workers and servers', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const cache = new SharedMap();
  const server = startServer(cache, { [START]: '500' });
  const visibleTo = async (handler: typeof server) => {
    const keys = ['served', 'cached', 'plain'];
    const entries = await Promise.all(keys.map((key) => handler.get(key, { kind: 'FETCH' })));
    return keys.filter((_, at) => entries[at] !== null);
  };
  await server.set('served', { kind: 'FETCH' });
  vi.stubEnv('NEXT_PHASE', 'phase-production-build');
  await startServer(cache).set('cached', { kind: 'FETCH' });
  await startServer(cache).set('plain', { kind: 'FETCH' }, { isImplicitBuildTimeCache: true });

  expect(await visibleTo(server)).toEqual(['served']);
  expect(await visibleTo(startServer(cache))).toEqual(['cached', 'plain']);
  expect(await visibleTo(startServer(cache, { [START]: undefined }))).toEqual([]);
  const inUncleanDirectory = startServer(cache, {}, { [START]: 1_000 });
  expect(await visibleTo(inUncleanDirectory)).toEqual([]);
});

describe('a server, given the data of its own build,', () => {
  const DATA = { kind: 'FETCH' };

  /** An older server has stored the menu, and the build has fetched it again at 3,000 ms. */
  async function deploy(buildClockAheadMs = 0) {
    vi.useFakeTimers({ toFake: ['Date'], now: 2_000 });
    onTestFinished(() => void vi.useRealTimers().unstubAllEnvs());
    const cache = new SharedMap();
    const old = startServer(cache);
    await old.set('menu', { ...DATA, body: 'old' });

    vi.setSystemTime(3_000 + buildClockAheadMs).stubEnv('NEXT_PHASE', 'phase-production-build');
    const files: Files = { [START]: undefined };
    const worker = startServer(cache, files);
    await worker.set('menu', { ...DATA, body: 'built' }, { tags: ['menu'] });
    await worker.set('plain', DATA, { isImplicitBuildTimeCache: true });

    vi.setSystemTime(4_000).unstubAllEnvs();
    const server = startServer(cache, files);
    vi.setSystemTime(5_000);
    const menu = async () => Object((await server.get('menu', DATA))?.value).body;
    return { cache, old, server, menu };
  }

  it('uses it, except what was cached only for the build', async () => {
    const { server, menu } = await deploy();
    expect([await menu(), await menu()]).toEqual(['built', 'built']);
    expect(await server.get('plain', DATA)).toBeNull();
  });

  it('ignores what a build of 0.11.0 has stored, which may be only for that build', async () => {
    const { cache, menu } = await deploy();
    const key = 'next1:build-data:3000:menu';
    const { isForServers, ...unmarked } = Object(await cache.getShared(key));
    expect(isForServers).toBe(true);
    await cache.set(key, unmarked, { tags: [] });
    expect(await menu()).toBeUndefined();
  });

  it('does not return to it once a newer version is deleted', async () => {
    const { cache, menu } = await deploy();
    await menu();
    await cache.delete('next1:data:menu');
    expect(await menu()).toBeUndefined();
  });

  it('prefers newer data', async () => {
    const { cache, menu } = await deploy();
    await startServer(cache).set('menu', { ...DATA, body: 'newer' });
    expect(await menu()).toBe('newer');
  });

  it.each([0, 60_000])('obeys a revalidation, if the build ran %i ms ahead', async (aheadMs) => {
    const { old, menu } = await deploy(aheadMs);
    await old.revalidateTag('menu');
    expect(await menu()).toBeUndefined();
  });
});

it('a server ignores data that may be older than its build', async () => {
  const builtAt = (atMs: number): Files => ({ [START]: `${atMs}` });
  vi.useFakeTimers({ toFake: ['Date'], now: 2_000 });
  onTestFinished(() => void vi.useRealTimers());
  const cache = new SharedMap();
  const data = { kind: 'FETCH' };
  await startServer(cache).set('menu', data);

  vi.setSystemTime(4_000);
  expect(await startServer(cache, builtAt(1_500)).get('menu', data)).not.toBeNull();
  expect(await startServer(cache, builtAt(3_000)).get('menu', data)).toBeNull();
  // Without a recorded start, a file's time proves nothing: an image may date all files at 0.
  const undated = startServer(cache, { [START]: undefined }, { '/../BUILD_ID': 0 });
  expect(await undated.get('menu', data)).toBeNull();
  await undated.set('menu', data);
  expect(await undated.get('menu', data)).not.toBeNull();

  const builtOnFastClock = startServer(cache, builtAt(9_000));
  await builtOnFastClock.set('menu', data);
  expect(await builtOnFastClock.get('menu', data)).not.toBeNull();
});

it.each([
  ['with', (nth: number): Files => ({ [FINGERPRINT]: `${nth}` })],
  [
    'without',
    (nth: number): Files => ({
      [START]: undefined,
      '/../prerender-manifest.json': JSON.stringify({ preview: { previewModeId: nth } }),
    }),
  ],
])('builds with one id that ran %s the handler share no pages', async (_, filesOf) => {
  const cache = new SharedMap();
  await startServer(cache, filesOf(1)).set('/new', { html: 'new' });
  expect(await startServer(cache, filesOf(1)).get('/new')).not.toBeNull();
  expect(await startServer(cache, filesOf(2)).get('/new')).toBeNull();
});

it('the start of a build limits neither its rendered pages nor a server without a build', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: 2_000 });
  onTestFinished(() => void vi.useRealTimers());
  const cache = new SharedMap();
  const builtOnFastClock = { [START]: '9000' };
  await startServer(cache, builtOnFastClock).set('/new', { html: 'new' });
  await startServer(cache).set('menu', { kind: 'FETCH' });

  vi.setSystemTime(4_000);
  expect(await startServer(cache, builtOnFastClock).get('/new')).not.toBeNull();
  const withoutBuild = new (nextCacheHandler(cache.asTiered))();
  expect(await withoutBuild.get('menu', { kind: 'FETCH' })).not.toBeNull();
});

it("a build that keeps 'use cache' in each server's memory neither reads nor stores pages", async () => {
  const server = startServer(new SharedMap(), {
    '/../required-server-files.json': JSON.stringify({ config: { cacheComponents: true } }),
  });
  await expect(server.get('/index')).rejects.toThrow('set cacheMaxMemorySize to 0');
  await expect(server.set('/new', { html: 'new' })).rejects.toThrow('set cacheMaxMemorySize to 0');
});

it('a replaced page does not return when its successor expires, or Redis loses all', async () => {
  const cache = new SharedMap();
  const witness = startServer(cache);
  await startServer(cache).set('/index', { html: 'new' });
  await witness.get('/index');
  expireOrdinaryKeys(cache);
  expect(await startServer(cache).get('/index')).toBeNull();
  cache.entries.clear();
  expect([await witness.get('/index'), await startServer(cache).get('/index')]).toEqual([
    null,
    null,
  ]);
});

it('a revalidated page of a closed route stays expired while its rendering fails', async () => {
  const cache = new SharedMap();
  const server = startServer(cache);
  await server.revalidateTag('posts');
  expireOrdinaryKeys(cache);
  await server.set('/first', (await server.get('/first'))!.value);
  expect(await server.get('/first')).toMatchObject({ lastModified: -1 });
});

it("a revalidation outdates the server's build, even if the build's clock was ahead", async () => {
  const server = startServer(new SharedMap(), { [START]: `${COPIED_AT_MS}` });
  await server.revalidateTag('posts');
  expect(await server.get('/index')).toBeNull();
});

it('a page of a closed route stays valid if Next.js stores it again', async () => {
  const server = startServer(new SharedMap());
  const { value, lastModified } = (await server.get('/first'))!;
  expect(lastModified).toBe(1_000);
  await server.set('/first', value);
  expect((await server.get('/first'))!.lastModified).toBeGreaterThan(1_000);
});

it('a page is not served without its files, or from those of another route', async () => {
  const key = '/route-cache/APP_PAGE/0a/$/index';
  const server = startServer(new SharedMap(), {
    '/app/index.meta': JSON.stringify({ routeCache: { key } }),
    '/app/first.html': undefined,
  });
  expect(await server.get(key)).not.toBeNull();
  expect(await server.get(key.replace('0a', '0b'))).toBeNull();
  expect(await server.get('/first')).toBeNull();
});

it.each([
  ['APP_ROUTE', { '/app/index.body': 'feed' }, { body: Buffer.from('feed') }],
  ['PAGES', { '/pages/index.html': 'a', '/pages/index.json': '[1]' }, { html: 'a', pageData: [1] }],
  ['APP_PAGE', { '/app/index.rsc': 'all' }, { rscData: Buffer.from('all') }],
  [
    'APP_PAGE',
    {
      '/app/index.meta': JSON.stringify({ postponed: 'state', segmentPaths: ['/_tree'] }),
      '/app/index.prefetch.rsc': 'part',
      '/app/index.segments/_tree.segment.rsc': 'tree',
    },
    { rscData: Buffer.from('part'), segmentData: new Map([['/_tree', Buffer.from('tree')]]) },
  ],
])('an entry of the kind %s is read from its files', async (kind, files, value) => {
  const entry = await startServer(new SharedMap(), files).get('/index', { kind });
  expect(entry?.value).toMatchObject({ kind, ...value });
});

it.each(['/[post]', '/de/[post]', '/index/index', '/a/index'])(
  'the page %s is listed',
  async (key) => {
    const server = startServer(new SharedMap(), {
      '/../required-server-files.json': JSON.stringify({ config: { i18n: { locales: ['de'] } } }),
      '/../prerender-manifest.json': JSON.stringify({
        routes: { '/index': {}, '/a/index': {} },
        dynamicRoutes: { '/[post]': { fallback: '/[post].html' } },
      }),
      [`/app${key}.html`]: 'found',
    });
    expect(await server.get(key)).toMatchObject({ value: { html: 'found' } });
  },
);

it("builds share no rendered pages, but a revalidation of the page's path", async () => {
  const cache = new SharedMap();
  const [one, other] = [startServer(cache), startServer(cache, { '/../BUILD_ID': 'two' })];
  await one.set('/new', { html: 'new' });
  expect([await one.get('/new'), await other.get('/new')]).toEqual([expect.anything(), null]);
  await other.revalidateTag('next1:path:/new');
  expect(await one.get('/new')).toBeNull();
});

it('a failed rendering does not renew the 404 of the build', async () => {
  const manifest = JSON.stringify({ notFoundRoutes: ['/draft'] });
  const server = startServer(new SharedMap(), { '/../prerender-manifest.json': manifest });
  await server.revalidateTag('next1:path:/draft');
  const cache = new SharedMap();
  await startServer(cache).set('/draft', null, (await server.get('/draft'))!);
  expect(cache.entries.size).toBe(0);
});

it('a tag that the build lacks gets no lasting record', async () => {
  const cache = new SharedMap();
  await cache.set('next1:tag:user', 2_000);
  await startServer(cache).set('/profile', { html: 'a' }, { tags: ['user'] });
  expireOrdinaryKeys(cache);
  expect(cache.entries.size).toBe(0);
});

it("a failed read of the build's tags is repeated", async () => {
  const files = { '/app/first.meta': '{' };
  const server = startServer(new SharedMap(), files);
  await expect(server.revalidateTag('posts')).rejects.toThrow(SyntaxError);
  files['/app/first.meta'] = META;
  await expect(server.revalidateTag('posts')).resolves.toBeUndefined();
});
