/** Public bug reports against other gossip implementations. */
import { expect, it } from 'vitest';
import { Cluster, ids, message, record } from './cluster.ts';

it('a node may come back at a new address (hashicorp/memberlist#157)', async () => {
  const cluster = new Cluster();
  const others = await cluster.startAll(['a', 'b']);
  // Restarts both before and after the others have declared the node dead.
  for (const [i, downMs] of [0, 0, 0, 10_000, 0].entries()) {
    const c = await cluster.start('c', { address: `host-${i}` });
    cluster.run(1_000);
    for (const node of others)
      expect(node.members()[2]).toMatchObject({ state: 'alive', address: `host-${i}` });
    await c.transport.close();
    cluster.run(downMs);
  }
});

it('a host restarted into another cluster does not merge the two (hashicorp/consul#843)', async () => {
  const cluster = new Cluster();
  const [a, b, old] = await cluster.startAll(['a', 'b', 'c']);
  await old.transport.close();
  const [c, x] = await cluster.startAll(['c', 'x'], { cluster: 'other', seeds: ['x'] });
  cluster.run(20_000);
  expect([a, b, c, x].map(ids)).toEqual(['ab', 'ab', 'cx', 'cx']);
  expect(c.status().rejected).toBeGreaterThan(10);
  expect(cluster.problems.map(({ code }) => code)).toEqual(['GOSSIP_FOREIGN_CLUSTER']);
});

it('a partition heals after each side declared the other dead (uber/ringpop-go#135)', async () => {
  const cluster = new Cluster();
  // Without connection events and without the seed, only retrying the dead can heal it.
  const start = (id: string) => {
    const transport = Object.assign(cluster.network.join(id), { onPeer: () => () => {} });
    return cluster.start(id, { transport });
  };
  const [a, ...nodes] = await Promise.all([...'abcde'].map(start));
  cluster.run(2_000);
  await a!.transport.close();
  for (const from of 'bc') for (const to of 'de') cluster.network.cut(from, to);
  cluster.run(300_000);
  expect(nodes.map(ids)).toEqual(['bc', 'bc', 'de', 'de']);
  const deaths: string[] = [];
  for (const node of nodes)
    node.onChange(({ member }) => member.state === 'dead' && deaths.push(member.id));
  for (const from of 'bc') for (const to of 'de') cluster.network.heal(from, to);
  cluster.run(10_000);
  expect(nodes.map(ids)).toEqual(['bcde', 'bcde', 'bcde', 'bcde']);
  expect(deaths).toEqual([]);
});

it('old joins and leaves die out, however many there are (hashicorp/serf#402)', async () => {
  const cluster = new Cluster();
  const nodes = await cluster.startAll(['a', 'b', 'c'], { maxMembers: 200, retentionMs: 0 });
  const channel = cluster.network.join('z').channel('gossip', (plain) => plain);
  const names = Array.from({ length: 500 }, (_, i) => `gone-${i}`);
  const joins = names.flatMap((id) => [record(id), record(id, { state: 'left' })]);
  for (const to of 'abc') {
    channel.send(to, message({ records: joins }));
    cluster.run(500);
  }
  expect(nodes[0].members({ all: true })).toHaveLength(503);
  expect(nodes[0].status().droppedMembers).toBe(0);
  cluster.run(120_000);
  channel.send('a', message({ records: names.map((id) => record(id, { state: 'left' })) }));
  cluster.run(10);
  for (const node of nodes) {
    expect(node.members({ all: true })).toHaveLength(3);
    expect(node.status().queuedUpdates).toBe(0);
  }
});

it('old broadcasts are not taken for new ones (hashicorp/serf#402)', async () => {
  const cluster = new Cluster();
  const [a, b] = await cluster.startAll(['a', 'b'], { retransmitMultiplier: 1 });
  const received: unknown[] = [];
  b.onBroadcast(({ payload }) => received.push(payload));
  const channel = cluster.network.join('z').channel('gossip', (plain) => plain);
  const batch = (first: number) =>
    message({
      records: [record('z')],
      broadcasts: Array.from({ length: 1_000 }, (_, i) => ({
        origin: 'z',
        boot: 1,
        sequence: first + i,
        payload: first + i,
      })),
    });
  for (const first of [0, 1_000, 2_000, 0, 2_000]) channel.send('b', batch(first));
  cluster.run(10);
  expect(b.status().queuedBroadcasts).toBeLessThanOrEqual(1_024);
  cluster.run(5_000);
  expect(received).toEqual(Array.from({ length: 3_000 }, (_, i) => i));
  expect([a, b].map((node) => node.status().queuedBroadcasts)).toEqual([0, 0]);
});
