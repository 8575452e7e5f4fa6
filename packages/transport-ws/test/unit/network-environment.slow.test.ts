/** Deployment conditions: IPv6, self-signed certificates, proxies and slow links. */
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { sleep } from '@ds/clock';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type DialTls, openClientTransport } from '../../src/index.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';
import { openListener, tokenOf } from '../support/clients.ts';
import { open as openNode, until } from '../support/cluster.ts';
import { steadyClock } from '../support/steady-clock.ts';
import { Wire } from '../support/wire.ts';

const closers: (() => unknown)[] = [];

async function open(...args: Parameters<typeof openNode>) {
  const node = await openNode(...args);
  closers.push(() => node.close());
  return node;
}

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

describe('a node', () => {
  it.each([
    ['::1', '[::1]'],
    ['::', '127.0.0.1'],
    ['localhost', 'localhost'],
  ])('that listens on %s is dialled at %s', async (host, dialled) => {
    const a = await open('a', { listen: { host, port: 0 } });
    const b = await open('b', { peers: { a: `ws://${dialled}:${a.port}` } });
    await until(() => [...b.peers()].length === 1, 'the connection');
    await expect(openNode('c', { listen: { host, port: a.port! } })).rejects.toThrow(/is in use/);
  });

  it('uses TLS on a shared server with a self-signed certificate, for peers that trust it', async () => {
    const server = createHttpsServer({ cert: CERTIFICATE, key: CERTIFICATE_KEY });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closers.push(() => new Promise((resolve) => server.close(resolve)));
    const a = await open('a', { listen: { server, path: '/cluster' } });
    const url = `wss://127.0.0.1:${a.port}`;
    const b = await open('b', { peers: { a: `${url}/cluster` }, ca: CERTIFICATE });
    const wary = await open('c', { peers: { a: `${url}/cluster` } });
    await until(() => [...b.peers()].length === 1, 'the connection');
    await until(() => wary.status().links.a?.problem !== undefined);
    expect(wary.status().links.a?.problem).toMatch(/self-signed certificate/);
    expect(wary.problemWith('a')?.message).toMatch(/see the option ca/);

    const listener = await openListener('listener', { listen: { server, path: '/listener' } });
    closers.push(() => listener.close());
    const client = openClientTransport({
      self: 'alice',
      nodes: { listener: `${url}/listener` },
      token: tokenOf('alice'),
      ca: Buffer.from(CERTIFICATE),
    });
    closers.push(() => client.close());
    await until(() => [...client.peers()].length === 1, 'the client');
  });

  it('uses TLS on a dedicated port, and reloads the certificate for each connection', async () => {
    const errors: unknown[] = [];
    let [asked, fails] = [0, false];
    const tls = () => {
      asked += 1;
      if (fails) throw new Error('the file is gone');
      return { cert: CERTIFICATE, key: CERTIFICATE_KEY };
    };
    const onHandlerError = (error: unknown) => void errors.push(error);
    const a = await open('a', { listen: { host: '127.0.0.1', port: 0, tls }, onHandlerError });
    const listener = await openListener('a', { listen: { server: a.server!, path: '/listener' } });
    closers.push(() => listener.close());
    const url = `wss://127.0.0.1:${a.port}`;
    await open('b', { peers: { a: url }, ca: CERTIFICATE });
    await until(() => [...a.peers()].includes('b'), 'the connection');
    const before = asked;
    fails = true;
    const nodes = { a: `${url}/listener` };
    const client = openClientTransport({
      self: 'alice',
      nodes,
      token: tokenOf('alice'),
      ca: CERTIFICATE,
    });
    closers.push(() => client.close());
    await until(() => [...client.peers()].length === 1, 'the client');
    expect(asked).toBeGreaterThan(before);
    expect(errors).toContainEqual(new Error('the file is gone'));
    const plain = await open('c', { peers: { a: `ws://127.0.0.1:${a.port}` } });
    await until(() => plain.status().links.a?.problem !== undefined);
    expect([...a.peers()]).toEqual(['b']);
  });

  it('presents a client certificate for mutual TLS, and reloads it on the next dial', async () => {
    const tls = { cert: CERTIFICATE, key: CERTIFICATE_KEY, ca: CERTIFICATE };
    const server = createHttpsServer({ ...tls, requestCert: true, rejectUnauthorized: true });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closers.push(() => new Promise((resolve) => server.close(resolve)));
    const a = await open('a', { listen: { server } });
    const peers = { a: `wss://127.0.0.1:${a.port}` };
    const anonymous = await open('c', { peers, ca: CERTIFICATE });
    let shown: DialTls = { ca: CERTIFICATE };
    const b = await open('b', { peers, tls: () => shown });
    await until(() => [b, anonymous].every((node) => (node.status().links.a?.failures ?? 0) > 0));
    expect([...a.peers()]).toEqual([]);
    shown = tls;
    await until(() => [...a.peers()].includes('b'), 'the connection');
    expect([...a.peers()]).toEqual(['b']);
  });

  it('stays connected through a proxy that closes idle connections', async () => {
    const clock = steadyClock();
    const a = await open('a', { clock, heartbeatIntervalMs: 20 });
    const proxy = await Wire.open(a.port!, { clock, idleMs: 200 });
    closers.push(() => proxy.close());
    const b = await open('b', { peers: { a: proxy.url }, clock, heartbeatIntervalMs: 20 });
    await until(() => [...b.peers()].length === 1);
    const events: string[] = [];
    b.onPeer(({ kind }) => events.push(kind));
    await sleep(clock, 500);
    expect(events).toEqual([]);
  });

  it('receives a message whose transfer takes longer than deadAfterMs', async () => {
    const options = { clock: steadyClock(), heartbeatIntervalMs: 100, deadAfterMs: 1_000 };
    const a = await open('a', options);
    const slow = await Wire.open(a.port!, { bytesPerMs: 350 });
    closers.push(() => slow.close());
    const b = await open('b', { peers: { a: slow.url }, ...options });
    await until(() => [...a.peers(), ...b.peers()].length === 2);
    const events: string[] = [];
    const received: unknown[] = [];
    for (const node of [a, b]) node.onPeer(({ kind }) => events.push(kind));
    a.channel('x', (plain) => (plain as Uint8Array).length).onMessage((_, n) => received.push(n));
    b.channel('x', (plain) => plain).send('a', new Uint8Array(700_000));
    await until(() => received.length + events.length > 0, 'the message');
    expect([received, events]).toEqual([[700_000], []]);
  });

  it('closes immediately while connecting, regardless of the other side', async () => {
    const taken: Socket[] = [];
    const deaf = createServer((socket) => taken.push(socket));
    await new Promise<void>((resolve) => deaf.listen(0, '127.0.0.1', resolve));
    closers.push(() => {
      for (const socket of taken) socket.destroy();
      deaf.close();
    });
    const url = `ws://127.0.0.1:${(deaf.address() as AddressInfo).port}`;
    const node = await openNode('a', { peers: { b: url } });
    const client = openClientTransport({ self: 'alice', nodes: { b: url }, token: 'any' });
    await until(() => taken.length === 2, 'both dials');
    // With timers frozen, a close that waits for its timeout never returns.
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const closed = Promise.all([node.close(), client.close()]).finally(() => vi.useRealTimers());
    await expect(closed).resolves.toHaveLength(2);
    // Closed in the same tick in which it was opened.
    const hasty = await openNode('a', { peers: { b: url } });
    await hasty.close();
  });
});
