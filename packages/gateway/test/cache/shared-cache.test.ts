/** One gateway's cache follows RFC 9111, and keeps users apart. */
import type { IncomingHttpHeaders } from 'node:http';
import { PassThrough } from 'node:stream';
import { systemClock } from '@ds/clock';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { discard } from '../../src/http/exchange.ts';
import { checkCacheSettings } from '../../src/settings/cache-settings.ts';
import { type Edge, Edges, MINUTE, type Reply, read, until } from './edges.ts';

let edges: Edges;
let edge: Edge;

beforeEach(async () => {
  edges = new Edges('a');
  edge = await edges.open('a');
});
afterEach(() => edges.close());

function replyWith(headers: IncomingHttpHeaders, status = 200): void {
  edges.reply = () => ({ status, headers });
}

async function reopen(...options: [Parameters<Edges['open']>[1]]): Promise<void> {
  await edge.close();
  edge = await edges.open('a', ...options);
}

describe('freshness', () => {
  it('a response is reused for its lifetime, less the age it arrived with', async () => {
    replyWith({ ...MINUTE, age: '20' });
    expect((await edge.get('/a')).headers['cache-status']).toBe('ds-gateway; fwd=miss');
    edges.skip(10);
    const { text, headers } = await edge.get('/a');
    expect([text, headers['cache-status']]).toEqual(['1', 'ds-gateway; hit']);
    expect(Number(headers.age)).toBeGreaterThanOrEqual(30);
    edges.skip(30);
    expect(await edge.text('/a')).toBe('2');
  });

  it.each<[IncomingHttpHeaders, number?]>([
    [{}],
    [{ 'cache-control': 'max-age=60, No-Store' }],
    [{ 'cache-control': 'max-age=60, no-cache' }],
    [{ 'cache-control': 'max-age=60, s-maxage=0' }],
    [{ 'cache-control': 'other="max-age=60"' }],
    [{ expires: '0' }],
    [{ ...MINUTE, age: 'old' }],
    [{ ...MINUTE, vary: 'accept, *' }],
    [{ ...MINUTE, 'content-type': 'text/event-stream' }],
    [{ 'last-modified': 'Wed, 01 Jan 2020 00:00:00 GMT' }, 500],
    [MINUTE, 401],
    [MINUTE, 429],
  ])('a response with %j is not reused', async (headers, status) => {
    replyWith(headers, status);
    expect([await edge.text('/a'), await edge.text('/a')]).toEqual(['1', '2']);
  });

  it('the query, the host and the scheme are part of the key', async () => {
    const others = [{ 'x-forwarded-host': 'other.test' }, { 'x-forwarded-proto': 'https' }];
    for (const path of ['/a', '/a?b', '/a']) await edge.get(path);
    for (const headers of others) await edge.get('/a', headers);
    expect(edges.requests).toHaveLength(4);
  });

  it('a request can demand a younger response, accept an older one, or forbid a fetch', async () => {
    const ask = (control: string) => edge.text('/a', { 'cache-control': control });
    await expect(ask('only-if-cached')).rejects.toMatchObject({ status: 504 });
    await edge.get('/a');
    edges.skip(70);
    expect([await ask('max-stale'), await ask('max-stale=5')]).toEqual(['1', '2']);
    expect([await ask('no-cache'), await ask('min-fresh=90')]).toEqual(['3', '4']);
    expect([await ask('no-store'), await ask('only-if-cached')]).toEqual(['5', '4']);
  });

  it("the route's defaults apply only where the response is silent", async () => {
    await reopen({ route: { cache: { defaultTtlMs: 60_000 } } });
    edges.reply = ({ path }) => ({
      headers: path === '/a' ? {} : { 'cache-control': 'max-age=0' },
    });
    for (const path of ['/a', '/a', '/b', '/b']) await edge.get(path);
    expect(edges.requests.map(({ path }) => path)).toEqual(['/a', '/b', '/b']);
  });
});

describe('validation', () => {
  it('a 304 response renews the stored one and updates its headers', async () => {
    replyWith({ ...MINUTE, etag: '"v1"', note: 'old' });
    await edge.get('/a');
    edges.skip(61);
    replyWith({ ...MINUTE, note: 'new' }, 304);
    for (const _ of [1, 2]) {
      expect(await edge.get('/a')).toMatchObject({
        status: 200,
        text: '1',
        headers: { note: 'new' },
      });
    }
    expect(edges.requests.map(({ headers }) => headers['if-none-match'])).toEqual([
      undefined,
      '"v1"',
    ]);
  });

  it('a 304 response for another version does not renew the stored one', async () => {
    replyWith({ ...MINUTE, etag: '"v1"' });
    await edge.get('/a');
    edges.skip(61);
    edges.reply = ({ headers }) => ({
      status: headers['if-none-match'] ? 304 : 200,
      headers: { etag: '"v2"' },
    });
    expect(await edge.text('/a')).toBe('3');
  });

  it('conditional requests fill an empty cache', async () => {
    edges.reply = ({ headers }) => ({
      status: headers['if-none-match'] ? 304 : 200,
      headers: { ...MINUTE, etag: '"v1"' },
    });
    const ask = async () => (await edge.get('/a', { 'if-none-match': '"v1"' })).status;
    expect(await Promise.all([ask(), ask(), ask()])).toEqual([304, 304, 304]);
    expect([await edge.text('/a'), edges.requests.length]).toEqual(['1', 1]);
  });

  it('conditions and HEAD are answered from the cache', async () => {
    replyWith({ ...MINUTE, etag: '"v1"' });
    await edge.get('/a');
    expect(await edge.get('/a', { 'if-none-match': '"v0", W/"v1"' })).toMatchObject({
      status: 304,
      text: '',
    });
    expect(await edge.get('/a', { 'if-none-match': '"v0"' })).toMatchObject({
      status: 200,
      text: '1',
    });
    expect(await edge.get('/a', {}, 'HEAD')).toMatchObject({
      text: '',
      headers: { 'content-length': '1' },
    });
    expect(edges.requests).toHaveLength(1);
  });

  it('stale-while-revalidate answers immediately, and refreshes once', async () => {
    replyWith({ 'cache-control': 's-maxage=60, stale-while-revalidate=60' });
    await edge.get('/a');
    edges.skip(61);
    const release = edges.hold();
    expect([await edge.text('/a'), await edge.text('/a')]).toEqual(['1', '1']);
    release();
    await until(async () => (await edge.text('/a')) === '2');
    edges.skip(121);
    expect(await edge.text('/a')).toBe('3');
  });

  it.each([{}, { cookie: 'theme=dark' }, { 'cf-ray': '1' }])(
    'stale-while-revalidate ends once the service has deleted the page, for %j',
    async (headers) => {
      replyWith({ 'cache-control': 's-maxage=60, stale-while-revalidate=3600' });
      await edge.get('/a', headers);
      edges.skip(61);
      replyWith({}, 404);
      await vi.waitFor(async () => expect((await edge.get('/a', headers)).status).toBe(404));
    },
  );

  it('stale-if-error hides failures for its duration, unless revalidation is required', async () => {
    const control = 'max-age=60, stale-if-error=60';
    edges.reply = ({ path }) => ({
      headers: { 'cache-control': path === '/a' ? control : `${control}, must-revalidate` },
    });
    await Promise.all([edge.get('/a'), edge.get('/strict')]);
    edges.skip(61);
    replyWith({}, 503);
    expect([await edge.text('/a'), (await edge.get('/strict')).status]).toEqual(['1', 503]);
    edges.reply = () => Promise.reject(new Error('refused'));
    expect(await Promise.all([edge.text('/a'), edge.text('/a')])).toEqual(['1', '1']);
    edges.skip(60);
    await expect(edge.get('/a')).rejects.toThrow('refused');
  });

  it('a successful write invalidates its path and its Location on this host', async () => {
    const paths = ['/a', '/a?page=2', '/b', '/c'];
    for (const path of paths) await edge.get(path);
    replyWith({}, 403);
    await edge.get('/c', {}, 'DELETE');
    replyWith({ location: 'http://shop.test/b', 'content-location': 'http://other.test/c' }, 201);
    await edge.get('/a', {}, 'POST');
    expect([edge.cacheStatus().responses, await edge.text('/c')]).toEqual([1, '4']);
  });
});

describe('ranges', () => {
  const body = '0123456789';

  it.each([
    [{ range: 'bytes=2-4' }, 206, '234', 'bytes 2-4/10'],
    [{ range: 'bytes=7-99' }, 206, '789', 'bytes 7-9/10'],
    [{ range: 'bytes=-2', 'if-range': '"v1"' }, 206, '89', 'bytes 8-9/10'],
    [{ range: 'bytes=10-' }, 416, '', 'bytes */10'],
    [{ range: 'bytes=2-4', 'if-range': '"v0"' }, 200, body, undefined],
    [{ range: 'bytes=0-1,4-5' }, 200, body, undefined],
    [{ range: 'bytes=4-2' }, 200, body, undefined],
  ])('%j gets %i', async (request, ...expected) => {
    edges.reply = () => ({ headers: { ...MINUTE, etag: '"v1"' }, body });
    await edge.get('/a');
    const { status, text, headers } = await edge.get('/a', request);
    expect([status, text, headers['content-range']]).toEqual(expected);
    expect(edges.requests).toHaveLength(1);
  });

  it('a miss is forwarded with its range, and the whole body is fetched behind it', async () => {
    const part = {
      status: 206,
      headers: { ...MINUTE, 'content-range': 'bytes 0-1/10' },
      body: '01',
    };
    edges.reply = ({ headers }) => (headers.range ? part : { headers: MINUTE, body });
    expect(await edge.text('/a', { range: 'bytes=0-1' })).toBe('01');
    await until(() => edge.cacheStatus().responses === 1);
    expect([await edge.text('/a'), edges.requests.length]).toEqual([body, 2]);
  });
});

describe('concurrent misses', () => {
  it('cost one request per variant', async () => {
    edges.reply = ({ headers }) => ({
      headers: { ...MINUTE, vary: 'Accept-Language' },
      body: String(headers['accept-language']),
    });
    const languages = ['en', 'de', 'en', 'de', 'fr', 'de', 'fr'];
    const texts = languages.map((language) => edge.text('/a', { 'accept-language': language }));
    expect([await Promise.all(texts), edges.requests.length]).toEqual([languages, 3]);
  });

  it('are served although the first caller disconnects', async () => {
    const release = edges.hold();
    const leaving = new AbortController();
    const first = edge.ask('/a', {}, 'GET', leaving.signal);
    const second = edge.text('/a');
    leaving.abort();
    release();
    await first;
    expect([await second, edges.requests.length]).toEqual(['1', 1]);
  });

  it('stop waiting for each other once the URL is known to be uncacheable', async () => {
    replyWith({ 'cache-control': 'no-store' });
    await edge.get('/a');
    const release = edges.hold();
    const texts = Promise.all([edge.text('/a'), edge.text('/a')]);
    expect(edges.requests).toHaveLength(3);
    release();
    expect(await texts).toEqual(['2', '3']);
  });

  it('do not keep a stream of unknown length open after all have left', async () => {
    const body = new PassThrough();
    edges.reply = () => ({ headers: MINUTE, body });
    discard(await edge.ask('/a'));
    await until(() => body.destroyed);
    expect(edge.cacheStatus().responses).toBe(0);
  });

  it('never get a truncated body from the cache', async () => {
    const body = new PassThrough();
    edges.reply = () =>
      edges.requests.length === 1 ? { headers: MINUTE, body } : { headers: MINUTE };
    const first = await edge.ask('/a');
    const second = edge.text('/a');
    body.write('half');
    body.destroy(new Error('reset'));
    await expect(read(first)).rejects.toThrow('reset');
    expect(await second).toBe('2');
  });

  it('share one new request if the body breaks off', async () => {
    const body = new PassThrough();
    edges.reply = () =>
      edges.requests.length === 1 ? { headers: MINUTE, body } : { headers: MINUTE };
    discard(await edge.ask('/a'));
    const texts = Promise.all([edge.text('/a'), edge.text('/a'), edge.text('/a')]);
    body.destroy(new Error('reset'));
    expect(await texts).toEqual(['2', '2', '2']);
  });

  it('get the stale response if the body of its successor breaks off', async () => {
    replyWith({ 'cache-control': 'max-age=60, stale-if-error=600' });
    await edge.get('/a');
    edges.skip(61);
    const body = new PassThrough();
    edges.reply = () => ({ headers: MINUTE, body });
    const first = await edge.ask('/a');
    const second = edge.text('/a');
    edges.reply = () => ({ status: 503 });
    body.destroy(new Error('reset'));
    await expect(read(first)).rejects.toThrow('reset');
    expect([await second, await edge.text('/a')]).toEqual(['1', '1']);
  });
});

describe('privacy', () => {
  const credentials = [
    'authorization',
    'cookie',
    'x-caller',
    'x-api-key',
    'x-peer-name',
    'x-token',
  ];

  it('a personal response reaches no other caller, whatever either side asks for', async () => {
    await reopen({ route: { cache: { anonymousHeaders: ['User'], defaultTtlMs: 60_000 } } });
    const lasting = [
      'max-age=60',
      'must-revalidate',
      'stale-if-error=99',
      'stale-while-revalidate=99',
    ];
    const run = fc.record({
      reason: fc.constantFrom(...credentials, 'private', 'private="x", public', 'set-cookie'),
      control: fc.subarray(lasting),
      demand: fc.constantFrom('', 'max-stale', 'max-age=999'),
      isConcurrent: fc.boolean(),
      skippedSeconds: fc.constantFrom(0, 70),
    });
    const property = fc.property(run, async ({ reason, control, demand, ...timing }) => {
      const path = `/${edges.requests.length}`;
      const isPrivate = reason.startsWith('private');
      edges.reply = ({ headers }) => ({
        headers: {
          'cache-control': [...control, isPrivate ? reason : ''].join(', '),
          etag: '"same"',
          ...(reason === 'set-cookie' && { 'set-cookie': [`session=${headers.user}`] }),
        },
        body: String(headers.user),
      });
      const ask = (user: string, isSignedIn: boolean): Promise<string> => {
        const credential = isSignedIn && credentials.includes(reason) && { [reason]: user };
        return edge.text(path, { user, 'cache-control': demand, ...credential });
      };
      const ada = ask('ada', true);
      if (!timing.isConcurrent) await ada;
      edges.skip(timing.skippedSeconds);
      const ben = await ask('ben', true);
      expect([await ada, ben, await ask('anyone', false)]).toEqual(['ada', 'ben', 'anyone']);
    });
    await fc.assert(property, { seed: 54, numRuns: 200 });
  });

  it.each<IncomingHttpHeaders>([
    { etag: '"same"' },
    { 'last-modified': 'Wed, 01 Jan 2020 00:00:00 GMT' },
    { etag: '"same"', 'cache-control': 'max-age=0' },
    { etag: '"same"', 'cache-control': 'no-cache, max-age=60' },
  ])('a response with %j has no lifetime, and is not stored', async (headers) => {
    await reopen({ route: { cache: { staleIfErrorMs: 60_000, staleWhileRevalidateMs: 60_000 } } });
    replyWith(headers);
    await edge.get('/a', { 'x-auth-token': 'ada' });
    expect(edge.cacheStatus().responses).toBe(0);
  });

  it('a default lifetime holds only among requests without unknown headers', async () => {
    await reopen({ route: { cache: { defaultTtlMs: 60_000, anonymousHeaders: ['CF-Ray'] } } });
    replyWith({});
    const texts = [];
    for (const name of ['x-auth-token', 'user-agent', 'cf-ray', 'x-auth-token']) {
      texts.push(await edge.text('/a', { [name]: 'value' }));
    }
    expect(texts).toEqual(['1', '2', '2', '3']);
  });

  it('with cacheMs, a public page is shared and a personal one gets its cookie', async () => {
    await reopen({ route: { cacheMs: 60_000 } });
    edges.reply = ({ path, headers: { cookie } }) => {
      if (path === '/news') return {};
      return cookie ? { body: cookie } : { headers: { 'set-cookie': ['guest'] } };
    };
    const news = [];
    for (const cookie of ['ada', 'ben', 'eve']) {
      news.push(await edge.text('/news', { cookie }));
      const { text, headers } = await edge.get('/account', { cookie });
      expect([text, headers['set-cookie']]).toEqual([cookie, undefined]);
    }
    expect(news).toEqual(['1', '3', '3']);
    const cookies = edges.requests.map(({ headers }) => headers.cookie);
    // The account page does not say `private`, so only an anonymous request reveals that it is.
    expect(cookies).toEqual(['ada', 'ada', undefined, undefined, 'ben', 'eve']);
  });

  it.each<Reply>([{ status: 302 }, { status: 401 }, { headers: { 'set-cookie': ['guest'] } }])(
    'with cacheMs, a page that answers a guest with %j is probed once, until it says public',
    async (forGuests) => {
      const now = vi.spyOn(systemClock, 'monotonic');
      onTestFinished(() => now.mockRestore());
      await reopen({ route: { cacheMs: 600_000 } });
      edges.reply = ({ headers: { cookie } }) => (cookie ? { body: cookie } : forGuests);
      const visitLater = async (): Promise<string[]> => {
        now.mockReturnValue(systemClock.monotonic() + 61_000);
        const texts = [];
        for (const cookie of ['ada', 'ben', 'eve']) texts.push(await edge.text('/me', { cookie }));
        return texts;
      };
      for (const requests of [4, 7, 10]) {
        expect(await visitLater()).toEqual(['ada', 'ben', 'eve']);
        expect(edges.requests).toHaveLength(requests);
      }
      replyWith({ 'cache-control': 'public' });
      expect(await visitLater()).toEqual(['11', '12', '12']);
    },
  );

  it.each<Record<string, string>>([
    {},
    { cookie: 'visits=3' },
    { authorization: 'Bearer a' },
    { 'x-caller': 'ada' },
    { 'x-caller': 'ada', cookie: 'visits=3' },
    { 'accept-language': 'de', origin: 'https://a.test' },
  ])('with cacheMs, a link is requested once for a caller with %j', async (given) => {
    await reopen({ route: { cacheMs: 60_000 } });
    const replies = [
      {},
      { status: 302 },
      { status: 404 },
      { headers: { 'cache-control': 'no-store', vary: 'Accept-Language, Origin' } },
      { headers: { 'set-cookie': ['session=new'] } },
      { headers: { vary: 'Cookie' } },
    ];
    for (const [index, reply] of replies.entries()) {
      edges.reply = () => reply;
      await edge.get(`/confirm?code=${index}`, given);
      expect(edges.requests).toHaveLength(index + 1);
    }
  });

  it.each<Reply>([
    { headers: { 'cache-control': 'no-store' } },
    { status: 302 },
    { status: 500 },
    { headers: { vary: 'X-Caller' } },
  ])('with cacheMs, no request with a key is repeated after %j', async (reply) => {
    await reopen({ route: { cacheMs: 60_000 } });
    edges.reply = ({ path }) => (path === '/news' ? {} : reply);
    for (const code of [1, 2, 3, 3]) await edge.get(`/link?code=${code}`, { 'x-caller': 'ada' });
    const callers = edges.requests.map(({ headers }) => headers['x-caller']);
    expect(callers).toEqual(['ada', 'ada', 'ada', 'ada']);
    const news = [];
    for (const name of ['ada', 'ben', 'eve'])
      news.push(await edge.text('/news', { 'x-caller': name }));
    expect(news).toEqual(['5', '6', '6']);
  });

  it.each([{}, { cookie: 'visits=3' }])(
    'with cacheMs, the Vary that a caller with %j has seen spares others a second request',
    async (first) => {
      await reopen({ route: { cacheMs: 60_000 } });
      replyWith({ vary: 'Accept-Language, User-Agent' });
      await edge.get('/news', first);
      await edge.purge({ prefix: '/' });
      expect(await edge.text('/news', { 'accept-language': 'de' })).toBe('2');
      expect(await edge.text('/news', { 'user-agent': 'curl' })).toBe('3');
    },
  );

  it.each<IncomingHttpHeaders>([{ 'cache-control': 'private' }, { vary: 'X-Forwarded-For' }])(
    'with cacheMs, a page with %j is requested once for each caller, under their address',
    async (headers) => {
      await reopen({ route: { cacheMs: 60_000 } });
      edges.reply = (request) => ({ headers, body: `for ${request.headers['x-forwarded-for']}` });
      for (const address of ['127.0.0.3', '127.0.0.1']) {
        expect(await edge.text('/status', { 'x-forwarded-for': address })).toBe(`for ${address}`);
      }
      expect(edges.requests).toHaveLength(2);
    },
  );

  it('with cacheMs, one request under the first address fills the cache for all', async () => {
    await reopen({ route: { cacheMs: 60_000 } });
    for (const address of ['127.0.0.3', '127.0.0.4']) {
      expect(await edge.text('/news', { 'x-forwarded-for': address })).toBe('1');
    }
    expect(edges.requests.map(({ headers }) => headers['x-forwarded-for'])).toEqual(['127.0.0.3']);
  });

  it('with cacheMs, browsers fill the cache although the service compresses', async () => {
    await reopen({ route: { cacheMs: 60_000 } });
    edges.reply = ({ headers: { 'accept-encoding': coding } }) => ({
      headers: { vary: 'Accept-Encoding', ...(coding && { 'content-encoding': 'gzip' }) },
    });
    const browser = { accept: 'text/html', 'accept-encoding': 'gzip' };
    const texts = [];
    for (let visit = 0; visit < 4; visit += 1) texts.push(await edge.text('/news', browser));
    expect(texts).toEqual(['1', '2', '2', '2']);
  });

  it('a public response is shared without its cookie', async () => {
    replyWith({ 'cache-control': 'public, max-age=60', 'set-cookie': ['session=ada'] });
    const [ada, ben] = await Promise.all([
      edge.get('/a', { authorization: 'ada' }),
      edge.get('/a', { cookie: 'ben' }),
    ]);
    expect([ada.headers['set-cookie'], ben.headers['set-cookie']]).toEqual([
      ['session=ada'],
      undefined,
    ]);
    expect(ben.text).toBe('1');
  });

  it("one user's 304 response does not change the shared one", async () => {
    replyWith({ ...MINUTE, etag: '"v1"' });
    await edge.get('/a');
    replyWith({ 'set-cookie': ['session=ada'], user: 'ada' }, 304);
    const ada = await edge.get('/a', { cookie: 'ada', 'cache-control': 'no-cache' });
    expect(ada).toMatchObject({ text: '1', headers: { user: 'ada' } });
    expect(JSON.stringify(await edge.get('/a'))).not.toContain('ada');
  });

  it.each([
    ['private; max-age=60', {}],
    ['max-age=60;no-store', {}],
    ['s-maxage=0', { cookie: 'ada' }],
    ['max-age=60', { x_api_key: 'ada' }],
    ['max-age=60', { x_tenant: 'ada' }],
  ])('a response with %s to a request with %j is not stored', async (control, request) => {
    replyWith({ 'cache-control': control, etag: '"same"', vary: 'X-Tenant' });
    await edge.get('/a', request);
    expect(edge.cacheStatus().responses).toBe(0);
  });

  it('Vary: X-Api-Key keeps callers apart, although the gateway consumes the key', async () => {
    replyWith({ 'cache-control': 'public, max-age=60', vary: 'X-Api-Key' });
    const texts = [];
    for (const name of ['ada', 'ben', undefined, 'ada']) {
      texts.push(await edge.text('/a', { 'x-caller': name }));
    }
    expect(texts).toEqual(['1', '2', '3', '1']);
  });

  it('a 304 response cannot widen the audience of the stored one', async () => {
    const headers = { 'cache-control': 'public, max-age=60', etag: '"v1"' };
    edges.reply = (request) =>
      request.headers['if-none-match']
        ? { status: 304, headers: { ...headers, vary: 'Origin' } }
        : { headers: { ...headers, vary: 'Origin, Cookie' }, body: request.headers.cookie! };
    await edge.get('/a', { cookie: 'ada' });
    edges.skip(61);
    const texts = [];
    for (const cookie of ['ada', 'ben', 'ada']) texts.push(await edge.text('/a', { cookie }));
    expect([texts, edges.requests.length]).toEqual([['ada', 'ben', 'ada'], 3]);
  });

  it("one user's 304 response renews a public one without adding to it", async () => {
    replyWith({ 'cache-control': 'public, max-age=60', etag: '"v1"' });
    await edge.get('/a');
    edges.skip(61);
    replyWith({ 'x-csrf-token': 'ada' }, 304);
    expect((await edge.get('/a', { cookie: 'ada' })).headers['x-csrf-token']).toBe('ada');
    expect(JSON.stringify(await edge.get('/a'))).not.toContain('ada');
    expect(edges.requests).toHaveLength(2);
  });

  it('with ignoreCookies the service sees no cookie, so its response is shared', async () => {
    await reopen({ route: { cache: { ignoreCookies: true } } });
    for (const cookie of ['ada', 'ben']) expect(await edge.text('/a', { cookie })).toBe('1');
    expect(edges.requests[0]!.headers.cookie).toBeUndefined();
  });
});

it('eviction keeps within the limit, and keeps a response that is in use', async () => {
  await reopen({ storage: { maxMemoryBytes: 65_536 } });
  edges.reply = () => ({ headers: MINUTE, body: 'x'.repeat(4_000) });
  for (let page = 0; page < 100; page += 1) {
    await edge.get('/popular');
    await edge.get(`/page/${page}`);
    expect(edge.cacheStatus().memoryBytes).toBeLessThanOrEqual(65_536);
  }
  expect(edges.requests).toHaveLength(101);
});

it('invalid settings name the field', () => {
  const check =
    (route: object, cache = {}) =>
    () =>
      checkCacheSettings({ cache, routes: { '/a': route } });
  expect(check({ cache: { defaultTtlMs: -1 } })).toThrow("route '/a': cache: defaultTtlMs must");
  expect(check({ cache: { ttl: 1 } })).toThrow("has no option 'ttl'");
  expect(check({ cache: {}, cacheMs: 1 })).toThrow('both cache and cacheMs');
  expect(check({}, { adminKeyHash: 'secret' })).toThrow('cache: adminKeyHash must');
});
