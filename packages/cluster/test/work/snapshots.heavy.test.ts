import { expect, it } from 'vitest';
import { openQueue } from '../../src/services.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const JSON_VALUES = { encoding: 'json' } as const;

async function start(cluster: SimulatedCluster) {
  const client = await cluster.connect('x');
  const definition = {
    topology: 'raft',
    shards: 2,
    indexes: { n: { fields: 'n', scope: 'global' } },
  } as const;
  const store = await cluster.run(client.store('s', definition, JSON_VALUES));
  const hosts = await cluster.run(
    Promise.all([...'abc'].map(async (id) => storeHostOf(await cluster.member(id)))),
  );
  const servers = () =>
    hosts
      .flatMap((host) => host.hosted(host.catalog.stores.get('s')!.id)!.replicas)
      .flatMap((hosted) => hosted?.replica?.server ?? []);
  const pins = (): number => servers().reduce((sum, server) => sum + server.pins.size, 0);
  return { store, servers, pins };
}

it('a snapshot keeps its keys, indexes and TTLs through writes and a resharding', async () => {
  await using cluster = new SimulatedCluster();
  const { store, pins } = await start(cluster);
  await cluster.run(store.batch([...'abcd'].map((key, n) => ({ type: 'put', key, value: { n } }))));
  await cluster.run(store.put('brief', { n: 9 }, { ttlMs: 2_000 }));
  const snapshot = await cluster.run(store.snapshot());
  await cluster.run(
    store.batch([
      { type: 'delete', key: 'a' },
      { type: 'put', key: 'b', value: { n: 7 } },
    ]),
  );
  await cluster.run(
    (await cluster.member('a')).stores.alter('s', { shards: 3, indexes: { n: null } }),
  );
  // Longer than the lease, which the handle renews.
  await cluster.world.runFor(70_000);

  expect((await cluster.run(snapshot.get('b')))?.value).toEqual({ n: 1 });
  const { entries } = await cluster.run(snapshot.query('n', { gte: 2 }));
  expect(entries.map(({ key }) => key)).toEqual(['c', 'd', 'brief']);
  expect((await cluster.run(snapshot.range())).entries).toHaveLength(5);
  await expect(cluster.run(snapshot.query('other'))).rejects.toMatchObject({
    code: 'KV_UNSUPPORTED',
  });
  expect(pins()).toBe(2);
  await snapshot.close();
  await cluster.world.runFor(100);
  expect(pins()).toBe(0);
  await expect(snapshot.get('b')).rejects.toMatchObject({ code: 'KV_CLOSED' });
});

it('a client that needs a relay reads and closes a snapshot after an election', async () => {
  await using cluster = new SimulatedCluster();
  const { store, servers, pins } = await start(cluster);
  await cluster.run(store.batch([...'abcd'].map((key, n) => ({ type: 'put', key, value: { n } }))));
  const snapshot = await cluster.run(store.snapshot());
  const { node } = servers().find((server) => server.pins.size > 0)!;
  cluster.world.partition([['x'], [node.self]]);
  // Until the client has noticed that the connection is gone.
  await cluster.world.runFor(15_000);
  await cluster.run(node.transferLeadership());
  await cluster.world.runFor(100);
  expect(node.status().leader).not.toBe(node.self);

  expect((await cluster.run(snapshot.range())).entries).toHaveLength(4);
  await snapshot.close();
  await cluster.world.runFor(100);
  expect(pins()).toBe(0);
});

it('a snapshot is released at the end of its lifetime, and after its holder has died', async () => {
  await using cluster = new SimulatedCluster();
  const { store, pins } = await start(cluster);
  const brief = await cluster.run(store.snapshot({ lifetimeMs: 1_000 }));
  expect(brief.expiresAtMs - brief.takenAtMs).toBe(1_000);
  await cluster.world.runFor(1_500);
  expect(pins()).toBe(0);
  await expect(brief.get('a')).rejects.toThrow('lifetimeMs');

  await cluster.run(store.snapshot());
  cluster.world.crash('x');
  expect(pins()).toBe(2);
  await cluster.world.runFor(61_000);
  expect(pins()).toBe(0);
});

it('a store of another topology has neither snapshots nor jobs in its transactions', async () => {
  await using cluster = new SimulatedCluster();
  const [a, b] = [await cluster.member('a'), await cluster.member('b')];
  const [chain, raft] = await cluster.run(
    Promise.all([a.store('c', { topology: 'chain' }), b.store('r', { topology: 'raft' })]),
  );
  const mails = await cluster.run(openQueue(a, 'mails'));
  const add = (tx: object) => mails.add('job', { transaction: tx });
  await expect(chain.snapshot()).rejects.toMatchObject({ code: 'KV_UNSUPPORTED' });
  await expect(cluster.run(chain.transaction(add))).rejects.toMatchObject({
    code: 'TXN_UNSUPPORTED',
  });
  await expect(cluster.run(raft.transaction(add))).rejects.toThrow('another member or client');
});
