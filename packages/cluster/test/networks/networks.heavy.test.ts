import type { Clock } from '@ds/clock';
import { describe, expect, it } from 'vitest';
import type { ClusterHandle } from '../../src/index.ts';
import { reportOf, stallsOf } from '../../src/operator/admin/health.ts';
import { serviceContexts } from '../../src/services/service-context.ts';
import { openQueue, openRateLimiter } from '../../src/services.ts';
import { exactly, FIVE, Network, THREE } from './network.ts';

const JSON_VALUES = { encoding: 'json' } as const;

function open(network: Network, cluster: ClusterHandle, shards = 1) {
  return network.run(cluster.store('s', { topology: 'raft', shards, changes: true }, JSON_VALUES));
}

/** With the time on which the members agree. */
function clockOf(member: ClusterHandle): Clock {
  return serviceContexts.get(member)!.clock;
}

function kindsAt(network: Network, id: string): string[] {
  return network
    .at(id)
    .status()
    .problems!.map(({ kind }) => kind);
}

async function drain(stream: AsyncIterable<unknown>, into: unknown[]): Promise<void> {
  for await (const item of stream) into.push(item);
}

describe('a silent leader', () => {
  it('delays a write only until the election, with or without a local replica, and applies it once', async () => {
    await using network = new Network(FIVE);
    await network.started();
    await open(network, network.at('a'));
    const [leader] = network.leaders().shards;
    const callers = FIVE.filter((id) => id !== leader).map((id): ClusterHandle => network.at(id));
    const stores = [];
    for (const cluster of [...callers, await network.client('client')]) {
      stores.push(await open(network, cluster));
      await network.run(stores.at(-1)!.increment('count', 1));
    }
    // The leader replicates the writes, but falls silent before it answers.
    const counting = Promise.all(stores.map((store) => store.increment('count', 1)));
    await network.world.runFor(2);
    network.world.pause(leader!);
    expect(await network.time(() => counting)).toBeLessThan(2_000);
    expect((await network.run(stores[0]!.get('count')))?.value).toBe(10);
  });
});

describe('a broken link', () => {
  it('costs a follower neither its lock nor its watches, and every member names it', async () => {
    await using network = new Network(THREE);
    await network.started();
    const leader = network.leaders().cluster!;
    const [cutOff, third] = THREE.filter((id) => id !== leader) as [string, string];
    const store = await open(network, network.at(cutOff));
    await network.run(network.at(leader).stores.promote('s', leader));
    const stop = new AbortController();
    const [keys, changes]: [unknown[], unknown[]] = [[], []];
    let held: AbortSignal | undefined;
    const running = Promise.allSettled([
      drain(network.at(cutOff).watch('', { signal: stop.signal }), keys),
      drain(store.watch('', { signal: stop.signal }), changes),
      network.at(cutOff).lock('l', ({ signal }) => {
        held = signal;
        return new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
      }),
    ]);
    await network.until(() => held !== undefined);

    network.cut(leader, cutOff);
    await network.world.runFor(12_000);
    await network.run(network.at(third).put('key', 1));
    await network.run(store.put('record', 2));
    await network.world.runFor(500);
    expect(held!.aborted).toBe(false);
    expect(keys).toMatchObject([{ key: 'key', value: 1 }]);
    expect(changes.at(-1)).toMatchObject({ key: 'record', value: 2 });
    const ends = [leader, cutOff].sort();
    for (const id of THREE) {
      expect(network.at(id).status().problem).toContain(`'${ends[0]}' and '${ends[1]}' is broken`);
    }
    expect(network.alerts).toHaveLength(3);

    network.world.heal();
    await network.world.runFor(1_500);
    for (const id of THREE) expect(kindsAt(network, id)).toEqual([]);
    stop.abort();
    await network.run(running);
  });

  it('is not reported for a member that is down, and a watch or feed without a quorum says so', async () => {
    await using network = new Network(THREE);
    await network.started();
    const client = await network.client('client');
    const [own, remote] = [await open(network, network.at('a')), await open(network, client)];
    const stop = new AbortController();
    const options = { signal: stop.signal };
    const changes: unknown[] = [];
    const running = Promise.allSettled([
      drain(network.at('a').watch('', options), []),
      drain(own.watch('', options), []),
      drain(remote.changes(options), changes),
    ]);
    await network.world.runFor(6_000);
    expect(network.alerts).toEqual([]);

    for (const id of ['b', 'c']) network.world.pause(id);
    await network.world.runFor(16_000);
    expect(kindsAt(network, 'a')).toEqual(['cut-off']);
    const cutOff = network.alerts.filter((text) => text.includes('are cut off'));
    expect(cutOff.map((text) => text.split(' are cut off')[0]).sort()).toEqual([
      "a: the watches and feeds of store 's'",
      "a: the watches of keys on 'a'",
      "client: the watches and feeds of store 's'",
    ]);

    for (const id of ['b', 'c']) network.world.resume(id);
    await network.run(own.put('after', 1));
    await network.world.runFor(5_000);
    expect(changes.at(-1)).toMatchObject({ key: 'after' });
    expect(kindsAt(network, 'a')).toEqual([]);
    stop.abort();
    await network.run(running);
  });
});

it('a member that returns after its new replica was cancelled is not taken for a wiped one', async () => {
  await using network = new Network(THREE);
  await network.started();
  const { world } = network;
  await network.run(network.at('a').store('s', { topology: 'raft', replicas: 2 }));
  const placed = (await network.run(network.at('a').stores.list()))[0]!.shards[0]!.members;
  const joiner = THREE.find((id) => !placed.includes(id))!;
  const altered = network.at(placed[0]!).stores.alter('s', { replicas: 3 });
  await network.until(() =>
    network
      .at(joiner)
      .stores.localStatus()
      .some(({ role }) => role !== 'opening'),
  );
  await world.runFor(0);
  world.crash(joiner, { disk: 'process' });
  await world.runFor(20_000);
  world.restart(joiner);
  await network.run(altered);
  expect(network.alerts.filter((text) => text.includes('another disk'))).toEqual([]);
});

describe('a wrong clock', () => {
  it('stamps nothing, is not promoted, and leaves no trace once it is corrected', async () => {
    await using network = new Network(THREE);
    await network.started();
    const { world } = network;
    const store = await open(network, network.at('a'));
    await network.run(network.at('b').stores.promote('s', 'a'));
    const queue = await network.run(openQueue(network.at('a'), 'q'));
    const ran: unknown[] = [];
    (await network.run(openQueue(network.at('b'), 'q'))).work(({ data }) => void ran.push(data));

    // Before any ping can tell.
    world.node('a').clock.step(600_000);
    await network.run(store.put('k', 1, { ttlMs: 8_000 }));
    await network.run(queue.add('job', { delayMs: 8_000 }));
    await world.runFor(4_000);
    expect(network.alerts).toContainEqual(
      expect.stringContaining("b: the clock of 'a' is 600 s ahead"),
    );
    const { cluster, shards } = network.leaders();
    expect([cluster, ...shards]).not.toContain('a');
    await expect(network.run(network.at('b').stores.promote('s', 'a'))).rejects.toThrow(
      'its clock is wrong',
    );

    world.node('a').clock.step(-600_000);
    await world.runFor(2_000);
    expect(kindsAt(network, 'b')).toEqual([]);
    expect(network.leaders().shards).toEqual(['a']);
    expect([await network.run(store.get('k')), ran]).toMatchObject([{ value: 1 }, []]);
    await world.runFor(3_000);
    expect([await network.run(store.get('k')), ran]).toEqual([undefined, ['job']]);
  });

  it('of a client, or of a member that has just started, does not advance the time of the journal', async () => {
    await using network = new Network(THREE);
    await network.started();
    const { world } = network;
    const client = await network.client('client');
    const follower = THREE.find((id) => id !== network.leaders().cluster)!;
    const append = ({ journal }: ClusterHandle) =>
      journal.append([{ stream: 's', records: [{ type: 't', data: new Uint8Array(1) }] }]);
    world.crash(follower, { disk: 'process' });
    for (const id of [follower, 'client']) world.node(id).clock.step(600_000);
    for (const id of THREE.filter((id) => id !== follower)) network.cut(id, follower);
    world.restart(follower);
    const restarted = await network.member(follower);
    const stamped = append(restarted);
    world.heal();
    await network.run(stamped);
    await network.run(append(client));
    const pages: { recordedAt: number }[][] = [];
    await network.run(drain(client.journal.read(), pages));
    const times = pages.flat().map(({ recordedAt }) => recordedAt);
    expect(times).toHaveLength(2);
    expect(Math.max(...times)).toBeLessThanOrEqual(
      clockOf(network.at(network.leaders().cluster!)).now() + 2_000,
    );
  });

  it('stays corrected while its member is isolated', async () => {
    await using network = new Network(THREE);
    await network.started();
    const { world } = network;
    const queue = await network.run(openQueue(network.at('a'), 'q'));
    const ran: unknown[] = [];
    world.node('a').clock.step(600_000);
    for (const id of ['b', 'c']) network.cut('a', id);
    await world.runFor(12_000);
    const adding = queue.add('job', { delayMs: 1_000 });
    await world.runFor(100);
    world.heal();
    await network.run(adding);
    (await network.run(openQueue(network.at('b'), 'q'))).work(({ data }) => void ran.push(data));
    await world.runFor(3_000);
    expect(ran).toEqual(['job']);
  });

  it('is reported when two members disagree, and a step of all clocks is followed', async () => {
    await using network = new Network(['a', 'b']);
    network.world.node('a').clock.step(60_000);
    await network.started();
    expect(network.at('b').status().problem).toContain('no majority tells which is right');
    network.world.node('b').clock.step(60_000);
    await network.world.runFor(1_000);
    const store = await open(network, network.at('a'));
    await network.run(store.put('k', 1, { ttlMs: 30_000 }));
    for (const id of ['a', 'b']) network.world.node(id).clock.step(60_000);
    await network.world.runFor(1_500);
    expect(await network.run(store.get('k'))).toBeUndefined();
    expect(network.alerts).toEqual([]);
  });
});

it('a member that keeps stalling gets leadership back only by a promotion, or once it has stopped', async () => {
  await using network = new Network(THREE);
  await network.started();
  const { world } = network;
  await open(network, network.at('a'));
  const promote = () => network.run(network.at('b').stores.promote('s', 'a'));
  const leaderAfterStall = async (): Promise<string[]> => {
    world.pause('a');
    await world.runFor(2_000);
    world.resume('a');
    await world.runFor(6_000);
    return network.leaders().shards;
  };
  await promote();
  expect(await leaderAfterStall()).toEqual(['a']);
  expect(await leaderAfterStall()).not.toContain('a');
  expect(network.at('b').status().problems).toMatchObject([{ kind: 'stalling', node: 'a' }]);
  await promote();
  await world.runFor(10_000);
  expect(await leaderAfterStall()).not.toContain('a');
  await network.until(() => network.leaders().shards[0] === 'a');
  expect(kindsAt(network, 'b')).toEqual([]);
});

it('the status lists every problem with its remedy, and a stalling member as a warning', async () => {
  await using network = new Network(THREE);
  await network.started();
  const { world } = network;
  await open(network, network.at('a'));
  network.cut('a', 'b');
  world.node('b').clock.step(60_000);
  for (let stall = 0; stall < 2; stall += 1) {
    world.pause('c');
    await world.runFor(1_200);
    world.resume('c');
    await world.runFor(3_000);
  }
  const { signal } = new AbortController();
  const report = await network.run(reportOf(network.at('c'), clockOf(network.at('c')), signal));
  expect(report.problems).toEqual([
    expect.stringMatching(/'a' and 'b' is broken.*; check the firewall/),
    expect.stringMatching(/the clock of 'b' is 60 s ahead.*; synchronize/),
  ]);
  expect(stallsOf(network.at('c'))).toEqual([
    expect.stringContaining("the event loop of 'c' was blocked"),
  ]);
});

describe('across regions', () => {
  const ROUND_TRIP_MS = 100;
  const zoneOf = (id: string): string =>
    id === 'c' || id === 'home' ? 'east' : id === 'away' ? 'b' : id;

  /** Each member has a zone of its own. Client 'home' is beside the leader c, and 'away' beside b. */
  async function deploy(leaseReads: boolean) {
    const network = new Network(THREE, (self) => {
      return { zone: zoneOf(self), leaderZone: 'east', electionTimeoutMs: 1_000, leaseReads };
    });
    await network.started();
    for (const id of ['home', 'away']) await network.client(id, zoneOf(id));
    for (const { id: from } of network.world.nodes) {
      for (const { id: to } of network.world.nodes) {
        if (zoneOf(from) === zoneOf(to)) continue;
        network.world.link(from, to).configure({ delay: exactly(ROUND_TRIP_MS / 2) });
      }
    }
    await open(network, network.at('a'), 2);
    await network.world.runFor(6_000);
    return network;
  }

  /** The median round trips of each call, from a client beside the leader and from a distant one. */
  async function roundTrips(network: Network, names?: readonly string[]) {
    const table: Record<string, number[]> = {};
    for (const id of ['home', 'away']) {
      const client = network.at(id);
      const store = await open(network, client, 2);
      const queue = await network.run(openQueue(client, id));
      const limiter = await network.run(
        openRateLimiter(client, id, { limit: 99, windowMs: 1_000 }),
      );
      const many = ['1', '2', '3', '4', '5', '6'];
      const calls: Record<string, () => Promise<unknown>> = {
        put: () => store.put('k', 1),
        get: () => store.get('k'),
        staleGet: () => store.get('k', { consistency: 'stale' }),
        batch: () => store.batch(many.map((key) => ({ type: 'put', key, value: 1 }))),
        transaction: () =>
          store.transaction(async (tx) => void (await tx.put('k', (await tx.get('k')) ? 1 : 0))),
        putKey: () => client.put('k', 1),
        getKey: () => client.get('k'),
        lock: () => client.lock(id, () => {}),
        addJob: () => queue.add(1),
        decide: () => limiter.decide('k'),
      };
      for (const name of names ?? Object.keys(calls)) {
        const times: number[] = [];
        for (let i = 0; i < 3; i += 1) {
          times.push(await network.time(calls[name]!));
          await network.world.runFor(250);
        }
        (table[name] ??= []).push(Math.round(times.sort((a, b) => a - b)[1]! / ROUND_TRIP_MS));
      }
    }
    return table;
  }

  it('all leaders are in the leader zone, and calls take the round trips of docs/regions.md', async () => {
    await using network = await deploy(false);
    expect(network.leaders()).toEqual({ cluster: 'c', shards: ['c', 'c'] });
    expect(await roundTrips(network)).toEqual({
      put: [1, 2],
      get: [1, 2],
      staleGet: [0, 0],
      batch: [1, 2],
      transaction: [1, 3],
      putKey: [1, 2],
      getKey: [2, 2],
      lock: [3, 6],
      addJob: [1, 2],
      decide: [0, 1],
    });
  });

  it('lease reads save the round trip of the leader', async () => {
    await using network = await deploy(true);
    expect(await roundTrips(network, ['get'])).toEqual({ get: [0, 1] });
  });

  it('a longer election timeout carries a round trip of 600 ms, and mixed lease reads are reported', async () => {
    const options = (self: string) => ({ electionTimeoutMs: 2_000, leaseReads: self === 'a' });
    await using network = new Network(THREE, options, { network: { delay: exactly(300) } });
    await network.started();
    const { term } = network.at('a').status().raft;
    await network.run(network.at('b').put('k', 1));
    await network.world.runFor(5_000);
    expect(network.at('a').status().raft.term).toBe(term);
    expect(network.at('b').status().problems).toMatchObject([
      { kind: 'mixed-settings', node: 'a' },
    ]);
  });
});
