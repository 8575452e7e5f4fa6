/** The adapters of @ds/cache and @ds/ratelimit in their frameworks. toolchain.test.ts runs these. */
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { hasRedis, RedisServer } from '../../../packages/cache/test/redis/redis-server.ts';
import { capture } from '../../setup/child.mjs';
import { ROOT } from '../../setup/workspace.mjs';
import { IS_EXTENDED } from '../../testing/extended.ts';
import { freePort } from '../../testing/free-port.ts';
import { USED, usingAllEntries } from './portable-entries.ts';
import { node, TIMEOUT_MS, unavailable, write } from './project.ts';
import { start, tool } from './toolchain.ts';

const PATIENT = { timeout: 240_000, interval: 100 };
const MAX_STALE_MS = 5_000;
const CHEAP_BUILD = {
  cpus: 1,
  turbopackMinify: false,
  turbopackSourceMaps: false,
  turbopackInputSourceMaps: false,
  turbopackFileSystemCacheForBuild: false,
};

/** Starts a server, and writes `redis.mjs`, whose default export is a client of it. */
async function provideRedis(project: string, context: TestContext): Promise<void> {
  if (!hasRedis) unavailable(context, 'there is no redis-server');
  const server = await RedisServer.start();
  onTestFinished(() => server.close());
  const ioredis = JSON.stringify(realpathSync(join(ROOT, 'packages/cache/node_modules/ioredis')));
  const code = `const Redis = process.getBuiltinModule('node:module').createRequire(import.meta.url)(${ioredis});
export default new Redis(${server.port}, '127.0.0.1', { lazyConnect: true });`;
  write(project, 'redis.mjs', code);
}

function copy(project: string, file: string): string {
  return write(project, file, readFileSync(new URL(file, import.meta.url), 'utf8'));
}

const NEXT_FILES = {
  'cache-handler.mjs': `
export default process.env.NEXT_RUNTIME === 'edge'
  ? undefined
  : (await import('./shared-cache.mjs')).default;`,
  'shared-cache.mjs': `
import { nextCacheHandler } from '@ds/cache/next';
import { RedisTier, TieredCache } from '@ds/cache/redis';
import redis from './redis.mjs';
const tier = new RedisTier({ redis, maxStaleMs: ${MAX_STALE_MS}, timeoutMs: 60000 });
export default nextCacheHandler(new TieredCache({ maxEntries: 1000, tier }));`,
  'middleware.js': `
import { Cache } from '@ds/cache';
import { rateLimitFetch } from '@ds/ratelimit/http';
const cache = new Cache({ maxEntries: 9 });
const serve = async () => new Response(await cache.fetch('a', () => 'served'));
export default rateLimitFetch(serve, { limit: 1, per: 'day' }, { key: () => 'all' });
export const config = { matcher: '/limited' };`,
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;',
  'app/[id]/page.js': `
import { unstable_cache } from 'next/cache';
export const revalidate = 3600;
export const generateStaticParams = () => [];
const price = unstable_cache(async () => crypto.randomUUID(), ['price'], { tags: ['prices'] });
export default async () => <p>{'page=' + crypto.randomUUID() + ' data=' + (await price())}</p>;`,
  'app/api/revalidate/route.js': `
import { revalidatePath, revalidateTag } from 'next/cache';
export async function POST(request) {
  const what = await request.text();
  if (what.startsWith('/')) revalidatePath(what);
  else revalidateTag(what, 'max');
  return new Response('done');
}`,
};

/** @param configureNext writes the settings of Next.js with these, and returns its variables */
export function testFrameworks(
  project: () => string,
  configureNext: (settings: object) => object,
): void {
  it('every entry that needs no disk or socket loads under Jest with jsdom', async () => {
    const test = `test('the entries', async () => {
  expect(typeof TextEncoder).toBe('undefined');
  expect(await use()).toBe('${USED}');
}, ${TIMEOUT_MS});`;
    write(project(), 'entries.test.js', usingAllEntries('cjs') + test);
    const flags = ['--env=jsdom', '--no-watchman', '--transform={}', '--cacheDirectory=cache'];
    await node(project(), tool('jest/bin/jest.js'), ...flags);
  });

  // In the sandbox that Next.js runs middleware in. To build them all with Next.js takes too long.
  it('every entry that needs no disk or socket loads in the sandbox of Next.js middleware', async () => {
    write(project(), 'entries.mjs', `${usingAllEntries('esm')}globalThis.use = use;`);
    const program = `
require('next/dist/server/node-environment');
const { getModuleContext } = require('next/dist/server/web/sandbox/context');
const bundle = { entryPoints: ['entries.mjs'], bundle: true, write: false, logLevel: 'error' };
const [{ text }] = require('esbuild').buildSync(bundle).outputFiles;
const edgeFunctionEntry = { assets: [], wasm: [], env: {} };
const settings = { moduleName: 'middleware', distDir: '.', useCache: false, edgeFunctionEntry };
getModuleContext({ ...settings, onError: console.error, onWarning: console.error }).then(async ({ runtime }) => {
  require('node:assert').throws(() => runtime.evaluate('setImmediate(() => {})'), /not supported/);
  runtime.evaluate(text);
  console.log(await runtime.evaluate('use()'));
});`;
    expect((await node(project(), write(project(), 'main.cjs', program))).trim()).toBe(USED);
  });

  it('Koa limits and sheds requests', async () => {
    await node(project(), copy(project(), 'framework-koa.mjs'));
  });

  it('two NestJS servers share a throttler and a cache', async (context) => {
    await provideRedis(project(), context);
    await node(project(), copy(project(), 'framework-nestjs.mjs'));
  });

  // One test, and only with DS_EXTENDED, because each build of Next.js is expensive.
  // Not registered otherwise, because CI counts a skipped test as a failure.
  if (IS_EXTENDED)
    it('two Next.js servers share and revalidate pages, and their middleware limits requests', async (context) => {
      const cwd = project();
      await provideRedis(cwd, context);
      for (const [name, code] of Object.entries(NEXT_FILES)) write(cwd, name, code);
      const variables = configureNext({
        cacheHandler: join(cwd, 'cache-handler.mjs'),
        experimental: CHEAP_BUILD,
      });
      const next = tool('next/dist/bin/next');
      const env = { ...variables, NODE_PATH: '', NEXT_TELEMETRY_DISABLED: '1' };
      const built = await capture(process.execPath, [next, 'build'], {
        cwd,
        env,
        timeoutMs: TIMEOUT_MS,
      });
      expect(built.code, built.output).toBe(0);

      const ports = [await freePort(), await freePort()];
      const outputs = ports.map((port) =>
        start(cwd, [next, 'start', '-H', '127.0.0.1', '-p', `${port}`], variables),
      );
      const logs = (): string => outputs.map((output) => output()).join('\n');
      const [one, other] = ports.map((port) => `http://127.0.0.1:${port}`) as [string, string];
      for (const origin of [one, other])
        await vi.waitFor(() => fetch(`${origin}/api/revalidate`), PATIENT);

      expect(await (await fetch(`${one}/limited`)).text(), logs()).toBe('served');
      expect((await fetch(`${one}/limited`)).status).toBe(429);

      const read = async (origin: string, path = '/shoes') => {
        const response = await fetch(origin + path);
        const [, page, data] =
          /page=([\w-]+) data=([\w-]+)/.exec(await response.text()) ?? expect.fail(logs());
        return { page, data, state: response.headers.get('x-nextjs-cache') };
      };
      /** Next.js stores a page after it has responded, so a request may find none yet. */
      const shared = () =>
        vi.waitFor(async () => {
          const rendered = await read(one);
          expect([rendered.state, await read(other)], logs()).toEqual(['HIT', rendered]);
          return rendered;
        }, PATIENT);
      for (const what of ['prices', '/shoes']) {
        const old = await shared();
        await fetch(`${other}/api/revalidate`, { method: 'POST', body: what });
        const boundMs = performance.now() + MAX_STALE_MS;
        // Only a request that began after the bound can show that it was broken.
        for (const origin of [one, other]) {
          for (let isOld = true; isOld; ) {
            const isLate = performance.now() > boundMs;
            const { page, data } = await read(origin);
            isOld = page === old.page || data === old.data;
            expect(isOld && isLate, `${what}\n${logs()}`).toBe(false);
          }
        }
      }
      const { data } = await shared();
      expect((await read(other, '/hats')).data).toBe(data);
    });
}
