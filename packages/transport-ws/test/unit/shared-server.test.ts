/** A client listener on the HTTP server that also serves the page. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import type { BrowserTransportOptions, WebSocketConstructor } from '../../src/browser.ts';
import type {
  ClientHandshakeInfo,
  ClientListener,
  ClientListenerOptions,
} from '../../src/index.ts';
import { readUpgradeRequest } from '../../src/node/upgrade-request.ts';
import { openClient, openListener } from '../support/clients.ts';
import { open as openNode, until } from '../support/cluster.ts';
import { steadyClock } from '../support/steady-clock.ts';

const closers: (() => unknown)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function serve(port = 0): Promise<Server> {
  const server = createServer((_request, response) => response.end('the page'));
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  closers.push(() => new Promise((resolve) => server.close(resolve)));
  return server;
}

function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}

async function listenerOn(
  server: Server,
  path: string | undefined,
  options: Partial<ClientListenerOptions> = {},
): Promise<ClientListener> {
  const listener = await openListener('listener', { listen: { server, path }, ...options });
  closers.push(() => listener.close());
  return listener;
}

/** Opens a client at `url` that sends `headers`, as a browser would. */
function page(
  url: string,
  headers: Record<string, string> = {},
  options: Partial<BrowserTransportOptions> = {},
) {
  const Browser = class extends WebSocket {
    constructor(to: string) {
      super(to, { headers });
    }
  } as unknown as WebSocketConstructor;
  const transport = openClient('alice', { listener: url }, { WebSocket: Browser, ...options });
  closers.push(() => transport.close());
  return transport;
}

/** Sends an upgrade request and returns the status line of the response. */
function ask(port: number, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const tcp = connect(port, '127.0.0.1');
    const key = 'dGhlIHNhbXBsZSBub25jZQ==';
    tcp.write(
      `GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
        `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${key}\r\n\r\n`,
    );
    tcp.on('error', reject);
    tcp.once('data', (data) => {
      resolve(String(data).split('\r\n')[0]!);
      tcp.destroy();
    });
  });
}

describe('a client listener on a shared server', () => {
  it('re-authenticates a browser by its cookie after a restart', async () => {
    const authenticate: ClientListenerOptions['authenticate'] = (token, { cookies }) =>
      token === '' && cookies.session === 's1' ? { id: 'alice' } : undefined;
    const first = await serve();
    const before = await listenerOn(first, '/listener', { authenticate });
    const port = portOf(first);
    expect(before.port).toBe(port);
    const headers = { cookie: 'theme=dark; session=s1' };
    const alice = page(`ws://127.0.0.1:${port}/listener`, headers, { token: '' });
    await until(() => [...alice.peers()].length === 1, 'the connection');
    expect(await (await fetch(`http://127.0.0.1:${port}`)).text()).toBe('the page');
    await before.close();
    await new Promise((resolve) => first.close(resolve));
    await until(() => [...alice.peers()].length === 0, 'the loss');
    await listenerOn(await serve(port), '/listener', { authenticate });
    await until(() => [...alice.peers()].length === 1, 'the return');
  });

  it('withholds cookies from other origins, unless they are trusted', async () => {
    const openings: ClientHandshakeInfo[] = [];
    const server = await serve();
    const url = `ws://127.0.0.1:${portOf(server)}/listener?from=link`;
    await listenerOn(server, undefined, {
      origins: ['https://ours.example'],
      authenticate: (_token, opening) => {
        openings.push(opening);
        return undefined;
      },
    });
    const seen = async (origin: string | undefined): Promise<ClientHandshakeInfo> => {
      const transport = page(url, { cookie: 'a=1; a=2; b', ...(origin && { origin }) });
      await until(() => openings.length > 0);
      await transport.close();
      return openings.splice(0)[0]!;
    };
    const own = `http://127.0.0.1:${portOf(server)}`;
    for (const origin of [undefined, own, 'https://ours.example']) {
      const { url: asked, headers, cookies, address } = await seen(origin);
      expect([asked, address, headers.cookie]).toEqual([
        ...['/listener?from=link', '127.0.0.1', 'a=1; a=2; b'],
      ]);
      expect({ ...cookies }).toEqual({ a: '1' });
    }
    for (const origin of ['https://evil.example', 'null', 'http://127.0.0.1']) {
      const { headers, cookies } = await seen(origin);
      expect([headers.cookie, headers.origin, { ...cookies }]).toEqual([undefined, origin, {}]);
    }
  });

  it('withholds the cookies of an https site from an http page', () => {
    const cookiesFor = (origin: string, proxy: string): object => {
      const headers = { origin, host: 'notes.example', cookie: 'a=1', 'x-forwarded-proto': proxy };
      return { ...readUpgradeRequest({ headers, socket: {} }, []).cookies };
    };
    expect(cookiesFor('http://notes.example', 'https')).toEqual({});
    expect(cookiesFor('https://notes.example', 'https')).toEqual({ a: '1' });
    expect(cookiesFor('http://notes.example', 'http')).toEqual({ a: '1' });
  });

  it('trusts a browser that reports the same origin, although a proxy rewrote Host', () => {
    const cookiesFor = (site: string): object => {
      const sent = { origin: 'https://notes.example', cookie: 'a=1', 'sec-fetch-site': site };
      const headers = { ...sent, host: '127.0.0.1:3000' };
      return { ...readUpgradeRequest({ headers, socket: {} }, []).cookies };
    };
    expect(['same-origin', 'same-site', 'cross-site'].map(cookiesFor)).toEqual([
      { a: '1' },
      {},
      {},
    ]);
  });

  it('coexists with other listeners, and responds to every upgrade request', async () => {
    const server = await serve();
    const [one, two] = [await listenerOn(server, '/one'), await listenerOn(server, '/two')];
    const port = portOf(server);
    expect(await ask(port, '/one')).toBe('HTTP/1.1 101 Switching Protocols');
    expect(await ask(port, '/two?x')).toBe('HTTP/1.1 101 Switching Protocols');
    expect(await ask(port, '/three')).toBe('HTTP/1.1 404 Not Found');
    const outsider = (request: { url?: string }, tcp: { end(text: string): void }): void => {
      if (request.url === '/three') tcp.end('HTTP/1.1 418 Mine\r\n\r\n');
    };
    server.on('upgrade', outsider);
    expect(await ask(port, '/three')).toBe('HTTP/1.1 418 Mine');
    server.off('upgrade', outsider);
    await one.close();
    expect(await ask(port, '/one')).toBe('HTTP/1.1 404 Not Found');
    expect(await ask(port, '/two')).toBe('HTTP/1.1 101 Switching Protocols');
    expect(two.port).toBe(port);
  });

  it('leaves requests that offer another protocol to the request handler', async () => {
    const server = await serve();
    server.removeAllListeners('request').on('request', async (request, response) => {
      response.end(`<${request.url} ${(await request.toArray()).join('')}>`);
    });
    await listenerOn(server, '/one');
    await listenerOn(server, '/two');
    const offer = 'HTTP/1.1\r\nHost: x\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n';
    const tcp = connect(portOf(server), '127.0.0.1');
    closers.push(() => tcp.destroy());
    let received = '';
    tcp.on('data', (data) => (received += data));
    tcp.write(`GET /page ${offer}\r\n`);
    await until(() => received.includes('</page >'), 'the first response');
    tcp.write(`POST /two ${offer}Content-Length: 4\r\n\r\nab`);
    await once(server, 'request');
    tcp.write('cd');
    await until(() => received.includes('</two'), 'the second response');
    tcp.write(`PUT /last ${offer}Transfer-Encoding: chunked\r\n\r\n2\r\nef\r\n0\r\n\r\n`);
    await until(() => received.includes('</last'), 'the last response');
    expect(received.match(/<.*?>/g)).toEqual(['</page >', '</two abcd>', '</last ef>']);
  });

  it('limits unauthenticated connections', async () => {
    const server = await serve();
    const listener = await listenerOn(server, '/listener', {
      clock: steadyClock(),
      maxHandshakes: 1,
      handshakeTimeoutMs: 50,
    });
    const url = `ws://127.0.0.1:${portOf(server)}/listener`;
    const closes = [new WebSocket(url), new WebSocket(url)].map((outsider) => {
      outsider.on('error', () => {});
      return new Promise((resolve) => outsider.on('close', resolve));
    });
    await Promise.all(closes);
    expect(listener.status().refused).toMatchObject({
      'too-many-handshakes': 1,
      'handshake-timeout': 1,
    });
  });

  it('destroys the socket of a rejected request', async () => {
    const server = await serve();
    await listenerOn(server, '/listener');
    // This client never closes its side and keeps sending.
    const outsider = connect({ port: portOf(server), host: '127.0.0.1', allowHalfOpen: true });
    outsider.on('error', () => {});
    outsider.write('GET /nowhere HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\n');
    outsider.write('Upgrade: websocket\r\n\r\n');
    await new Promise((resolve) => outsider.once('data', resolve));
    outsider.write('more');
    const connections = (): Promise<number> =>
      new Promise((resolve) => server.getConnections((_, count) => resolve(count)));
    while ((await connections()) > 0) await new Promise((resolve) => setImmediate(resolve));
    outsider.destroy();
  });

  it('can also serve cluster nodes', async () => {
    const server = await serve();
    const a = await openNode('a', { listen: { server, path: '/cluster' } });
    closers.push(() => a.close());
    const b = await openNode('b', { peers: { a: `ws://127.0.0.1:${a.port}/cluster` } });
    closers.push(() => b.close());
    await until(() => [...a.peers()].length === 1, 'the connection');
  });

  it("shares a node's port without being subject to the node's handshake limits", async () => {
    const limits = { maxHandshakes: 1, handshakeTimeoutMs: 100 };
    const a = await openNode('a', limits);
    closers.push(() => a.close());
    const listener = await openListener('listener', {
      listen: { server: a.server!, path: '/clients' },
    });
    closers.push(() => listener.close());
    const b = await openNode('b', { peers: { a: `ws://127.0.0.1:${a.port}` } });
    closers.push(() => b.close());
    await until(() => [...a.peers()].length === 1, 'the node');
    const events: string[] = [];
    const alice = page(`ws://127.0.0.1:${a.port}/clients`);
    alice.onPeer(({ kind }) => events.push(kind));
    await until(() => events.length === 1, 'the client');
    await new Promise((resolve) => setTimeout(resolve, 2 * limits.handshakeTimeoutMs));
    expect([events, [...listener.peers()], [...a.peers()]]).toEqual([['up'], ['alice'], ['b']]);
  });
});
