/** The choice of a carrier, and the rules of server-sent events and long polling. */
import { createServer } from 'node:http';
import { type AddressInfo, connect as dial } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import {
  type ClientHandshakeInfo,
  type ClientListener,
  type ClientListenerOptions,
  type ClientTransportOptions,
  openClientTransport,
} from '../../src/index.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';
import { openListener, tokenOf } from '../support/clients.ts';
import { open as openNode, until } from '../support/cluster.ts';
import { type HttpProxyOptions, openHttpProxy } from '../support/http-proxy.ts';
import { steadyClock } from '../support/steady-clock.ts';
import { Wire } from '../support/wire.ts';

const opened: { close(): unknown }[] = [];
const asIs = (plain: unknown): unknown => plain;

afterEach(async () => {
  for (const part of opened.splice(0).reverse()) await part.close();
});

function keep<Part extends { close(): unknown }>(part: Part): Part {
  opened.push(part);
  return part;
}

async function listen(options: Partial<ClientListenerOptions> = {}): Promise<ClientListener> {
  return keep(await openListener('a', options));
}

function connect(url: string, options: Partial<ClientTransportOptions> = {}) {
  const backoff = { initialMs: 2, maxMs: 20 };
  const defaults = { self: 'alice', token: tokenOf('alice'), backoff, onProblem: () => {} };
  const client = keep(openClientTransport({ ...defaults, nodes: { a: url }, ...options }));
  const events: string[] = [];
  client.onPeer(({ kind }) => events.push(kind));
  const link = () => client.status().links.a!;
  const up = () => until(() => link().state === 'up', 'the connection');
  return { client, events, link, up, channel: client.channel('data', asIs) };
}

async function proxied(proxyOptions: HttpProxyOptions, options?: Partial<ClientListenerOptions>) {
  const listener = await listen(options);
  return { listener, proxy: keep(await openHttpProxy(listener.port, proxyOptions)) };
}

describe('a client with the default carriers', () => {
  it('uses server-sent events if a proxy rejects WebSockets', async () => {
    const { proxy } = await proxied({});
    const { up, link, events } = connect(proxy.url);
    await up();
    expect([link().carrier, events]).toEqual(['sse', ['up']]);
  });

  it('falls back if a proxy leaves the upgrade unanswered', async () => {
    const { proxy } = await proxied({ ignoresUpgrades: true }, { fallbacks: ['sse'] });
    const { up, link } = connect(proxy.url, { handshakeTimeoutMs: 1_000 });
    await up();
    expect(link().carrier).toBe('sse');
  });

  it('uses long polling if a proxy also buffers responses', async () => {
    const { proxy } = await proxied({ buffers: true }, { handshakeTimeoutMs: 1_000 });
    const { up, link } = connect(proxy.url);
    await up();
    expect(link().carrier).toBe('polling');
  });

  it('stays with WebSockets across outages of the node', async () => {
    const wire = keep(await Wire.open((await listen()).port));
    const { up, link } = connect(wire.url);
    for (let outage = 0; outage < 10; outage += 1) {
      await up();
      expect(link().carrier).toBe('websocket');
      const { failures } = link();
      wire.cut();
      await until(() => link().failures > failures + 1 + (outage % 3), 'failed dials');
      wire.heal();
    }
  });

  it('returns to WebSockets when it reconnects on a network that passes them', async () => {
    const { listener, proxy } = await proxied({});
    const wire = keep(await Wire.open(Number(new URL(proxy.url).port)));
    const { up, link } = connect(wire.url);
    await up();
    const { failures, carrier } = link();
    wire.cut();
    await until(() => link().failures > failures + 2, 'failed dials');
    wire.lead(listener.port);
    wire.heal();
    await up();
    expect([carrier, link().carrier]).toEqual(['sse', 'websocket']);
  });

  it('does not use a fallback that the listener has turned off', async () => {
    const { proxy } = await proxied({}, { fallbacks: ['polling'] });
    const { up, link } = connect(proxy.url);
    await up();
    expect(link().carrier).toBe('polling');
  });

  it('posts nothing to a server that has no fallbacks', async () => {
    const methods = new Set<string | undefined>();
    const server = createServer(({ method }, response) => {
      methods.add(method);
      response.end('the page');
    });
    await new Promise<void>((resolve) => keep(server).listen(0, '127.0.0.1', resolve));
    const { port } = await listen({ listen: { server }, fallbacks: [] });
    const { link } = connect(keep(await openHttpProxy(port, {})).url);
    await until(() => link().failures > 5 && methods.size > 0, 'failed dials');
    expect([...methods]).toEqual(['GET']);
  });
});

describe.each(['sse', 'polling'] as const)('over %s', (carrier) => {
  const carriers = [carrier];

  it('an unknown token is rejected with its reason', async () => {
    const listener = await listen();
    const { link } = connect(`ws://127.0.0.1:${listener.port}`, { carriers, token: 'guessed' });
    await until(() => link().problem === 'wrong-token', 'the rejection');
    expect([...listener.peers()]).toEqual([]);
  });

  it('revoking a token disconnects the client with its reason', async () => {
    const session = new AbortController();
    const { port } = await listen({ authenticate: () => ({ id: 'alice', until: session.signal }) });
    const { up, link, events } = connect(`ws://127.0.0.1:${port}`, { carriers });
    await up();
    session.abort();
    await until(() => link().problem === 'wrong-token', 'the rejection');
    expect(events).toEqual(['up', 'down']);
  });

  it('a message of the maximum size crosses in both directions, with TLS', async () => {
    const tls = () => ({ cert: CERTIFICATE, key: CERTIFICATE_KEY });
    const listener = await listen({ listen: { port: 0, tls } });
    const echo = listener.channel('data', asIs);
    echo.onMessage((from, message) => echo.send(from, message));
    const url = `wss://127.0.0.1:${listener.port}`;
    const { up, channel } = connect(url, { carriers, ca: CERTIFICATE });
    await up();
    const message = Uint8Array.from({ length: 2 ** 20 - 5 }, (_, at) => at % 251);
    const echoed = new Promise((resolve) => channel.onMessage((_from, plain) => resolve(plain)));
    channel.send('a', message);
    expect(Buffer.compare((await echoed) as Uint8Array, message)).toBe(0);
  });

  it('an upload that is repeated after a lost response is delivered once', async () => {
    const seen = new Set<string>();
    const losesResponse = (command: string): boolean =>
      command.startsWith('send') && seen.size < seen.add(command).size;
    const { listener, proxy } = await proxied({ losesResponse });
    const received: unknown[] = [];
    listener.channel('data', asIs).onMessage((_from, message) => received.push(message));
    const { up, channel, events } = connect(proxy.url, { carriers });
    await up();
    for (let count = 1; count <= 5; count += 1) {
      channel.send('a', count);
      await until(() => received.includes(count), 'the message');
    }
    expect([received, events]).toEqual([[1, 2, 3, 4, 5], ['up']]);
    // One key routes all requests, and no secret is in a URL.
    expect([...new Set(proxy.targets)]).toEqual([expect.stringMatching(/^\/\?\w+=\w{1,7}$/)]);
  });

  it('closing either side delivers its queued messages', async () => {
    // A closing side waits only a second for its last messages to be taken.
    const clock = steadyClock();
    const listener = await listen({ clock });
    const url = `ws://127.0.0.1:${listener.port}`;
    const [alice, tab] = [
      connect(url, { carriers, clock }),
      connect(url, { carriers, self: 'alice/2' }),
    ];
    await Promise.all([alice.up(), tab.up()]);
    const received: unknown[] = [];
    const channel = listener.channel('data', asIs);
    for (const each of [channel, tab.channel]) each.onMessage((_, plain) => received.push(plain));
    alice.channel.send('a', 'from the client');
    await alice.client.close();
    await until(() => [...listener.peers()].length === 1, 'the departure');
    channel.send('alice/2', 'from the node');
    await listener.close();
    await until(() => tab.events.length === 2, 'the end');
    expect(received).toEqual(['from the client', 'from the node']);
  });

  it('a shared server keeps its other requests, whenever its handler is added', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => keep(server).listen(0, '127.0.0.1', resolve));
    const { emit } = server;
    const openings: ClientHandshakeInfo[] = [];
    const listener = await listen({
      listen: { server, path: '/clients' },
      authenticate: (_token, opening) => (openings.push(opening) ? { id: 'alice' } : undefined),
    });
    const seen: unknown[] = [];
    server.on('request', ({ url }, response) => response.end(String(seen.push(url))));
    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    await connect(`ws://${host}/clients?room=1`, { carriers }).up();
    const others = ['/clients', '/other?ds_fallback=probe'];
    for (const path of others) await (await fetch(`http://${host}${path}`)).text();
    expect([seen, openings[0]!.url]).toEqual([others, '/clients?room=1']);
    await listener.close();
    expect(server.emit).toBe(emit);
  });

  it("a connection on a node's port outlives the node's handshake timeout", async () => {
    const node = keep(await openNode('a', { handshakeTimeoutMs: 500 }));
    await listen({ listen: { server: node.server!, path: '/clients' } });
    const { up, events } = connect(`ws://127.0.0.1:${node.port}/clients`, { carriers });
    await up();
    // A connection that says nothing, and began later, shows that the timeout has passed.
    await new Promise((resolve) => dial(node.port!, '127.0.0.1').resume().on('close', resolve));
    expect(events).toEqual(['up']);
  });
});

it('a lost poll response ends the connection instead of hiding a gap', async () => {
  let losesNext = false;
  const losesResponse = (command: string): boolean => {
    const loses = losesNext && command.startsWith('poll ');
    if (loses) losesNext = false;
    return loses;
  };
  const { listener, proxy } = await proxied({ losesResponse });
  const { up, channel, events } = connect(proxy.url, { carriers: ['polling'] });
  const received: unknown[] = [];
  channel.onMessage((_from, message) => received.push(message));
  await up();
  losesNext = true;
  listener.channel('data', asIs).send('alice', 'lost');
  await until(() => events.length === 3, 'the reconnection');
  expect([events, received]).toEqual([['up', 'down', 'up'], []]);
});

describe('an unauthenticated request', () => {
  const post = (port: number, command: string, body?: Uint8Array<ArrayBuffer>) =>
    fetch(`http://127.0.0.1:${port}/?ds_fallback=key`, {
      method: 'POST',
      headers: { 'ds-request': command },
      body: body ?? null,
    });
  const open = async (port: number): Promise<string> =>
    (await (await post(port, 'polling 0')).text()).slice(4);

  it('is rejected if it is malformed, out of order or for an unknown connection', async () => {
    const { port } = await listen();
    expect((await post(port, 'send')).status).toBe(400);
    expect((await post(port, `send 1 ${'0'.repeat(32)}`)).status).toBe(410);
    const secret = await open(port);
    expect((await post(port, `send 2 ${secret}`)).status).toBe(409);
    expect((await post(port, `poll 1 ${secret}`)).status).toBe(410);
  });

  it('gets the headers of a waiting poll at once, and no bytes after a truncated one', async () => {
    const { port } = await listen({ handshakeTimeoutMs: 60_000 });
    const [whole, truncated] = [await open(port), await open(port)];
    const waiting = await post(port, `poll 36 ${whole}`);
    expect([waiting.status, waiting.headers.has('content-length')]).toEqual([200, false]);
    await waiting.body!.cancel();
    expect((await post(port, `poll 35 ${truncated}`)).status).toBe(409);
  });

  it('is limited in size and number', async () => {
    const listener = await listen({ maxHandshakes: 2, handshakeTimeoutMs: 60_000 });
    const { port } = listener;
    const [first, second] = [await open(port), await open(port)];
    expect((await post(port, 'sse 0')).status).toBe(503);
    await expect(post(port, `send 1 ${first}`, new Uint8Array(5_000))).rejects.toThrow();
    await post(port, `send 1 ${second}`, Uint8Array.of(0, 1, 0, 0));
    expect(listener.status().refused).toMatchObject({ 'too-large': 2, 'too-many-handshakes': 1 });
  });
});

it.each([429, 502, 503])("a proxy's %i only delays messages", async (limitStatus) => {
  const toLimit = new Set<string>();
  const { listener, proxy } = await proxied({
    limitStatus,
    limits: (text) => toLimit.delete(text.slice(0, 4)),
  });
  const echo = listener.channel('data', asIs);
  echo.onMessage((from, message) => echo.send(from, message));
  const { up, channel, events } = connect(proxy.url, { carriers: ['polling'] });
  const echoes: unknown[] = [];
  channel.onMessage((_from, message) => echoes.push(message));
  await up();
  toLimit.add('send').add('poll');
  for (const message of [1, 2]) {
    channel.send('a', message);
    await until(() => echoes.includes(message), 'the echo');
  }
  expect([echoes, events, toLimit.size]).toEqual([[1, 2], ['up'], 0]);
});
