/** `@ds/cluster/services`, on the members and clients of a simulated cluster. */
import { sleep } from '@ds/clock';
import { aggregate, projection } from '@ds/eventstore';
import { reserve } from '@ds/ratelimit/internal';
import { saga } from '@ds/saga';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore one model holds for the limiters of both packages
import {
  ALGORITHMS,
  checkHistory,
  checkLargeHistories,
} from '../../../ratelimit/test/conformance/histories.ts';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import * as sharedStateModule from '../../src/services/leader-call-server.ts';
import { serviceContexts } from '../../src/services/service-context.ts';
import {
  openCache,
  openEventStore,
  openQueue,
  openRateLimiter,
  openSagas,
  openTopic,
  type SharedLimiterOptions,
} from '../../src/services.ts';
import { MEMBERS } from '../simulated-member.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const options = () => ({ sharedStateModule });

/** The leader, a follower and a client. */
async function processesOf(
  cluster: SimulatedCluster,
): Promise<[MemberHandle, MemberHandle, ClusterHandle]> {
  const client = await cluster.connect('x');
  await cluster.run(client.put('up', true));
  const members: MemberHandle[] = [];
  for (const id of MEMBERS) members.push(await cluster.member(id));
  const leader = members.find((member) => member.status().role === 'leader')!;
  return [leader, members.find((member) => member !== leader)!, client];
}

const pause = (process: ClusterHandle, ms: number) =>
  sleep(serviceContexts.get(process)!.clock, ms);

it('a queue, a topic, sagas and events are shared, and close with the cluster', async () => {
  await using cluster = new SimulatedCluster({ options });
  const [, member, client] = await processesOf(cluster);
  const seen: unknown[] = [];

  const queue = await cluster.run(openQueue<string>(member, 'emails'));
  queue.work(({ data }) => void seen.push(data));
  await cluster.run((await cluster.run(openQueue(client, 'emails'))).add('job'));
  await cluster.until(() => seen.includes('job'));

  const topic = await cluster.run(openTopic<string>(client, 'orders', { partitions: 2 }));
  await cluster.run(topic.publish({ key: 'k', value: 'message' }));
  expect((await cluster.run(openTopic(member, 'orders'))).partitions).toBe(2);

  const order = saga('order').step('ship', { run: () => 'shipped', compensate: null });
  const sagas = await cluster.run(openSagas(client, [order], { leaseMs: 2_000 }));
  await cluster.run(sagas.start(order, 'o1'));
  const observer = await cluster.run(openSagas(member, []));
  expect(await cluster.run(observer.result('o1'))).toEqual({ ship: 'shipped' });

  const account = aggregate('account', {
    initialState: { balance: 0 },
    decide: ({ amount }: { amount: number }) => ({ type: 'deposited', amount }),
    evolve: ({ balance }, { amount }) => ({ balance: balance + amount }),
  });
  const balances = projection('balances', {
    of: account,
    initialValue: 0,
    project: (model, event, { id }) => model.update(id, (sum) => sum + event.amount),
  });
  const writer = await cluster.run(openEventStore(client));
  const reader = await cluster.run(openEventStore(member, { projections: [balances] }));
  const { position } = await cluster.run(writer.execute(account, 'ada', { amount: 40 }));
  expect((await cluster.run(reader.model(balances, { after: position }))).get('ada')).toBe(40);
  const checkpoint = `projection/balances/${reader.status().consumerId}`;

  await cluster.run(member.close());
  expect(queue.closed).toBe(true);
  await expect(openQueue(member, 'emails')).rejects.toMatchObject({ code: 'CLUSTER_CLOSED' });
  expect(await cluster.run(client.journal.checkpoint(checkpoint))).toBe(0);
  expect(cluster.alerts).toEqual([]);
});

describe('a rate limiter', () => {
  const POLICY = { limit: 10, per: 'hour' } as const;

  it('counts the requests of all processes, also across a failover', async () => {
    await using cluster = new SimulatedCluster({ options });
    const processes = await processesOf(cluster);
    const limiters = await cluster.run(
      Promise.all(processes.map((each) => openRateLimiter(each, 'api', POLICY))),
    );
    const flood = limiters.flatMap((each) => Array.from({ length: 9 }, () => each.decide('ada')));
    expect((await cluster.run(Promise.all(flood))).filter(({ allowed }) => allowed)).toHaveLength(
      10,
    );
    const client = limiters[2]!;
    await cluster.run(client.refund('ada', 2));
    await cluster.run(client.block('bob', 60_000));
    const other = await cluster.run(openRateLimiter(processes[2], 'other', POLICY));
    expect((await cluster.run(other.peek('ada', 0))).remaining).toBe(10);
    const tooLarge = await cluster.run(other.decide('ada', 11));
    expect(tooLarge.retryAfterMs).toBe(Number.POSITIVE_INFINITY);
    await expect(other.decide('ada', -1)).rejects.toThrow(RangeError);

    await cluster.world.runFor(500);
    cluster.world.crash(processes[0].self);
    await cluster.world.runFor(3_000);
    expect((await cluster.run(client.peek('ada', 0))).remaining).toBe(2);
    expect((await cluster.run(client.decide('bob'))).allowed).toBe(false);
    expect(client.status()).toEqual({ problem: undefined, allowedAlone: 0 });
  });

  it('waits for the next leader, which knows what each key has used under any limit', async () => {
    await using cluster = new SimulatedCluster({ options });
    const [leader, , client] = await processesOf(cluster);
    const limiter = await cluster.run(openRateLimiter(client, 'api', POLICY));
    const decide = (key: string, limit: number, cost: number) =>
      cluster.run(limiter.decide(key, { limit, cost }));
    await decide('ada', 3, 3);
    expect(await decide('ada', 8, 4)).toMatchObject({ allowed: true, remaining: 1 });
    expect(await decide('ada', 5, 1)).toMatchObject({ allowed: false });
    // Bob's bucket refills at his new limit from here on, also on the followers.
    await decide('bob', 1, 1);
    await decide('bob', 3_600_000, 400);

    await cluster.world.runFor(500);
    cluster.world.crash(leader.self);
    expect(await decide('ada', 8, 1)).toMatchObject({ allowed: true, remaining: 0 });
    expect(await decide('bob', 1, 1)).toMatchObject({ allowed: true });
    expect(limiter.status()).toEqual({ problem: undefined, allowedAlone: 0 });
  });

  it.each(ALGORITHMS)('%s follows the model as limits change', async (algorithm) => {
    await using cluster = new SimulatedCluster({ options });
    const [, , client] = await processesOf(cluster);
    const open = (policy: SharedLimiterOptions) => openRateLimiter(client, 'api', policy);
    const run = <T>(call: T | Promise<T>) => cluster.run(Promise.resolve(call));
    await checkHistory({ open, run }, algorithm, 1);
    await checkLargeHistories({ open, run }, algorithm, 1);
  });

  it('starts no block while a request of another process may yet be refunded', async () => {
    await using cluster = new SimulatedCluster({ options });
    const [, member, client] = await processesOf(cluster);
    const policy = { limit: 1, per: 'minute', blockMs: 3_600_000 } as const;
    const one = await cluster.run(openRateLimiter(member, 'logins', policy));
    const other = await cluster.run(openRateLimiter(client, 'logins', policy));
    const { release } = await cluster.run(Promise.resolve(reserve(one, 'ada', 1)));
    expect((await cluster.run(other.decide('ada'))).retryAfterMs).toBeLessThanOrEqual(60_000);
    await cluster.run(Promise.resolve(release!()));
    expect((await cluster.run(other.decide('ada'))).retryAfterMs).toBe(policy.blockMs);
  });

  it('uses its fallback without a leader, and only until there is one', async () => {
    await using cluster = new SimulatedCluster({ options });
    const [, , client] = await processesOf(cluster);
    const local = await cluster.run(
      openRateLimiter(client, 'api', { ...POLICY, whenUnavailable: 'local' }),
    );
    const strict = await cluster.run(openRateLimiter(client, 'api', POLICY));
    cluster.world.partition([['a'], ['b'], ['c', 'x']]);
    await cluster.world.runFor(3_000);
    expect((await cluster.run(local.decide('ada'))).allowed).toBe(true);
    expect(local.status().allowedAlone).toBe(1);
    await expect(cluster.run(strict.decide('ada'))).rejects.toMatchObject({
      code: 'RATELIMIT_UNAVAILABLE',
    });
    cluster.world.heal();
    await cluster.world.runFor(5_000);
    expect((await cluster.run(strict.decide('ada'))).allowed).toBe(true);
  });
});

describe('a cache', () => {
  it('loads a key once for all processes, and deletes it in all', async () => {
    await using cluster = new SimulatedCluster({ options });
    const processes = await processesOf(cluster);
    const caches = await cluster.run(
      Promise.all(processes.map((each) => openCache<number>(each, 'users'))),
    );
    let loads = 0;
    const load = async (): Promise<number> => {
      loads += 1;
      // Longer than a claim lasts without renewal.
      await pause(processes[0], 8_000);
      return loads;
    };
    const fetchAll = async (): Promise<number[]> => {
      await cluster.world.runFor(300);
      return cluster.run(
        Promise.all(caches.map((each) => each.fetch('ada', load, { tags: ['team'] }))),
      );
    };
    expect(await fetchAll()).toEqual([1, 1, 1]);
    expect(await fetchAll()).toEqual([1, 1, 1]);
    await cluster.world.runFor(20_000);
    expect(caches.map((each) => each.get('ada'))).toEqual([1, 1, 1]);
    await cluster.run(caches[2]!.delete('ada'));
    expect(await fetchAll()).toEqual([2, 2, 2]);
    await cluster.run(caches[1]!.deleteTag('team'));
    expect(await fetchAll()).toEqual([3, 3, 3]);
    await cluster.run(caches[0]!.clear());
    expect(await fetchAll()).toEqual([4, 4, 4]);
    await cluster.run(caches[2]!.set('ada', 9, { tags: ['team'] }));
    expect(await fetchAll()).toEqual([9, 9, 9]);
  });

  it('recovers from an outage while keys are deleted faster than one per round trip', async () => {
    await using cluster = new SimulatedCluster({ options });
    const { world } = cluster;
    const [leader, , client] = await processesOf(cluster);
    const cache = await cluster.run(openCache<number>(client, 'users'));
    const other = await cluster.run(openCache<number>(leader, 'users'));
    await cluster.run(other.set('user 0', 1));
    const context = serviceContexts.get(client)!;
    const caller = context.leader();
    const ask = caller.ask.bind(caller);
    let isAway = true;
    caller.ask = async (...given) => {
      await pause(client, 20);
      if (isAway) throw new Error('no answer');
      return ask(...given);
    };
    let [keys, failed] = [0, 0];
    const deleteFor = async (durationMs: number): Promise<void> => {
      for (let ms = 0; ms < durationMs; ms += 5) {
        cache.delete(`user ${keys++}`).catch(() => (failed += 1));
        await pause(client, 5);
      }
    };
    await cluster.run(deleteFor(2_000));
    expect(failed).toBeGreaterThan(300);
    isAway = false;
    await cluster.run(deleteFor(2_000));
    failed = 0;
    await cluster.run(deleteFor(500));
    expect(failed).toBe(0);
    // The deletion that failed was repeated, and reads reach the leader again.
    await cluster.run(other.set('shared', 7));
    expect(await cluster.run(cache.fetch('shared', async () => 0))).toBe(7);
    await world.runFor(1_000);
    expect(await cluster.run(other.fetch('user 0', async () => 2))).toBe(2);
  });

  it.each([1, 2, 3])(
    'serves no value 5 s after its deletion, under faults (seed %i)',
    async (seed) => {
      await using cluster = new SimulatedCluster({ options, world: { seed } });
      const { world } = cluster;
      const processes = await processesOf(cluster);
      const caches = await cluster.run(
        Promise.all(processes.map((each) => openCache<number>(each, 'c'))),
      );
      const { random } = serviceContexts.get(processes[2])!;
      const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
      let database = 0;
      /** The oldest value that may still be served. */
      let floor = 0;
      const outdated: number[] = [];
      let served = 0;
      const load = async (): Promise<number> => {
        const value = database;
        await pause(processes[2], random() * 300);
        return value;
      };
      const read = async (): Promise<void> => {
        const oldest = floor;
        const value = await pick(caches).fetch('k', load, { tags: ['t'] });
        served += 1;
        if (value < oldest) outdated.push(value);
      };
      const write = async (): Promise<void> => {
        const version = ++database;
        await (random() < 0.5 ? pick(caches).delete('k') : pick(caches).deleteTag('t'));
        await pause(processes[2], 5_000);
        floor = Math.max(floor, version);
      };
      for (let step = 0; step < 240; step += 1) {
        if (step % 60 === 10) {
          const alone = pick([...MEMBERS, 'x']);
          world.partition([[alone], [...MEMBERS, 'x'].filter((id) => id !== alone)]);
        }
        if (step % 60 === 45) world.heal();
        void Promise.allSettled([read(), step % 25 === 0 && write()]);
        await world.runFor(250);
      }
      expect(outdated).toEqual([]);
      expect(served).toBeGreaterThan(200);
      expect(floor).toBeGreaterThan(5);
    },
  );
});
