import { ClusterCache } from '@ds/cache/cluster';
import { HashRing } from '@ds/hashring';
import { openRing, type Ring, type RingView } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { type NodeEnvironment, World } from '@ds/sim';
import { describe, expect, it, onTestFinished } from 'vitest';

const members = ['a', 'b', 'c'];
const keys = Array.from({ length: 12 }, (_, i) => `user ${i}`);

function createWorld() {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const problems: string[] = [];
  const onProblem = (problem: string): void => void problems.push(problem);
  const openUsers = ({ transport, clock, random }: NodeEnvironment, view: HashRing | RingView) => {
    const ports = { transport, clock, random, onProblem, view };
    const cache = new ClusterCache<number>({ ...ports, maxEntries: 100 });
    const limiter = new DistributedLimiter({
      name: 'requests',
      ...ports,
      limit: 1_000,
      per: 'second',
      whenUnavailable: 'local',
    });
    return { cache, limiter };
  };
  return { world, problems, onProblem, openUsers };
}

describe('openRing', () => {
  it.each([
    ['joins', 'd'],
    ['leaves', 'c'],
    ['is found dead', 'c'],
  ])('the keys that stay are neither delayed nor reloaded when a node %s', async (change, id) => {
    const { world, problems, onProblem, openUsers } = createWorld();
    const open = async (host: NodeEnvironment) => {
      const { self, transport, fileSystem, clock, random } = host;
      const ports = { transport, fileSystem, clock, random, onProblem };
      // Node a leads, so that no election is needed.
      const electionPriority = self === 'a' ? 1 : 0;
      const ring = await openRing({
        ...ports,
        members,
        bootstrap: true,
        directory: 'ring',
        electionPriority,
      });
      return { ring, ...openUsers(host, ring.view) };
    };
    const on = (id: string) => world.node<Awaited<ReturnType<typeof open>>>(id).handle;
    for (const member of members) world.addNode(member, open);
    await world.runFor(4_000);
    const longestMs = new Map<string, number>();
    const loads = new Map<string, number>();
    const load = (key: string): number => loads.set(key, (loads.get(key) ?? 0) + 1).size;
    const runLoad = async (rounds: number): Promise<void> => {
      for (let round = 0; round < rounds; round += 1) {
        const { cache, limiter } = on(members[round % 2]!);
        const startMs = world.now;
        for (const key of keys) {
          void Promise.all([limiter.decide(key), cache.fetch(key, load)]).then(() => {
            longestMs.set(key, Math.max(longestMs.get(key) ?? 0, world.now - startMs));
          });
        }
        await world.runFor(150);
      }
    };
    await runLoad(25);
    const before = on('a').ring.view()!;
    longestMs.clear();
    loads.clear();

    let hasLeft = false;
    if (change === 'joins') world.addNode(id, open);
    else if (change === 'is found dead') world.crash(id);
    else
      void on(id)
        .ring.remove(id)
        .then(() => (hasLeft = true));
    await runLoad(50);

    const after = await on('b').ring.ready();
    expect(after.nodes.map((node) => node.id).join('')).toBe(change === 'joins' ? 'abcd' : 'ab');
    expect(hasLeft).toBe(change === 'leaves');
    expect(on('a').ring.status().raft.members.includes(id)).toBe(change !== 'leaves');
    const staying = keys.filter((key) => before.ownerOf(key).node === after.ownerOf(key).node);
    expect(staying.length).toBeGreaterThan(0);
    expect(staying.length).toBeLessThan(keys.length);
    expect(staying.filter((key) => loads.has(key) || longestMs.get(key)! > 100)).toEqual([]);
    expect(problems).toEqual([]);
  });

  it('an owner that misses a ring pauses only the keys that this ring gave to others', async () => {
    const { world } = createWorld();
    let isViewUnknown = false;
    const open = async ({ self, transport, fileSystem, clock, random }: NodeEnvironment) => {
      const ports = { transport, clock, random };
      const disk = { fileSystem, directory: 'ring', electionPriority: self === 'a' ? 1 : 0 };
      const ring = await openRing({ ...ports, ...disk, members, bootstrap: true });
      const view = Object.assign(() => (isViewUnknown ? undefined : ring.view()), ring.view);
      return {
        ring,
        limiter: new DistributedLimiter({
          name: 'requests',
          ...ports,
          view,
          limit: 9,
          per: 'second',
        }),
      };
    };
    const [a] = members.map((id) => world.addNode(id, open));
    await world.runFor(4_000);
    const { ring, limiter } = a!.handle;
    const delayedKeys = async (): Promise<string[]> => {
      const waiting = new Set(keys);
      for (const key of keys)
        void Promise.resolve(limiter.decide(key)).then(() => waiting.delete(key));
      await world.runFor(100);
      const delayed = [...waiting];
      await world.runFor(3_000);
      return delayed;
    };
    await delayedKeys();
    isViewUnknown = true;
    world.addNode('d', open);
    await world.runFor(3_000);
    const missed = ring.view()!;
    void ring.remove('d');
    await world.runFor(3_000);
    expect(ring.view()!.epoch).toBe(missed.epoch + 1);
    const moved = keys.filter((key) => missed.ownerOf(key).node === 'd');
    expect(moved).not.toEqual([]);
    isViewUnknown = false;
    expect(await delayedKeys()).toEqual(moved);
  });

  it('shrinks to one node, also by removing its leader, but not further', async () => {
    const { world } = createWorld();
    const open = ({ transport, fileSystem, clock, random }: NodeEnvironment) =>
      openRing({
        transport,
        fileSystem,
        clock,
        random,
        members,
        bootstrap: true,
        directory: 'ring',
      });
    const rings = new Map(members.map((id) => [id, world.addNode(id, open)]));
    await world.runFor(3_000);
    while (rings.size > 1) {
      const [id, node] = [...rings].find(
        ([, { handle }]) => handle.status().raft.role === 'leader',
      )!;
      let hasLeft = false;
      void node.handle.remove(id).then(() => (hasLeft = true));
      await world.runUntil(() => hasLeft, { withinMs: 10_000 });
      world.crash(id);
      rings.delete(id);
    }
    await world.runFor(2_000);
    const [id, { handle }] = [...rings][0]!;
    expect(handle.view()?.nodes).toMatchObject([{ id }]);
    const refused = expect(handle.remove(id)).rejects.toThrow('is the last node');
    await world.runFor(1_000);
    await refused;
  });

  it.each([
    ['the only founder is retired', 'a', true],
    ['the only founder loses its disk', 'a', false],
    ['all founders are retired', 'abc', true],
  ])('no second ring serves if %s, and then starts empty', async (_, names, isRetired) => {
    const { world, problems, onProblem, openUsers } = createWorld();
    const founders = [...names];
    let given = { members: founders, directory: 'first' };
    const open = async (host: NodeEnvironment) => {
      const { transport, fileSystem, clock, random } = host;
      const ring = await openRing({
        bootstrap: true,
        transport,
        fileSystem,
        clock,
        random,
        onProblem,
        ...given,
      });
      return { ring, ...openUsers(host, ring.view) };
    };
    const on = (id: string) => world.node<Awaited<ReturnType<typeof open>>>(id).handle;
    const restartFounders = async (next: typeof given): Promise<void> => {
      given = next;
      for (const id of founders) world.crash(id);
      for (const id of founders) world.restart(id);
      await world.runFor(100);
    };
    const removeFounders = async (): Promise<void> => {
      for (const id of founders) void on('x').ring.remove(id);
      await world.runFor(4_000);
    };
    for (const id of [...founders, 'x', 'y']) world.addNode(id, open);
    await world.runFor(5_000);
    if (isRetired) await removeFounders();

    // Founders that reached the ring's nodes first would join them, and found nothing.
    world.partition([founders, ['x', 'y']]);
    await restartFounders({ members: founders, directory: 'second' });
    world.heal();
    for (let round = 0; round < 50; round += 1) {
      for (const id of founders) void on(id).cache.fetch('key', () => round);
      await world.runFor(100);
      for (const id of founders) expect(on(id).cache.get('key')).toBeUndefined();
    }
    for (const id of founders) expect(on(id).ring.view()).toBeUndefined();
    expect(problems).toContainEqual(expect.stringContaining('another ring of the same name'));
    expect(on('x').ring.view()?.nodes).toMatchObject([{ id: 'x' }, { id: 'y' }]);

    // The remedy that the report gives.
    await removeFounders();
    await restartFounders({ members: [], directory: 'third' });
    await world.runFor(5_000);
    expect(on('a').ring.view()?.nodes).toHaveLength(founders.length + 2);
  });

  it.each([
    ['a', 'and is restarted'],
    ['c', 'and is restarted'],
    ['c', 'while it is down'],
    ['a', 'and keeps running'],
    ['c', 'and keeps running'],
  ])('ready() names the cause if %s is removed %s', async (id, how) => {
    const { world, onProblem } = createWorld();
    let given = { members, directory: 'first' };
    const open = ({ self, transport, fileSystem, clock, random }: NodeEnvironment) => {
      const electionPriority = self === 'a' ? 1 : 0;
      const ports = { transport, fileSystem, clock, random, onProblem };
      return openRing({ bootstrap: true, ...ports, ...given, electionPriority });
    };
    const on = (id: string) => world.node<Ring>(id).handle;
    const readiness = async (): Promise<unknown> => {
      await world.runFor(100);
      let outcome: unknown = 'pending';
      void Promise.allSettled([on(id).ready()]).then(([settled]) => (outcome = settled));
      await world.runFor(6_000);
      return outcome;
    };
    for (const member of members) world.addNode(member, open);
    await world.runFor(4_000);
    if (how === 'while it is down') world.crash(id);
    void on('b').remove(id);
    await world.runFor(3_000);
    if (how === 'and is restarted') world.crash(id);
    if (how !== 'and keeps running') world.restart(id);
    const message = expect.stringContaining(`'${id}' was removed from the ring`);
    expect(await readiness()).toMatchObject({ reason: { code: 'RAFT_WRONG_IDENTITY', message } });

    // The remedy that the error gives.
    given = { members: [], directory: 'second' };
    world.crash(id);
    world.restart(id);
    expect(await readiness()).toMatchObject({ status: 'fulfilled' });
  });

  it('ready() keeps waiting on a node that has no majority, or has not been admitted', async () => {
    const { world, onProblem } = createWorld();
    const open = ({ transport, fileSystem, clock, random }: NodeEnvironment) =>
      openRing({
        transport,
        fileSystem,
        clock,
        random,
        onProblem,
        members,
        bootstrap: true,
        directory: 'ring',
      });
    for (const member of members) world.addNode(member, open);
    await world.runFor(4_000);
    for (const member of members) world.crash(member);
    world.restart('a');
    world.addNode('d', open);
    await world.runFor(100);
    let outcomes: unknown;
    const waits = ['a', 'd'].map((id) => world.node<Ring>(id).handle.ready());
    void Promise.allSettled(waits).then((settled) => (outcomes = settled));
    await world.runFor(12_000);
    world.restart('b');
    await world.runFor(6_000);
    expect(outcomes).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }]);
  });

  it('leases that are too short for its view are rejected', async () => {
    const { world } = createWorld();
    world.addNode('a', async ({ transport, fileSystem, clock, random }) => {
      const ports = { transport, clock, random };
      const { view } = await openRing({
        ...ports,
        fileSystem,
        members,
        bootstrap: true,
        directory: 'ring',
      });
      const limit = { limit: 1, per: 'second', leaseMs: 500 } as const;
      expect(() => new DistributedLimiter({ name: 'requests', ...ports, view, ...limit })).toThrow(
        'pass 2000',
      );
      const bounds = { maxEntries: 1, viewLagMs: 0 };
      expect(() => new ClusterCache({ ...ports, view, ...bounds })).toThrow('pass 1000');
    });
    await world.runFor(1_000);
    expect(world.node('a').state).toBe('running');
  });
});

describe.each([
  ['limiter', 'may exceed its limit'],
  ['cache', 'may be served after its deletion'],
])('nodes whose %s has different fixed rings say so once', (user, consequence) => {
  it.each([
    [2, 'still has the view of epoch'],
    [1, 'different views with the same epoch 1'],
  ])('if the second ring has the epoch %i', async (epoch, cause) => {
    const { world, problems, openUsers } = createWorld();
    const a = world.addNode('a', (host) =>
      openUsers(host, new HashRing({ epoch: 1, nodes: ['a', 'b'] })),
    );
    world.addNode('b', (host) => openUsers(host, new HashRing({ epoch, nodes: ['a', 'b', 'c'] })));
    for (let round = 0; round < 4; round += 1) {
      await world.runFor(5_000);
      for (const key of keys) {
        if (user === 'limiter') void a.handle.limiter.decide(`${key} ${round}`);
        else void a.handle.cache.fetch(`${key} ${round}`, () => 1);
      }
    }
    expect(problems).toEqual([expect.stringContaining(cause)]);
    expect(problems[0]).toContain(consequence);
  });
});
