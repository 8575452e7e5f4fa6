/** What a gateway learns from others: name servers, gossip, other gateways and a lock. */
import { createServer } from 'node:http';
import { freePorts } from '@ds/demo';
import { openGossip } from '@ds/gossip';
import { MemoryNetwork } from '@ds/transport/memory';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { DnsClient, isAbsent } from '../../src/discovery/dns.ts';
import type { Election, Gateway, HeldLock } from '../../src/index.ts';
import { decodeReport } from '../../src/peers/shared-health.ts';
import { OTHER_CERTIFICATE, OTHER_KEY } from '../support/certificate.ts';
import { until } from '../support/deployment.ts';
import { backend, listen, open, read, settingsFor } from '../support/fixtures.ts';
import { startNameServer } from '../support/name-server.ts';

const portOf = (url: string): number => Number(new URL(url).port);
const backendsOf = (gateway: Gateway) => gateway.status().breakers['/']!;

async function tally(url: string, requests: number): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (let i = 0; i < requests; i += 1) {
    const answer = await read(url);
    counts[answer] = (counts[answer] ?? 0) + 1;
  }
  return counts;
}

describe('DNS discovery', () => {
  it('follows A records, keeps them while the name server fails, and drops them with the name', async () => {
    const { address, records, failing } = await startNameServer();
    const port = portOf(await backend('one'));
    let checks = 0;
    const second = createServer(({ url }, response) => {
      if (url === '/ready') checks += 1;
      response.end('two');
    });
    await listen(second, port, '127.0.0.2');
    records.set('shop.test', ['127.0.0.1']);
    const shop = { dns: `http://shop.test:${port}`, refreshMs: 100 };
    const gateway = await open(settingsFor(shop, {}, { dnsServers: [address] }));
    await until(() => gateway.status().isReady);
    expect(await tally(gateway.url, 4)).toEqual({ one: 4 });

    records.set('shop.test', ['127.0.0.2']);
    await until(async () => (await read(gateway.url)) === 'two');
    failing.add('shop.test');
    await until(() => gateway.problems.some((problem) => problem.includes('cannot list')));
    // The list takes effect with a round of health checks, and the second of these follows the failure.
    const checksBefore = checks;
    await until(() => checks >= checksBefore + 2);
    expect(await tally(gateway.url, 4)).toEqual({ two: 4 });

    records.delete('shop.test');
    failing.clear();
    await until(async () => (await fetch(gateway.url)).status === 503);
    expect(backendsOf(gateway)).toEqual({});
    expect(gateway.problems.join()).toContain('ENOTFOUND shop.test');
    records.set('shop.test', ['127.0.0.1']);
    await until(async () => (await read(gateway.url)) === 'one');
  });

  it('an SRV service is absent only if all of its targets are', async () => {
    const { address, records, failing } = await startNameServer();
    const targets = ['gone.test', 'host.test'].map((target) => [0, 1, 80, target] as const);
    records.set('_api._tcp.shop.test', targets);
    const dns = new DnsClient([address]);
    const isGone = () => dns.services('http://_api._tcp.shop.test').catch(isAbsent);
    expect(await isGone()).toBe(true);
    failing.add('host.test');
    expect(await isGone()).toBe(false);
  });

  it('verifies an HTTPS backend by its name, which is also its Host', async () => {
    const { address, records } = await startNameServer();
    const tls = { cert: OTHER_CERTIFICATE, key: OTHER_KEY };
    const port = portOf(await backend(({ headers }, response) => response.end(headers.host), tls));
    records.set('shop.test', ['127.0.0.1']).set('wrong.test', ['127.0.0.1']);
    const named = (name: string) =>
      settingsFor({ dns: `https://${name}:${port}` }, {}, { dnsServers: [address] });
    const gateway = await open(named('shop.test'), { ca: OTHER_CERTIFICATE });
    await until(() => gateway.status().isReady);
    expect(await read(gateway.url)).toBe(`shop.test:${port}`);
    await gateway.reload(named('wrong.test'));
    await until(() => gateway.status().isReady);
    expect((await fetch(gateway.url)).status).toBe(502);
  });

  it('uses the best SRV priority that is healthy, and skips a dangling target', async () => {
    const { address, records } = await startNameServer();
    let status = 200;
    const primary = await listen(
      createServer((_, reply) => reply.writeHead(status).end('primary')),
    );
    records.set('host.test', ['127.0.0.1']).set('_api._tcp.shop.test', [
      [10, 1, primary, 'host.test'],
      [10, 1, primary, 'gone.test'],
      [20, 0, portOf(await backend('backup')), 'host.test'],
    ]);
    const shop = { srv: 'http://_api._tcp.shop.test' };
    const { url } = await open(settingsFor(shop, {}, { dnsServers: [address] }));
    await until(async () => (await read(url)) === 'primary');
    status = 503;
    await until(async () => (await read(url)) === 'backup');
    status = 200;
    await until(async () => (await tally(url, 4)).primary === 4);
  });

  it('shares concurrent requests by SRV weight', async () => {
    const { address, records } = await startNameServer();
    const held: [string, () => void][] = [];
    const holding = async (name: string): Promise<number> =>
      portOf(await backend((_, response) => held.push([name, () => response.end()])));
    records.set('host.test', ['127.0.0.1']).set('_api._tcp.shop.test', [
      [0, 30, await holding('large'), 'host.test'],
      [0, 10, await holding('small'), 'host.test'],
    ]);
    const shop = { srv: 'http://_api._tcp.shop.test', healthCheck: false } as const;
    const gateway = await open(settingsFor(shop, {}, { dnsServers: [address] }));
    const { url } = gateway;
    await until(() => Object.keys(backendsOf(gateway)).length === 2);
    const answers = Array.from({ length: 8 }, () => read(url));
    await until(() => held.length === 8);
    for (const [, end] of held) end();
    await Promise.all(answers);
    expect(held.filter(([name]) => name === 'large')).toHaveLength(6);
  });
});

it('gossip discovery follows the members that announce the service', async () => {
  const network = new MemoryNetwork();
  const join = async (id: string, metadata = {}) => {
    const transport = network.join(id);
    const member = await openGossip({ cluster: 'shop', seeds: ['edge'], transport, metadata });
    onTestFinished(() => member.close());
    return member;
  };
  const orders = { gossip: 'orders', healthCheck: false } as const;
  const gateway = await open(settingsFor(orders), { gossip: await join('edge') });
  expect(gateway.status().isReady).toBe(false);
  await join('other', { service: 'prices', url: await backend('prices') });
  await join('broken', { service: 'orders', url: 'no address' });
  const one = await join('one', { service: 'orders', url: await backend('one') });
  await join('two', { service: 'orders', url: await backend('two') });
  await until(() => Object.keys(backendsOf(gateway)).length === 2);
  expect(await tally(gateway.url, 4)).toEqual({ one: 2, two: 2 });
  await one.leave();
  await until(() => Object.keys(backendsOf(gateway)).length === 1);
  expect(await tally(gateway.url, 4)).toEqual({ two: 4 });
});

describe('active gateways', () => {
  async function pair(backends: string[]): Promise<[Gateway, Gateway]> {
    const ports = await freePorts(2);
    const at = (index: number) => ({
      listen: '127.0.0.1:0',
      internal: `127.0.0.1:${ports[index]}`,
    });
    const gateways = { a: at(0), b: at(1) };
    const settings = settingsFor({ backends, healthCheck: false }, { attempts: 1 }, { gateways });
    const key = new Uint8Array(16);
    const a = await open(settings, { self: 'a', key });
    const b = await open(settings, { self: 'b', key });
    await until(() => a.status().peers.length + b.status().peers.length === 2);
    return [a, b];
  }

  it("share a backend's failure, but never open their last circuit on hearsay", async () => {
    const fail = () => backend((_, response) => response.writeHead(503).end());
    const [a, b] = await pair([await fail(), await fail()]);
    const closed = (gateway: Gateway): number =>
      Object.values(backendsOf(gateway)).filter((state) => state === 'closed').length;
    while (closed(a) > 0) await read(a.url);
    await until(() => closed(b) < 2);
    // The round trip gives the second report time to arrive.
    await read(b.url);
    expect([closed(b), b.status().flows[0]?.requests]).toEqual([1, 1]);
  });

  it('accept only well-formed health reports', async () => {
    const report = fc.record({
      route: fc.anything({ depthSize: 'medium' }),
      address: fc.anything({ depthSize: 'medium' }),
    });
    const property = fc.property(
      fc.oneof(fc.anything({ depthSize: 'medium' }), report),
      (plain) => {
        const { route, address } = Object(plain);
        const isValid = typeof route === 'string' && typeof address === 'string';
        if (isValid) expect(decodeReport(plain)).toEqual({ route, address });
        else expect(() => decodeReport(plain)).toThrow('a health report');
      },
    );
    await fc.assert(property, { seed: 1 });
  });
});

describe('a passive gateway', () => {
  /** An election in which the test grants the lock. */
  function scriptedElection() {
    const campaigns: { grant(held: HeldLock): void; fail(error: Error): void }[] = [];
    let releases = 0;
    const election: Election = {
      lead: (_, work, { signal }) =>
        new Promise((resolve, fail) => {
          signal.addEventListener('abort', resolve);
          const grant = (held: HeldLock) => resolve(work(held).then(() => (releases += 1)));
          campaigns.push({ grant, fail });
        }),
    };
    return { election, campaigns, releases: () => releases };
  }
  const ready = async ({ internalUrl }: Gateway) => (await fetch(`${internalUrl}/ready`)).status;

  it('is ready only while it holds the lock, and campaigns again after a failure', async () => {
    const { election, campaigns, releases } = scriptedElection();
    const gateway = await open(settingsFor([await backend('shop')]), { election, lock: 'gateway' });
    expect(await ready(gateway)).toBe(503);
    const stray = await fetch(gateway.url);
    expect([await stray.text(), stray.headers.get('connection')]).toEqual(['shop', 'close']);

    campaigns[0]!.fail(new Error('no quorum'));
    await until(() => campaigns.length === 2);
    expect(gateway.problems).toEqual(["cannot campaign for the lock 'gateway': no quorum"]);
    const lease = new AbortController();
    campaigns[1]!.grant(lease);
    expect(await ready(gateway)).toBe(200);
    lease.abort();
    expect(await ready(gateway)).toBe(503);

    await until(() => campaigns.length === 3);
    campaigns[2]!.grant(new AbortController());
    await gateway.close();
    expect(releases()).toBe(2);
  });

  it('needs the name of its lock', async () => {
    const { election } = scriptedElection();
    const opening = open(settingsFor([await backend('shop')]), { election });
    await expect(opening).rejects.toThrow(/election needs the option lock/);
  });

  it('notices an expired lease before any event, as after a suspend', async () => {
    const { election, campaigns } = scriptedElection();
    const gateway = await open(settingsFor([await backend('shop')]), { election, lock: 'gateway' });
    const held = { signal: new AbortController().signal };
    campaigns[0]!.grant(held);
    expect(gateway.status().isReady).toBe(true);
    held.signal = AbortSignal.abort();
    expect(gateway.status().isReady).toBe(false);
  });
});
