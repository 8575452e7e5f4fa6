/** How gateways agree on who owns buckets, without a coordinator. */
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { GatewayRing } from '../../src/peers/gateway-ring.ts';

const NAMES = ['a', 'b', 'c'];
let network: MemoryNetwork;

beforeEach(() => {
  network = new MemoryNetwork();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  return () => void vi.useRealTimers();
});

function connect(name: string): Transport {
  const transport = network.join(name);
  onTestFinished(() => transport.close());
  return transport;
}

async function settle(work?: Promise<unknown>): Promise<void> {
  await Promise.all([work, vi.advanceTimersByTimeAsync(2_000)]);
}

interface Started {
  readonly ring: GatewayRing;
  readonly transport: Transport;
}

async function prepare(name: string): Promise<Started> {
  const transport = connect(name);
  const ring = new GatewayRing(transport);
  ring.setNames(NAMES);
  await settle();
  expect(ring.view()).toBeUndefined();
  return { ring, transport };
}

async function start(name: string): Promise<Started> {
  const gateway = await prepare(name);
  await settle(gateway.ring.join());
  return gateway;
}

function viewOf({ ring }: { ring: GatewayRing }): string {
  const { epoch, nodes } = ring.view()!;
  return `${epoch}: ${nodes.map(({ id }) => id)}`;
}

it('gateways that close at the same time agree on one ring, and join it again', async () => {
  const [a, b, c] = [await start('a'), await start('b'), await start('c')];
  await settle(Promise.all([a.ring.leave(), b.ring.leave()]));
  expect([a, b, c].map(viewOf)).toEqual(new Array(3).fill('3: c'));

  await a.transport.close();
  expect([await start('a'), c].map(viewOf)).toEqual(new Array(2).fill('4: a,c'));
});

it('gateways that start at the same time agree on one ring', async () => {
  const [a, b, c] = [await start('a'), await start('b'), await start('c')];
  await settle(Promise.all([a.ring.leave(), b.ring.leave()]));
  await Promise.all([a.transport.close(), b.transport.close()]);

  const pair = [await prepare('a'), await prepare('b')];
  await settle(Promise.all(pair.map(({ ring }) => ring.join())));
  expect([...pair, c].map(viewOf)).toEqual(new Array(3).fill('5: a,b,c'));
});

it('a retired gateway stays out of the ring of one that still lists it', async () => {
  const [a, b, c] = [await start('a'), await start('b'), await start('c')];
  await settle(a.ring.leave());
  await a.transport.close();
  b.ring.setNames(['b', 'c']);
  await settle();
  expect([b, c].map(viewOf)).toEqual(['3: b,c', '3: b,c']);
});

it('another list of gateways is another epoch, and a lost connection is none', async () => {
  const [a, b] = [await start('a'), await start('b')];
  await b.transport.close();
  await settle();
  expect(viewOf(a)).toBe('1: a,b,c');
  a.ring.setNames(['a', 'b']);
  expect(viewOf(a)).toBe('2: a,b');
});

it('the first ring applies while a gateway without rosters is connected', async () => {
  const [a, b] = [await start('a'), await start('b')];
  await settle(b.ring.leave());
  await b.transport.close();
  const older = connect('b');
  await settle();
  expect(viewOf(a)).toBe('1: a,b,c');
  await older.close();
  await settle();
  expect(viewOf(a)).toBe('2: a,c');
});
