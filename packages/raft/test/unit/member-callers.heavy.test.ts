import { ManualClock } from '@ds/clock/memory';
import { World } from '@ds/sim';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { UndeliveredResponses } from '../../src/clients/undelivered-responses.ts';
import { openRaftMember, RaftClient, type RaftMember, serveClients } from '../../src/index.ts';
import { openMemoryCluster } from '../../src/memory.ts';
import { openRing, type Ring } from '../../src/ring.ts';

const members = ['a', 'b', 'c'];

function newWorld() {
  const world = new World({ seed: 1, maxEventsPerInstant: 5_000 });
  onTestFinished(() => world.close());
  return world;
}

/** Each command returns its number and `length` more characters, and is refused if that is negative. */
function addMember(world: World, id: string, options = {}) {
  return world.addNode(id, ({ transport, fileSystem, clock, random }) =>
    openRaftMember({
      ...{
        members,
        bootstrap: true,
        transport,
        fileSystem,
        clock,
        random,
        directory: 'data',
        onProblem() {},
      },
      ...options,
      initial: { count: 0 },
      execute(state, length: number) {
        return [++state.count, 'x'.repeat(length)] as const;
      },
    }),
  );
}

const memberOn = (world: World, id: string) =>
  world.node<RaftMember<number, [number, string], void>>(id).handle;

function rolesIn(world: World) {
  const leader = memberOn(world, 'a').status().leader!;
  return { leader, follower: members.find((id) => id !== leader)! };
}

it('a burst whose results exceed the cache of its session gets every outcome', async () => {
  const world = newWorld();
  for (const id of members) addMember(world, id);
  await world.runFor(2_000);
  const { propose } = memberOn(world, rolesIn(world).follower);
  const lengths = Array.from({ length: 150 }, (_, i) => [500_000, 1, -1][i % 3]!);
  const calls = lengths.map((length) =>
    propose(length).then(
      ([n]) => n,
      ({ code }) => code,
    ),
  );
  let outcomes: unknown;
  void Promise.all(calls).then((all) => (outcomes = all));
  await world.runUntil(() => outcomes !== undefined, { withinMs: 30_000 });
  let count = 0;
  expect(outcomes).toEqual(lengths.map((length) => (length < 0 ? 'RAFT_REFUSED' : ++count)));
});

it('kept responses are dropped when acknowledged, idle or beyond the limit', () => {
  const clock = new ManualClock();
  const kept = new UndeliveredResponses(clock);
  const response = { kind: 'result', result: new Uint8Array(2 ** 20) } as const;
  const tag = (sequence: number, acknowledged = 0) => ({ session: 1, sequence, acknowledged });
  for (let sequence = 1; sequence <= 300; sequence += 1) kept.keep(tag(sequence), response);
  const has = (sequence: number, acknowledged = 0) =>
    kept.find(tag(sequence, acknowledged)) !== undefined;
  expect([has(40), has(50), has(100, 99), has(99)]).toEqual([false, true, true, false]);
  clock.advance(60_000);
  expect(has(300)).toBe(false);
});

it('simulated time goes on while a read is retried at a fractional time', async () => {
  for (const startMs of [0.1, 0.2, 0.3, 0.4, 0.6, 0.7, 0.8, 0.9]) {
    const world = newWorld();
    await world.runFor(startMs);
    for (const id of members) addMember(world, id);
    await world.runFor(1_900);
    const { leader, follower } = rolesIn(world);
    world.link(follower, leader).clog(1_000);
    const read = memberOn(world, follower).query();
    await world.runFor(1_500);
    expect(await read).toEqual({ count: 0 });
  }
});

it('an asynchronous mayJoin decides whether an empty member is added', async () => {
  const world = newWorld();
  const problems: string[] = [];
  let verdict = async () => false;
  const options = {
    mayJoin: () => verdict() as never,
    onProblem: (text: string) => problems.push(text),
  };
  for (const id of members) addMember(world, id, options);
  await world.runFor(2_000);
  const { leader, follower } = rolesIn(world);
  const { node } = memberOn(world, leader);
  void node.changeMembers([{ type: 'remove', id: follower }]);
  await world.runFor(1_000);
  world.crash(follower, { disk: 'lost' });
  world.restart(follower);
  const isMemberLater = async () => {
    await world.runFor(3_000);
    return node.status().members.includes(follower);
  };
  expect(await isMemberLater()).toBe(false);
  verdict = () => Promise.reject(new Error('no list'));
  expect(await isMemberLater()).toBe(false);
  expect(problems).toContain(`'${follower}' is not added, because mayJoin failed: no list`);
  verdict = async () => true;
  expect(await isMemberLater()).toBe(true);
});

it('an asynchronous mayJoin decides who joins a ring', async () => {
  const world = newWorld();
  const mayJoin = (id: string) => Promise.resolve(id === 'friend') as never;
  for (const id of ['a', 'friend', 'stranger']) {
    world.addNode(id, ({ transport, fileSystem, clock, random }) => {
      const ports = { transport, fileSystem, clock, random, onProblem() {} };
      return openRing({ ...ports, members: ['a'], bootstrap: true, mayJoin, directory: 'ring' });
    });
  }
  await world.runFor(6_000);
  expect(world.node<Ring>('a').handle.status().nodes).toEqual(['a', 'friend']);
});

it('a node of a ring that was removed while it was down can remove itself again', async () => {
  const world = newWorld();
  for (const id of members) {
    world.addNode(id, ({ transport, fileSystem, clock, random }) => {
      const ports = { transport, fileSystem, clock, random, onProblem() {} };
      return openRing({ ...ports, members, bootstrap: true, directory: 'ring' });
    });
  }
  const removeOn = async (id: string) => {
    let isRemoved = false;
    void world
      .node<Ring>(id)
      .handle.remove('b')
      .then(() => (isRemoved = true));
    return world.reaches(() => isRemoved, { withinMs: 15_000 });
  };
  await world.runFor(4_000);
  world.crash('b', { disk: 'process' });
  expect(await removeOn('a')).toBe(true);
  world.restart('b');
  await world.runFor(1_000);
  expect(await removeOn('b')).toBe(true);
  expect(world.node<Ring>('a').handle.status().nodes).toEqual(['a', 'c']);
});

it('an asynchronous authorize refuses a command', async () => {
  await using cluster = await openMemoryCluster({ members: ['a'], apply: (_, command) => command });
  const network = new MemoryNetwork();
  using _server = serveClients({
    node: await cluster.leader(),
    transport: network.join('a'),
    query: (query) => query,
    async authorize(command) {
      if (command[0] === 0) throw new Error('forbidden');
    },
  });
  using client = new RaftClient({ servers: ['a'], transport: network.join('client') });
  await expect(client.propose(Uint8Array.of(0))).rejects.toThrow('forbidden');
  expect([...(await client.propose(Uint8Array.of(1)))]).toEqual([1]);
});
