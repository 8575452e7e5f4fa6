/** Who may take part in a group, and who only bears the name of one who may. */
import type { Clock } from '@ds/clock';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { forceNewCluster, type RaftNode } from '../../src/index.ts';
import { initialConfiguration } from '../../src/members/configuration.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Machines } from './machines.ts';

const ALL = ['a', 'b', 'c'];

it('nodes without data found a group only when all of them have said so', async () => {
  const machines = new Machines();
  const two = [await machines.open('a', ALL), await machines.open('b', ALL)];
  await expect(machines.leader(...two)).rejects.toThrow('it never happens');
  const third = await machines.open('c', ALL);
  const leader = await machines.leader(...two, third);
  expect(leader.status().members).toEqual(ALL);
  const groups = [...two, third].map((node) => node.status().configuration.group);
  await machines.until(() => third.status().configuration.group > 0);
  expect(new Set(groups).size).toBe(1);
});

it('nodes of clusters with different names found no group, and say why', async () => {
  const machines = new Machines();
  const nodes = [
    await machines.open('a', ALL),
    await machines.open('b', ALL),
    await machines.open('c', ALL, { clusterId: 'staging' }),
  ];
  await expect(machines.leader(...nodes)).rejects.toThrow('it never happens');
  expect(machines.problems.join()).toContain("'c' belongs to cluster 'staging'");
  await machines.shut(nodes[2]!);
  await machines.leader(...nodes.slice(0, 2), await machines.open('c', ALL));
});

it('one node with data grows to three by naming the others, and keeps what it has', async () => {
  const machines = new Machines();
  const log = new MemoryRaftLog();
  const alone = await machines.open('a', ['a'], { log, address: 'one' });
  await machines.done((await machines.leader(alone)).propose(Uint8Array.of(7)));
  await machines.shut(alone);
  const nodes = [
    await machines.open('b', ALL, { address: 'two' }),
    await machines.open('c', ALL, { address: 'three' }),
  ];
  await expect(machines.leader(...nodes)).rejects.toThrow('it never happens');
  const grown = await machines.open('a', ALL, { log, address: 'one' });
  await machines.until(() => grown.status().configuration.voters.length === 3);
  expect(grown.status().role).toBe('leader');
  expect(grown.status().commitIndex).toBeGreaterThan(2);
  expect(machines.told).toContain('c: b is at two');
});

it('a member of another group is refused, and told why, whatever names they share', async () => {
  const machines = new Machines();
  const staging = new Machines();
  const log = new MemoryRaftLog();
  const stray = await staging.open('c', ['c'], { log });
  await staging.done((await staging.leader(stray)).propose(Uint8Array.of(1)));
  await staging.shut(stray);
  const nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL)));
  await machines.done((await machines.leader(...nodes)).propose(Uint8Array.of(2)));
  await machines.shut(nodes[2]!);
  const leader = await machines.leader(...nodes.slice(0, 2));
  const before = leader.status();
  const intruder = await machines.open('c', ALL, { log });
  await machines.until(() => intruder.status().problem !== undefined);
  await machines.done(leader.propose(Uint8Array.of(3)));
  expect(leader.status().term).toBe(before.term);
  expect(leader.status().peers.c?.matchIndex).toBe(before.peers.c?.matchIndex);
  expect(intruder.status()).toMatchObject({ problem: expect.stringContaining('another group') });
  expect(intruder.status().messagesRefused).toBeGreaterThan(0);
  expect(intruder.status().commitIndex).toBeLessThan(5);
});

it('a member whose disk was emptied does not count until it is removed and added', async () => {
  const machines = new Machines();
  const nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL)));
  const leader = await machines.leader(...nodes);
  await machines.done(leader.propose(Uint8Array.of(1)));
  const [wiped, other] = nodes.filter((node) => node !== leader);
  await machines.shut(wiped!);
  const again = await machines.open(wiped!.self, ALL);
  await machines.until(() => machines.problems.some((text) => text.includes('was emptied')));
  // To add it over again would look like success and help nobody.
  await expect(
    machines.done(leader.changeMembers([{ type: 'voter', id: wiped!.self }])),
  ).rejects.toMatchObject({ code: 'RAFT_UNSAFE_CHANGE', refusal: 'other-disk' });
  // Alone with the emptied one, the leader must not find a majority.
  await machines.shut(other!);
  const abort = new AbortController();
  const lost = leader.propose(Uint8Array.of(2), { signal: abort.signal });
  await expect(machines.done(lost)).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
  expect(again.status().commitIndex).toBe(0);
});

it('all machines are replaced one by one, each found at its own address', async () => {
  const machines = new Machines();
  let nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL, { address: `old ${id}` })));
  await machines.done((await machines.leader(...nodes)).propose(Uint8Array.of(1)));
  for (const [i, id] of ['d', 'e', 'f'].entries()) {
    const joined = await machines.open(id, [], { address: `new ${id}` });
    const leader = await machines.leader(...nodes);
    await machines.until(() => leader.status().joinRequests!.includes(id));
    const changes = [
      { type: 'voter', id },
      { type: 'remove', id: ALL[i]! },
    ] as const;
    await machines.done(leader.changeMembers(changes));
    const gone = nodes.find((node) => node.self === ALL[i]!)!;
    nodes = [...nodes.filter((node) => node !== gone), joined];
    await machines.shut(gone);
  }
  const leader = await machines.leader(...nodes);
  await machines.done(leader.propose(Uint8Array.of(2)));
  expect(leader.status().members).toEqual(['d', 'e', 'f']);
  expect(machines.told).toContain('f: d is at new d');
  expect(machines.told).toContain('d: f is at new f');
});

it('a node that is removed while it is being added does not come back', async () => {
  const machines = new Machines();
  const nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL)));
  const leader = await machines.leader(...nodes);
  // Nobody is called d yet, so it never has the data that a vote needs.
  const adding = leader.changeMembers([{ type: 'voter', id: 'd' }]);
  const refused = expect(adding).rejects.toMatchObject({
    code: 'RAFT_UNSAFE_CHANGE',
    refusal: 'no-such-member',
  });
  await machines.until(() => leader.status().members.includes('d'));
  await machines.done(leader.changeMembers([{ type: 'remove', id: 'd' }]));
  await machines.done(refused);
  await machines.done(leader.propose(Uint8Array.of(1)));
  expect(leader.status().members).toEqual(ALL);
});

it('of two members one is lost for good: the other goes on alone, and the lost one stays out', async () => {
  const machines = new Machines();
  const logs = [new MemoryRaftLog(), new MemoryRaftLog()];
  const open = (i: number) => machines.open('ab'[i]!, ['a', 'b'], { log: logs[i]! });
  const both = [await open(0), await open(1)];
  await machines.done((await machines.leader(...both)).propose(Uint8Array.of(1)));
  for (const node of both) await machines.shut(node);
  const alone = await open(0);
  await expect(machines.leader(alone)).rejects.toThrow('it never happens');
  await machines.shut(alone);
  await forceNewCluster({ log: logs[0]!, self: 'a' });
  const leader = await machines.leader(await open(0));
  await machines.done(leader.propose(Uint8Array.of(2)));
  expect(leader.status().members).toEqual(['a']);
  const back = await open(1);
  await machines.until(() => back.status().problem !== undefined);
  expect(back.status().problem).toContain("'a' went on without it");
  await machines.done(leader.propose(Uint8Array.of(3)));
});

it.each([
  ['while the group was being founded', 0],
  ['later', 5],
])(
  'most members lose their disks %s: the one that is left says what to do',
  async (_, commands) => {
    const machines = new Machines();
    const logs = ALL.map(() => new MemoryRaftLog());
    const nodes = await Promise.all(ALL.map((id, i) => machines.open(id, ALL, { log: logs[i]! })));
    const first = await machines.leader(...nodes);
    for (let i = 0; i < commands; i += 1) await machines.done(first.propose(Uint8Array.of(i)));
    const { self } = first;
    const others = ALL.filter((id) => id !== self);
    for (const node of nodes) await machines.shut(node);
    const emptied = await Promise.all(others.map((id) => machines.open(id, ALL)));
    const log = logs[ALL.indexOf(self)]!;
    const left = await machines.open(self, ALL, { log });
    await machines.until(() => left.status().problem?.includes('have it continue alone') === true);
    expect(left.status().problem).toContain(`${others.join(', ')} came back with other disks`);
    await machines.shut(left);
    await forceNewCluster({ log, self });
    const again = await machines.open(self, ALL, { log });
    await machines.until(() => again.status().configuration.voters.length === 3);
    await machines.done(again.propose(Uint8Array.of(9)));
    await machines.until(() => emptied.every((node) => node.status().appliedIndex > commands));
  },
);

it('goes on when the function that is told of problems throws, at once or later', async () => {
  for (const onProblem of [
    () => {
      throw new Error('a bug in my logger');
    },
    () => Promise.reject(new Error('my log server is away')),
  ]) {
    const console = vi.spyOn(globalThis.console, 'warn').mockImplementation(() => {});
    const machines = new Machines(onProblem);
    machines.refusesAddresses = true;
    const nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL, { address: 'no' })));
    await machines.done((await machines.leader(...nodes)).propose(Uint8Array.of(1)));
    expect(nodes.map((node) => node.status().state)).toEqual(['open', 'open', 'open']);
    expect(nodes[0]!.status().problem).toContain('refuses the address');
    expect(console.mock.lastCall).toEqual([expect.stringContaining('onProblem threw: ')]);
    console.mockRestore();
  }
});

it('says what it waits for: the others, a majority, a person', async () => {
  const machines = new Machines();
  const told = (node: RaftNode, words: string) =>
    machines.until(() => node.status().problem?.includes(words) === true);
  const nodes = [await machines.open('a', ALL), await machines.open('b', ALL)];
  await told(nodes[0]!, 'a new group begins when all of a, b, c are up');
  const joining = await machines.open('d', []);
  await told(joining, "waits until a leader adds 'd'");
  nodes.push(await machines.open('c', ALL));
  const leader = await machines.leader(...nodes);
  await machines.until(() => leader.status().problem === undefined);
  for (const node of nodes) if (node !== leader) await machines.shut(node);
  await told(leader, 'a majority of a, b, c has to be up and connected');
});

it('says whom it has added and never heard of, until that one comes or is removed', async () => {
  const machines = new Machines();
  const nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL)));
  const leader = await machines.leader(...nodes);
  const adding = leader.changeMembers([{ type: 'voter', id: 'd' }]);
  const told = () => nodes.filter((node) => node.status().problem?.includes('has added: d;'));
  await machines.until(() => told().length === 3);
  await machines.open('d', []);
  await machines.done(adding);
  await machines.until(() => told().length === 0);
});

it('one that was removed while it was away is told so by the others', async () => {
  const machines = new Machines();
  const kept = { log: new MemoryRaftLog(), store: new MemoryStore() };
  const nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL, id === 'a' ? kept : {})));
  await machines.done((await machines.leader(...nodes)).propose(Uint8Array.of(1)));
  await machines.shut(nodes[0]!);
  const leader = await machines.leader(...nodes.slice(1));
  await machines.until(() => !leader.status().peers.a!.active);
  await machines.done(leader.changeMembers([{ type: 'remove', id: 'a' }]));
  const back = await machines.open('a', ALL, kept);
  await machines.until(() => back.status().problem !== undefined);
  expect(back.status().problem).toMatch(/'a' was removed .* known to [bc].*: it can be stopped/);
  expect(leader.status()).toMatchObject({ role: 'leader', members: ['b', 'c'] });
});

it('who was suspended blames nobody for the time in which it stood still', async () => {
  const machines = new Machines();
  let suspendedMs = 0;
  const clock: Clock = {
    now: () => machines.clock.now(),
    monotonic: () => machines.clock.monotonic() + suspendedMs,
    setTimer: (delayMs, fire) => machines.clock.setTimer(delayMs, fire),
  };
  const nodes = await Promise.all(
    ALL.map((id) => machines.open(id, ALL, id === 'a' ? { clock } : {})),
  );
  await machines.leader(...nodes);
  for (const id of ['b', 'c']) machines.network.cut('a', id);
  suspendedMs = 60_000;
  await machines.until(() => nodes[0]!.status().leader === undefined);
  await machines.until(() => false, 5_000).catch(() => {});
  expect(machines.problems).toEqual([]);
  await machines.until(() => machines.problems.length > 0);
  expect(machines.problems[0]).toContain('no leader for 10 seconds');
});

it('all members move at once: the addresses given count before those remembered', async () => {
  const machines = new Machines();
  const logs = ALL.map(() => new MemoryRaftLog());
  const open = (when: string) =>
    Promise.all(
      ALL.map((id, i) => {
        const links = Object.fromEntries(ALL.map((id) => [id, { url: `${when} ${id}` }]));
        return machines.open(id, ALL, { address: `${when} ${id}`, log: logs[i]!, links });
      }),
    );
  const nodes = await open('old');
  await machines.done((await machines.leader(...nodes)).propose(Uint8Array.of(1)));
  const isKnown = (node: RaftNode) => node.status().configuration.places.a?.address === 'old a';
  await machines.until(() => nodes.every(isKnown));
  for (const node of nodes) await machines.shut(node);
  machines.told.length = 0;
  const moved = await open('new');
  const { places } = (await machines.leader(...moved)).status().configuration;
  expect(places.a).toMatchObject({ address: 'old a' });
  expect(machines.told).toEqual([]);
  await machines.until(() => machines.told.includes('a: b is at new b'));
  expect(machines.told.filter((text) => text.includes('old'))).toEqual([]);
});

it('where the address given leads nowhere, the one remembered is tried, and again the other', async () => {
  const machines = new Machines();
  const log = new MemoryRaftLog();
  const maxMessageBytes = 0;
  const places = {
    a: { disk: 1, address: 'a', maxMessageBytes },
    b: { disk: 2, address: 'remembered', maxMessageBytes },
  };
  const configuration = initialConfiguration(['a', 'b'], 3, places);
  const hardState = { term: 1, votedFor: undefined, disk: 1 };
  log.write({ hardState, reset: { index: 0, term: 0, configuration }, entries: [] });
  await machines.open('a', ['a', 'b'], { log, address: 'a', links: { b: { url: 'given' } } });
  await machines.until(() => machines.told.length > 1);
  expect(machines.told).toEqual(['a: b is at remembered', 'a: b is at given']);
});
