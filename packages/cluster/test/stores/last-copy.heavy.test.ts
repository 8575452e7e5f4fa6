/** No change of the placement gives up the last copy of a write, or serves without one. */
import { describe, expect, it } from 'vitest';
import type { MemberHandle, StoreDefinition } from '../../src/index.ts';
import { replicaFiles, SimulatedCluster, wipeReplicas } from './simulated-cluster.ts';

const TEXT = { encoding: 'text' } as const;
const UNSAFE = { code: 'CLUSTER_UNSAFE_CHANGE' };

/** Creates the store 's' with one key, and returns the members of its shard. */
async function create(cluster: SimulatedCluster, definition: StoreDefinition): Promise<string[]> {
  const a = await cluster.member('a');
  await cluster.run((await cluster.run(a.store('s', definition))).put('k', 'v'));
  await cluster.world.runFor(3_000);
  return [...(await shardOf(cluster, a)).members];
}

async function shardOf(cluster: SimulatedCluster, via: MemberHandle) {
  return (await cluster.run(via.stores.list()))[0]!.shards[0]!;
}

async function read(cluster: SimulatedCluster, id: string): Promise<string | undefined> {
  const store = await cluster.run((await cluster.member(id)).store('s', undefined, TEXT));
  return (await cluster.run(store.get('k')))?.value;
}

const isServing = (member: MemberHandle): boolean =>
  member.stores.localStatus().some((replica) => replica.isServing);

describe('a former replica', () => {
  it.each(['raft', 'single-leader', 'chain', 'multi-leader'] as const)(
    'of a %s store is kept if its successor has lost its disk',
    async (topology) => {
      await using cluster = new SimulatedCluster();
      const [leaver] = (await create(cluster, { topology, replicas: 1 })) as [string];
      const operator = await cluster.member(leaver === 'a' ? 'b' : 'a');
      const draining = operator.stores.drain(leaver);
      let shard = await shardOf(cluster, operator);
      while (shard.members.includes(leaver) || shard.joining.length > 0) {
        shard = await shardOf(cluster, operator);
      }
      await cluster.world.runFor(300);
      cluster.world.crash(leaver, { disk: 'process' });
      wipeReplicas(cluster, shard.members[0]!);
      void Promise.allSettled([draining]);
      for (const id of [leaver, shard.members[0]!]) cluster.world.restart(id);
      await cluster.world.runFor(15_000);

      // A multi-leader successor is refilled from it.
      if (topology === 'multi-leader') expect(await read(cluster, shard.members[0]!)).toBe('v');
      else {
        expect(replicaFiles(cluster, leaver)).not.toEqual([]);
        const { stores } = await cluster.run((await cluster.member(leaver)).stores.status());
        expect(stores[0]!.problems.join()).toContain('no other replica that is up has the data');
      }
    },
  );

  it('with the lost writes of an asynchronous leader is set aside', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const [leader] = await create(cluster, { topology: 'single-leader', mode: 'asynchronous' });
    const others = [...'abcd'].filter((id) => id !== leader);
    const store = await cluster.run((await cluster.member(leader!)).store('s'));
    cluster.world.partition([[leader!], others]);
    await cluster.run(store.put('acknowledged', 'by the leader alone'));
    cluster.world.crash(leader!, { disk: 'process' });
    await cluster.world.runFor(5_000);
    const operator = await cluster.member(others[0]!);
    await cluster.run(operator.stores.drain(leader!));
    // It learns of its removal from the control plane, but cannot reach the store's new leader.
    const successor = others.find((id) => id !== operator.status().leader)!;
    await cluster.run(operator.stores.promote('s', successor));
    cluster.world.heal();
    cluster.world.block(leader!, successor);
    cluster.world.restart(leader!);
    await cluster.world.runFor(20_000);
    const setAside = async (): Promise<string[]> =>
      (await cluster.run(operator.stores.status())).members.flatMap((each) => each.setAside);
    expect(await setAside()).toHaveLength(1);
    expect(cluster.alerts.join()).toContain('may hold writes that the store has lost');
    const fileSystem = cluster.world.node(leader!).disk.fileSystem();
    for (const path of replicaFiles(cluster, leader!)) fileSystem.remove(path);
    expect(await setAside()).toEqual([]);
  });
});

describe('a chain replica that was drained while it was down', () => {
  const setAside = async (cluster: SimulatedCluster, via: MemberHandle): Promise<string[]> =>
    (await cluster.run(via.stores.status())).members.flatMap((each) => each.setAside);

  it.each([true, false])('is set aside only after a forced recovery: %s', async (isForced) => {
    const members = [...'abcdef'];
    await using cluster = new SimulatedCluster({ members });
    const holders = await create(cluster, { topology: 'chain' });
    const [first, second, third] = holders as [string, string, string];
    const operator = await cluster.member(members.find((id) => !holders.includes(id))!);
    const store = await cluster.run(operator.store('s'));
    if (isForced) cluster.world.crash(third, { disk: 'process' });
    await cluster.world.runFor(8_000);
    await cluster.run(store.put('acknowledged', 'by the first two'));
    cluster.world.crash(first, { disk: 'process' });
    if (isForced) {
      cluster.world.crash(second, { disk: 'lost' });
      cluster.world.restart(third);
      await cluster.world.runFor(8_000);
      await cluster.run(operator.remove(second));
      await cluster.run(operator.stores.promote('s', third, { force: true }));
    }
    await cluster.world.runFor(5_000);
    await cluster.run(operator.stores.drain(first));
    cluster.world.restart(first);
    await cluster.world.runFor(20_000);
    expect(await setAside(cluster, operator)).toHaveLength(isForced ? 1 : 0);
    expect(replicaFiles(cluster, first).length > 0).toBe(isForced);
  });
});

describe('the removal of a leaderless replica without a successor', () => {
  it('hands its writes to the others first, and it accepts no more by itself', async () => {
    await using cluster = new SimulatedCluster();
    await create(cluster, { topology: 'leaderless' });
    const [a, c] = [await cluster.member('a'), await cluster.member('c')];
    const store = await cluster.run(c.store('s'));
    cluster.world.partition([['a', 'b'], ['c']]);
    await cluster.world.runFor(3_000);
    await cluster.run(store.put('k', 'on c alone', { ack: 'one' }));
    cluster.world.heal();
    const isBack = async () => (await a.stores.status()).members.every((each) => each.isReachable);
    while (!(await cluster.run(isBack()))) await cluster.world.runFor(10);
    await cluster.run(a.remove('c'));
    expect(isServing(c)).toBe(false);
    cluster.world.crash('c', { disk: 'lost' });
    expect(await read(cluster, 'a')).toBe('on c alone');
  });
});

describe('wiped multi-leader replicas', () => {
  it('do not fill each other, and wait for one that has the data', async () => {
    await using cluster = new SimulatedCluster();
    await create(cluster, { topology: 'multi-leader' });
    cluster.world.crash('c');
    for (const id of ['a', 'b']) wipeReplicas(cluster, id);
    for (const id of ['a', 'b']) cluster.world.restart(id);
    await cluster.world.runFor(10_000);
    const a = await cluster.member('a');
    expect(a.stores.localStatus()).toMatchObject([
      { isServing: false, problems: [{ kind: 'stale-data' }] },
    ]);
    cluster.world.restart('c');
    await cluster.until(() => isServing(a));
    expect(await read(cluster, 'a')).toBe('v');
  });

  it('do not bootstrap from a disk that was copied while the store was new', async () => {
    await using cluster = new SimulatedCluster();
    const [a, c] = [await cluster.member('a'), await cluster.member('c')];
    const creating = a.store('s', { topology: 'multi-leader' });
    await cluster.until(() => c.stores.localStatus().length > 0);
    const copy = cluster.world.node('c').disk.copy();
    await cluster.run((await cluster.run(creating)).put('k', 'v'));
    await cluster.world.runFor(3_000);
    cluster.world.partition([['a', 'b'], ['c']]);
    cluster.world.node('c').disk.mount(copy);
    cluster.world.restart('c');
    await cluster.world.runFor(5_000);
    expect((await cluster.member('c')).stores.localStatus()).toMatchObject([{ isServing: false }]);
  });
});

describe.each(['single-leader', 'chain', 'multi-leader', 'leaderless'] as const)(
  'rebuilding a %s replica',
  (topology) => {
    it('ends only when it is filled, so that the next one can follow', async () => {
      await using cluster = new SimulatedCluster();
      await create(cluster, { topology });
      const a = await cluster.member('a');
      for (const id of ['c', 'b', 'a']) await cluster.run(a.stores.rebuild('s', id));
      await cluster.world.runFor(3_000);
      expect(await read(cluster, 'a')).toBe('v');
    });

    it('is rejected while another one lacks the data', async () => {
      await using cluster = new SimulatedCluster();
      await create(cluster, { topology });
      cluster.world.crash('c', { disk: 'process' });
      for (const path of replicaFiles(cluster, 'c').filter((each) => each.includes('/store/'))) {
        const file = cluster.world.node('c').disk.fileSystem().open(path, { mode: 'write' });
        file.write(0, new Uint8Array(64).fill(1));
        file.close();
      }
      cluster.world.restart('c');
      await cluster.world.runFor(5_000);
      const a = await cluster.member('a');
      await expect(cluster.run(a.stores.rebuild('s', 'b'))).rejects.toThrow('lacks data on c');
      await cluster.run(a.stores.rebuild('s', 'c'));
      expect(await read(cluster, 'c')).toBe('v');
    });
  },
);

describe('the removal of the member with the only replica', () => {
  async function beginRemoval(cluster: SimulatedCluster) {
    const [holder] = (await create(cluster, { topology: 'single' })) as [string];
    const [other, last] = [...'abc'].filter((id) => id !== holder) as [string, string];
    const operator = await cluster.member(other);
    await cluster.run(operator.stores.drain(other));
    const successor = await cluster.member(last);
    const removing = operator.remove(holder);
    await cluster.until(() => successor.stores.localStatus().length > 0);
    return { holder, successor: last, operator, removing };
  }

  it('is rejected while that member is stopped, until the store is dropped', async () => {
    await using cluster = new SimulatedCluster();
    const [holder] = (await create(cluster, { topology: 'single' })) as [string];
    const operator = await cluster.member([...'abc'].find((id) => id !== holder)!);
    cluster.world.crash(holder, { disk: 'process' });
    await cluster.world.runFor(10_000);
    await expect(cluster.run(operator.remove(holder))).rejects.toMatchObject(UNSAFE);

    const [store] = (await cluster.run(operator.stores.status())).stores;
    expect(store!.problems.join()).toContain('If they are lost, drop the store');
    await cluster.run(operator.stores.drop(store!.name));
    await cluster.run(operator.remove(holder));
    expect(operator.members().nodes).not.toContain(holder);
  });

  it.each(['holder', 'successor'] as const)(
    'is rejected if the %s fails during the move',
    async (who) => {
      await using cluster = new SimulatedCluster();
      const { operator, removing, ...ids } = await beginRemoval(cluster);
      cluster.world.crash(ids[who], { disk: 'process' });
      await expect(cluster.run(removing)).rejects.toMatchObject(UNSAFE);
      cluster.world.restart(ids[who]);
      await cluster.world.runFor(5_000);
      await cluster.run(operator.remove(ids.holder));
      cluster.world.crash(ids.holder, { disk: 'lost' });
      expect(await read(cluster, operator.self)).toBe('v');
    },
  );
});

it('status is never clean while a replaced member is still opening its replica', async () => {
  await using cluster = new SimulatedCluster();
  await create(cluster, { topology: 'raft' });
  const a = await cluster.member('a');
  cluster.world.crash('c', { disk: 'lost' });
  cluster.world.node('c').disk.configure({ slowdown: 300 });
  cluster.world.restart('c');
  await cluster.world.runFor(15_000);
  await cluster.run(a.remove('c'));
  await cluster.run(a.add('c'));

  const problems: string[] = [];
  for (let round = 0; round < 20; round += 1) {
    const [store] = (await cluster.run(a.stores.status())).stores;
    const role = store!.replicas.find(({ member }) => member === 'c')?.role ?? 'opening';
    if (role === 'opening' && store!.state === 'ready') expect(store!.problems).not.toEqual([]);
    problems.push(...store!.problems);
    await cluster.world.runFor(300);
  }
  expect(problems).toContainEqual(expect.stringContaining("on 'c' has not opened yet"));
});
