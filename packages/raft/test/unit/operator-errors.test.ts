/** The cluster survives operator mistakes in membership changes. */
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import type { RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import type { RaftNodeHandle } from '../../src/node/open-node.ts';
import { Hosts } from './hosts.ts';

const ALL = ['a', 'b', 'c'];

async function group(): Promise<{ hosts: Hosts; leader: RaftNode; others: RaftNode[] }> {
  const hosts = new Hosts();
  const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL)));
  const leader = await hosts.leader(...nodes);
  await hosts.done(leader.propose(Uint8Array.of(1)));
  return { hosts, leader, others: nodes.filter((node) => node !== leader) };
}

it('a voter needed for a responsive majority cannot be removed; an unresponsive one can', async () => {
  const { hosts, leader, others } = await group();
  const [silent, alive] = others;
  await hosts.shut(silent!);
  await hosts.until(() => !leader.status().peers[silent!.self]!.active);
  for (const id of [alive!.self, leader.self]) {
    const removed = leader.changeMembers([{ type: 'remove', id }]);
    await expect(hosts.done(removed)).rejects.toMatchObject({ refusal: 'no-majority' });
  }
  await hosts.done(leader.changeMembers([{ type: 'remove', id: silent!.self }]));
  await hosts.done(leader.propose(Uint8Array.of(2)));
});

it('adding a nonexistent node does not block the cluster, and its removal is final', async () => {
  const { hosts, leader } = await group();
  const added = leader.changeMembers([{ type: 'voter', id: 'ghost' }]);
  const outcome = expect(added).rejects.toMatchObject({ refusal: 'no-such-member' });
  await hosts.until(() => leader.status().configuration.learners.includes('ghost'));
  await hosts.done(leader.propose(Uint8Array.of(2)));
  await hosts.done(leader.changeMembers([{ type: 'remove', id: 'ghost' }]));
  await hosts.done(outcome);
  await hosts.done(leader.propose(Uint8Array.of(3)));
  expect(leader.status().members).toEqual(ALL);
});

it('a node added by two concurrent calls is added once', async () => {
  const { hosts, leader } = await group();
  const joined = await hosts.open('d', []);
  const add = () => leader.changeMembers([{ type: 'voter', id: 'd' }]);
  const added = await hosts.done(Promise.all([add(), add(), add()]));
  expect(added.map(({ voters }) => voters)).toEqual([1, 2, 3].map(() => [...ALL, 'd']));
  await hosts.done(leader.propose(Uint8Array.of(2)));
  await hosts.until(() => joined.status().appliedIndex === leader.status().lastIndex);
});

it('no node becomes a voter before its disk id is recorded', async () => {
  const { hosts, leader } = await group();
  const joined = await hosts.open('d', []);
  await hosts.done(leader.changeMembers([{ type: 'voter', id: 'd' }]));
  expect(leader.status().configuration.places.d!.disk).toBeGreaterThan(0);
  await hosts.shut(joined);
  const emptied = await hosts.open('d', []);
  await hosts.until(() => emptied.status().problem !== undefined);
  expect(emptied.status().commitIndex).toBe(0);
});

it('the next leader finishes an interrupted promotion', async () => {
  const hosts = new Hosts();
  const kept = { log: new MemoryRaftLog(), store: new MemoryStore() };
  const first = await hosts.open('a', ['a'], kept);
  await hosts.leader(first);
  await hosts.shut(first);
  const adding = await hosts.open('a', ALL, kept);
  await hosts.leader(adding);
  await hosts.open('b', ALL);
  await hosts.until(() => adding.status().configuration.learners.includes('b'));
  await hosts.shut(adding);
  const again = await hosts.open('a', ALL, kept);
  await hosts.until(() => again.status().configuration.voters.includes('b'));
});

it.each([
  ['its data came entry by entry', 0],
  ['its first data was a snapshot', 20],
])('it does so also when it was restarted meanwhile, and %s', async (_, commands) => {
  const hosts = new Hosts();
  const [kept, own] = [1, 2].map(() => ({
    log: new MemoryRaftLog(),
    store: new MemoryStore(),
    snapshotEveryEntries: 10,
    compactionTailEntries: 0,
  }));
  const first = await hosts.open('a', ['a'], kept);
  await hosts.leader(first);
  for (let i = 0; i < commands; i += 1) await hosts.done(first.propose(Uint8Array.of(i)));
  await hosts.shut(first);
  const adding = await hosts.open('a', ALL, kept);
  await hosts.leader(adding);
  const added = await hosts.open('b', ALL, own);
  await hosts.until(() => added.status().configuration.learners.includes('b'));
  await hosts.shut(adding);
  await hosts.shut(added);
  const { base, configurations } = own!.log.recovered();
  expect(configurations.at(-1)?.configuration.learners).toEqual(['b']);
  expect(base.index > 0).toBe(commands > 0);
  const again = await hosts.open('a', ALL, kept);
  await hosts.open('b', ALL, own);
  await hosts.until(() => again.status().configuration.voters.includes('b'));
});

it('the next leader also promotes a node that is in no members option', async () => {
  const { hosts, leader, others } = await group();
  leader.changeMembers([{ type: 'voter', id: 'd' }]).catch(() => {});
  const isLearner = (node: RaftNode) => node.status().configuration.learners.includes('d');
  await hosts.until(() => others.every(isLearner));
  await hosts.shut(leader);
  const next = await hosts.leader(...others);
  await hosts.open('d', []);
  await hosts.until(() => next.status().configuration.voters.includes('d'));
});

it('an addition completes even if its caller aborts', async () => {
  const { hosts, leader } = await group();
  const caller = new AbortController();
  const options = { signal: caller.signal };
  const adding = leader.changeMembers([{ type: 'voter', id: 'd' }], options);
  const outcome = expect(adding).rejects.toThrow('enough');
  await hosts.until(() => leader.status().configuration.learners.includes('d'));
  caller.abort(new Error('enough'));
  await outcome;
  await hosts.open('d', []);
  await hosts.until(() => leader.status().configuration.voters.includes('d'));
});

it('a member that was made a learner stays one, also when it has moved', async () => {
  const { hosts, leader, others } = await group();
  const id = others[0]!.self;
  await hosts.done(leader.changeMembers([{ type: 'remove', id }]));
  await hosts.shut(others[0]!);
  const kept = { log: new MemoryRaftLog(), store: new MemoryStore() };
  const back = await hosts.open(id, ALL, kept);
  await hosts.until(() => leader.status().configuration.voters.includes(id));
  await hosts.done(leader.changeMembers([{ type: 'learner', id }]));
  await hosts.shut(back);
  await hosts.open(id, ALL, { ...kept, address: 'elsewhere' });
  const place = () => leader.status().configuration.places[id]!;
  await hosts.until(() => place().address === 'elsewhere');
  await hosts.until(() => false, 5_000).catch(() => {});
  expect(leader.status().configuration.learners).toEqual([id]);
});

it('a membership change is rejected at any step when its node closes', async () => {
  for (let turns = 0; turns < 12; turns += 1) {
    const { hosts, leader, others } = await group();
    const changes = others.map(({ self: id }) => leader.changeMembers([{ type: 'remove', id }]));
    const ended = Promise.allSettled(changes);
    for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
    await hosts.done(leader.close({ transfer: false }));
    for (const { status } of await hosts.done(ended)) expect(status).toBe('rejected');
  }
});

it('a leadership transfer fails if another member is elected meanwhile', async () => {
  const { hosts, leader, others } = await group();
  const [other, named] = others as [RaftNodeHandle, RaftNodeHandle];
  await hosts.shut(named);
  const transfer = leader.transferLeadership(named.self);
  transfer.catch(() => {});
  // As if its election timer had run out.
  const { term } = leader.status();
  const message = { kind: 'timeout-now', term } as const;
  other.core.step({
    kind: 'message',
    from: leader.self,
    message,
    nowMs: hosts.clock.monotonic(),
  });
  other.readIndex().catch(() => {});
  await expect(hosts.done(transfer)).rejects.toMatchObject({
    code: 'RAFT_TRANSFER_FAILED',
    message: `'${other.self}' was elected, not '${named.self}'`,
  });
});

it('a node made a learner during its promotion stays a learner', async () => {
  const { hosts, leader } = await group();
  const controller = new AbortController();
  const added = leader.changeMembers([{ type: 'voter', id: 'd' }], { signal: controller.signal });
  await hosts.until(() => leader.status().configuration.votersNext.includes('d'));
  controller.abort();
  await expect(hosts.done(added)).rejects.toThrow();
  await hosts.until(() => false, 2_000).catch(() => {});
  await hosts.done(leader.changeMembers([{ type: 'learner', id: 'd' }]));
  const joined = await hosts.open('d', []);
  await hosts.until(() => joined.status().appliedIndex === leader.status().lastIndex);
  await hosts.until(() => false, 2_000).catch(() => {});
  expect(leader.status().configuration).toMatchObject({ voters: ALL, learners: ['d'] });
});
