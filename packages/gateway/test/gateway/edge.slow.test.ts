/** TLS termination, WebSockets, TCP listeners, traffic shifting and reloads. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import { Agent } from 'node:https';
import { connect, createServer as createTcpServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { freePorts } from '@ds/demo';
import { describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import type { Addresses, RouteSettings, Settings } from '../../src/index.ts';
import {
  CERTIFICATE,
  CERTIFICATE_KEY,
  OTHER_CERTIFICATE,
  OTHER_KEY,
} from '../support/certificate.ts';
import { until } from '../support/deployment.ts';
import {
  backend,
  files,
  listen,
  open,
  read,
  readTls,
  sendRaw,
  settingsFor,
} from '../support/fixtures.ts';
import { steadyTime } from '../support/steady-time.ts';

const at = (more: Partial<Addresses>): Partial<Settings> => ({
  gateways: { g: { listen: '127.0.0.1:0', ...more } },
});
const closedPort = async (scheme = 'http') => `${scheme}://127.0.0.1:${(await freePorts(1))[0]}`;

describe('TLS termination', () => {
  it('takes a renewed certificate once its key matches, and keeps connections', async () => {
    const write = files();
    const tls = { certFile: write('cert', CERTIFICATE), keyFile: write('key', CERTIFICATE_KEY) };
    const shop = await backend(({ headers }, response) =>
      response.end(headers['x-forwarded-proto']),
    );
    const { url, problems } = await open(settingsFor([shop], {}, at({ tls })));
    const agent = new Agent({ keepAlive: true, ca: CERTIFICATE });
    onTestFinished(() => agent.destroy());
    expect(await readTls(url, { agent })).toBe('https');

    write('cert', OTHER_CERTIFICATE);
    await until(() => problems.length > 0);
    expect(problems[0]).toMatch(/^gateway 'g': tls: .*key must hold .* do not match/);
    expect(await readTls(url, { ca: CERTIFICATE })).toBe('https');

    write('key', OTHER_KEY);
    await until(() => readTls(url, { ca: OTHER_CERTIFICATE }).then(Boolean, () => false));
    // This agent trusts only the old certificate, so it must still have its connection.
    expect(await readTls(url, { agent })).toBe('https');
  });

  it('with a client CA admits only its certificates, and names the peer', async () => {
    const write = files();
    const tls = {
      certFile: write('cert', CERTIFICATE),
      keyFile: write('key', CERTIFICATE_KEY),
      clientCaFile: write('ca', OTHER_CERTIFICATE),
    };
    const shop = await backend(({ headers }, response) => response.end(headers['x-peer-name']));
    const { url } = await open(settingsFor([shop], {}, at({ tls })));
    const ca = CERTIFICATE;
    const headers = { 'x-peer-name': 'forged' };
    expect(await readTls(url, { ca, cert: OTHER_CERTIFICATE, key: OTHER_KEY, headers })).toBe(
      'other',
    );
    await expect(readTls(url, { ca })).rejects.toThrow();
    await expect(readTls(url, { ca, cert: CERTIFICATE, key: CERTIFICATE_KEY })).rejects.toThrow();
  });

  it('names a file that is missing', async () => {
    const tls = { certFile: files()('cert', CERTIFICATE), keyFile: 'none.pem' };
    await expect(open(settingsFor([], {}, at({ tls })))).rejects.toMatchObject({
      code: 'GATEWAY_INVALID_TLS',
      message: expect.stringContaining('none.pem cannot be read'),
    });
  });

  it('does not quote a key that is given in place of its file', async () => {
    const tls = { certFile: files()('cert', CERTIFICATE), keyFile: CERTIFICATE_KEY };
    await expect(open(settingsFor([], {}, at({ tls })))).rejects.toMatchObject({
      code: 'GATEWAY_INVALID_TLS',
      message: expect.not.stringContaining('PRIVATE KEY'),
    });
  });
});

/** A backend that greets each WebSocket with its path, echoes it, and refuses `/refused`. */
async function webSocketBackend() {
  const server = createServer((_, response) => response.end());
  const seen: IncomingHttpHeaders[] = [];
  const sockets = new WebSocketServer({
    server,
    verifyClient: ({ req }: { req: { url?: string | undefined } }) => req.url !== '/refused',
  });
  sockets.on('connection', (socket, { headers, url }) => {
    seen.push(headers);
    socket.on('message', (data) => socket.send(data)).send(url!);
  });
  return { address: `http://127.0.0.1:${await listen(server)}`, seen, sockets };
}

async function dialWebSocket(url: string, headers = {}) {
  const socket = new WebSocket(url, 'chat', { headers });
  const [greeting] = await once(socket, 'message');
  onTestFinished(() => socket.terminate());
  const echo = async (message: string): Promise<string> => {
    socket.send(message);
    return String((await once(socket, 'message'))[0]);
  };
  return { socket, greeting: String(greeting), echo };
}

describe('a WebSocket', () => {
  it('is authenticated, limited and rewritten like a request, and skips a dead backend', async () => {
    steadyTime();
    const { address, seen, sockets } = await webSocketBackend();
    const keyHash = createHash('sha256').update('secret').digest('hex');
    const shop = { backends: [await closedPort(), address], healthCheck: false } as const;
    const { url } = await open(
      settingsFor(
        shop,
        { public: false, rewrite: '/v2', cacheMs: 60_000 },
        { plans: { few: { limit: 2, per: 'day' } }, callers: { ada: { plan: 'few', keyHash } } },
      ),
    );
    const key = { 'x-api-key': 'secret' };
    await expect(dialWebSocket(url)).rejects.toThrow('401');
    const one = await dialWebSocket(`${url}/room?7`, key);
    const two = await dialWebSocket(url, key);
    await expect(dialWebSocket(url, key)).rejects.toThrow('429');
    expect([one.greeting, one.socket.protocol]).toEqual(['/v2/room?7', 'chat']);
    expect(seen[0]).toMatchObject({ 'x-caller': 'ada' });
    const large = 'x'.repeat(4 * 2 ** 20);
    expect((await one.echo(large)) === large).toBe(true);

    one.socket.terminate();
    await until(() => sockets.clients.size === 1);
    for (const socket of sockets.clients) socket.close(4000);
    expect((await once(two.socket, 'close'))[0]).toBe(4000);
  });

  it('that the backend refuses opens no tunnel', async () => {
    const { address, seen } = await webSocketBackend();
    const { url } = await open(settingsFor([address]));
    const handshake = (path: string): string =>
      `GET ${path} HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n` +
      `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${'A'.repeat(22)}==\r\n\r\n`;
    const answer = await sendRaw(url, handshake('/refused') + handshake('/hidden'));
    expect(answer.match(/HTTP\/1.1 \d+/g)).toEqual(['HTTP/1.1 401']);
    // Nor does a handshake behind an unanswered request.
    await sendRaw(url, `GET / HTTP/1.1\r\nHost: a\r\n\r\n${handshake('/pipelined')}`);
    expect(seen).toEqual([]);
    expect((await dialWebSocket(url)).greeting).toBe('/');
  });
});

describe('a TCP listener', () => {
  /** Answers after the caller's half-close, with its name and all that it received. */
  async function tcpBackend(name: string): Promise<string> {
    const server = createTcpServer({ allowHalfOpen: true }, (socket) => {
      let received = '';
      socket.on('data', (part) => (received += part));
      socket.on('end', () => socket.end(`${name} ${received}`));
    });
    return `tcp://127.0.0.1:${await listen(server)}`;
  }
  const call = (port: number, message: string) => text(connect(port, '127.0.0.1').end(message));

  it('balances connections, skips a dead backend, and passes a half-close on', async () => {
    const [port] = (await freePorts(1)) as [number];
    const backends = [await tcpBackend('a'), await tcpBackend('b'), await closedPort('tcp')];
    const more = { ...at({ tcp: { [`127.0.0.1:${port}`]: 'shop' } }), routes: {} };
    const gateway = await open(settingsFor({ backends, healthCheck: false }, {}, more));
    expect(gateway.status().isReady).toBe(true);
    const answers = await Promise.all(Array.from({ length: 8 }, () => call(port, 'hello')));
    expect(new Set(answers)).toEqual(new Set(['a hello', 'b hello']));
  });

  it('reports a service that the services file omits, and closes its connections', async () => {
    const [port] = (await freePorts(1)) as [number];
    const more = { ...at({ tcp: { [`127.0.0.1:${port}`]: 'db' } }), routes: {} };
    const servicesFile = files()('services.json', {});
    const { problems } = await open(settingsFor([], {}, more), { servicesFile });
    expect(problems).toEqual([`tcp '127.0.0.1:${port}': ${servicesFile} names no 'db'`]);
    expect(await sendRaw(`tcp://127.0.0.1:${port}`, 'hello')).toBe('');
  });

  it('is added and removed by reloads, which keep its connections', async () => {
    const [port] = (await freePorts(1)) as [number];
    const shop = [await tcpBackend('a')];
    const listening = (tcp = {}) => settingsFor(shop, {}, { ...at({ tcp }), routes: {} });
    const gateway = await open(listening());
    await gateway.reload(listening({ [`127.0.0.1:${port}`]: 'shop' }));
    const kept = connect(port, '127.0.0.1');
    await until(() => gateway.status().flows.length > 0);
    await gateway.reload(listening());
    await expect(call(port, 'late')).rejects.toThrow('ECONNREFUSED');
    expect(await text(kept.end('kept'))).toBe('a kept');
  });
});

describe('traffic shifting', () => {
  async function shifting(shop: string[], route: Partial<RouteSettings>) {
    const services = { old: [await backend('old')] };
    const settings = (more = {}) =>
      settingsFor(shop, { fallback: 'old', ...route, ...more }, { services });
    return { settings, ...(await open(settings())) };
  }

  it.each([0, 0.1, 1])('sends a share of %d to the service', async (share) => {
    const { url } = await shifting([await backend('new')], { share });
    let shifted = 0;
    for (let i = 0; i < 50; i += 1) if ((await read(url)) === 'new') shifted += 1;
    expect(shifted).toBe(50 * share);
  });

  it('keeps a user on one side, and never moves one back as the share grows', async () => {
    const gateway = await shifting([await backend('new')], { share: 0.2, shareBy: 'X-User' });
    const shifted = async (): Promise<string[]> => {
      const users = Array.from({ length: 40 }, (_, index) => `user ${index}`);
      const sides = users.map((user) => read(gateway.url, { headers: { 'x-user': user } }));
      return (await Promise.all(sides)).flatMap((side, i) => (side === 'new' ? users[i]! : []));
    };
    const early = await shifted();
    expect(early).not.toEqual([]);
    expect(await shifted()).toEqual(early);
    await gateway.reload(gateway.settings({ share: 0.6 }));
    const later = await shifted();
    expect(later).toEqual(expect.arrayContaining(early));
    expect(later.length).toBeGreaterThan(early.length);
  });

  it('falls back whenever the request was not sent', async () => {
    for (const shop of [[], [await closedPort()]]) {
      const { url } = await shifting(shop, {});
      expect(await read(url, { method: 'POST', body: 'order' })).toBe('old');
    }
  });

  it('never gives the fallback a POST that the service has received', async () => {
    const failing = await backend(({ url, socket }, response) => {
      if (url === '/reset') socket.destroy();
      else response.writeHead(503).end();
    });
    const { url } = await shifting([failing], { attempts: 1 });
    expect((await fetch(url, { method: 'POST' })).status).toBe(503);
    expect((await fetch(`${url}/reset`, { method: 'POST' })).status).toBe(502);
    expect([await read(url), await read(`${url}/reset`)]).toEqual(['old', 'old']);
  });
});

describe('a reload', () => {
  it('moves new requests, and disturbs no request or WebSocket in flight', async () => {
    const waiting: ServerResponse[] = [];
    const slow = await backend((_, response) => waiting.push(response));
    const chat = { service: 'chat', public: true, timeoutMs: 60_000 };
    const services = { chat: [(await webSocketBackend()).address] };
    const first = settingsFor([slow], {}, { services });
    const gateway = await open({ ...first, routes: { ...first.routes, '/chat': chat } });
    const inFlight = read(gateway.url);
    const { echo } = await dialWebSocket(`${gateway.url}/chat`);
    await until(() => waiting.length === 1);
    await gateway.reload(settingsFor([await backend('new')]));
    expect(await read(`${gateway.url}/chat`)).toBe('new');
    waiting[0]!.end('old');
    expect([await inFlight, await echo('still here')]).toEqual(['old', 'still here']);
  });

  it('under load fails no request, also when a plan changes', async () => {
    const shops = [await backend('a'), await backend('b')];
    const settings = (round: number) =>
      settingsFor(
        [shops[round % 2]!],
        { public: false, anonymousPlan: 'all' },
        { plans: { all: { limit: 1_000_000 + round, per: 'second' } } },
      );
    const gateway = await open(settings(0));
    const answers = new Set<string>();
    let isLoading = true;
    const load = Array.from({ length: 4 }, async () => {
      while (isLoading) answers.add(await read(gateway.url));
    });
    for (let round = 1; round <= 5; round += 1) await gateway.reload(settings(round));
    await until(() => answers.has('b'));
    isLoading = false;
    await Promise.all(load);
    expect([...answers].filter((answer) => answer !== 'a')).toEqual(['b']);
  });

  it('keeps the buckets of an unchanged plan', async () => {
    steadyTime();
    const plans = { one: { limit: 1, per: 'day' } } as const;
    const route = { public: false, anonymousPlan: 'one' };
    const gateway = await open(settingsFor([await backend('a')], route, { plans }));
    expect(await read(gateway.url)).toBe('a');
    await gateway.reload(settingsFor([await backend('b')], route, { plans }));
    expect((await fetch(gateway.url)).status).toBe(429);
  });

  it.each([{ limit: 1 }, { limit: 2, burst: 1 }])('keeps the usage under %o', async (changed) => {
    steadyTime();
    const shop = [await backend('a')];
    const route = { public: false, anonymousPlan: 'one' };
    const settings = (plan: { limit: number }) =>
      settingsFor(shop, route, { plans: { one: { ...plan, per: 'day' } } });
    const gateway = await open(settings({ limit: 2 }));
    expect([await read(gateway.url), await read(gateway.url)]).toEqual(['a', 'a']);

    await gateway.reload(settings(changed));
    expect((await fetch(gateway.url)).status).toBe(429);

    await gateway.reload(settings({ limit: 3 }));
    const higher = await fetch(gateway.url);
    expect([higher.status, higher.headers.get('RateLimit-Policy')]).toEqual([
      200,
      '"one";q=3;w=86400',
    ]);
    expect((await fetch(gateway.url)).status).toBe(429);
  });

  it('that fails names the field and changes nothing', async () => {
    const gateway = await open(settingsFor([await backend('kept')], {}, at({})));
    const other = [await backend('other')];
    const [free] = await freePorts(1);
    const tcp = { [`127.0.0.1:${free}`]: 'shop', [new URL(other[0]!).host]: 'shop' };
    for (const [route, more, message] of [
      [{ timeoutMs: -1 }, {}, "route '/': timeoutMs must be"],
      [{ fallback: 'none' }, {}, "route '/': fallback: there is no service 'none'"],
      [{}, at({ listen: '127.0.0.1:1' }), "gateway 'g': listen: a change"],
      [{}, at({ tcp }), "gateway 'g': tcp: cannot listen"],
      [{}, { backendTls: { caFile: 'none.pem' } }, 'backendTls: none.pem cannot be read'],
    ] as const) {
      const settings = settingsFor(other, route, { ...at({}), ...more });
      await expect(gateway.reload(settings)).rejects.toThrow(message);
      expect(await read(gateway.url)).toBe('kept');
    }
    // The address that could be bound has been released.
    await listen(createTcpServer(), free);
    await gateway.close();
    await expect(gateway.reload(settingsFor(other))).rejects.toHaveProperty(
      'code',
      'GATEWAY_CLOSED',
    );
  });
});

it('a gateway that cannot listen releases its other ports', async () => {
  const [free] = await freePorts(1);
  const taken = new URL(await backend('')).host;
  const opening = open(settingsFor([], {}, at({ listen: taken, internal: `127.0.0.1:${free}` })));
  await expect(opening).rejects.toHaveProperty('code', 'GATEWAY_CANNOT_LISTEN');
  expect(await listen(createTcpServer(), free)).toBe(free);
});
