/** The operator's mistakes and disasters, handled as the operations guide and `status` say. */
import { deadline } from '@ds/clock';
import { KvError } from '@ds/kv';
import { RaftError } from '@ds/raft';
import { describe, expect, it, vi } from 'vitest';
import { backupStores, restoreStores, verifyBackup } from '../../src/admin.ts';
import type { MemberHandle, StoreDefinition } from '../../src/index.ts';
import { forceNewClusterOn } from '../../src/operator/backup/force-new-cluster.ts';
import { explain } from '../../src/operator/cli/exit-codes.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { collect } from '../backup/contents.ts';
import { Operator } from './operator.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const TEXT = { encoding: 'text' } as const;
const DEFINITIONS: Readonly<Record<string, StoreDefinition>> = {
  raft: { topology: 'raft', shards: 2 },
  semi: { topology: 'single-leader' },
  synchronous: { topology: 'single-leader', mode: 'synchronous' },
  asynchronous: { topology: 'single-leader', mode: 'asynchronous' },
  chain: { topology: 'chain' },
  multi: { topology: 'multi-leader' },
  leaderless: { topology: 'leaderless', shards: 2 },
};

async function fill(
  cluster: SimulatedCluster,
  via: MemberHandle,
  ...names: string[]
): Promise<void> {
  const create = async (name: string) => (await via.store(name, DEFINITIONS[name])).put('k', name);
  await cluster.run(Promise.all(names.map(create)));
  await cluster.world.runFor(2_000);
}

async function expectServing(cluster: SimulatedCluster, id: string, name: string): Promise<void> {
  const store = await cluster.run((await cluster.member(id)).store(name, undefined, TEXT));
  expect((await cluster.run(store.get('k')))?.value).toBe(name);
  await cluster.run(store.put('later', 'written'));
}

it('status tells members that cannot write from members that are down', async () => {
  await using cluster = new SimulatedCluster();
  const { world } = cluster;
  const a = await cluster.member('a');
  await fill(cluster, a, 'raft');
  const store = await cluster.run(a.store('raft'));
  const operator = new Operator(cluster, 'a');
  const disks = ['a', 'b', 'c'].map((id) => world.node(id).disk);

  for (const disk of disks) disk.onCall(({ operation }) => (operation === 'write' ? 'full' : 'ok'));
  const writes = Promise.allSettled([a.put('other', 'v'), store.put('other', 'v')]);
  // The leader steps down, and no member can store a vote for the next.
  world.partition([['a'], ['b'], ['c']]);
  await world.runFor(5_000);
  world.heal();
  await world.runFor(15_000);
  const problems = (await operator.problems()).join('\n');
  expect(problems).toContain('a majority of the voters is up');
  expect(problems).toContain('fix the cause of the failure on');

  for (const disk of disks) disk.onCall(undefined);
  await cluster.run(writes);
  await expectServing(cluster, 'a', 'raft');

  for (const id of ['b', 'c']) world.crash(id);
  expect((await operator.problems()).join('\n')).toContain('cannot reach a majority');
});

it('a member on the disk of a single node acknowledges nothing, and keeps that data', async () => {
  await using cluster = new SimulatedCluster();
  const { world } = cluster;
  await fill(cluster, await cluster.member('a'), 'raft');
  const restart = (directory: string, members: string[]): Promise<MemberHandle> => {
    world.crash('c', { disk: 'process' });
    world.restart('c', cluster.opener({ directory, members }));
    return cluster.member('c');
  };
  await cluster.run((await restart('staging', ['c'])).store('raft', DEFINITIONS.raft));
  await cluster.run((await cluster.member('c')).put('origin', 'staging'));

  const c = await restart('staging', ['a', 'b', 'c']);
  const { signal } = deadline((await storeHostOf(c)).parts.clock, 5_000);
  const calls = [c.put('k', 'v', { signal }), c.get('origin'), c.kv.put('k', 'v'), c.store('raft')];
  const outcomes = await cluster.run(Promise.allSettled(calls));
  expect(outcomes.map(({ status }) => status)).toEqual(calls.map(() => 'rejected'));
  expect(c.status().isHealthy).toBe(false);
  expect(c.status().problem).toContain('belongs to another installation');
  await expectServing(cluster, 'a', 'raft');

  expect(await cluster.run((await restart('staging', ['c'])).get('origin'))).toBe('staging');
  await restart('data', ['a', 'b', 'c']);
  await expectServing(cluster, 'c', 'raft');
});

it('a member on an empty volume is replaced by its name, and only by the operator', async () => {
  await using cluster = new SimulatedCluster();
  const { world } = cluster;
  const operator = new Operator(cluster, 'a');
  const a = await cluster.member('a');
  const names = ['raft', 'semi', 'chain', 'multi', 'leaderless'];
  await fill(cluster, a, ...names);
  world.crash('c', { disk: 'lost' });
  world.restart('c');
  await world.runFor(1_000);
  const advice = await new Operator(cluster, 'c').problems();
  expect(advice.join()).toContain('See "On an empty volume"');
  const leader = new Operator(cluster, a.status().raft.leader!);
  expect((await leader.problems()).join()).toContain('and then `ds-cluster members add c`');
  await operator.run('remove-member', { member: 'c', wait: false });
  for (const id of ['a', 'b']) {
    world.crash(id);
    world.restart(id);
  }
  await world.runFor(8_000);
  expect((await cluster.member('a')).status().raft.members).toEqual(['a', 'b']);
  await operator.run('add-member', { member: 'c' });
  await world.runFor(5_000);
  expect(await operator.problems()).toEqual([]);
  for (const name of names) await expectServing(cluster, 'c', name);
});

it('status names only commands that work while most members are on empty volumes', async () => {
  await using cluster = new SimulatedCluster();
  const { world } = cluster;
  const adviceAt = async (id: string) => (await new Operator(cluster, id).problems()).join('\n');
  const LIBRARY_CALLS = /forceNewCluster|setReplicas|promote\(\)/;
  await fill(cluster, await cluster.member('a'), 'raft', 'semi');
  for (const id of ['b', 'c']) world.crash(id, { disk: 'lost' });
  for (const id of ['b', 'c']) world.restart(id);
  await world.runFor(12_000);
  const [atSurvivor, atEmpty] = [await adviceAt('a'), await adviceAt('b')];
  expect(atSurvivor).toContain('at this member, stop it and run `ds-cluster force-new-cluster`');
  expect(atSurvivor).not.toContain('members add');
  expect(atEmpty).toContain('at a member that still has its data');
  expect(atEmpty).not.toContain('at this member');
  expect(atSurvivor + atEmpty).not.toMatch(LIBRARY_CALLS);

  world.crash('a', { disk: 'process' });
  world.restart('a', async (environment) => {
    const survivor = { name: 'simulated', directory: 'data', self: 'a' };
    await forceNewClusterOn(environment.fileSystem, survivor, environment);
    return cluster.opener({})(environment);
  });
  await world.runFor(12_000);
  const afterwards = await adviceAt('a');
  expect(afterwards).toContain('`ds-cluster promote raft a --force`');
  expect(afterwards).toContain("raft: shard 0 on 'b' may lack data");
  expect(afterwards).not.toMatch(LIBRARY_CALLS);
  expect(afterwards).not.toContain('force-new-cluster');
});

describe.each([
  ['new names', ['d', 'e']],
  ['the same names, as in a StatefulSet', ['b', 'c']],
])('the disaster guide, with %s', (_, replacements) => {
  it.each(Object.keys(DEFINITIONS))('recovers the store %s from one survivor', async (name) => {
    await using cluster = new SimulatedCluster();
    const { world } = cluster;
    const operator = new Operator(cluster, 'a');
    await fill(cluster, await cluster.member('a'), name);
    for (const id of ['b', 'c']) world.crash(id, { disk: 'lost' });
    world.crash('a', { disk: 'process' });
    const survivor = { name: 'simulated', directory: 'data', self: 'a' };
    const members = ['a', ...replacements];
    world.restart('a', async (environment) => {
      await forceNewClusterOn(environment.fileSystem, survivor, environment);
      return cluster.opener({ members })(environment);
    });
    for (const id of replacements) {
      if (id === 'b' || id === 'c') world.restart(id);
      else cluster.start(id, { members });
    }
    await world.runFor(10_000);
    await operator.followRemedies();
    await world.runFor(12_000);
    await expectServing(cluster, replacements[0]!, name);
    const problems = await operator.problems();
    expect(problems.filter((problem) => !/is set aside|lost-writes/.test(problem))).toEqual([]);
  });
});

it('a backup without a quorum has every write in the log of a Raft replica', async () => {
  await using cluster = new SimulatedCluster();
  const { world } = cluster;
  const member = await cluster.member('a');
  const store = await cluster.run(member.store('orders', { topology: 'raft' }));
  await world.runFor(3_000);
  for (let id = 0; id < 20; id += 1) await cluster.run(store.put(`order ${id}`, 'new'));
  // The last write reaches the log of 'a', but not its engine.
  await world.runFor(60);
  for (const id of ['b', 'c']) world.crash(id);
  world.crash('a', { disk: 'process' });
  world.restart('a');
  await world.runFor(5_000);
  const stale = backupStores(await cluster.member('a'), { allowStale: true });
  const { stores } = await verifyBackup(await cluster.run(collect(stale)));
  expect(stores).toMatchObject([{ name: 'orders', records: 20 }]);
});

it.each(['running', 'restarted'])(
  'a %s survivor without a majority is backed up',
  async (state) => {
    await using cluster = new SimulatedCluster();
    const { world } = cluster;
    const names = Object.keys(DEFINITIONS);
    await cluster.run((await cluster.member('a')).put('own', 'key'));
    await fill(cluster, await cluster.member('a'), ...names);
    for (const id of ['b', 'c']) world.crash(id);
    if (state === 'restarted') {
      world.crash('a', { disk: 'process' });
      world.restart('a');
    }
    await world.runFor(5_000);
    const stale = backupStores(await cluster.member('a'), { allowStale: true });
    const backup = await cluster.run(collect(stale));
    const { stores, hasClusterState } = await verifyBackup(backup);
    expect(hasClusterState).toBe(true);
    expect(stores.map(({ name }) => name)).toEqual(names.toSorted());
    expect(stores.find(({ name }) => name === 'raft')?.warnings.join()).toContain(
      'without a quorum',
    );

    cluster.start('new', { members: ['new'] });
    await cluster.run(restoreStores(await cluster.member('new'), { read: () => backup }));
    for (const name of names) await expectServing(cluster, 'new', name);
  },
);

describe('a command', () => {
  it('that waits for a member to take a new replica says so, and so does status', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const a = await cluster.member('a');
    await fill(cluster, a, 'chain');
    const { members } = (await cluster.run(a.stores.list()))[0]!.shards[0]!;
    const spare = [...'abcd'].find((id) => !members.includes(id))!;
    const operator = new Operator(cluster, members[0]!);
    cluster.world.pause(spare);
    const altering = operator.run('alter', { store: 'chain', changes: { replicas: 4 } });
    await expect(altering).rejects.toMatchObject({ code: 'CLUSTER_STALLED' });
    expect((await operator.problems()).join()).toMatch(/alteration is stalled.*cancel-alteration/);
    await operator.run('cancel-alteration', { store: 'chain' });
  });

  it('that drains a member ends if the only successor fails before the move', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const a = await cluster.member('a');
    await fill(cluster, a, 'chain');
    const { members } = (await cluster.run(a.stores.list()))[0]!.shards[0]!;
    const spare = [...'abcd'].find((id) => !members.includes(id))!;
    // Longer than the move to a member that is down lasts.
    const operator = new Operator(cluster, members[0]!, 30_000);
    cluster.world.pause(spare);
    await expect(operator.run('drain', { member: members[1]! })).rejects.toThrow(
      /stalled.*no other member can take/,
    );
  });

  it('that adds replicas and shards ends if the new shards do not start', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    await fill(cluster, await cluster.member('a'), 'raft');
    for (const id of 'abcd') {
      const { calls } = await storeHostOf(await cluster.member(id));
      vi.spyOn(calls, 'probe').mockRejectedValue(new Error('no answer'));
    }
    const given = { store: 'raft', changes: { replicas: 4, shards: 3 } };
    await expect(new Operator(cluster, 'a').run('alter', given)).rejects.toThrow(
      /stalled.*no answer/,
    );
  });

  it('says that it waits for a member that never connects, and then ends', async () => {
    await using cluster = new SimulatedCluster();
    const operator = new Operator(cluster, 'a');
    const adding = operator.run('add-member', { member: 'typo' });
    await expect(adding).rejects.toMatchObject({ code: 'CLUSTER_STALLED' });
    expect(operator.progress.at(-1)?.waitingFor).toContain('start it on an empty directory');
    expect((await cluster.member('a')).status().raft.members).toEqual(['a', 'b', 'c']);
  });

  it('retires a multi-leader replica although a neighbor dies during the handover', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const a = await cluster.member('a');
    await fill(cluster, a, 'multi');
    const host = await storeHostOf(a);
    const draining = a.stores.drain('b');
    await cluster.until(() => {
      const { members, settled } = host.catalog.stores.get('multi')!.shards[0]!;
      return !members.includes('b') && !settled.includes('b');
    });
    cluster.world.crash('c');
    await cluster.run(draining);
    expect((await cluster.run(a.stores.list()))[0]!.shards[0]!.leaving).toEqual([]);
  });

  it('is not planned by a member whose disk is full', async () => {
    await using cluster = new SimulatedCluster();
    const [a, b] = [await cluster.member('a'), await cluster.member('b')];
    await fill(cluster, b, 'raft');
    const { disk } = cluster.world.node('a');
    disk.configure({ capacityBytes: disk.status().bytes });
    for (let i = 0; i < 10; i += 1) await cluster.run(b.put(`k${i}`, 'x'.repeat(20_000)));
    await cluster.world.runFor(2_000);
    expect(a.status().problem).toContain('disk');
    const changes = { shards: 3 };
    const altered = await new Operator(cluster, 'b').run('alter', { store: 'raft', changes });
    expect(altered).toMatchObject(changes);
  });

  it('removes a member on an old copy of its disk without waiting for it', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const { world } = cluster;
    const a = await cluster.member('a');
    await fill(cluster, a, 'semi');
    const { members } = (await cluster.run(a.stores.list()))[0]!.shards[0]!;
    const member = members.find((id) => id !== 'a' && id !== a.status().leader)!;
    const { disk } = world.node(member);
    const copy = disk.copy();
    await cluster.run(a.put('later', 'written'));
    await world.runFor(500);
    disk.mount(copy);
    world.restart(member);
    await world.runFor(6_000);
    await new Operator(cluster, 'a').run('remove-member', { member, wait: true });
    await expectServing(cluster, 'a', 'semi');
  });

  it('replaces a shard leader that was removed while it seemed down, and still runs', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const a = await cluster.member('a');
    await cluster.run((await cluster.run(a.store('s', { topology: 'raft' }))).put('k', 's'));
    const leader = await cluster.member(a.status().leader!);
    const { members } = (await cluster.run(a.stores.list()))[0]!.shards[0]!;
    const id = members.find((member) => member !== leader.self)!;
    await cluster.run(a.stores.promote('s', id));
    const { node } = (await storeHostOf(leader)).parts;
    cluster.world.pause(id);
    await cluster.run(node.changeMembers([{ type: 'remove', id }]));
    cluster.world.resume(id);
    await cluster.run(leader.stores.settle());
    expect(await new Operator(cluster, leader.self).problems()).toEqual([]);
    await expectServing(cluster, leader.self, 's');
  });

  it.each<StoreDefinition>([
    { topology: 'single-leader', mode: 'synchronous' },
    { topology: 'single-leader', replicas: 2 },
  ])('rebuilds the leader of %j, whose elections need every voter', async (definition) => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    await cluster.run((await cluster.run(a.store('s', definition))).put('k', 's'));
    const { replicas } = (await cluster.run(a.stores.status())).stores[0]!;
    const { member } = replicas.find(({ role }) => role === 'leader')!;
    const operator = new Operator(cluster, 'a');
    await operator.run('rebuild', { store: 's', member });
    await expectServing(cluster, 'a', 's');
    expect(await operator.problems()).toEqual([]);
  });

  it('that forces a promotion returns only when the replica serves again', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcde'] });
    const a = await cluster.member('a');
    await cluster.run(a.store('s', { topology: 'raft' }));
    const { members } = (await cluster.run(a.stores.list()))[0]!.shards[0]!;
    const [member, ...lost] = members as [string, ...string[]];
    for (const id of lost) cluster.world.crash(id);
    await cluster.world.runFor(4_000);
    await new Operator(cluster, member).run('promote', { store: 's', member, force: true });
    const survivor = await cluster.member(member);
    expect(survivor.stores.localStatus()).toMatchObject([{ isServing: true }]);
  });

  it.each([
    ['a', { code: 'KV_UNAVAILABLE' }, 3],
    ['b', { code: 'REQUEST_FAILED', remoteCode: 'KV_UNAVAILABLE' }, 4],
  ])(
    'reports a transient failure on %s with the codes of 0.4.0',
    async (member, codes, exitCode) => {
      await using cluster = new SimulatedCluster();
      const a = await cluster.member('a');
      await cluster.run(a.store('s', { topology: 'leaderless' }));
      const { calls, catalog, closed } = await storeHostOf(a);
      const unopened = [member, catalog.stores.get('s')!.id, 1] as const;
      const repairing = cluster.run(calls.operate('repair', unopened, closed));
      await expect(repairing).rejects.toMatchObject(codes);
      expect(await repairing.catch(explain)).toMatchObject({ exitCode });
    },
  );

  it('reports a final failure of a remote replica with its own code', async () => {
    await using cluster = new SimulatedCluster();
    await fill(cluster, await cluster.member('a'), 'multi');
    const host = await storeHostOf(await cluster.member('b'));
    const replica = host.localReplica(host.catalog.stores.get('multi')!.id, 0)!;
    replica.repair = () => Promise.reject(new KvError('KV_REJECTED', 'the disk is full'));
    const repairing = new Operator(cluster, 'a').run('repair', { store: 'multi' });
    await expect(repairing).rejects.toMatchObject({
      code: 'REQUEST_FAILED',
      remoteCode: 'KV_REJECTED',
    });
  });

  it('repeats a change of members that it has forwarded to a newly elected leader', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    await cluster.run(a.put('k', 'v'));
    const leader = await cluster.member(a.status().leader!);
    const follower = await cluster.member(leader.self === 'a' ? 'b' : 'a');
    const { node } = (await storeHostOf(leader)).parts;
    const early = new RaftError('RAFT_UNSAFE_CHANGE', 'just elected', { refusal: 'new-leader' });
    using changeMembers = vi.spyOn(node, 'changeMembers').mockRejectedValueOnce(early);
    await cluster.add('d', follower);
    expect(changeMembers).toHaveBeenCalledTimes(2);
  });

  it.each(['leader', 'follower'])(
    'exits with 2 if Raft refuses a removal at the %s',
    async (at) => {
      await using cluster = new SimulatedCluster();
      const a = await cluster.member('a');
      await cluster.run(a.put('k', 'v'));
      const leader = a.status().leader!;
      const [follower, down] = ['a', 'b', 'c'].filter((id) => id !== leader) as [string, string];
      cluster.world.crash(down);
      await cluster.world.runFor(3_000);
      const [asked, member] = at === 'leader' ? [leader, follower] : [follower, leader];
      const removing = new Operator(cluster, asked).run('remove-member', { member, wait: true });
      expect(await removing.catch(explain)).toMatchObject({
        code: 'RAFT_UNSAFE_CHANGE',
        exitCode: 2,
      });
    },
  );

  it('ends if the planner hangs, and status names the remedy', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const b = await cluster.member('b');
    await fill(cluster, b, 'raft');
    (await storeHostOf(await cluster.member('a'))).planner.tick = () => {};
    const operator = new Operator(cluster, 'b', 2_000);
    const alter = () => operator.run('alter', { store: 'raft', changes: { shards: 3 } });
    const stalled = /raft: the planner 'a' has made no progress.*stop it/;
    await expect(alter()).rejects.toThrow(stalled);
    await expect(operator.run('drain', { member: 'c' })).rejects.toThrow(stalled);
    expect((await operator.problems()).join()).toMatch(stalled);
    cluster.world.restart('a');
    await cluster.world.runFor(3_000);
    expect(await alter()).toMatchObject({ shards: 3 });
  });

  it('ends if a replica cannot hand its data over, although every member is up', async () => {
    await using cluster = new SimulatedCluster();
    await fill(cluster, await cluster.member('a'), 'multi');
    const host = await storeHostOf(await cluster.member('b'));
    const replica = host.localReplica(host.catalog.stores.get('multi')!.id, 0)!;
    replica.retire = () => Promise.reject(new Error('a disk is full'));
    const draining = new Operator(cluster, 'a', 2_000).run('drain', { member: 'b' });
    await expect(draining).rejects.toThrow(/cannot leave 'b'.*a disk is full/);
  });

  it('forces a synchronous store that has lost its leader during a move', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcd'] });
    const a = await cluster.member('a');
    await fill(cluster, a, 'synchronous');
    const { members } = (await cluster.run(a.stores.list()))[0]!.shards[0]!;
    const [leader, drained, survivor] = members as [string, string, string];
    const spare = await cluster.member([...'abcd'].find((id) => !members.includes(id))!);
    void Promise.allSettled([spare.stores.drain(drained)]);
    await cluster.until(() => spare.stores.localStatus().some(({ role }) => role === 'follower'));
    cluster.world.crash(leader, { disk: 'lost' });
    await cluster.world.runFor(5_000);
    const forced = { store: 'synchronous', member: survivor, force: true };
    await new Operator(cluster, survivor).run('promote', forced);
    await cluster.world.runFor(3_000);
    await expectServing(cluster, survivor, 'synchronous');
  });

  it('ends when the voters lose their majority', async () => {
    await using cluster = new SimulatedCluster();
    await fill(cluster, await cluster.member('a'), 'raft');
    for (const id of ['b', 'c']) cluster.world.crash(id);
    const operator = new Operator(cluster, 'a');
    await expect(operator.run('drain', { member: 'b' })).rejects.toThrow('majority of the voters');
    await expect(operator.run('repair', { store: 'raft' })).rejects.toThrow();
  });

  it('refuses a removal that would cost a quorum, and changes nothing', async () => {
    await using cluster = new SimulatedCluster();
    const a = await cluster.member('a');
    await fill(cluster, a, 'raft');
    cluster.world.crash('c');
    await cluster.world.runFor(4_000);
    const removing = new Operator(cluster, 'a').run('remove-member', { member: 'b', wait: true });
    await expect(removing).rejects.toMatchObject({ code: 'CLUSTER_UNSAFE_CHANGE' });
    const { members } = await cluster.run(a.stores.status());
    expect(members.filter(({ isDraining }) => isDraining)).toEqual([]);
  });

  it('does not wait for a shard that has lost its quorum, and names the remedy', async () => {
    await using cluster = new SimulatedCluster({ members: [...'abcde'] });
    const a = await cluster.member('a');
    await fill(cluster, a, 'semi');
    const [info] = await cluster.run(a.stores.list());
    const [survivor, first, second] = info!.shards[0]!.members.toReversed() as string[];
    const operator = new Operator(cluster, survivor!);
    for (const id of [first!, second!]) cluster.world.crash(id);
    await cluster.world.runFor(5_000);
    expect((await operator.problems()).join()).toContain('semi: shard 0 cannot serve');
    const promoting = operator.run('promote', { store: 'semi', member: survivor! });
    await expect(promoting).rejects.toThrow('has no quorum');
    await operator.run('remove-member', { member: first!, wait: false });
    const removing = operator.run('remove-member', { member: second!, wait: true });
    await expect(removing).rejects.toThrow(/^cannot finish.*promote semi . --force.*was removed/);
    await operator.followRemedies();
    await cluster.world.runFor(12_000);
    await expectServing(cluster, survivor!, 'semi');
  });
});
