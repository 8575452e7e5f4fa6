/** A cache and a rate limiter that run over the cluster's transport and ring. */
import { ClusterCache } from '@ds/cache/cluster';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { type NodeEnvironment, World } from '@ds/sim';
import { afterAll, expect, it } from 'vitest';
import type { MemberHandle } from '../../src/index.ts';
import { MEMBERS, openSimulated } from '../simulated-member.ts';

interface Member {
  readonly cluster: MemberHandle;
  readonly cache: ClusterCache<number>;
  readonly limiter: DistributedLimiter;
}

async function openMember(environment: NodeEnvironment): Promise<Member> {
  const { clock, random } = environment;
  const cluster = await openSimulated(environment);
  const common = { clock, random, transport: cluster.transport };
  return {
    cluster,
    cache: new ClusterCache({ ...common, maxEntries: 100, view: () => cluster.ring() }),
    limiter: new DistributedLimiter({
      name: 'api',
      ...common,
      limit: 30,
      windowMs: 3_600_000,
      leaseMs: 2_000,
      whenUnavailable: 'deny',
      ownerOf: (key) => cluster.ring()?.ownerOf(key),
    }),
  };
}

const WITHIN = { withinMs: 60_000 };

const world = new World({ seed: 1 });
for (const id of MEMBERS) world.addNode(id, openMember);
afterAll(() => world.close());
await pass(5_000);
for (const { cluster } of members()) cluster.ring();
// Owners grant nothing until every member can have seen the ring.
await pass(10_000);

function members(): Member[] {
  return MEMBERS.map((id) => world.node<Member>(id).handle);
}

async function pass(ms: number): Promise<void> {
  let isOver = false;
  world.after(ms, () => {
    isOver = true;
  });
  await world.runUntil(() => isOver, { withinMs: 2 * ms });
}

/** Lets time pass until `work` has settled. */
async function done<T>(given: T | Promise<T>): Promise<T> {
  const work = Promise.resolve(given);
  let isSettled = false;
  const settle = (): void => {
    isSettled = true;
  };
  work.then(settle, settle);
  await world.runUntil(() => isSettled, WITHIN);
  return work;
}

it('every member that is not partitioned names the same owner for a key', async () => {
  const [a, ...others] = members() as [Member, ...Member[]];
  for (const key of ['user 7', 'user 8', 'user 9']) {
    const owner = a.cluster.ring()!.ownerOf(key);
    expect(owner.epoch).toBe(a.cluster.members().epoch);
    for (const { cluster } of others) expect(cluster.ring()?.ownerOf(key)).toEqual(owner);
  }
  world.partition([['a'], ['b', 'c']]);
  await pass(2_000);
  expect(members().map(({ cluster }) => cluster.ring() !== undefined)).toEqual([false, true, true]);
  world.heal();
  await pass(10_000);
});

it('a cache loads a value once for all members, and invalidates it on all', async () => {
  let loads = 0;
  const load = async (): Promise<number> => ++loads;
  const fetchAll = () => done(Promise.all(members().map(({ cache }) => cache.fetch('k', load))));
  expect(await fetchAll()).toEqual([1, 1, 1]);
  await done(members()[1]!.cache.delete('k'));
  expect(await fetchAll()).toEqual([2, 2, 2]);
});

it('a limit holds for all members together', async () => {
  let allowed = 0;
  const ask = async (): Promise<void> => {
    for (const { limiter } of members()) {
      // The owner grants no leases until every member can have seen the ring.
      const decision = await done(limiter.decide('user 7')).catch(() => undefined);
      if (decision?.allowed) allowed += 1;
    }
  };
  for (let round = 0; round < 40; round += 1) await ask().then(() => pass(200));
  expect(allowed).toBe(30);
});

it('a cache keeps serving all keys when a member is down', async () => {
  const [a, b] = members() as [Member, Member];
  const keys = Array.from({ length: 20 }, (_, index) => `user ${index}`);
  const owned = keys.filter((key) => a.cluster.ring()!.ownerOf(key).node === 'c');
  expect(owned.length).toBeGreaterThan(0);
  const load = async (): Promise<number> => 1;
  await done(Promise.all(owned.map((key) => b.cache.fetch(key, load))));
  world.crash('c');
  await pass(5_000);
  for (const key of owned) expect(a.cluster.ring()!.ownerOf(key).node).not.toBe('c');
  await done(Promise.all(owned.map((key) => a.cache.delete(key))));
  expect(await done(b.cache.fetch(owned[0]!, async () => 2))).toBe(2);
  world.restart('c');
  await pass(10_000);
  expect(owned.map((key) => a.cluster.ring()!.ownerOf(key).node)).toContain('c');
});
