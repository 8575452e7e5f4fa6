/** A cache and a limiter whose view is `cluster.ring`, while the members change. */
import { ClusterCache } from '@ds/cache/cluster';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { type NodeEnvironment, World } from '@ds/sim';
import { expect, it, onTestFinished } from 'vitest';
import { accessControls } from '../../src/member/access/access-control.ts';
import { endWorld, MEMBERS, openSimulated } from '../simulated-member.ts';

const keys = Array.from({ length: 12 }, (_, i) => `user ${i}`);

async function open(environment: NodeEnvironment) {
  const { self, clock, random } = environment;
  // Member a leads, so that no election is needed.
  const raft = { electionPriority: self === 'a' ? 1 : 0, heartbeatIntervalMs: 200 };
  const members = MEMBERS.includes(self) ? MEMBERS : [];
  const cluster = await openSimulated(environment, { raft, members });
  const ports = { clock, random, transport: cluster.transport, view: cluster.ring };
  const cache = new ClusterCache<number>({ ...ports, maxEntries: 100 });
  const limiter = new DistributedLimiter({
    name: 'api',
    ...ports,
    limit: 100,
    per: 'second',
    leaseMs: 2_000,
  });
  return { cluster, cache, limiter };
}

async function startCluster() {
  const world = new World({ seed: 1 });
  onTestFinished(() => endWorld(world));
  for (const id of MEMBERS) world.addNode(id, open);
  await world.runFor(4_000);
  const on = (id: string) => world.node<Awaited<ReturnType<typeof open>>>(id).handle;
  /** Uses all keys on two members, and returns those that were delayed or loaded. */
  const interruptedKeys = async (rounds: number): Promise<string[]> => {
    const interrupted = new Set<string>();
    for (let round = 0; round < rounds; round += 1) {
      const { cache, limiter } = on(MEMBERS[round % 2]!);
      const startMs = world.now;
      for (const key of keys) {
        const load = (): number => interrupted.add(key).size;
        void Promise.all([limiter.decide(key), cache.fetch(key, load)]).then(() => {
          if (world.now - startMs > 100) interrupted.add(key);
        });
      }
      await world.runFor(250);
    }
    return [...interrupted];
  };
  await interruptedKeys(14);
  return { world, on, interruptedKeys };
}

it.each(['is added', 'is removed', 'is found dead'])(
  'the keys that stay are neither delayed nor reloaded when a member %s',
  async (change) => {
    const { world, on, interruptedKeys } = await startCluster();
    const { cluster } = on('a');
    const before = cluster.ring()!;
    // Any write leaves a gap between the epochs, which are log indexes.
    void cluster.put('key', 1);
    await world.runFor(100);
    if (change === 'is added') {
      world.addNode('d', open);
      void cluster.add('d');
    } else if (change === 'is removed') void cluster.remove('c');
    else world.crash('c');

    const interrupted = await interruptedKeys(32);

    const after = cluster.ring()!;
    expect(after.nodes.map(({ id }) => id).join('')).toBe(change === 'is added' ? 'abcd' : 'ab');
    expect(after.epoch).toBeGreaterThan(before.epoch + 1);
    const moved = keys.filter((key) => before.ownerOf(key).node !== after.ownerOf(key).node);
    expect(moved.length).toBeLessThan(keys.length);
    expect(interrupted.sort()).toEqual(moved.sort());
  },
);

it('a member that restarts from a compacted log gets the epoch of the others', async () => {
  const { world, on, interruptedKeys } = await startCluster();
  const { node } = accessControls.get(on('b').cluster)!.parts;
  for (let i = 0; i < 20; i += 1) void on('b').cluster.put(`key ${i}`, i);
  await world.runFor(500);
  void (node as typeof node & { takeSnapshot(): Promise<number> }).takeSnapshot();
  await world.runFor(500);
  expect(node.status().snapshotIndex).toBeGreaterThan(node.status().configurationIndex);
  world.crash('b');
  world.restart('b');
  await world.runFor(2_000);
  await interruptedKeys(14);
  expect(new Set(MEMBERS.map((id) => on(id).cluster.ring()!.epoch)).size).toBe(1);
  expect(await interruptedKeys(4)).toEqual([]);
});
