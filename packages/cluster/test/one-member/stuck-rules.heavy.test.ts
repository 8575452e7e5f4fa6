/**
 * Each rule for a stuck member on its own. The rules back each other up, so a real fault, as in
 * stuck.heavy.test.ts, does not show that one is missing. Here only one member gets the verdict.
 */
import { expect, it, onTestFinished, vi } from 'vitest';
import { CAN_LEAD, CAN_PLAN } from '../../src/stores/control-plane/heartbeats.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { exactly, Network, THREE } from '../networks/network.ts';
import { Operator } from '../stores/operator.ts';
import { replicaFiles } from '../stores/simulated-cluster.ts';

/** Three members with the store 's'. The victim follows in the cluster's own group. */
async function setUp() {
  const network = new Network(THREE);
  onTestFinished(() => network[Symbol.asyncDispose]());
  await network.started();
  await network.run(network.at('a').store('s', { topology: 'raft' }));
  const leader = network.leaders().cluster!;
  const [victim, third] = THREE.filter((id) => id !== leader) as [string, string];
  const hostOf = (id: string) => storeHostOf(network.at(id));
  /** Makes `judge` take the victim for stuck. */
  const accuse = async (judge: string) =>
    vi
      .spyOn((await hostOf(judge)).parts.health, 'isStuck')
      .mockImplementation((member = judge) => member === victim);
  return { network, world: network.world, leader, victim, third, hostOf, accuse };
}

it('a stuck member hands over its shards, and offers neither to plan nor to lead', async () => {
  const { network, world, leader, victim, hostOf, accuse } = await setUp();
  const { heartbeats } = await hostOf(leader);
  await network.run(network.at(leader).stores.promote('s', victim));
  const state = async () => {
    await world.runFor(1_000);
    const leads = network.leaders().shards.includes(victim);
    return [leads, heartbeats.flagsOf(victim), network.at(victim).status().isHealthy];
  };
  expect(await state()).toEqual([true, CAN_PLAN | CAN_LEAD, true]);
  const verdict = await accuse(victim);
  expect(await state()).toEqual([false, 0, false]);
  verdict.mockRestore();
  expect((await state()).slice(1)).toEqual([CAN_PLAN | CAN_LEAD, true]);
  const host = await hostOf(victim);
  await network.run(host.resign(host.closed));
  expect(await state()).toEqual([false, CAN_PLAN, true]);
});

it('the heartbeats of a stuck member count only while there is no leader', async () => {
  const { network, world, leader, victim, third, hostOf, accuse } = await setUp();
  const host = await hostOf(third);
  const alive = () => [victim, leader].map(host.heartbeats.isAlive);
  await accuse(third);
  await world.runFor(3_500);
  expect(alive()).toEqual([false, true]);
  expect(await network.time(() => host.awaitHosts(host.closed))).toBe(0);

  const { node } = host.parts;
  const status = { ...node.status(), leader: undefined };
  vi.spyOn(node, 'status').mockReturnValue(status);
  await world.runFor(1_000);
  expect(alive()).toEqual([true, true]);
  expect(host.heartbeats.flagsOf(third)).toBe(CAN_LEAD);
  expect(network.at(third).status().isHealthy).toBe(false);
});

it('tryLock on a stuck member takes no lock, and lets timers run before it returns', async () => {
  const { network, victim, accuse } = await setUp();
  const attempt = () => network.at(victim).tryLock('free', () => 1);
  expect(await network.run(attempt())).toEqual({ acquired: true, value: 1 });
  await accuse(victim);
  expect(await network.run(attempt())).toEqual({ acquired: false });
  expect(await network.time(attempt)).toBeCloseTo(1, 0);
  const client = await network.client('x');
  expect(await network.run(client.tryLock('other', () => 1))).toMatchObject({ value: 1 });
});

it('tryLock waits for a slow member to learn that the lock was released', async () => {
  const { network, world, leader, victim } = await setUp();
  await network.run(
    network.at(leader).lock('l', async () => {
      await network.at(victim).get('any');
      world.node(victim).disk.configure({ sync: exactly(1_000) });
    }),
  );
  expect(await network.run(network.at(victim).tryLock('l', () => 1))).toMatchObject({ value: 1 });
});

it('a member whose disk hangs loses its lock, and is reported as lagging', async () => {
  const { network, world, leader, victim, third } = await setUp();
  const member = network.at(victim);
  const terms: AbortSignal[] = [];
  void Promise.allSettled([
    member.lead('job', ({ signal }) => void terms.push(signal), { holdUntilAborted: true }),
  ]);
  await network.until(() => terms.length === 1);
  await network.run(member.get('any'));
  world.node(victim).disk.configure({ sync: exactly(3_600_000) });
  await network.run(network.at(leader).put('key', 1));
  await network.run(network.at(leader).put('key', 2));
  const caller = new AbortController();
  world.after(100, () => caller.abort(new Error('given up')));
  const abandoned = () => member.tryLock('job', () => {}, { signal: caller.signal });
  expect(await network.time(() => expect(abandoned()).rejects.toThrow('given up'))).toBeLessThan(
    200,
  );
  // This call begins before the member knows that it is stuck.
  expect(await network.run(member.tryLock('job', () => {}))).toEqual({ acquired: false });
  expect(await network.run(network.at(leader).lock('job', () => terms[0]!.aborted))).toBe(true);

  const problemsAt = async (id: string) => (await new Operator(network, id).problems()).join('\n');
  for (const id of [victim, leader]) {
    const problems = await problemsAt(id);
    expect(problems).toContain(`'${victim}' is behind`);
    expect(problems).not.toMatch(/unreachable|majority|quorum|only deletions/);
  }
  const stalled = new Operator(network, victim, 1_000).run('promote', {
    store: 's',
    member: third,
    force: false,
  });
  await expect(stalled).rejects.toThrow(`stalled for 1000 ms: '${victim}' is behind`);

  world.crash(leader);
  await network.until(() => network.at(third).status().leader === undefined);
  const problems = await problemsAt(third);
  expect(problems).toMatch(new RegExp(`^${leader}: unreachable; start it$`, 'm'));
  expect(problems).toMatch(new RegExp(`^${third}: .*majority`, 'm'));
});

it('a member with an unconfirmed catalog sweeps only once a drop is reported', async () => {
  const { network, world, victim, hostOf } = await setUp();
  await world.runFor(500);
  world.crash(victim, { disk: 'process' });
  for (const id of THREE) if (id !== victim) network.cut(id, victim);
  // A replica that the member's copy of the catalog does not list.
  const unlisted = 'data/stores/later.id/0/0';
  const files = world.node(victim).disk.fileSystem();
  files.mkdir(unlisted);
  files.open(`${unlisted}/data`, { mode: 'create' }).close();
  world.restart(victim);
  await network.member(victim);
  const host = await hostOf(victim);
  await network.run(host.started(host.closed));
  await world.runFor(1_000);
  expect([host.catalog.isConfirmed, host.setAside]).toEqual([false, []]);
  expect(replicaFiles(network, victim)).not.toEqual([]);

  host.catalog.learnOfDrops(host.catalog.ids());
  await world.runFor(1_000);
  expect([replicaFiles(network, victim), host.setAside]).toEqual([[], [unlisted]]);
});

// A replica that opens waits only for the newest sweep, so two must never overlap.
it('a reported drop starts no sweep while another is running', async () => {
  const { network, world, victim, hostOf } = await setUp();
  await world.runFor(1_000);
  const host = await hostOf(victim);
  host.sweeping = Promise.resolve();
  host.catalog.learnOfDrops(host.catalog.ids());
  await world.runFor(1_000);
  expect(replicaFiles(network, victim)).not.toEqual([]);

  host.sweeping = undefined;
  await world.runFor(1_000);
  expect(replicaFiles(network, victim)).toEqual([]);
});

it('a full member gets no replica of a new store', async () => {
  const { world, leader, victim, hostOf } = await setUp();
  await world.runFor(1_000);
  const host = await hostOf(leader);
  const { definition } = host.catalog.stores.get('s')!;
  const chosen = () => host.placeShards(definition, {})![0]!.members;
  expect(chosen()).toContain(victim);
  const { spaceOf } = host.parts.health;
  vi.spyOn(host.parts.health, 'spaceOf').mockImplementation((id) => ({
    ...spaceOf(id)!,
    isFull: id === victim,
  }));
  expect(chosen().toSorted()).toEqual(THREE.filter((id) => id !== victim));
});

it('only a member that receives a replica reports its space between ticks', async () => {
  const { network, leader, hostOf } = await setUp();
  const hosts = await Promise.all(THREE.map(hostOf));
  const reports = hosts.map(({ parts }) => vi.spyOn(parts.health, 'reportSpace'));
  await network.run(network.at(leader).store('one', { topology: 'raft', replicas: 1 }));
  const [first] = (await hostOf(leader)).catalog.stores.get('one')!.shards[0]!.members;
  await network.run(network.at(leader).stores.alter('one', { replicas: 3 }));
  expect(reports.map(({ mock }) => mock.calls.length > 0)).toEqual(THREE.map((id) => id !== first));
});

it('the report names a missing member, full voters, and a stuck member without a leader', async () => {
  const { network, world, leader, victim, third, hostOf, accuse } = await setUp();
  const problems = async () => (await new Operator(network, victim).problems()).join('\n');
  vi.spyOn((await hostOf(victim)).parts.node, 'isOutOfSpace', 'get').mockReturnValue(true);
  world.crash(third);
  expect(await problems()).toMatch(
    new RegExp(`only deletions.*enlarge.*members remove ${third}`, 's'),
  );
  await accuse(victim);
  world.crash(leader);
  await network.until(() => network.at(victim).status().leader === undefined);
  expect(await problems()).toMatch(new RegExp(`^${victim}: .*majority`, 'm'));
});
