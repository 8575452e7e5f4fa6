/** The pages that a build has prerendered. scripts/test/release runs real builds. */
import { expect, it } from 'vitest';
import { nextCacheHandler } from '../../src/next.ts';
import { SharedMap } from './shared-map.ts';

const META = JSON.stringify({ headers: { 'x-next-cache-tags': 'posts' } });
const FILES: Record<string, string> = {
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

function startServer(cache: SharedMap, writtenAtMs = 1_000) {
  const fs = {
    readFile: async (path: string) => FILES[path] ?? Promise.reject({ code: 'ENOENT' }),
    stat: async () => ({ mtime: new Date(writtenAtMs) }),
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
  expect(await startServer(cache, Date.now() + 1).get('/index')).not.toBeNull();
});

it('a server with newer copies of the files reads the lasting records of format 1', async () => {
  const cache = new SharedMap();
  await cache.set('next1:build:one', 1_000);
  await cache.set('next1:built-tag:posts', 2_000);
  expect(await startServer(cache, 3_000).get('/index')).toBeNull();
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
