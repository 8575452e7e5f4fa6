/** The gateway as an HTTP intermediary (RFC 9110 and 9111), and its route settings. */
import { once } from 'node:events';
import { type IncomingMessage, type RequestOptions, request } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { RouteSettings } from '../../src/settings/settings.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';
import { Deployment, type Serve, until } from '../support/deployment.ts';
import { steadyTime } from '../support/steady-time.ts';

let deployment: Deployment;
beforeEach(() => {
  deployment = new Deployment();
});
afterEach(() => deployment.close());

const CACHED = { cacheMs: 600_000 };
const echoTarget: Serve = ({ url }, response) => void response.end(url);

async function open(serve: Serve, route: Partial<RouteSettings> = {}): Promise<void> {
  deployment.name((await deployment.serve(serve)).url);
  await deployment.open({ routes: { '/a/*': { timeoutMs: 60_000, ...route } } });
}

/** Unlike `fetch`, sends the target and headers unchanged. */
async function send(path: string, headers: object = {}, options: RequestOptions = {}) {
  const all = { ...options, path, headers: { 'x-api-key': 'ada', ...headers } };
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request(deployment.url, all, resolve).once('error', reject).end();
  });
  return { status: answer.statusCode, headers: answer.headers, body: await text(answer) };
}

describe('forwarding', () => {
  it('leaves the target unchanged', async () => {
    await open(echoTarget);
    for (const target of ["/a/x?name=o'neil", '/a//{b}%2f?', '/%61']) {
      expect((await send(target)).body).toBe(target);
    }
    expect((await send('//other/a')).status).toBe(404);
  });

  it('adds Via and the original host, and counts down Max-Forwards', async () => {
    await open(({ headers }, response) => void response.end(JSON.stringify(headers)));
    const given = { host: 'shop.test', via: '1.1 edge', 'x-forwarded-host': 'forged.test' };
    const options = { method: 'OPTIONS' };
    const { body } = await send('/a', { ...given, 'max-forwards': '3' }, options);
    expect(JSON.parse(body)).toMatchObject({
      via: '1.1 edge, 1.1 ds-gateway',
      'x-forwarded-host': 'shop.test',
      'x-forwarded-proto': 'http',
      'max-forwards': '2',
    });
    expect((await send('/a', { 'max-forwards': '0' }, options)).status).toBe(204);
    expect((await send('/a', { 'x-api-key': 'eve' })).headers).toHaveProperty('www-authenticate');
  });

  it.each([{}, CACHED])("passes on a service's 503 without retrying: %j", async (route) => {
    let asked = 0;
    await open((_, response) => {
      asked += 1;
      response.writeHead(503, { 'Retry-After': '120', RateLimit: '"own";r=0' }).end('busy');
    }, route);
    const { status, headers, body } = await send('/a');
    expect([status, headers['retry-after'], body, asked]).toEqual([503, '120', 'busy', 1]);
    expect(headers.ratelimit).toMatch(/^"standard".*, "own"/);
  });

  it.each([{}, CACHED])("sends a stream's headers before its first event: %j", async (route) => {
    await open((_, response) => {
      response.writeHead(200, { 'Content-Type': 'text/event-stream' }).flushHeaders();
    }, route);
    const asked = request(`${deployment.url}/a`, { headers: { 'x-api-key': 'ada' } }).end();
    const [answer] = await once(asked, 'response');
    expect(answer.statusCode).toBe(200);
    answer.destroy();
  });

  it('cancels the pipelined requests of a caller that disconnects', async () => {
    let streams = 0;
    await open((_, response) => {
      streams += 1;
      response.once('close', () => {
        streams -= 1;
      });
      response.writeHead(200, { 'Content-Type': 'text/event-stream' }).flushHeaders();
    });
    const socket = connect(Number(new URL(deployment.url).port), '127.0.0.1');
    socket.write('GET /a HTTP/1.1\r\nHost: shop.test\r\nX-Api-Key: ada\r\n\r\n'.repeat(3));
    await until(() => streams === 3);
    socket.destroy();
    await until(() => streams === 0);
    expect(streams).toBe(0);
  });

  it('avoids a backend that answers 500', async () => {
    const failing = await deployment.serve((_, response) => void response.writeHead(500).end());
    deployment.name(failing.url, (await deployment.serve(echoTarget)).url);
    await deployment.open({ routes: { '/a': {} } });
    let failures = 0;
    for (let i = 0; i < 60; i += 1) if ((await send('/a')).status === 500) failures += 1;
    expect(failures).toBeLessThan(10);
  });
});

describe('the cache', () => {
  const counting = (headers: Record<string, string> = {}): Serve => {
    let count = 0;
    return (_, response) => void response.writeHead(200, headers).end(String(++count));
  };

  it('reports the age, answers conditional requests and is invalidated by a write', async () => {
    await open(counting({ Age: '7', ETag: '"v"' }), CACHED);
    await deployment.discover('/a/b?q');
    await send('/a/b?q');
    const { body, headers } = await send('/a/b?q');
    expect([body, Number(headers.age) >= 7]).toEqual(['2', true]);
    expect((await send('/a/b?q', { 'if-none-match': 'W/"v"' })).status).toBe(304);
    await send('/a/b', {}, { method: 'PUT' });
    expect((await send('/a/b?q')).body).toBe('4');
  });

  it('counts the time in transit towards the age', async () => {
    const now = performance.now.bind(performance);
    let transitMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + transitMs);
    onTestFinished(() => clock.mockRestore());
    const serve = counting({ 'Cache-Control': 'max-age=20' });
    await open((...exchange) => {
      transitMs += 20_000;
      return serve(...exchange);
    }, CACHED);
    await deployment.discover('/a');
    await send('/a');
    expect((await send('/a')).body).toBe('3');
  });

  it.each<[Record<string, string>, object]>([
    [{ 'Cache-Control': 'max-age=0' }, {}],
    [{ 'Cache-Control': 'max-age=60, s-maxage=5', Age: '5' }, {}],
    [{ 'Cache-Control': 'max-age=60', Age: '60, 0' }, {}],
    [{ Expires: '0' }, {}],
    [{ Vary: '*' }, {}],
    [{ Vary: 'Accept-Language' }, { 'accept-language': 'de' }],
    [{}, { 'cache-control': 'no-cache' }],
  ])('does not reuse %j for %j', async (responseHeaders, requestHeaders) => {
    await open(counting(responseHeaders), CACHED);
    await deployment.discover('/a');
    const { body } = await send('/a');
    expect(Number((await send('/a', requestHeaders)).body)).toBeGreaterThan(Number(body));
  });
});

describe('a route', () => {
  it.each([
    ['/', '/a', '/'],
    ['/', '/a/b?c=/a', '/b?c=/a'],
    ['/v2', '/a/b/', '/v2/b/'],
  ])(
    'with the rewrite %s forwards %s as %s, and reverses it in redirects',
    async (rewrite, from, to) => {
      await open(
        ({ url, headers }, response) => {
          response.writeHead(302, { Location: `http://${headers.host}${url}` }).end(url);
        },
        { rewrite },
      );
      const { body, headers } = await send(from);
      expect([body, headers.location]).toEqual([to, from === '/a' ? '/a/' : from]);
    },
  );

  it('with an anonymous plan limits each address, and opens no other route', async () => {
    steadyTime();
    const serve: Serve = ({ headers }, response) => void response.end(`${headers['x-caller']}`);
    deployment.name((await deployment.serve(serve)).url);
    const routes = { '/': { anonymousPlan: 'standard' }, '/admin': {} };
    await deployment.open({ routes, plan: { limit: 1, per: 'day' }, trustedProxies: 1 });
    const from = (address: string, path = '/') =>
      send(path, { 'x-api-key': '', 'x-caller': 'ada', 'x-forwarded-for': address });
    expect(await from('192.0.2.1')).toMatchObject({ status: 200, body: 'undefined' });
    expect((await from('192.0.2.1')).status).toBe(429);
    expect((await from('192.0.2.2')).status).toBe(200);
    expect((await send('/')).body).toBe('ada');
    expect((await send('/', { 'x-api-key': 'eve' })).status).toBe(401);
    for (const path of ['/admin', '/%61dmin', '//admin', '/ADMIN', '/admin;a', '/a/..%2fadmin']) {
      expect([path, (await from('192.0.2.3', path)).status]).toEqual([path, 401]);
    }
  });
});

describe('backends', () => {
  const tls = { cert: CERTIFICATE, key: CERTIFICATE_KEY };

  it('may use HTTPS, and an address may end in a slash', async () => {
    deployment.name(`${(await deployment.serve(echoTarget, tls)).url}/`);
    await deployment.open({ routes: { '/a': { timeoutMs: 60_000 } }, ca: CERTIFICATE });
    expect((await send('/a/b')).body).toBe('/a/b');
  });

  it('with an untrusted certificate are reported and get no request', async () => {
    deployment.name((await deployment.serve(echoTarget, tls)).url);
    await deployment.open({ routes: { '/a': { timeoutMs: 60_000 } } });
    expect((await send('/a/b')).status).toBe(502);
    await until(() => deployment.problems.some((each) => each.includes('--ca-file')));
  });

  it('must be known before the gateway is ready', async () => {
    deployment.writeServices('{');
    await deployment.open({ routes: { '/a': {} } });
    expect((await deployment.askInside('/ready')).status).toBe(503);
    deployment.name((await deployment.serve(echoTarget)).url);
    await until(async () => (await deployment.askInside('/ready')).ok);
  });
});
