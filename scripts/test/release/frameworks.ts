/** The adapters of @ds/cache and @ds/ratelimit in their frameworks. toolchain.test.ts runs these. */
import { cpSync, readFileSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { hasRedis, RedisServer } from '../../../packages/cache/test/redis/redis-server.ts';
import { capture } from '../../setup/child.mjs';
import { ROOT } from '../../setup/workspace.mjs';
import { IS_EXTENDED } from '../../testing/extended.ts';
import { freePort } from '../../testing/free-port.ts';
import { compareWithBuiltInCache } from './next-restarts.ts';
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
async function provideRedis(project: string, context: TestContext): Promise<RedisServer> {
  if (!hasRedis) unavailable(context, 'there is no redis-server');
  const server = await RedisServer.start();
  onTestFinished(() => server.close());
  const ioredis = JSON.stringify(realpathSync(join(ROOT, 'packages/cache/node_modules/ioredis')));
  const code = `const Redis = process.getBuiltinModule('node:module').createRequire(import.meta.url)(${ioredis});
export default new Redis(${server.port}, '127.0.0.1', { lazyConnect: true });`;
  write(project, 'redis.mjs', code);
  return server;
}

function copy(project: string, file: string): string {
  return write(project, file, readFileSync(new URL(file, import.meta.url), 'utf8'));
}

const VERSIONS = ['oldest', 'latest'];

/**
 * Gives the project another version of a tool, which tools/package.json installs as `alias`. It is
 * copied, because a tool may import itself by its name.
 */
function substitute(project: string, name: string, alias: string): void {
  cpSync(tool(alias), join(project, 'node_modules', name), { recursive: true });
}

/** Only the build can render a page with this text, because the file is deleted after it. */
const BUILT_TEXT = "process.getBuiltinModule('node:fs').readFileSync('text.md', 'utf8')";

const NEXT_FILES = {
  'text.md': 'only in the build',
  'app/about/page.js': `export default () => <p>{${BUILT_TEXT}}</p>;`,
  'app/feed/route.js': `
export const dynamic = 'force-static';
export const GET = () => new Response(${BUILT_TEXT});`,
  'pages/terms.js': `
export const getStaticProps = () => ({ props: { text: ${BUILT_TEXT} } });
export default ({ text }) => <p>{text}</p>;`,
  'app/posts/[slug]/page.js': `
export const dynamicParams = false;
export const generateStaticParams = () => [{ slug: 'first' }];
export default () => <p>{'page=' + crypto.randomUUID() + ' data=none'}</p>;`,
  'app/api/login/route.js': `
import { rateLimitFetch } from '@ds/ratelimit/http';
import { redirect } from 'next/navigation';
const options = { key: () => 'all', count: 'failed' };
export const POST = rateLimitFetch(() => redirect('/about'), { limit: 1, per: 'day' }, options);`,
  'cache-handler.mjs': `
export default process.env.NEXT_RUNTIME === 'edge'
  ? undefined
  : (await import('./shared-cache.mjs')).default;`,
  'shared-cache.mjs': `
import { nextCacheHandler } from '@ds/cache/next';
import { RedisTier, TieredCache } from '@ds/cache/redis';
import redis from './redis.mjs';
const tier = new RedisTier({ redis, prefix: 'cache', maxStaleMs: ${MAX_STALE_MS}, timeoutMs: 60000 });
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

  // The tests of @ds/ratelimit run their latest versions.
  it('the oldest Express, Fastify and Hono limit requests', async () => {
    for (const name of ['express', 'fastify', 'hono'])
      substitute(project(), name, `${name}-oldest`);
    await node(project(), copy(project(), 'framework-servers.mjs'));
  });

  it.for(VERSIONS)('the %s Keyv works on both kinds of cache', async (version, context) => {
    substitute(project(), 'keyv', `keyv-${version}`);
    await provideRedis(project(), context);
    await node(project(), copy(project(), 'framework-keyv.mjs'));
  });

  it.for(VERSIONS)('the %s Koa limits and sheds requests', async (version) => {
    if (version === 'oldest') substitute(project(), 'koa', 'koa-oldest');
    await node(project(), copy(project(), 'framework-koa.mjs'));
  });

  it.for(VERSIONS)(
    'two NestJS servers share the %s throttler and cache',
    async (version, context) => {
      if (version === 'oldest') {
        substitute(project(), '@nestjs/throttler', 'throttler-oldest');
        substitute(project(), 'cache-manager', 'cache-manager-oldest');
        // An application has the Keyv that its cache-manager depends on.
        substitute(project(), 'keyv', 'cache-manager-oldest/node_modules/keyv');
        // Only a copy in the project imports those versions.
        substitute(project(), '@nestjs/cache-manager', '@nestjs/cache-manager');
      }
      await provideRedis(project(), context);
      await node(project(), copy(project(), 'framework-nestjs.mjs'));
    },
  );

  // One test for each version, and only with DS_EXTENDED, because each build of Next.js is expensive.
  // Not registered otherwise, because CI counts a skipped test as a failure.
  if (IS_EXTENDED)
    it.for(VERSIONS)(
      'two servers of the %s Next.js share pages and limit requests',
      async (version, context) => {
        const cwd = project();
        const isOldest = version === 'oldest';
        if (isOldest) substitute(cwd, 'next', 'next-oldest');
        await provideRedis(cwd, context);
        for (const [name, code] of Object.entries(NEXT_FILES)) write(cwd, name, code);
        const variables = configureNext({
          cacheHandler: join(cwd, 'cache-handler.mjs'),
          experimental: CHEAP_BUILD,
        });
        const next = isOldest
          ? join(cwd, 'node_modules/next/dist/bin/next')
          : tool('next/dist/bin/next');
        const env = {
          ...variables,
          NODE_ENV: 'production',
          NODE_PATH: '',
          NEXT_TELEMETRY_DISABLED: '1',
        };
        const built = await capture(process.execPath, [next, 'build'], {
          cwd,
          env,
          timeoutMs: TIMEOUT_MS,
        });
        expect(built.code, built.output).toBe(0);
        rmSync(join(cwd, 'text.md'));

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

        // A thrown redirect is a success, so it does not use up the limit of one failure.
        for (const status of [307, 307]) {
          const login = await fetch(`${one}/api/login`, { method: 'POST', redirect: 'manual' });
          expect(login.status).toBe(status);
        }
        for (const url of ['/about', '/feed', '/terms'].flatMap((path) => [
          one + path,
          other + path,
        ])) {
          expect(await (await fetch(url)).text(), logs()).toContain(NEXT_FILES['text.md']);
        }
        const payload = await fetch(`${one}/about`, { headers: { rsc: '1' } });
        expect(await payload.text(), logs()).toContain(NEXT_FILES['text.md']);

        const read = async (origin: string, path = '/shoes') => {
          const response = await fetch(origin + path);
          const [, page, data] =
            /page=([\w-]+) data=([\w-]+)/.exec(await response.text()) ?? expect.fail(logs());
          return { page, data, state: response.headers.get('x-nextjs-cache') };
        };
        const post = await read(one, '/posts/first');
        await fetch(`${other}/api/revalidate`, { method: 'POST', body: '/posts/first' });
        await vi.waitFor(
          async () => expect((await read(one, '/posts/first')).page).not.toBe(post.page),
          PATIENT,
        );
        expect((await fetch(`${one}/posts/unlisted`)).status).toBe(404);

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
            for (let isOld = true; isOld;) {
              const isLate = performance.now() > boundMs;
              const { page, data } = await read(origin);
              isOld = page === old.page || data === old.data;
              expect(isOld && isLate, `${what}\n${logs()}`).toBe(false);
            }
          }
        }
        const { data } = await shared();
        expect((await read(other, '/hats')).data).toBe(data);
      },
    );

  if (IS_EXTENDED) {
    it('Next.js shows the pages of its built-in cache through a rebuild and restarts', async (context) => {
      const cwd = project();
      const redis = await provideRedis(cwd, context);
      for (const name of ['app/layout.js', 'cache-handler.mjs', 'shared-cache.mjs'] as const) {
        write(cwd, name, NEXT_FILES[name]);
      }
      const variables = configureNext({ experimental: CHEAP_BUILD });
      renameSync(join(cwd, 'next.config.js'), join(cwd, 'base.cjs'));
      await compareWithBuiltInCache(cwd, redis, variables);
    });
  }
}
