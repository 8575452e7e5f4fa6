/**
 * Takes a site of Next.js through revalidations, restarts and rebuilds. A twin with the built-in
 * cache goes through the same events, and is the oracle for every page.
 */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import type { RedisServer } from '../../../packages/cache/test/redis/redis-server.ts';
import { capture } from '../../setup/child.mjs';
import { freePort } from '../../testing/free-port.ts';
import { TIMEOUT_MS, write } from './project.ts';
import { start, tool } from './toolchain.ts';

const PATIENT = { timeout: 120_000, interval: 100 };
const NEXT = tool('next/dist/bin/next');

function pageFetching(name: string, options: object = {}): string {
  return `
import { notFound } from 'next/navigation';
export default async function Page() {
  const response = await fetch(process.env.CONTENT + '/${name}', ${JSON.stringify(options)});
  return <p>{(await response.text()) || notFound()}</p>;
}`;
}

const PAGES = {
  price: pageFetching('price'),
  post: pageFetching('post', { cache: 'force-cache', next: { tags: ['posts'] } }),
  // These two are never revalidated.
  about: pageFetching('about'),
  terms: pageFetching('terms', { cache: 'force-cache' }),
  // It is rendered for each request, from the cached data of the page above.
  checkout: `${pageFetching('terms', { cache: 'force-cache' })}
export const revalidate = 0;`,
};
const REVALIDATE = `
import { revalidatePath, revalidateTag } from 'next/cache';
export function POST() {
  revalidatePath('/price');
  revalidateTag('posts', { expire: 0 });
  return new Response();
}`;

/** One of the twins. They share their sources, and build into separate directories. */
class Site {
  readonly #cwd: string;
  readonly #distDir: string;
  readonly #variables: object;
  #origin = '';
  #server: ReturnType<typeof start> | undefined;

  constructor(cwd: string, distDir: string, variables: object) {
    this.#cwd = cwd;
    this.#distDir = distDir;
    this.#variables = { ...variables, DIST_DIR: distDir };
  }

  async buildCleanly(): Promise<void> {
    rmSync(join(this.#cwd, this.#distDir), { recursive: true, force: true });
    const env = {
      ...this.#variables,
      NODE_ENV: 'production',
      NODE_PATH: '',
      NEXT_TELEMETRY_DISABLED: '1',
    };
    const options = { cwd: this.#cwd, env, timeoutMs: TIMEOUT_MS };
    const built = await capture(process.execPath, [NEXT, 'build'], options);
    expect(built.code, built.output).toBe(0);
  }

  async start(): Promise<void> {
    const port = `${await freePort()}`;
    this.#origin = `http://127.0.0.1:${port}`;
    this.#server = start(
      this.#cwd,
      [NEXT, 'start', '-H', '127.0.0.1', '-p', port],
      this.#variables,
    );
    await vi.waitFor(() => fetch(`${this.#origin}/revalidate`), PATIENT);
  }

  async stop(): Promise<void> {
    await this.#server!.stop();
  }

  async revalidate(): Promise<void> {
    await fetch(`${this.#origin}/revalidate`, { method: 'POST' });
  }

  /** The text of each page, or its status if that is an error. */
  async pages(names: Iterable<string>): Promise<Record<string, unknown>> {
    const shown: Record<string, unknown> = {};
    for (const name of names) {
      const response = await fetch(`${this.#origin}/${name}`);
      const html = await response.text();
      shown[name] = response.ok ? /<p>(.*?)<\/p>/.exec(html)?.[1] : response.status;
    }
    return shown;
  }
}

/** Serves the current values of `content`, and returns its origin. */
async function serveContent(content: Record<string, string>): Promise<string> {
  const server = createServer(({ url }, response) => response.end(content[url!.slice(1)]));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** @param cwd a project with a layout, `cache-handler.mjs`, and the common settings in `base.cjs` */
export async function compareWithBuiltInCache(
  cwd: string,
  redis: RedisServer,
  variables: object,
): Promise<void> {
  for (const [name, code] of Object.entries(PAGES)) write(cwd, `app/${name}/page.js`, code);
  write(cwd, 'app/revalidate/route.js', REVALIDATE);
  const settings = `
const distDir = process.env.DIST_DIR;
const handler = { cacheHandler: require.resolve('./cache-handler.mjs'), cacheMaxMemorySize: 0 };
module.exports = { ...require('./base.cjs'), distDir, generateBuildId: () => 'constant', ...(distDir !== 'oracle' && handler) };`;
  write(cwd, 'next.config.js', settings);

  const content = { price: '10', post: 'published', about: 'first', terms: 'first' };
  const CONTENT = await serveContent(content);
  const ours = new Site(cwd, 'ours', { ...variables, CONTENT });
  const oracle = new Site(cwd, 'oracle', { ...variables, CONTENT });

  const compared = new Set(Object.keys(PAGES));

  async function both(step: Exclude<keyof Site, 'pages'>): Promise<void> {
    await oracle[step]();
    await ours[step]();
  }
  async function expectPages(event: string, texts: { terms: string }): Promise<void> {
    const expected = { ...texts, ...(compared.has('checkout') && { checkout: texts.terms }) };
    const shown = await oracle.pages(compared);
    expect(shown, `the built-in cache after ${event}`).toEqual(expected);
    expect(await ours.pages(compared), `the handler after ${event}`).toEqual(shown);
  }
  async function restartRedis(): Promise<void> {
    await redis.client().save();
    await redis.kill();
    await redis.run();
  }

  await both('buildCleanly');
  // The dynamic page shows the data that the build fetched, and does not ask the origin again.
  content.terms = 'changed since the build';
  await both('start');
  await expectPages('the build', { ...content, terms: 'first' });
  content.terms = 'first';

  content.price = '11';
  await both('revalidate');
  // Next.js revalidates after it has responded.
  await vi.waitFor(() => expectPages('a revalidation', content), PATIENT);

  const live = { ...content };
  content.terms = 'draft';
  await new Site(cwd, 'undeployed', { ...variables, CONTENT }).buildCleanly();
  await expectPages('a build that is not deployed', live);

  // Redis has not restarted yet, so it still serves the data and the pages of the first build.
  Object.assign(content, { price: '12', post: 'edited', about: 'second', terms: 'second' });
  await both('stop');
  await both('buildCleanly');
  await both('start');
  await expectPages('a rebuild', content);

  Object.assign(content, { price: '13', post: '', about: 'third', terms: 'third' });
  const revalidated = { price: '13', post: 404, about: 'second', terms: 'second' };
  await both('revalidate');
  await vi.waitFor(() => expectPages('a deletion', revalidated), PATIENT);

  // Data does not survive a restart of Redis, so a page that shows it is no longer compared.
  compared.delete('checkout');
  await both('stop');
  await restartRedis();
  await both('start');
  await expectPages('a reboot', revalidated);

  const client = redis.client();
  const storedPrices = async () => (await client.keys('*next1:page:*/price')).length;
  const storedBefore = await storedPrices();
  await restartRedis();
  // Each run of Redis has its own key for the page, so a new one shows that the server has reconnected.
  do {
    await expectPages('a restart of Redis alone', revalidated);
  } while ((await storedPrices()) === storedBefore);
}
