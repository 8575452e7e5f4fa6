/** Routing by host, a certificate for each, and HTTP/2. */
import { once } from 'node:events';
import type { OutgoingHttpHeaders, RequestListener } from 'node:http';
import { type ClientHttp2Stream, connect, constants } from 'node:http2';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { RouteSettings } from '../../src/index.ts';
import {
  CERTIFICATE,
  CERTIFICATE_KEY,
  OTHER_CERTIFICATE,
  OTHER_KEY,
} from '../support/certificate.ts';
import { until } from '../support/deployment.ts';
import { backend, files, open, readTls, send, settingsFor } from '../support/fixtures.ts';
import { tlsGateways } from '../support/protocols.ts';

it('an exact host beats a wildcard, which beats a route for every host', async () => {
  const address = await backend(({ url }, response) => response.end(url));
  const patterns = ['/', '/api', 'shop.test/api/v2', 'eu.shop.test/', '*.shop.test/'];
  const routes = Object.fromEntries(
    patterns.map((pattern, index) => [
      pattern,
      { service: 'shop', public: true, rewrite: `/${index}` },
    ]),
  );
  const gateway = await open(settingsFor([address], {}, { routes }));
  const routeOf = async (host: string, path: string) =>
    patterns[Number((await send(gateway.url, { path, headers: { host } })).body[1])];
  expect(await routeOf('SHOP.test.:8000', '/api/v2')).toBe('shop.test/api/v2');
  expect(await routeOf('shop.test', '/api')).toBe('/api');
  expect(await routeOf('eu.shop.test', '/api')).toBe('eu.shop.test/');
  expect(await routeOf('a.b.shop.test', '/api')).toBe('*.shop.test/');
  expect(await routeOf('myshop.test', '/a')).toBe('/');
  for (const pattern of ['shop.test', 'shop.test:80/', 'https://shop.test/', 'a.*.test/']) {
    const invalid = settingsFor([address], {}, { routes: { [pattern]: routes['/']! } });
    await expect(gateway.reload(invalid)).rejects.toThrow(`route '${pattern}'`);
  }
});

it("one host's protected path is protected in any spelling, and only on that host", async () => {
  const routes = { '/': { service: 'shop', public: true }, 'shop.test/admin': { service: 'shop' } };
  const { url } = await open(settingsFor([await backend('page')], {}, { routes, callers: {} }));
  const statusOf = async (host: string) =>
    (await send(url, { path: '//ADMIN', headers: { host } })).status;
  expect([await statusOf('shop.test'), await statusOf('other.test')]).toEqual([401, 200]);
});

it('each host gets its own certificate', async () => {
  const write = files();
  const certificates = [
    { certFile: write('cert', OTHER_CERTIFICATE), keyFile: write('key', OTHER_KEY) },
  ];
  const gateways = tlsGateways({ certificates });
  const { url } = await open(settingsFor([await backend('page')], {}, { gateways }));
  expect(await readTls(url, { servername: 'shop.test', ca: OTHER_CERTIFICATE })).toBe('page');
  expect(await readTls(url, { servername: 'localhost', ca: CERTIFICATE })).toBe('page');
});

it("a further host's certificate does not bypass mutual TLS", async () => {
  const write = files();
  const certificates = [
    { certFile: write('cert', OTHER_CERTIFICATE), keyFile: write('key', OTHER_KEY) },
  ];
  const gateways = tlsGateways({ certificates, clientCaFile: write('ca', CERTIFICATE) });
  const { url } = await open(settingsFor([await backend('page')], {}, { gateways }));
  const host = { servername: 'shop.test', ca: OTHER_CERTIFICATE };
  expect(await readTls(url, { ...host, cert: CERTIFICATE, key: CERTIFICATE_KEY })).toBe('page');
  await expect(readTls(url, host)).rejects.toThrow();
});

describe('an HTTP/2 caller', () => {
  async function dial(serve: RequestListener, route: Partial<RouteSettings> = {}) {
    const gateway = await open(
      settingsFor([await backend(serve)], route, { gateways: tlsGateways() }),
    );
    const session = connect(gateway.url, { ca: CERTIFICATE });
    onTestFinished(() => session.destroy());
    const ask = (headers: OutgoingHttpHeaders = {}, body?: string) => {
      const stream = session.request(headers);
      return receive(body === undefined ? stream : stream.end(body));
    };
    return { gateway, session, ask };
  }

  async function receive(stream: ClientHttp2Stream) {
    const [headers] = await once(stream, 'response');
    return { headers, body: await text(stream) };
  }

  it('sends headers, cookies and a body, and gets repeated fields', async () => {
    const { ask } = await dial(async (request, response) => {
      response
        .setHeader('set-cookie', ['a=1', 'b=2'])
        .setHeader('x-content-type-options', ['nosniff', 'nosniff']);
      response.end(JSON.stringify({ ...request.headers, body: await text(request) }));
    });
    const { headers, body } = await ask(
      { ':method': 'POST', ':authority': 'shop.test', cookie: ['a=1', 'b=2'] },
      'order',
    );
    expect(headers).toMatchObject({ ':status': 200, 'set-cookie': ['a=1', 'b=2'] });
    expect(JSON.parse(body)).toMatchObject({
      body: 'order',
      cookie: 'a=1; b=2',
      via: '2.0 ds-gateway',
      'x-forwarded-host': 'shop.test',
      'x-forwarded-proto': 'https',
    });
  });

  it("may send 150 cookies, which is more than Node's default of 128 fields", async () => {
    const { ask } = await dial((request, response) => response.end(request.headers.cookie));
    const cookie = Array.from({ length: 150 }, (_, index) => `c${index}=${index}`);
    const { headers, body } = await ask({ cookie });
    expect([headers[':status'], body]).toEqual([200, cookie.join('; ')]);
  });

  it('gets early hints, large and cached bodies, HEAD and 304', async () => {
    const page = 'x'.repeat(300_000);
    const { ask, session } = await dial(
      (_, response) => {
        response.writeEarlyHints({ link: '</app.css>; rel=preload' });
        response.writeHead(200, { 'cache-control': 'max-age=600', etag: '"v1"' }).end(page);
      },
      { cache: {} },
    );
    const first = session.request();
    const [[hints], { body }] = await Promise.all([once(first, 'headers'), receive(first)]);
    expect([hints[':status'], body === page, (await ask()).body === page]).toEqual([
      103,
      true,
      true,
    ]);
    expect((await ask({ ':method': 'HEAD' })).headers['content-length']).toBe('300000');
    expect((await ask({ 'if-none-match': '"v1"' })).headers[':status']).toBe(304);
  });

  it('cancels one stream, and sees a truncated body as an error', async () => {
    let openRequests = 0;
    let breakOff = (): void => {};
    const { session } = await dial(({ socket }, response) => {
      openRequests += 1;
      response.once('close', () => (openRequests -= 1)).write('half');
      breakOff = () => void socket.destroy();
    });
    const cancelled = session.request();
    await once(cancelled, 'response');
    cancelled.close(constants.NGHTTP2_CANCEL);
    await until(() => openRequests === 0);
    const truncated = session.request();
    await once(truncated, 'response');
    breakOff();
    await expect(text(truncated)).rejects.toThrow('NGHTTP2_INTERNAL_ERROR');
  });

  it('never completes an upload that it has cancelled', async () => {
    const seen: string[] = [];
    const { gateway, session, ask } = await dial(
      ({ method }, response) => void response.end(String(seen.push(method!))),
    );
    const upload = session.request({ ':method': 'POST', expect: '100-continue' });
    await once(upload, 'continue');
    await new Promise((resolve) => upload.write('half', resolve));
    upload.on('error', () => {}).destroy(new Error('cancelled'));
    await until(() => gateway.status().flows.length > 0);
    await ask();
    expect([seen, gateway.status().flows[0]!.outcome]).toEqual([['GET'], 'limited']);
  });

  it('gets a page while a large cached body waits to be read', async () => {
    const large = Buffer.alloc(12 * 2 ** 20);
    const serve: RequestListener = ({ url }, response) =>
      void response.setHeader('cache-control', 'max-age=600').end(url === '/' ? 'page' : large);
    const { session, ask } = await dial(serve, { cache: {} });
    await ask({ ':path': '/large' });
    await once(
      session.request({ ':path': '/large' }).on('error', () => {}),
      'response',
    );
    expect((await ask()).headers[':status']).toBe(200);
  });

  it('is disconnected after keepAliveTimeoutMs without a request', async () => {
    const more = { gateways: tlsGateways(), keepAliveTimeoutMs: 1 };
    const { url } = await open(settingsFor([await backend('page')], {}, more));
    const session = connect(url, { ca: CERTIFICATE });
    await new Promise((resolve) => session.on('error', () => {}).once('close', resolve));
    expect(session.destroyed).toBe(true);
  });

  it('is sent to HTTP/1.1 for NTLM', async () => {
    const { ask } = await dial((_, response) => void response.end());
    await expect(ask({ authorization: 'NTLM hello' })).rejects.toThrow('HTTP_1_1_REQUIRED');
  });

  it('gets its response during a drain', async () => {
    let finish: (() => void) | undefined;
    const { gateway, session, ask } = await dial(
      (_, response) => (finish = () => void response.end('done')),
    );
    const answer = ask();
    await until(() => finish !== undefined);
    const closed = gateway.close();
    await once(session, 'goaway');
    finish!();
    expect((await answer).body).toBe('done');
    await closed;
  });
});
