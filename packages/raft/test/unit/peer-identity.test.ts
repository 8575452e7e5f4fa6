/** Bootstrap, joining, and rejection of nodes that only share a member's name. */
import type { Clock } from '@ds/clock';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { initialConfiguration } from '../../src/configuration/configuration.ts';
import { forceNewCluster, type RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Hosts } from './hosts.ts';

const ALL = ['a', 'b', 'c'];

it('empty nodes bootstrap a cluster only once all of them have reported', async () => {
  const hosts = new Hosts();
  const two = [await hosts.open('a', ALL), await hosts.open('b', ALL)];
  await expect(hosts.leader(...two)).rejects.toThrow('timed out waiting for the condition');
  const third = await hosts.open('c', ALL);
  const leader = await hosts.leader(...two, third);
  expect(leader.status().members).toEqual(ALL);
  const groups = [...two, third].map((node) => node.status().configuration.group);
  await hosts.until(() => third.status().configuration.group > 0);
  expect(new Set(groups).size).toBe(1);
});

it('nodes with different cluster names do not bootstrap, and report why', async () => {
  const hosts = new Hosts();
  const nodes = [
    await hosts.open('a', ALL),
    await hosts.open('b', ALL),
    await hosts.open('c', ALL, { clusterId: 'staging' }),
  ];
  await expect(hosts.leader(...nodes)).rejects.toThrow('timed out waiting for the condition');
  expect(hosts.problems.join()).toContain("'c' belongs to cluster 'staging'");
  await hosts.shut(nodes[2]!);
  await hosts.leader(...nodes.slice(0, 2), await hosts.open('c', ALL));
});

it('a node with data grows to three members by naming the others, and keeps its data', async () => {
  const hosts = new Hosts();
  const log = new MemoryRaftLog();
  const alone = await hosts.open('a', ['a'], { log, address: 'one' });
  await hosts.done((await hosts.leader(alone)).propose(Uint8Array.of(7)));
  await hosts.shut(alone);
  const nodes = [
    await hosts.open('b', ALL, { address: 'two' }),
    await hosts.open('c', ALL, { address: 'three' }),
  ];
  await expect(hosts.leader(...nodes)).rejects.toThrow('timed out waiting for the condition');
  const grown = await hosts.open('a', ALL, { log, address: 'one' });
  await hosts.until(() => grown.status().configuration.voters.length === 3);
  expect(grown.status().role).toBe('leader');
  expect(grown.status().commitIndex).toBeGreaterThan(2);
  expect(hosts.addressUpdates).toContain('c: b is at two');
});

it('a member of another cluster is rejected with an alert, even if the names match', async () => {
  const hosts = new Hosts();
  const staging = new Hosts();
  const log = new MemoryRaftLog();
  const stray = await staging.open('c', ['c'], { log });
  await staging.done((await staging.leader(stray)).propose(Uint8Array.of(1)));
  await staging.shut(stray);
  const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL)));
  await hosts.done((await hosts.leader(...nodes)).propose(Uint8Array.of(2)));
  await hosts.shut(nodes[2]!);
  const leader = await hosts.leader(...nodes.slice(0, 2));
  const before = leader.status();
  const intruder = await hosts.open('c', ALL, { log });
  await hosts.until(() => intruder.status().messagesRefused > 0);
  await hosts.done(leader.propose(Uint8Array.of(3)));
  expect(leader.status().term).toBe(before.term);
  expect(leader.status().peers.c?.matchIndex).toBe(before.peers.c?.matchIndex);
  expect(intruder.status()).toMatchObject({ problem: expect.stringContaining('another cluster') });
  expect(intruder.status().commitIndex).toBeLessThan(5);
});

it('a follower drops its alert when the member returns on its own disk', async () => {
  const hosts = new Hosts();
  const logs = new Map(ALL.map((id) => [id, new MemoryRaftLog()]));
  const open = (id: string) => hosts.open(id, ALL, { log: logs.get(id)! });
  const nodes = await Promise.all(ALL.map(open));
  const leader = await hosts.leader(...nodes);
  await hosts.done(leader.propose(Uint8Array.of(1)));
  const [misplaced, follower] = nodes.filter((node) => node !== leader) as [RaftNode, RaftNode];
  await hosts.shut(misplaced);
  const intruder = await hosts.open(misplaced.self, ALL, { clusterId: 'staging' });
  await hosts.until(() => follower.status().problem !== undefined);
  await hosts.shut(intruder);
  await open(misplaced.self);
  await hosts.until(() => follower.status().problem === undefined);
  expect(follower.status().role).toBe('follower');
});

it('a member with a wiped disk does not count until it is removed and added', async () => {
  const hosts = new Hosts();
  const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL)));
  const leader = await hosts.leader(...nodes);
  await hosts.done(leader.propose(Uint8Array.of(1)));
  const [wiped, other] = nodes.filter((node) => node !== leader);
  await hosts.shut(wiped!);
  const again = await hosts.open(wiped!.self, ALL);
  await hosts.until(() =>
    hosts.problems.some((text) => text.includes('is new, wiped or an older copy')),
  );
  // Adding it again without removal would appear to succeed but change nothing.
  await expect(
    hosts.done(leader.changeMembers([{ type: 'voter', id: wiped!.self }])),
  ).rejects.toMatchObject({ code: 'RAFT_UNSAFE_CHANGE', refusal: 'other-disk' });
  // The leader and the wiped member must not form a majority.
  await hosts.shut(other!);
  const abort = new AbortController();
  const lost = leader.propose(Uint8Array.of(2), { signal: abort.signal });
  await expect(hosts.done(lost)).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
  expect(again.status().commitIndex).toBe(0);
});

it('all hosts are replaced one by one, each at its own address', async () => {
  const hosts = new Hosts();
  let nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL, { address: `old ${id}` })));
  await hosts.done((await hosts.leader(...nodes)).propose(Uint8Array.of(1)));
  for (const [i, id] of ['d', 'e', 'f'].entries()) {
    const joined = await hosts.open(id, [], { address: `new ${id}` });
    const leader = await hosts.leader(...nodes);
    await hosts.until(() => leader.status().joinRequests!.includes(id));
    const changes = [
      { type: 'voter', id },
      { type: 'remove', id: ALL[i]! },
    ] as const;
    await hosts.done(leader.changeMembers(changes));
    const gone = nodes.find((node) => node.self === ALL[i]!)!;
    nodes = [...nodes.filter((node) => node !== gone), joined];
    await hosts.shut(gone);
  }
  const leader = await hosts.leader(...nodes);
  await hosts.done(leader.propose(Uint8Array.of(2)));
  expect(leader.status().members).toEqual(['d', 'e', 'f']);
  expect(hosts.addressUpdates).toContain('f: d is at new d');
  expect(hosts.addressUpdates).toContain('d: f is at new f');
});

it('a new voter is dialled before it has caught up, at the address of the last call', async () => {
  const hosts = new Hosts();
  const leader = await hosts.leader(await hosts.open('a', ['a']));
  const calls = [];
  for (const address of ['mistyped', 'right']) {
    calls.push(leader.changeMembers([{ type: 'voter', id: 'd', address }]));
    await hosts.until(() => hosts.addressUpdates.includes(`a: d is at ${address}`));
  }

  await hosts.open('d', []);
  await hosts.done(Promise.all(calls));
  expect(leader.status().configuration.voters).toEqual(['a', 'd']);
  expect(hosts.addressUpdates).toEqual(['a: d is at mistyped', 'a: d is at right']);
});

it('a node that is removed while it is being added does not come back', async () => {
  const hosts = new Hosts();
  const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL)));
  const leader = await hosts.leader(...nodes);
  // Node d does not exist yet, so it cannot catch up.
  const adding = leader.changeMembers([{ type: 'voter', id: 'd' }]);
  const refused = expect(adding).rejects.toMatchObject({
    code: 'RAFT_UNSAFE_CHANGE',
    refusal: 'no-such-member',
  });
  await hosts.until(() => leader.status().members.includes('d'));
  await hosts.done(leader.changeMembers([{ type: 'remove', id: 'd' }]));
  await hosts.done(refused);
  await hosts.done(leader.propose(Uint8Array.of(1)));
  expect(leader.status().members).toEqual(ALL);
});

it('after one of two members is lost, forceNewCluster recovers the other and excludes the lost one', async () => {
  const hosts = new Hosts();
  const logs = [new MemoryRaftLog(), new MemoryRaftLog()];
  const open = (i: number) => hosts.open('ab'[i]!, ['a', 'b'], { log: logs[i]! });
  const both = [await open(0), await open(1)];
  await hosts.done((await hosts.leader(...both)).propose(Uint8Array.of(1)));
  for (const node of both) await hosts.shut(node);
  const alone = await open(0);
  await expect(hosts.leader(alone)).rejects.toThrow('timed out waiting for the condition');
  await hosts.shut(alone);
  await forceNewCluster({ log: logs[0]!, self: 'a' });
  const leader = await hosts.leader(await open(0));
  await hosts.done(leader.propose(Uint8Array.of(2)));
  expect(leader.status().members).toEqual(['a']);
  const back = await open(1);
  await hosts.until(() => back.status().problem !== undefined);
  expect(back.status().problem).toContain("superseded: 'a' formed a new cluster");
  await hosts.done(leader.propose(Uint8Array.of(3)));
});

it.each([
  ['during bootstrap', 0],
  ['later', 5],
])("a majority loses its disks %s: the survivor's alert gives the remedy", async (_, commands) => {
  const hosts = new Hosts();
  const logs = ALL.map(() => new MemoryRaftLog());
  const nodes = await Promise.all(ALL.map((id, i) => hosts.open(id, ALL, { log: logs[i]! })));
  const first = await hosts.leader(...nodes);
  for (let i = 0; i < commands; i += 1) await hosts.done(first.propose(Uint8Array.of(i)));
  const { self } = first;
  const others = ALL.filter((id) => id !== self);
  for (const node of nodes) await hosts.shut(node);
  const emptied = await Promise.all(others.map((id) => hosts.open(id, ALL)));
  const log = logs[ALL.indexOf(self)]!;
  const left = await hosts.open(self, ALL, { log });
  await hosts.until(() => left.status().problem?.includes('Continue from a survivor') === true);
  expect(left.status().problem).toContain(`${others.join(', ')} came back with other disks`);
  await hosts.shut(left);
  await forceNewCluster({ log, self });
  const again = await hosts.open(self, ALL, { log });
  await hosts.until(() => again.status().configuration.voters.length === 3);
  await hosts.done(again.propose(Uint8Array.of(9)));
  await hosts.until(() => emptied.every((node) => node.status().appliedIndex > commands));
});

it('keeps running when onProblem throws or rejects', async () => {
  for (const onProblem of [
    () => {
      throw new Error('a bug in my logger');
    },
    () => Promise.reject(new Error('my log server is away')),
  ]) {
    const console = vi.spyOn(globalThis.console, 'warn').mockImplementation(() => {});
    const hosts = new Hosts(onProblem);
    hosts.refusesAddresses = true;
    const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL, { address: 'no' })));
    await hosts.done((await hosts.leader(...nodes)).propose(Uint8Array.of(1)));
    expect(nodes.map((node) => node.status().state)).toEqual(['open', 'open', 'open']);
    expect(nodes[0]!.status().problem).toContain('rejected the address');
    expect(console.mock.lastCall).toEqual([expect.stringContaining('onProblem threw: ')]);
    console.mockRestore();
  }
});

it('alerts name the cause of a wait: initial members, a quorum, or an operator', async () => {
  const hosts = new Hosts();
  const told = (node: RaftNode, words: string) =>
    hosts.until(() => node.status().problem?.includes(words) === true);
  const nodes = [await hosts.open('a', ALL), await hosts.open('b', ALL)];
  await told(nodes[0]!, 'a new cluster bootstraps once all of a, b, c are up');
  const joining = await hosts.open('d', []);
  await told(joining, "waiting for a leader to add 'd'");
  nodes.push(await hosts.open('c', ALL));
  const leader = await hosts.leader(...nodes);
  await hosts.until(() => leader.status().problem === undefined);
  for (const node of nodes) if (node !== leader) await hosts.shut(node);
  await told(leader, 'a majority of a, b, c must be up and connected');
});

it('reports an added member that never makes contact, until it joins or is removed', async () => {
  const hosts = new Hosts();
  const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL)));
  const leader = await hosts.leader(...nodes);
  const adding = leader.changeMembers([{ type: 'voter', id: 'd' }]);
  const told = () =>
    nodes.filter((node) => node.status().problem?.includes('with added member d;'));
  await hosts.until(() => told().length === 3);
  await hosts.open('d', []);
  await hosts.done(adding);
  await hosts.until(() => told().length === 0);
});

it('a member removed while offline learns of it from the others', async () => {
  const hosts = new Hosts();
  const kept = { log: new MemoryRaftLog(), store: new MemoryStore() };
  const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL, id === 'a' ? kept : {})));
  await hosts.done((await hosts.leader(...nodes)).propose(Uint8Array.of(1)));
  await hosts.shut(nodes[0]!);
  const leader = await hosts.leader(...nodes.slice(1));
  await hosts.until(() => !leader.status().peers.a!.active);
  await hosts.done(leader.changeMembers([{ type: 'remove', id: 'a' }]));
  const back = await hosts.open('a', ALL, kept);
  await hosts.until(() => back.status().problem !== undefined);
  expect(back.status().problem).toMatch(
    /'a' was removed .* according to [bc].*: it can be stopped/,
  );
  expect(leader.status()).toMatchObject({ role: 'leader', members: ['b', 'c'] });
});

it('a suspended node does not count the suspend toward its alerts', async () => {
  const hosts = new Hosts();
  let suspendedMs = 0;
  const clock: Clock = {
    now: () => hosts.clock.now(),
    monotonic: () => hosts.clock.monotonic() + suspendedMs,
    setTimer: (delayMs, fire) => hosts.clock.setTimer(delayMs, fire),
  };
  const nodes = await Promise.all(
    ALL.map((id) => hosts.open(id, ALL, id === 'a' ? { clock } : {})),
  );
  await hosts.leader(...nodes);
  for (const id of ['b', 'c']) hosts.network.cut('a', id);
  suspendedMs = 60_000;
  await hosts.until(() => nodes[0]!.status().leader === undefined);
  await hosts.until(() => false, 5_000).catch(() => {});
  expect(hosts.problems).toEqual([]);
  await hosts.until(() => hosts.problems.length > 0);
  expect(hosts.problems[0]).toContain('no leader for 10 seconds');
});

it('all members move together: given addresses take precedence over stored ones', async () => {
  const hosts = new Hosts();
  const logs = ALL.map(() => new MemoryRaftLog());
  const open = (when: string) =>
    Promise.all(
      ALL.map((id, i) => {
        const links = Object.fromEntries(ALL.map((id) => [id, { url: `${when} ${id}` }]));
        return hosts.open(id, ALL, { address: `${when} ${id}`, log: logs[i]!, links });
      }),
    );
  const nodes = await open('old');
  await hosts.done((await hosts.leader(...nodes)).propose(Uint8Array.of(1)));
  const isKnown = (node: RaftNode) => node.status().configuration.places.a?.address === 'old a';
  await hosts.until(() => nodes.every(isKnown));
  for (const node of nodes) await hosts.shut(node);
  hosts.addressUpdates.length = 0;
  const moved = await open('new');
  const { places } = (await hosts.leader(...moved)).status().configuration;
  expect(places.a).toMatchObject({ address: 'old a' });
  expect(hosts.addressUpdates).toEqual([]);
  await hosts.until(() => hosts.addressUpdates.includes('a: b is at new b'));
  expect(hosts.addressUpdates.filter((text) => text.includes('old'))).toEqual([]);
});

it('an unreachable given address alternates with the stored one', async () => {
  const hosts = new Hosts();
  const log = new MemoryRaftLog();
  const maxMessageBytes = 0;
  const places = {
    a: { disk: 1, address: 'a', maxMessageBytes },
    b: { disk: 2, address: 'remembered', maxMessageBytes },
  };
  const configuration = initialConfiguration(['a', 'b'], 3, places);
  const hardState = { term: 1, votedFor: undefined, disk: 1 };
  log.write({ hardState, reset: { index: 0, term: 0, configuration }, entries: [] });
  await hosts.open('a', ['a', 'b'], { log, address: 'a', links: { b: { url: 'given' } } });
  await hosts.until(() => hosts.addressUpdates.length > 1);
  expect(hosts.addressUpdates).toEqual(['a: b is at remembered', 'a: b is at given']);
});

it('a removed learner is not added again with the disk of its earlier join request', async () => {
  const hosts = new Hosts();
  const leader = await hosts.leader(await hosts.open('a', ['a']));
  const first = await hosts.open('d', []);
  await hosts.until(() => leader.status().joinRequests!.includes('d'));
  await hosts.done(leader.changeMembers([{ type: 'learner', id: 'd' }]));
  await hosts.shut(first);
  await hosts.done(leader.changeMembers([{ type: 'remove', id: 'd' }]));
  const added = leader.changeMembers([{ type: 'voter', id: 'd' }]);
  await hosts.until(() => leader.status().members.includes('d'));
  await hosts.open('d', []);
  await hosts.done(added);
  expect(leader.status().configuration.voters).toEqual(['a', 'd']);
});
