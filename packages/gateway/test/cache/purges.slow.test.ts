/** Purges, preloads and pushes reach every gateway. */
import { PassThrough } from 'node:stream';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { PurgeTarget } from '../../src/cache/purge.ts';
import { decodeBatch } from '../../src/cache/purge-log.ts';
import { type Edge, Edges, MINUTE, read, until } from './edges.ts';

const PATIENT = { timeoutMs: 60_000 };
const TARGETS: PurgeTarget[] = [{ url: '/shop/a' }, { prefix: '/shop/' }, { tag: 'shop' }];
const TAGGED = { ...MINUTE, 'cache-tag': 'all, shop' };

let edges: Edges;
let [a, b, c] = [] as unknown as [Edge, Edge, Edge];

beforeEach(async () => {
  edges = new Edges('a', 'b', 'c');
  [a, b, c] = (await edges.openAll()) as [Edge, Edge, Edge];
});
afterEach(() => edges.close());

function isolate(name: string): void {
  for (const other of ['a', 'b', 'c']) if (other !== name) edges.network.cut(name, other);
}

describe('a purge', () => {
  it.each<[PurgeTarget, string[]]>([
    [{ url: '/shop/a' }, ['/shop/a', '/shop/%61']],
    [{ url: 'https://SHOP.test/shop/a?page=2' }, ['/shop/a?page=2']],
    [{ url: 'https://other.test/shop/a' }, []],
    [{ prefix: '/shop/' }, ['/shop/a', '/shop/%61', '/shop/a?page=2']],
    [{ tag: 'news' }, ['/news']],
  ])('of %j removes %j everywhere', async (target, removed) => {
    edges.reply = ({ path }) => ({
      headers: { ...MINUTE, 'surrogate-key': `all ${path.slice(1, 5)}` },
    });
    const paths = ['/shop/a', '/shop/%61', '/shop/a?page=2', '/news'];
    const visit = () =>
      Promise.all([a, b, c].flatMap((edge) => paths.map((path) => edge.get(path))));
    await visit();
    edges.requests.length = 0;
    expect(await a.purge(target, PATIENT)).toEqual({ pending: [] });
    await visit();
    expect(edges.requests.map(({ path }) => path)).toEqual([...removed, ...removed, ...removed]);
  });

  it.each(TARGETS)('of %j beats a response that is on its way', async (target) => {
    edges.reply = () => ({ headers: TAGGED });
    const release = edges.hold();
    const before = b.text('/shop/a');
    await a.purge(target, PATIENT);
    const after = b.text('/shop/a');
    release();
    expect([await before, await after, await b.text('/shop/a')]).toEqual(['1', '2', '2']);
  });

  it.each(TARGETS)('of %j beats a body that is still arriving', async (target) => {
    const body = new PassThrough();
    edges.reply = () => ({ headers: TAGGED, ...(edges.requests.length === 1 && { body }) });
    const before = await b.ask('/shop/a');
    await a.purge(target, PATIENT);
    body.end('old');
    expect([(await read(before)).text, await b.text('/shop/a')]).toEqual(['old', '2']);
  });

  it.each(TARGETS)('of %j beats a revalidation in the background', async (target) => {
    const control = 'max-age=60, stale-while-revalidate=60';
    const headers = { ...TAGGED, etag: '"v"', 'cache-control': control };
    edges.reply = (request) => (request.headers['if-none-match'] ? { status: 304 } : { headers });
    await b.get('/shop/a');
    edges.skip(61);
    const release = edges.hold();
    await b.get('/shop/a');
    await a.purge(target, PATIENT);
    release();
    await a.purge({ tag: 'other' }, PATIENT);
    expect(await b.text('/shop/a')).toBe('3');
  });

  it('reaches a gateway that was away, although its sender is gone', async () => {
    await Promise.all([c.get('/old'), c.get('/kept')]);
    isolate('c');
    expect((await a.purge({ url: '/old' }, { timeoutMs: 0 })).pending).toContain('c');
    await b.get('/marker');
    await a.purge({ url: '/marker' }, { timeoutMs: 0 });
    await until(() => b.cacheStatus().responses === 0);
    await a.close();
    edges.network.heal('b', 'c');
    await until(() => c.cacheStatus().responses === 1);
    expect([await c.text('/kept'), await c.text('/old')]).toEqual(['2', '4']);
  });

  it('that a restart has lost makes the absent gateway revalidate', async () => {
    edges.reply = ({ headers }) => ({
      status: headers['if-none-match'] ? 304 : 200,
      headers: { ...MINUTE, etag: '"v"' },
    });
    await c.get('/old');
    isolate('a');
    await a.purge({ url: '/old' }, { timeoutMs: 0 });
    await a.close();
    a = await edges.open('a');
    for (const other of ['b', 'c']) edges.network.heal('a', other);
    await a.purge({ tag: 'other' }, PATIENT);
    expect([await c.text('/old'), await c.text('/old')]).toEqual(['1', '1']);
    expect(edges.requests.map(({ headers }) => headers['if-none-match'])).toEqual([
      undefined,
      '"v"',
    ]);
  });

  it('follows a write through another gateway', async () => {
    await b.get('/a');
    await a.get('/a', {}, 'PUT');
    await until(() => b.cacheStatus().responses === 0);
    expect(await b.text('/a')).toBe('3');
  });

  it.each(TARGETS)('of %j applies to a route with cacheMs too', async (target) => {
    await c.close();
    c = await edges.open('c', { route: { cacheMs: 60_000 } });
    expect([await c.text('/shop/a'), await c.text('/shop/a')]).toEqual(['1', '1']);
    await a.purge(target, PATIENT);
    expect(await c.text('/shop/a')).toBe('2');
  });

  it.each([
    ...[
      undefined,
      {},
      { url: undefined },
      { url: '' },
      { prefix: '' },
      { url: 'a.js' },
      { tag: 'a b' },
    ],
    ...[{ prefix: '/a/*' }, { url: '/a', tag: 'a' }, { all: true }, '/a'],
  ])('of %j is rejected, and removes nothing', async (target) => {
    await a.get('/a');
    await expect(a.purge(target as PurgeTarget)).rejects.toThrow(/^purge/);
    expect(a.cacheStatus().responses).toBe(1);
  });

  it('is rejected by a closed gateway', async () => {
    await a.close();
    await expect(a.purge({ url: '/a' })).rejects.toMatchObject({ code: 'GATEWAY_CLOSED' });
  });

  it('from a peer is decoded unchanged or rejected', async () => {
    const entry = { id: 'x-1', hops: 0, kind: 'url', value: '/a', hostname: '' };
    const batch = { process: 'x', uptimeMs: 1, hasGap: false, entries: [entry] };
    expect(decodeBatch(batch)).toEqual(batch);
    const wrong = fc.constantFrom<unknown>(null, undefined, {}, Number.NaN, 'x'.repeat(3_000));
    const field = fc.constantFrom(...Object.keys(batch), ...Object.keys(entry));
    const property = fc.property(field, wrong, (name, value) => {
      const changed =
        name in entry ? { entries: [{ ...entry, [name]: value }] } : { [name]: value };
      expect(() => decodeBatch({ ...batch, ...changed })).toThrow(TypeError);
    });
    await fc.assert(property, { seed: 54 });
  });
});

describe('preloading', () => {
  it('makes every gateway fetch the URL, for any host and any Accept-Encoding', async () => {
    edges.reply = () => ({ headers: { ...MINUTE, vary: 'Accept-Encoding' }, body: 'new' });
    expect(await a.preload('/app.js')).toEqual({ failed: {} });
    for (const edge of [a, b, c]) {
      expect(await edge.text('/app.js', { 'accept-encoding': 'gzip' })).toBe('new');
    }
    expect(edges.requests).toHaveLength(3);
  });

  it('says why a gateway has stored nothing', async () => {
    edges.reply = () => ({ status: 404, headers: MINUTE });
    const reason = expect.stringContaining('the service answered 404');
    expect(await a.preload('/typo.js')).toEqual({ failed: { a: reason, b: reason, c: reason } });
    await expect(a.preload('/api/a')).rejects.toThrow('no route with a cache matches /api/a');
  });

  it('a push replaces the stored response everywhere, until it is purged', async () => {
    await b.get('/app.js');
    const body = 'abcdefg'.repeat(200_000);
    const headers = { 'Content-Type': 'text/javascript', 'Cache-Tag': 'app' };
    expect(await a.push('/app.js', body, { headers })).toEqual({ failed: {} });
    for (const edge of [a, b, c]) {
      const { text, headers } = await edge.get('/app.js');
      expect([text === body, headers['content-type']]).toEqual([true, 'text/javascript']);
    }
    await c.purge({ tag: 'app' }, PATIENT);
    expect(await b.text('/app.js')).toBe('2');
  });

  it('a push for one host is not served for another', async () => {
    await a.push('http://shop.test/logo', '');
    expect([await b.text('/logo'), await b.text('/logo', { 'x-forwarded-host': 'x' })]).toEqual([
      '',
      '1',
    ]);
  });

  it('a gateway that misses a push drops its older version', async () => {
    await c.get('/app.js');
    isolate('c');
    const { failed } = await a.push('/app.js', 'new', { timeoutMs: 50 });
    expect(failed.c).toBe('the gateway is unreachable');
    edges.network.heal('a', 'c');
    await until(() => c.cacheStatus().responses === 0);
  });

  it('a push with invalid arguments changes nothing', async () => {
    await a.get('/a');
    await expect(a.push('/a', undefined as never)).rejects.toThrow(TypeError);
    for (const headers of [{ note: 'a\r\nb: c' }, { 'cache-control': 'private' }]) {
      await expect(a.push('/a', 'x', { headers })).rejects.toThrow(/header/);
    }
    expect(await a.text('/a')).toBe('1');
  });
});
