/** The transport against real servers: isolation, authorization, limits and failures. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { systemClock } from '@ds/clock';
import { Requests } from '@ds/transport';
import { connect } from '@nats-io/transport-node';
import { build } from 'rolldown';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  type NatsTransportError,
  type NatsTransportOptions,
  natsPermissions,
  openNatsTransport,
} from '../../src/index.ts';
import { ACK } from '../../src/packet-encryption.ts';
import { CERTIFICATE_KEY, CERTIFICATES } from '../certificates.ts';
import { hasNats, NatsCluster, NatsServer } from '../nats-server.ts';
import { TcpProxy } from '../proxy.ts';

type Node = Awaited<ReturnType<typeof join>>;

function closeLater<T extends { close(): Promise<void> }>(resource: T): T {
  onTestFinished(() => resource.close());
  return resource;
}

const start = async (config = '') => closeLater(await NatsServer.start({ config }));
const until = <T>(holds: () => T) => vi.waitUntil(holds, { timeout: 60_000, interval: 5 });
const connected = (...nodes: Node[]) =>
  until(() => nodes.every(({ transport }) => transport.status().peers.length === nodes.length - 1));
const codesOf = ({ problems }: Node) => problems.map(({ code }) => code);

async function join(
  self: string,
  { url }: { url: string },
  more: Partial<NatsTransportOptions> = {},
) {
  const problems: NatsTransportError[] = [];
  const transport = closeLater(
    await openNatsTransport({
      self,
      cluster: 'test',
      key: 'the key of the cluster',
      servers: url,
      heartbeatIntervalMs: 50,
      deadAfterMs: 60_000,
      onProblem: (error) => problems.push(error),
      ...more,
      connect: { reconnectTimeWait: 10, reconnectJitter: 0, ...more.connect },
    }),
  );
  const channel = transport.channel('test', (plain) => plain);
  const received: [from: string, message: unknown][] = [];
  const events: string[] = [];
  channel.onMessage((from, message) => received.push([from, message]));
  transport.onPeer(({ kind }) => events.push(kind));
  return { transport, channel, received, events, problems };
}

/** Repeats a message until it arrives, because a session may still be restarting. */
function exchange(from: Node, to: Node, message: unknown = 'hello') {
  const { length } = to.received;
  return until(() => {
    from.channel.send(to.transport.self, message);
    return to.received.length > length;
  });
}

/** Users whose name and password are a node id, with the given changes to their permissions. */
function users(changes: Record<string, object>): string {
  const list = Object.entries(changes).map(([self, change]) => ({
    user: self,
    password: self,
    permissions: { ...natsPermissions({ cluster: 'test', self }), ...change },
  }));
  return `authorization: ${JSON.stringify({ users: list, timeout: 60 })}`;
}

const login = (user: string) => ({ connect: { user, pass: user } });

describe.skipIf(!hasNats)('opening', () => {
  it('fails for an unreachable server', async () => {
    const proxy = closeLater(await TcpProxy.start((await start()).port));
    proxy.cut();
    await expect(join('a', proxy)).rejects.toMatchObject({ code: 'NATS_TRANSPORT_UNREACHABLE' });
  });

  it('fails for a server that does not respond, and can be aborted', async () => {
    const server = await start();
    await server.freeze();
    await expect(join('a', server, { connect: { timeout: 50 } })).rejects.toMatchObject({
      code: 'NATS_TRANSPORT_UNREACHABLE',
    });
    const controller = new AbortController();
    const opening = join('a', server, { signal: controller.signal });
    controller.abort('enough');
    await expect(opening).rejects.toBe('enough');
  });

  it('fails for wrong or missing credentials, without revealing them', async () => {
    const server = await start(users({ a: {} }));
    for (const [connect, cause] of [
      [{ user: 'a', pass: 'hunter2' }, 'rejected the credentials'],
      [{}, 'requires credentials'],
    ] as const) {
      const error = await join('a', server, { connect }).catch((thrown) => thrown);
      expect(error.code).toBe('NATS_TRANSPORT_UNAUTHORIZED');
      expect(error.message).toContain(cause);
      expect(error.message).not.toContain('hunter2');
    }
  });

  it('fails if any of the four subjects is denied', async () => {
    const without = (self: string, kind: 'publish' | 'subscribe', i: number) => ({
      [self]: { [kind]: natsPermissions({ cluster: 'test', self })[kind].toSpliced(i, 1) },
    });
    const changes = {
      ...without('a', 'publish', 0),
      ...without('b', 'publish', 1),
      ...without('c', 'subscribe', 0),
      ...without('d', 'subscribe', 1),
    };
    const server = await start(users(changes));
    for (const self of Object.keys(changes)) {
      await expect(join(self, server, login(self))).rejects.toMatchObject({
        code: 'NATS_TRANSPORT_FORBIDDEN',
      });
    }
  });

  it('fails for a tls:// address of a server without TLS', async () => {
    const { port } = await start();
    await expect(join('a', { url: `tls://127.0.0.1:${port}` })).rejects.toThrow(/support 'tls'/);
  });

  it.each(['max_payload: 100', 'max_subscriptions: 1'])('fails with %s', async (config) => {
    await expect(join('a', await start(config))).rejects.toMatchObject({
      code: 'NATS_TRANSPORT_SERVER_ERROR',
    });
  });
});

describe.skipIf(!hasNats)('with TLS', () => {
  const connect = { tls: { ca: Object.values(CERTIFICATES) }, reconnectJitterTLS: 0 };

  /** The configuration of a server whose certificate has only this name. */
  function tls(name: keyof typeof CERTIFICATES): string {
    const folder = mkdtempSync(`${tmpdir()}/ds-nats-tls-`);
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const files = { cert_file: `${folder}/cert.pem`, key_file: `${folder}/key.pem` };
    writeFileSync(files.cert_file, CERTIFICATES[name]);
    writeFileSync(files.key_file, CERTIFICATE_KEY);
    return `tls: ${JSON.stringify({ ...files, timeout: 60 })}`;
  }

  it('an IP address must be in the certificate, and a failure to reconnect is explained', async () => {
    const server = await start(tls('127.0.0.1'));
    const [a, b] = [await join('a', server, { connect }), await join('b', server, { connect })];
    await exchange(a, b);
    await server.restart({ config: tls('localhost') });
    await until(() => a.problems.some(({ message }) => message.includes('altnames')));
    expect(a.transport.problemWith('b')?.message).toContain('IP: 127.0.0.1 is not in');
  });

  it('a new client verifies an advertised address by the configured name', async () => {
    const config = tls('localhost');
    const joinAt = (self: string, { port }: NatsServer) =>
      join(self, { url: `localhost:${port}` }, { connect: { ...connect, reconnect: false } });
    const { servers } = closeLater(await NatsCluster.start(1, { config }));
    const first = servers[0]!;
    const a = await joinAt('a', first);
    // It starts later, because the client ignores the addresses that precede the TLS handshake.
    const second = await NatsServer.start({ config }, [first]);
    servers.push(second);
    const b = await joinAt('b', second);
    await connected(a, b);
    await first.kill();
    await until(() => a.transport.status().server === `127.0.0.1:${second.port}`);
    await exchange(a, b);
  });
});

describe.skipIf(!hasNats)('on a shared server', () => {
  it('clusters stay separate, even with the same key and node ids', async () => {
    const server = await start();
    const pairs: Node[][] = [];
    for (const cluster of ['x', 'x.to', '*', '>']) {
      const [a, b] = [await join('a', server, { cluster }), await join('b', server, { cluster })];
      await connected(a, b);
      a.channel.send('b', cluster);
      pairs.push([a, b]);
    }
    await until(() => pairs.every(([, b]) => b!.received.length > 0));
    expect(pairs.flatMap(([, b]) => b!.received.map(([, m]) => m))).toEqual([
      'x',
      'x.to',
      '*',
      '>',
    ]);
    expect(pairs.flat().flatMap(codesOf)).toEqual([]);
  });

  it('node ids may contain subject syntax', async () => {
    const server = await start();
    const ids = ['*', '>', 'a.b', 'a%2Eb', ' \r\n', '😀'.repeat(32), '.'.repeat(128)];
    const more = { cluster: '.'.repeat(128), heartbeatIntervalMs: 500 };
    const nodes = await Promise.all(ids.map((id) => join(id, server, more)));
    await connected(...nodes);
    for (const { channel } of nodes) for (const id of ids) channel.send(id, id);
    await until(() => nodes.every(({ received }) => received.length === ids.length));
    for (const { received, transport } of nodes) {
      expect(received.toSorted()).toEqual(ids.map((from) => [from, transport.self]).toSorted());
    }
  });

  it("another client's forged, replayed and malformed messages are dropped", async () => {
    const server = await start();
    const [a, b] = [await join('a', server), await join('b', server)];
    await connected(a, b);
    const client = closeLater(await connect({ servers: server.url }));
    const subject = 'ds.test.to.b.a';
    const packets: Uint8Array[] = [];
    client.subscribe(subject, { callback: (_, { data }) => void packets.push(data) });
    const packet = await until(() => packets.find((each) => each[1] === ACK));
    client.publish(subject, packet);
    client.publish(subject, packet.with(-1, packet.at(-1)! ^ 1));
    client.publish(subject, new Uint8Array(2 ** 20));
    await until(() => b.transport.status().refused.malformed === 1);
    expect(b.problems.map(({ reason }) => reason)).toEqual(['replayed', 'wrong-key', 'malformed']);
    await exchange(a, b);
    expect(b.events).toEqual(['up']);
  });

  it('a wrong key and a duplicate id are reported', async () => {
    const server = await start();
    const [a, b] = [await join('a', server), await join('b', server)];
    await connected(a, b);
    const twin = await join('a', server);
    await until(() => twin.transport.problemWith('b')?.code === 'NATS_TRANSPORT_DUPLICATE_ID');
    await join('c', server, { key: 'the key of another cluster' });
    await until(() => b.transport.problemWith('c')?.reason === 'wrong-key');
    await exchange(b, a);
    expect([b.events, twin.events, twin.received]).toEqual([['up'], [], []]);
  });

  it('natsPermissions suffice, and tie a user to its node id', async () => {
    const server = await start(users({ a: {}, b: {} }));
    await exchange(await join('a', server, login('a')), await join('b', server, login('b')));
    await expect(join('c', server, login('a'))).rejects.toMatchObject({
      code: 'NATS_TRANSPORT_FORBIDDEN',
    });
  });

  it.each([
    ['a subscription', { b: { subscribe: ['other'] } }, 'NATS_TRANSPORT_FORBIDDEN'],
    ['publishing', { b: { publish: ['other'] } }, 'NATS_TRANSPORT_FORBIDDEN'],
    ['a user', {}, 'NATS_TRANSPORT_UNAUTHORIZED'],
  ])('a node recovers after %s was revoked and granted again', async (_, change, code) => {
    const granted = users({ a: {}, b: {} });
    const server = await start(granted);
    const [a, b] = [await join('a', server, login('a')), await join('b', server, login('b'))];
    await connected(a, b);
    await server.reload({ config: users({ a: {}, ...change }) });
    await until(() => codesOf(b).includes(code as never));
    await server.reload({ config: granted });
    await exchange(b, a);
    await exchange(a, b);
  });
});

describe.skipIf(!hasNats)('a slow consumer', () => {
  async function stalled(config: string, maxQueuedBytes: number) {
    const server = await start(config);
    const proxy = closeLater(await TcpProxy.start(server.port));
    const a = await join('a', server, { maxQueuedBytes });
    const [b, c] = [await join('b', proxy), await join('c', server)];
    await connected(a, b, c);
    proxy.stall();
    let sent = 0;
    while (a.channel.send('b', [sent, new Uint8Array(60_000)]) === 'queued') sent += 1;
    return { server, proxy, a, b, c, sent };
  }

  it('saturates its sender, affects no other peer, and loses nothing', async () => {
    const { proxy, a, b, c, sent } = await stalled('', 2 ** 20);
    await exchange(a, c);
    expect(a.channel.send('b', new Uint8Array(60_000))).toBe('saturated');
    expect(a.transport.status().queuedBytes).toBeLessThanOrEqual(2 ** 20);
    proxy.resume();
    await until(() => b.received.length === sent && a.transport.status().queuedBytes === 0);
    expect(b.events).toEqual(['up', 'up']);
  });

  it('on a slow link stays connected to all while it receives a large message', async () => {
    const server = await start();
    const proxy = closeLater(await TcpProxy.start(server.port));
    const branch = await join('branch', proxy, { heartbeatIntervalMs: 100, deadAfterMs: 1_000 });
    const [office, other] = [await join('office', server), await join('other', server)];
    await connected(branch, office, other);
    // The message takes three times `deadAfterMs`.
    proxy.throttle(3_000, 10);
    office.channel.send('branch', 'x'.repeat(900_000));
    await until(() => branch.received.length > 0 || branch.events.includes('down'));
    expect(branch.events).not.toContain('down');
  });

  it('that the server disconnects starts a new incarnation', async () => {
    const { server, proxy, a, b, sent } = await stalled('max_pending: 1MB', 32 * 2 ** 20);
    await server.logged(/(Slow Consumer)/);
    proxy.resume();
    await until(() => a.events.length === 4);
    expect(a.events).toEqual(['up', 'up', 'down', 'up']);
    const indexes = b.received.map(([, message]) => (message as [number])[0]);
    expect(indexes).toEqual([...indexes.keys()]);
    expect(indexes.length).toBeLessThan(sent);
    await exchange(a, b);
  });
});

describe.skipIf(!hasNats)('when a server fails', () => {
  it('requests fail fast, and nodes return after a restart with a smaller max_payload', async () => {
    const server = await start();
    const [a, b] = [await join('a', server), await join('b', server)];
    await connected(a, b);
    const rpc = { clock: systemClock, name: 'rpc', decodeRequest: Number, decodeResponse: Number };
    const requests = new Requests({ transport: a.transport, ...rpc });
    // No channel is open on `b`, so only the end of the session settles the request in time.
    const failed = expect(requests.request('b', 1, { timeoutMs: 600_000 })).rejects.toMatchObject({
      code: 'REQUEST_INTERRUPTED',
    });
    await server.kill();
    await failed;
    expect(a.channel.send('b', 1)).toBe('unreachable');
    expect(a.transport.status().server).toBeUndefined();
    expect(a.transport.problemWith('b')?.code).toBe('NATS_TRANSPORT_UNREACHABLE');
    await server.restart({ config: 'max_payload: 128' });
    await connected(a, b);
    a.channel.send('b', 'x'.repeat(10_000));
    await until(() => b.received.length > 0);
    expect(b.received).toEqual([['a', 'x'.repeat(10_000)]]);
    expect(new Set(codesOf(a))).toEqual(new Set(['NATS_TRANSPORT_UNREACHABLE']));
    expect(a.problems[0]!.message).toContain('will reconnect');
  });

  it('a subscription that is rejected after a reconnect is retried', async () => {
    const limit = (count: number) =>
      `accounts: { A: { limits: { max_subscriptions: ${count} }, users: [{ user: u, password: u }] } }`;
    const server = await start(limit(2));
    // They do not know each other, so they depend on the subscription to announcements.
    let accepts = false;
    const more = {
      accept: () => accepts,
      connect: { user: 'u', pass: 'u', maxReconnectAttempts: -1 },
    };
    const [a, b] = [await join('a', server, more), await join('b', server, more)];
    await server.restart({ config: limit(1) });
    await until(() =>
      [a, b].every((node) => codesOf(node).includes('NATS_TRANSPORT_SERVER_ERROR')),
    );
    accepts = true;
    await server.reload({ config: limit(2) });
    await exchange(a, b);
  });

  it('an unresponsive server is tried last', async () => {
    const [first, second] = [await start(), await start()];
    const a = await join('a', first, {
      servers: [first.url, second.url],
      // An attempt on the frozen server would outlast the test.
      connect: { noRandomize: true, pingInterval: 300, timeout: 600_000 },
    });
    await first.freeze();
    await until(() => a.transport.status().server === `127.0.0.1:${second.port}`);
    expect(a.problems[0]!.message).toContain(
      `lost the connection to NATS at 127.0.0.1:${first.port}`,
    );
  });

  it('a client that has given up is replaced', async () => {
    const server = await start();
    const more = { connect: { reconnect: false } };
    const [a, b] = [await join('a', server, more), await join('b', server, more)];
    await connected(a, b);
    await server.restart();
    await exchange(a, b);
  });

  it.each(['kill', 'freeze'] as const)('a node moves to a discovered server: %s', async (fault) => {
    const { servers } = closeLater(await NatsCluster.start(3));
    const [first, second] = servers as [NatsServer, NatsServer];
    const maxQueuedBytes = 32 * 2 ** 20;
    const a = await join('a', first, {
      maxQueuedBytes,
      connect: { pingInterval: 300, timeout: 2_000 },
    });
    const b = await join('b', second);
    await connected(a, b);
    await first[fault]();
    // Fills the socket, for which the client would wait before it reconnects.
    while (a.channel.send('b', new Uint8Array(500_000)) === 'queued');
    await exchange(a, b);
    expect(a.transport.status().server).not.toBe(`127.0.0.1:${first.port}`);
  });

  it('close resolves although the server does not respond', async () => {
    const server = await start();
    const a = await join('a', server, { deadAfterMs: 100, connect: { pingInterval: 60_000 } });
    await server.freeze();
    await a.transport.close();
    expect(a.transport.status().server).toBeUndefined();
  });
});

describe.skipIf(!hasNats)('closing', () => {
  it('delivers the buffered messages first', async () => {
    const server = await start();
    const [a, b] = [await join('a', server), await join('b', server)];
    await connected(a, b);
    a.channel.send('b', 'last');
    await a.transport.close();
    await until(() => b.events.length === 2);
    expect(b.received).toEqual([['a', 'last']]);
    expect(b.transport.problemWith('a')?.code).toBe('NATS_TRANSPORT_PEER_LOST');
  });

  it("lets the process of the README's example exit", async () => {
    const { url } = await start();
    const folder = fileURLToPath(new URL('../..', import.meta.url));
    const example = /```ts no-run\n([^`]+)```/.exec(
      readFileSync(`${folder}README.md`, 'utf8'),
    )![1]!;
    expect(example).toContain('nats://127.0.0.1:4222');
    const input = `${folder}.ds/example.mjs`;
    mkdirSync(`${folder}.ds`, { recursive: true });
    writeFileSync(input, example.replace('nats://127.0.0.1:4222', url));
    // Bundled from source, so that no build has to come first.
    const file = `${folder}.ds/example-bundle.mjs`;
    await build({
      input,
      platform: 'node',
      external: ['msgpackr', '@nats-io/transport-node'],
      resolve: { conditionNames: ['@ds/source', 'node', 'import'] },
      output: { file },
    });
    const { stdout } = await promisify(execFile)(process.execPath, [file], { timeout: 60_000 });
    expect(stdout).toBe('b says hello\n');
  });
});
