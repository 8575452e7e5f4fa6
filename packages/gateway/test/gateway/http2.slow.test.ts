/** What only HTTP/2 has: `:authority`, flow control, trailers, and frames during a download. */
import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { type ClientHttp2Stream, connect, constants } from 'node:http2';
import { createServer, connect as dial, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { RouteSettings } from '../../src/index.ts';
import { LINGER_MS } from '../../src/listeners/http2-connection.ts';
import { WINDOW_BYTES } from '../../src/listeners/upload-windows.ts';
import { CERTIFICATE } from '../support/certificate.ts';
import { until } from '../support/deployment.ts';
import { backend, listen, open, settingsFor } from '../support/fixtures.ts';
import { tlsGateways } from '../support/protocols.ts';

async function start(serve: RequestListener, route: Partial<RouteSettings> = {}) {
  const shop = { backends: [await backend(serve)], healthCheck: false } as const;
  return open(settingsFor(shop, route, { gateways: tlsGateways() }));
}

async function sessionOf(url: string) {
  const settings = { initialWindowSize: 2 ** 23 };
  const session = connect(url, { ca: CERTIFICATE, maxSessionMemory: 1_000, settings });
  onTestFinished(() => session.destroy());
  await once(session, 'remoteSettings');
  session.setLocalWindowSize(2 ** 23);
  return session;
}

async function statusOf(stream: ClientHttp2Stream): Promise<number> {
  return (await once(stream.resume(), 'response'))[0][':status'];
}

it('Host must agree with :authority, and a mismatch costs only its own stream', async () => {
  const session = await sessionOf((await start((_, response) => response.end())).url);
  const ask = (host: string) => statusOf(session.request({ ':authority': 'shop.test', host }));
  expect([
    await ask('admin.test'),
    await ask('shop.test:8443'),
    await ask('SHOP.test:443'),
  ]).toEqual([400, 400, 200]);
});

it('oversized trailers are refused like headers', async () => {
  let asked = 0;
  const session = await sessionOf(
    (await start((_, response) => response.end(String(++asked)))).url,
  );
  const stream = session.request({ ':method': 'POST' }, { waitForTrailers: true });
  stream.once('wantTrailers', () => stream.sendTrailers({ 'x-long': 'a'.repeat(17_000) }));
  expect(await statusOf(stream.end('body'))).toBe(431);
  expect(await text(session.request())).toBe('1');
});

it.each([204, 205])('a %i with a length arrives', async (status) => {
  const { url } = await start((_, response) =>
    response.writeHead(status, { 'content-length': 4 }).end('none'),
  );
  const stream = (await sessionOf(url)).request();
  const [[head], body] = await Promise.all([once(stream, 'response'), text(stream)]);
  expect([head[':status'], body]).toEqual([status, '']);
});

it('every line of a repeated list arrives, and a repeated single value arrives once', async () => {
  const twice = { 'content-encoding': 'gzip', link: '</a>', location: 'https://shop.test/a' };
  const { url } = await start((_, response) => {
    for (const [name, value] of Object.entries(twice)) response.setHeader(name, [value, value]);
    response.end();
  });
  const [head] = await once((await sessionOf(url)).request().resume(), 'response');
  expect(head).toMatchObject({ ...twice, 'content-encoding': 'gzip, gzip', link: '</a>, </a>' });
});

it('concurrent uploads divide one window, and all arrive', async () => {
  const serve: RequestListener = async (request, response) =>
    response.end(String((await text(request)).length));
  const session = await sessionOf((await start(serve, { maxBodyBytes: 2 ** 30 })).url);
  const windowIs = (bytes: number) =>
    until(() => session.remoteSettings.initialWindowSize === bytes);
  await until(() => session.state.remoteWindowSize === WINDOW_BYTES);
  await windowIs(WINDOW_BYTES);
  const part = Buffer.alloc(1_200_000);
  const uploads = Array.from({ length: 16 }, () => session.request({ ':method': 'PUT' }));
  for (const upload of uploads) upload.write(part);
  await windowIs(WINDOW_BYTES / 16);
  const lengths = await Promise.all(uploads.map((upload) => text(upload.end(part))));
  expect(new Set(lengths)).toEqual(new Set([String(2 * part.length)]));
  await windowIs(WINDOW_BYTES);
});

it('a waiting stream that is cancelled never reaches the service', async () => {
  const seen: string[] = [];
  let release = (): void => {};
  const serve: RequestListener = ({ url }, response) => {
    seen.push(url!);
    if (url === '/first') release = () => void response.end();
    else response.end();
  };
  const gateway = await start(serve, { maxConcurrent: 1 });
  const session = await sessionOf(gateway.url);
  const [first, cancelled, last] = ['/first', '/cancelled', '/last'].map((path) =>
    session.request({ ':path': path }),
  );
  const statuses = Promise.all([statusOf(first!), statusOf(last!)]);
  await until(() => seen.length > 0);
  cancelled!.close(constants.NGHTTP2_CANCEL);
  await until(() => gateway.status().flows.length > 0);
  release();
  expect([await statuses, seen]).toEqual([
    [200, 200],
    ['/first', '/last'],
  ]);
});

it('a drain keeps a connection whose response is still in transit', async () => {
  const body = 'x'.repeat(300_000);
  const gateway = await start((_, response) => response.end(body));
  // A link that can hold back what the gateway sends, and notes when it has sent everything.
  let held: Buffer[] | undefined;
  let hasEnded = false;
  let client!: Socket;
  const link = createServer({ allowHalfOpen: true }, (socket) => {
    client = socket;
    const port = Number(new URL(gateway.url).port);
    const server = dial({ port, host: '127.0.0.1', allowHalfOpen: true });
    server.on('data', (bytes: Buffer) => (held ? held.push(bytes) : socket.write(bytes)));
    server.on('error', () => socket.destroy()).on('end', () => (hasEnded = true));
    socket.once('close', () => server.destroy()).pipe(server);
  });
  const session = await sessionOf(`https://127.0.0.1:${await listen(link)}`);
  held = [];
  const received = text(session.request());
  await until(() => gateway.status().flows.length > 0);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  let isClosed = false;
  const closed = gateway.close().then(() => (isClosed = true));
  while (!hasEnded) await nextTurn();
  for (let turn = 0; turn < 20; turn += 1) {
    await vi.advanceTimersByTimeAsync(LINGER_MS / 4);
    await nextTurn();
  }
  vi.useRealTimers();
  expect(isClosed).toBe(false);
  client.end(Buffer.concat(held));
  expect(await received).toHaveLength(body.length);
  await closed;
});
