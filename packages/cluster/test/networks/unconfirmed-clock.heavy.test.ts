import { expect, it } from 'vitest';
import { tokensOf } from '../../src/admin.ts';
import type { ClusterHandle } from '../../src/index.ts';
import { AgreedClock } from '../../src/member/network/agreed-clock.ts';
import { Network, THREE } from './network.ts';

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;

/** Creates a store with one replica, whose key 'session' has a TTL. */
async function withSession(network: Network, ttlMs: number) {
  await network.started();
  await network.run(network.at('a').store('s', { topology: 'single' }));
  const host = network.leaders().shards[0]!;
  const others = THREE.filter((id) => id !== host);
  const read = async (id: string) => (await network.at(id).store('s')).get('session');
  const store = await network.run(network.at(host).store('s'));
  await network.run(store.put('session', 'open', { ttlMs }));
  await network.world.runFor(1_000);
  return { host, others, read };
}

/** The time that the journal gives to a record of `writer`. */
async function stampOf({ journal }: ClusterHandle): Promise<number> {
  await journal.append([{ stream: 'log', records: [{ type: 'entry' }] }]);
  for await (const [last] of journal.read({ stream: 'log', reverse: true, limit: 1 }))
    return last!.recordedAt;
  throw new Error('the record is missing');
}

it('a member that boots alone with a clock that is ahead deletes no key, even for a read', async () => {
  await using network = new Network(THREE);
  const { host, others, read } = await withSession(network, HOUR_MS);
  const { world } = network;
  world.crash(host);
  world.node(host).clock.step(YEAR_MS);
  world.partition([[host], others]);
  world.restart(host);
  await world.runFor(5_000);
  await expect(network.run(read(host))).rejects.toMatchObject({
    code: 'KV_UNAVAILABLE',
    message: expect.stringContaining('clock'),
  });
  world.heal();
  await world.runFor(3_000);
  expect(await network.run(read(others[0]!))).toBeDefined();
});

it('a member that is cut off keeps expiring keys by the time that was confirmed before', async () => {
  await using network = new Network(THREE);
  const { host, others, read } = await withSession(network, 14_000);
  network.world.partition([[host], others]);
  await network.world.runFor(14_000);
  expect(await network.run(read(host))).toBeUndefined();
});

it("a leader that no majority can correct does not move the journal's time ahead", async () => {
  await using network = new Network(['a', 'b']);
  await network.started();
  const { world } = network;
  const beforeMs = await network.run(stampOf(network.at('a')));
  for (const id of network.members) world.crash(id);
  world.node('a').clock.step(YEAR_MS);
  for (const id of network.members) world.restart(id);
  await network.started();
  const stampMs = await network.run(stampOf(network.at('a')));
  expect(stampMs - beforeMs).toBeLessThan(HOUR_MS);
});

it("a client does not move the journal's time of a single node ahead", async () => {
  await using network = new Network(['a']);
  await network.started();
  const client = await network.client('client');
  const beforeMs = await network.run(stampOf(client));
  network.world.node('client').clock.step(YEAR_MS);
  const stampMs = await network.run(stampOf(client));
  expect(stampMs - beforeMs).toBeLessThan(HOUR_MS);
});

it('a member with a wrong clock dates tokens by the time of the majority', async () => {
  await using network = new Network(THREE);
  await network.started();
  await network.world.runFor(1_000);
  const beforeMs = await network.run(stampOf(network.at('a')));
  network.world.node('a').clock.step(YEAR_MS);
  const tokens = tokensOf(network.at('a'));
  await network.run(tokens.create('billing', ['read:queue:emails']));
  const [token] = await network.run(tokens.list());
  expect(token!.createdAtMs - beforeMs).toBeLessThan(HOUR_MS);
});

it('two members that disagree delete by the clock that is behind', () => {
  const unconfirmedMs = (peerMs: number | undefined): number => {
    const local = { now: () => 60_000, monotonic: () => 0, setTimer: () => ({ cancel() {} }) };
    const clock = new AgreedClock(local, 'a');
    if (peerMs !== undefined) clock.observe('b', peerMs, 0);
    clock.compare(['a', 'b']);
    return clock.unconfirmedMs();
  };
  expect([undefined, 50_000, 60_000, 70_000].map(unconfirmedMs)).toEqual([Infinity, 10_000, 0, 0]);
});
