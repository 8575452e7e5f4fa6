/** The client transport on Node's sockets. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { WebSocketServer } from 'ws';
import { openClientTransport } from '../../src/index.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';
import { openListener, tokenOf } from '../support/clients.ts';
import { until } from '../support/cluster.ts';

const closers: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0)) await close();
});

it("messages flow both ways, and the listener knows the sender's identity", async () => {
  const listener = await openListener('a');
  const nodes = { a: `ws://127.0.0.1:${listener.port}` };
  const client = openClientTransport({ self: 'alice/1', nodes, token: tokenOf('alice') });
  closers.push(
    () => client.close(),
    () => listener.close(),
  );
  const text = (plain: unknown): string => String(plain);
  const listenerChannel = listener.channel('chat', text);
  listenerChannel.onMessage((from, message) => {
    listenerChannel.send(from, `${listener.identityOf(from)} said ${message}`);
  });
  const chat = client.channel('chat', text);
  const answer = new Promise((resolve) => chat.onMessage((_from, message) => resolve(message)));
  client.onPeer(({ kind, peer }) => {
    if (kind === 'up') chat.send(peer, 'hello');
  });
  expect(await answer).toBe('alice said hello');
});

it('reports why it is not connected, as a node does', async () => {
  const tls = () => ({ cert: CERTIFICATE, key: CERTIFICATE_KEY });
  const listener = await openListener('a', { listen: { port: 0, tls } });
  const nodes = { a: `wss://127.0.0.1:${listener.port}` };
  const client = openClientTransport({ self: 'alice', nodes, token: tokenOf('alice') });
  closers.push(
    () => client.close(),
    () => listener.close(),
  );
  const why = () => client.problemWith('a')?.message;
  await expect
    .poll(why, { timeout: 60_000 })
    .toMatch(/self-signed certificate.*; see the option ca/);
});

it('an unknown token is rejected, and the client reports it', async () => {
  const listener = await openListener('a');
  const nodes = { a: `ws://127.0.0.1:${listener.port}` };
  const refused = new Promise<void>((resolve) => {
    const client = openClientTransport({
      self: 'mallory',
      nodes,
      token: 'stolen',
      backoff: { initialMs: 1, maxMs: 5 },
      onProblem: () => {},
    });
    closers.push(
      () => client.close(),
      () => listener.close(),
    );
    const look = (): void => {
      if (client.status().links.a?.problem === 'wrong-token') resolve();
      else setImmediate(look);
    };
    look();
  });
  await refused;
  expect(listener.status().refused['wrong-token']).toBeGreaterThan(0);
  expect([...listener.peers()]).toEqual([]);
});

it('nodes can be added, moved and removed at runtime', async () => {
  const [first, second] = [await openListener('a'), await openListener('a')];
  const client = openClientTransport({ self: 'alice/1', nodes: {}, token: tokenOf('alice') });
  closers.push(...[client, first, second].map((one) => () => one.close()));
  const events: string[] = [];
  client.onPeer(({ kind }) => events.push(kind));
  for (const listener of [first, second]) {
    client.setNode('a', `ws://127.0.0.1:${listener.port}`);
    await until(() => events.at(-1) === 'up' && [...listener.peers()].length === 1);
    client.setNode('a', `ws://127.0.0.1:${listener.port}`);
  }
  client.removeNode('a');
  expect([events, client.status().links]).toEqual([['up', 'down', 'up', 'down'], {}]);
  expect(() => client.setNode('a', 'localhost:1')).toThrow(RangeError);
});

it('answers a ping, with which a proxy may test the connection', async () => {
  const proxy = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(proxy, 'listening');
  const nodes = { a: `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
  const client = openClientTransport({ self: 'alice', nodes, token: 'any', onProblem: () => {} });
  closers.push(
    () => client.close(),
    async () => proxy.close(),
  );
  const [socket] = await once(proxy, 'connection');
  socket.ping('there?');
  expect(String(await once(socket, 'pong'))).toBe('there?');
});
