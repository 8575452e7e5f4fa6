/** The pages that a build has prerendered. scripts/test/release runs real builds. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { nextCacheHandler } from '../../src/next.ts';
import { SharedMap } from './shared-map.ts';

type Files = Record<string, string | undefined>;

/** A deploy has reset the modification times, to after every revalidation. */
const COPIED_AT_MS = 8e12;
const META = JSON.stringify({ headers: { 'x-next-cache-tags': 'posts' } });
const START = '/pages/ds-cache-build-time.txt';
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

function startServer(cache: SharedMap, changes: Files = {}) {
  const fs = {
    async readFile(path: string, encoding?: string) {
      const text = { ...FILES, ...changes }[path] ?? (await Promise.reject({ code: 'ENOENT' }));
      return encoding ? text : Buffer.from(text);
    },
    writeFile: async (path: string, text: string) => Object.assign(changes, { [path]: text }),
    stat: async () => ({ mtime: new Date(COPIED_AT_MS) }),
  };
  return new (nextCacheHandler(cache.asTiered))({ fs });
}

function expireOrdinaryKeys({ entries }: SharedMap): void {
  for (const key of entries.keys()) if (/^next1:(page|tag):/.test(key)) entries.delete(key);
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
  expect([...cache.entries.keys()]).toEqual(['next1:built-tag:posts']);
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
    await startServer(new SharedMap(), files).get('/index');
    return files[START];
  };
  expect(await startAfter(undefined)).toBeUndefined();
  vi.stubEnv('NEXT_PHASE', 'phase-production-build');
  expect(await startAfter(undefined)).toMatch(/^\d{13}$/);
  expect(await startAfter('1000')).toBe('1000');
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
