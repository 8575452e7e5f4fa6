import { describe, expect, it, vi } from 'vitest';
// @boundaries-ignore the test reaches into the store's protocol
import { ShardMachine } from '../../../raft-store/src/replica/machine.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { Operator } from './operator.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const TEXT = { encoding: 'text' } as const;

describe('a shard that takes the number of a removed one', () => {
  const SPLIT = { splitAt: ['m'] };
  const MERGED = { shards: 1, splitAt: null };

  it('receives no messages from a running replica of its predecessor', async () => {
    await using cluster = new SimulatedCluster();
    const [a, c] = [await cluster.member('a'), await cluster.member('c')];
    const store = await cluster.run(a.store('s', { topology: 'raft', ...SPLIT }, TEXT));
    await cluster.run(a.stores.promote('s', 'c', { shard: 1 }));
    await cluster.run(store.put('z', 'v'));
    const host = await storeHostOf(c);
    const lagging = host.hosted(host.catalog.stores.get('s')!.id)!;
    const { tick } = lagging;
    lagging.tick = () => {};
    await cluster.run(a.stores.alter('s', MERGED));
    const splitting = a.stores.alter('s', SPLIT);
    await cluster.world.runFor(3_000);
    expect(a.stores.localStatus()).toMatchObject([{ problems: [] }, { problems: [] }]);
    lagging.tick = tick;
    await cluster.run(splitting);
    expect((await cluster.run(store.get('z')))?.value).toBe('v');
  });
});

it.each([1, 3])(
  'a leaderless store goes from %i replicas to five, and then to two',
  async (replicas) => {
    await using cluster = new SimulatedCluster({ members: [...'abcde'] });
    const { world } = cluster;
    const operator = new Operator(cluster, 'a');
    const client = await cluster.connect('x');
    const store = await cluster.run(client.store('s', { topology: 'leaderless', replicas }, TEXT));
    const holders = async () =>
      (await cluster.run((await cluster.member('a')).stores.list()))[0]!.shards[0]!.members;
    const keys = Array.from({ length: 20 }, (_, at) => `k${at}`);
    await cluster.run(Promise.all(keys.map((key) => store.put(key, 'v'))));

    await operator.run('alter', { store: 's', changes: { replicas: 5 } });
    const founders = (await holders()).slice(0, 2);
    for (const id of founders) world.crash(id);
    await world.runFor(1_000);
    await cluster.run(store.put('late', 'v'));
    expect((await cluster.run(store.range())).entries).toHaveLength(keys.length + 1);

    for (const id of 'abcde') world.restart(id);
    await world.runFor(3_000);
    await operator.run('alter', { store: 's', changes: { replicas: 2 } });
    expect(await holders()).toHaveLength(2);
    expect((await cluster.run(store.range())).entries).toHaveLength(keys.length + 1);
    expect(await operator.problems()).toEqual([]);
  },
);

describe('a Raft replica that catches up', () => {
  it('applies one sweep at a time', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    const store = await cluster.run(a.store('s', { topology: 'raft' }, { encoding: 'json' }));
    await cluster.run(store.put('k', { x: 1, y: 2, z: 3 }));
    cluster.world.crash('c');
    const indexes = { x: { fields: 'x' }, y: { fields: 'y' }, z: { fields: 'z' } };
    await cluster.run(a.stores.alter('s', { indexes }));
    await cluster.world.runFor(500);
    using apply = vi.spyOn(ShardMachine.prototype, 'apply');
    cluster.world.restart('c');
    await cluster.world.runFor(3_000);
    const { isCostly } = ShardMachine.prototype;
    const sweeps = apply.mock.calls.map(
      ([batch]) => batch.filter((each) => isCostly(each.command)).length,
    );
    expect(sweeps.filter((count) => count > 0)).toEqual([1, 1, 1]);
  });

  it('from nothing gets a snapshot in place of a long log', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    const store = await cluster.run(a.store('s', { topology: 'raft', replicas: 1 }, TEXT));
    for (let count = 1; count <= 210; count += 1) await cluster.run(store.put('k', `${count}`));
    // Heartbeats must come and go during the transfer.
    await cluster.run(store.put('large', 'x'.repeat(400_000)));
    cluster.world.configureNetwork({ delay: { kind: 'constant', ms: 40 } });
    using restore = vi.spyOn(ShardMachine.prototype, 'restore');
    await cluster.run(a.stores.alter('s', { replicas: 3 }));
    await cluster.run(a.stores.promote('s', 'c'));
    expect(restore).toHaveBeenCalledTimes(2);
    expect((await cluster.run(store.get('k')))?.value).toBe('210');
  });

  it('does not wait for a heartbeat tick after each chunk of a snapshot', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    const store = await cluster.run(a.store('s', { topology: 'raft', replicas: 1 }, TEXT));
    for (let count = 1; count <= 210; count += 1) await cluster.run(store.put('k', `${count}`));
    for (let at = 0; at < 40; at += 1) await cluster.run(store.put(`${at}`, 'x'.repeat(66_000)));
    const { restore } = ShardMachine.prototype;
    const durationsMs: number[] = [];
    using spy = vi.spyOn(ShardMachine.prototype, 'restore');
    spy.mockImplementation(async function (this: ShardMachine, ...snapshot) {
      const startMs = cluster.world.now;
      await restore.apply(this, snapshot);
      durationsMs.push(cluster.world.now - startMs);
    });
    await cluster.run(a.stores.alter('s', { replicas: 3 }));
    expect(durationsMs).toHaveLength(2);
    // Forty ticks would take 2 s.
    expect(Math.max(...durationsMs)).toBeLessThan(500);
  });
});
