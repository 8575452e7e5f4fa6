/** Changing the members, and recovering stores. */
import { describe, expect, it } from 'vitest';
import type { ClusterHandle, MemberHandle, StoreDefinition, StoreHandle } from '../../src/index.ts';
import { replicaFiles, SimulatedCluster, wipeReplicas } from './simulated-cluster.ts';

const TEXT = { encoding: 'text' } as const;
const KEYS = Array.from({ length: 12 }, (_, i) => `key ${i}`).sort();
const REPLICATED: readonly StoreDefinition[] = [
  { topology: 'raft', shards: 2 },
  { topology: 'single-leader' },
  { topology: 'single-leader', mode: 'synchronous' },
  { topology: 'chain' },
  { topology: 'multi-leader' },
  { topology: 'leaderless', shards: 2 },
];

async function fill(cluster: SimulatedCluster, via: ClusterHandle, definition: StoreDefinition) {
  const store = await cluster.run(via.store('s', definition, TEXT));
  await cluster.run(Promise.all(KEYS.map((key) => store.put(key, key))));
  await cluster.world.runFor(500);
  return store;
}

async function expectFilled(cluster: SimulatedCluster, store: StoreHandle<string>): Promise<void> {
  const { entries } = await cluster.run(store.range({ prefix: 'key' }));
  expect(entries.map(({ value }) => value)).toEqual(KEYS);
  await cluster.run(store.put('written', 'afterwards'));
}

async function holders(cluster: SimulatedCluster, via: MemberHandle): Promise<string[]> {
  const [store] = await cluster.run(via.stores.list());
  const all = store!.shards.flatMap(({ members, leaving }) => [...members, ...leaving]);
  return [...new Set(all)].sort();
}

describe.each([{ topology: 'single' } as const, ...REPLICATED])('%j', (definition) => {
  it('follows when all members are replaced one by one, and a client keeps its handle', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    const store = await fill(cluster, await cluster.connect('x', [...'abcdef']), definition);
    const d = await cluster.add('d', a);
    for (const id of ['e', 'f']) await cluster.add(id, d);
    const { members } = await cluster.run(d.stores.status());
    expect(members.flatMap(({ setAside }) => setAside)).toEqual([]);
    await cluster.run(d.stores.drain('a'));
    await cluster.world.runFor(1_000);
    expect(replicaFiles(cluster, 'a')).toEqual([]);
    for (const id of ['a', 'b', 'c']) {
      await cluster.run(d.remove(id));
      cluster.world.crash(id);
    }
    await cluster.run(d.stores.settle());
    await cluster.world.runFor(5_000);
    expect(['d', 'e', 'f']).toEqual(expect.arrayContaining(await holders(cluster, d)));
    await expectFilled(cluster, store);
    expect((await cluster.run(d.stores.status())).stores[0]!.problems).toEqual([]);
  });
});

describe.each(REPLICATED)('%j', (definition) => {
  it('regains its replicas after a dead member is replaced', async () => {
    await using cluster = new SimulatedCluster();
    const b = await cluster.member('b');
    const store = await fill(cluster, b, definition);
    cluster.world.crash('a');
    await cluster.world.runFor(5_000);
    const { stores } = await cluster.run(b.stores.status());
    expect(stores[0]!.problems.join()).toContain("the replicas on 'a' do not answer");
    await cluster.run(b.remove('a'));
    // The leader of a synchronous store cannot be replaced while a voter is down.
    if (definition.mode) await cluster.run(b.stores.promote('s', 'b', { force: true }));
    const d = await cluster.add('d', b);
    await cluster.run(b.stores.settle());
    expect(await holders(cluster, b)).toEqual(['b', 'c', 'd']);
    await expectFilled(cluster, store);
    await expectFilled(cluster, await cluster.run(d.store('s', undefined, TEXT)));
  });

  it('refills a member whose stores were wiped, and one that an operator rebuilds', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    await fill(cluster, a, definition);
    wipeReplicas(cluster, 'c');
    cluster.world.restart('c');
    const store = await cluster.run((await cluster.member('c')).store('s', undefined, TEXT));
    await cluster.world.runFor(10_000);
    await cluster.run(a.stores.settle());
    await expectFilled(cluster, store);
    await cluster.run(a.stores.rebuild('s', 'c'));
    await cluster.world.runFor(5_000);
    await expectFilled(cluster, store);
    const { stores } = await cluster.run(a.stores.status());
    expect(stores[0]!.problems).toEqual([]);
    expect(stores[0]!.replicas.filter(({ isServing }) => isServing)).toHaveLength(
      3 * (definition.shards ?? 1),
    );
  });

  it('returns to a drained member after undrain', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    await fill(cluster, a, definition);
    await cluster.add('d', a, false);
    await cluster.run(a.stores.drain('c'));
    await cluster.run(a.stores.undrain('c'));
    await cluster.run(a.stores.drain('d'));
    await cluster.run(a.stores.settle());
    expect(await holders(cluster, a)).toEqual(['a', 'b', 'c']);
    const store = await cluster.run((await cluster.member('c')).store('s', undefined, TEXT));
    await expectFilled(cluster, store);
    await cluster.run(a.stores.repair('s'));
    const other = await cluster.run(a.store('s', undefined, TEXT));
    expect(await cluster.run(other.get('written'))).toBeDefined();
  });
});

describe.each(['raft', 'single-leader', 'chain', 'leaderless'] as const)('%s', (topology) => {
  it('continues from one replica only when an operator accepts the loss', async () => {
    const members = [...'abcde'];
    await using cluster = new SimulatedCluster({ members });
    const a = await cluster.member('a');
    await fill(cluster, a, { topology });
    const [survivor, ...lost] = (await holders(cluster, a)) as [string, ...string[]];
    const member = await cluster.member(survivor);
    const store = await cluster.run(member.store('s', undefined, TEXT));
    const force = () =>
      topology === 'leaderless'
        ? member.stores.repair('s', { acceptDataLoss: true })
        : member.stores.promote('s', survivor, { force: true });
    if (topology === 'raft') await expect(cluster.run(force())).rejects.toThrow('has a quorum');
    for (const id of lost) cluster.world.crash(id);
    await cluster.world.runFor(5_000);
    await expect(cluster.run(store.put('k', 'v'))).rejects.toThrow();
    for (const id of lost) await cluster.run(member.remove(id));
    await cluster.world.runFor(2_000);
    await cluster.run(force());
    await cluster.run(member.stores.settle());
    expect(await holders(cluster, member)).toEqual(members.filter((id) => !lost.includes(id)));
    // The holder of a single leader's lock takes over from the forced leader.
    await cluster.world.runFor(10_000);
    await expectFilled(cluster, store);
  });
});

it.each(['raft', 'single-leader'] as const)(
  'promote and handOver move a %s leader',
  async (topology) => {
    await using cluster = new SimulatedCluster();
    const [a, c] = [await cluster.member('a'), await cluster.member('c')];
    const store = await fill(cluster, a, { topology, shards: 2 });
    const roles = (): string[] => c.stores.localStatus().map(({ role }) => role);
    await cluster.run(a.stores.promote('s', 'c'));
    await cluster.world.runFor(10_000);
    expect(roles()).toEqual(['leader', 'leader']);
    await cluster.run(c.stores.handOver());
    await cluster.world.runFor(10_000);
    expect([...roles(), c.status().role]).toEqual(['follower', 'follower', 'follower']);
    await expectFilled(cluster, store);
  },
);

it('replicas spread over zones, also over one that is added later', async () => {
  const zones: Record<string, string> = { a: 'west', b: 'west', c: 'east', d: 'east', e: 'north' };
  const options = (self: string) => ({ zone: zones[self] });
  await using cluster = new SimulatedCluster({ members: [...'abcd'], options });
  const a = await cluster.member('a');
  const store = await fill(cluster, a, { topology: 'leaderless', shards: 3 });
  const spread = async (): Promise<number[]> => {
    const [info] = await cluster.run(a.stores.list());
    return info!.shards.map(({ members }) => new Set(members.map((id) => zones[id])).size);
  };
  expect(await spread()).toEqual([2, 2, 2]);
  await cluster.add('e', a, false);
  await cluster.run(a.stores.settle());
  expect(await spread()).toEqual([3, 3, 3]);
  await expectFilled(cluster, store);
});

it('a drain or removal that would lose replicas is rejected, and changes nothing', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  await fill(cluster, a, { topology: 'leaderless' });
  const unsafe = { code: 'CLUSTER_UNSAFE_CHANGE' };
  await expect(cluster.run(a.stores.drain('c'))).rejects.toMatchObject(unsafe);
  await cluster.run(a.remove('c'));
  await expect(cluster.run(a.remove('b'))).rejects.toMatchObject(unsafe);
  const { members, stores } = await cluster.run(a.stores.status());
  expect(members.map(({ name, isDraining }) => `${name} ${isDraining}`)).toEqual([
    'a false',
    'b false',
  ]);
  expect(stores[0]!.problems).toEqual([expect.stringContaining("removed member 'c'")]);
});

it('a watch continues when its local replica moves away', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  const store = await cluster.run(a.store('s', { topology: 'raft' }, TEXT));
  const seen: string[] = [];
  const watching = (async () => {
    for await (const change of store.watch(''))
      seen.push('value' in change ? change.value : change.type);
  })();
  await cluster.add('d', a);
  await cluster.run(a.stores.drain('a'));
  await cluster.world.runFor(1_000);
  await cluster.run(store.put('k', 'moved'));
  await cluster.until(() => seen.includes('moved'));
  expect(seen).toEqual(['current', 'reset', 'current', 'moved']);
  await store.close();
  await cluster.run(watching);
});

it('a dropped store is deleted everywhere, also on a member that was down', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  const store = await fill(cluster, await cluster.connect('x'), { topology: 'chain' });
  cluster.world.crash('c');
  await cluster.run(a.stores.drop('s'));
  cluster.world.restart('c');
  await cluster.world.runFor(10_000);
  expect(['a', 'b', 'c'].flatMap((id) => replicaFiles(cluster, id))).toEqual([]);
  await expect(store.get('key 1')).rejects.toMatchObject({
    code: 'KV_CLOSED',
    message: "store 's' was dropped",
  });
  const again = await cluster.run(a.store('s', { topology: 'chain' }));
  expect((await cluster.run(again.range())).entries).toEqual([]);
});

it('a member that lost its disk is refilled after it is removed and added again', async () => {
  await using cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  const topologies = ['raft', 'single-leader', 'chain', 'multi-leader', 'leaderless'] as const;
  const create = async (topology: (typeof topologies)[number]) =>
    (await a.store(topology, { topology })).put('k', topology);
  await cluster.run(Promise.all(topologies.map(create)));
  await cluster.world.runFor(3_000);
  cluster.world.crash('c', { disk: 'lost' });
  cluster.world.restart('c');
  await cluster.run(a.remove('c'));
  await cluster.run(a.add('c'));
  await cluster.world.runFor(10_000);
  await cluster.run(a.stores.settle());
  const c = await cluster.member('c');
  expect(c.stores.localStatus().filter(({ isServing }) => isServing)).toHaveLength(5);
  for (const topology of topologies) {
    const store = await cluster.run(c.store(topology, undefined, TEXT));
    expect((await cluster.run(store.get('k')))?.value).toBe(topology);
  }
});

describe.each(REPLICATED)('%j, created on one node', (definition) => {
  it('gains its replicas under writes when that node is restarted with members', async () => {
    await using cluster = new SimulatedCluster({ members: ['a'] });
    await fill(cluster, await cluster.member('a'), definition);
    const members = ['a', 'b', 'c'];
    cluster.world.crash('a');
    cluster.world.restart('a', cluster.opener({ members }));
    const a = await cluster.member('a');
    const store = await cluster.run(a.store('s', undefined, TEXT));
    const acknowledged: string[] = [];
    for (let step = 0; step < 60; step += 1) {
      if (step % 20 === 0 && step < 40) cluster.start(members[1 + step / 20]!, { members });
      const [put] = await cluster.run(Promise.allSettled([store.put(`w${step}`, 'v')]));
      if (put.status === 'fulfilled') acknowledged.push(`w${step}`);
      await cluster.world.runFor(100);
    }
    await cluster.run(a.stores.settle());
    expect(await holders(cluster, a)).toEqual(members);
    expect((await cluster.run(a.stores.status())).stores[0]!.problems).toEqual([]);
    // A synchronous store waits for all its replicas.
    if (!definition.mode) cluster.world.crash('a');
    await cluster.world.runFor(10_000);
    const survivor = await cluster.run((await cluster.member('c')).store('s', undefined, TEXT));
    await expectFilled(cluster, survivor);
    const { entries } = await cluster.run(survivor.range({ prefix: 'w' }));
    expect(entries.map(({ key }) => key)).toEqual(expect.arrayContaining(acknowledged));
    expect(acknowledged.length).toBeGreaterThan(50);
  });
});
