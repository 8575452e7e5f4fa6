/** What people do to the members of a group by mistake, and what it must survive. */
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import type { RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import type { RaftNodeHandle } from '../../src/node/open-node.ts';
import { Machines } from './machines.ts';

const ALL = ['a', 'b', 'c'];

async function group(): Promise<{ machines: Machines; leader: RaftNode; others: RaftNode[] }> {
  const machines = new Machines();
  const nodes = await Promise.all(ALL.map((id) => machines.open(id, ALL)));
  const leader = await machines.leader(...nodes);
  await machines.done(leader.propose(Uint8Array.of(1)));
  return { machines, leader, others: nodes.filter((node) => node !== leader) };
}

it('the last but one that answers cannot be removed; the silent one can', async () => {
  const { machines, leader, others } = await group();
  const [silent, alive] = others;
  await machines.shut(silent!);
  await machines.until(() => !leader.status().peers[silent!.self]!.active);
  for (const id of [alive!.self, leader.self]) {
    const removed = leader.changeMembers([{ type: 'remove', id }]);
    await expect(machines.done(removed)).rejects.toMatchObject({ refusal: 'no-majority' });
  }
  await machines.done(leader.changeMembers([{ type: 'remove', id: silent!.self }]));
  await machines.done(leader.propose(Uint8Array.of(2)));
});

it('a node that does not exist holds up nobody, and stays out once it is removed', async () => {
  const { machines, leader } = await group();
  const added = leader.changeMembers([{ type: 'voter', id: 'ghost' }]);
  const outcome = expect(added).rejects.toMatchObject({ refusal: 'no-such-member' });
  await machines.until(() => leader.status().configuration.learners.includes('ghost'));
  await machines.done(leader.propose(Uint8Array.of(2)));
  await machines.done(leader.changeMembers([{ type: 'remove', id: 'ghost' }]));
  await machines.done(outcome);
  await machines.done(leader.propose(Uint8Array.of(3)));
  expect(leader.status().members).toEqual(ALL);
});

it('a node that two people add at once is added once', async () => {
  const { machines, leader } = await group();
  const joined = await machines.open('d', []);
  const add = () => leader.changeMembers([{ type: 'voter', id: 'd' }]);
  const added = await machines.done(Promise.all([add(), add(), add()]));
  expect(added.map(({ voters }) => voters)).toEqual([1, 2, 3].map(() => [...ALL, 'd']));
  await machines.done(leader.propose(Uint8Array.of(2)));
  await machines.until(() => joined.status().appliedIndex === leader.status().lastIndex);
});

it('nobody votes before the others know its disk', async () => {
  const { machines, leader } = await group();
  const joined = await machines.open('d', []);
  await machines.done(leader.changeMembers([{ type: 'voter', id: 'd' }]));
  expect(leader.status().configuration.places.d!.disk).toBeGreaterThan(0);
  await machines.shut(joined);
  const emptied = await machines.open('d', []);
  await machines.until(() => emptied.status().problem !== undefined);
  expect(emptied.status().commitIndex).toBe(0);
});

it('a node whose addition was cut short gets its vote from the next leader', async () => {
  const machines = new Machines();
  const kept = { log: new MemoryRaftLog(), store: new MemoryStore() };
  const first = await machines.open('a', ['a'], kept);
  await machines.leader(first);
  await machines.shut(first);
  const adding = await machines.open('a', ALL, kept);
  await machines.leader(adding);
  await machines.open('b', ALL);
  await machines.until(() => adding.status().configuration.learners.includes('b'));
  await machines.shut(adding);
  const again = await machines.open('a', ALL, kept);
  await machines.until(() => again.status().configuration.voters.includes('b'));
});

it.each([
  ['its data came entry by entry', 0],
  ['its first data was a snapshot', 20],
])('it does so also when it was restarted meanwhile, and %s', async (_, commands) => {
  const machines = new Machines();
  const [kept, own] = [1, 2].map(() => ({
    ...{ log: new MemoryRaftLog(), store: new MemoryStore() },
    ...{ snapshotEveryEntries: 10, compactionTailEntries: 0 },
  }));
  const first = await machines.open('a', ['a'], kept);
  await machines.leader(first);
  for (let i = 0; i < commands; i += 1) await machines.done(first.propose(Uint8Array.of(i)));
  await machines.shut(first);
  const adding = await machines.open('a', ALL, kept);
  await machines.leader(adding);
  const added = await machines.open('b', ALL, own);
  await machines.until(() => added.status().configuration.learners.includes('b'));
  await machines.shut(adding);
  await machines.shut(added);
  const { base, configurations } = own!.log.recovered();
  expect(configurations.at(-1)?.configuration.learners).toEqual(['b']);
  expect(base.index > 0).toBe(commands > 0);
  const again = await machines.open('a', ALL, kept);
  await machines.open('b', ALL, own);
  await machines.until(() => again.status().configuration.voters.includes('b'));
});

it('a node that is named by nobody gets its vote from the next leader, too', async () => {
  const { machines, leader, others } = await group();
  leader.changeMembers([{ type: 'voter', id: 'd' }]).catch(() => {});
  const isLearner = (node: RaftNode) => node.status().configuration.learners.includes('d');
  await machines.until(() => others.every(isLearner));
  await machines.shut(leader);
  const next = await machines.leader(...others);
  await machines.open('d', []);
  await machines.until(() => next.status().configuration.voters.includes('d'));
});

it('who adds a node and waits no longer has added it all the same', async () => {
  const { machines, leader } = await group();
  const patience = new AbortController();
  const options = { signal: patience.signal };
  const adding = leader.changeMembers([{ type: 'voter', id: 'd' }], options);
  const outcome = expect(adding).rejects.toThrow('enough');
  await machines.until(() => leader.status().configuration.learners.includes('d'));
  patience.abort(new Error('enough'));
  await outcome;
  await machines.open('d', []);
  await machines.until(() => leader.status().configuration.voters.includes('d'));
});

it('a member that was made a learner stays one, also when it has moved', async () => {
  const { machines, leader, others } = await group();
  const id = others[0]!.self;
  await machines.done(leader.changeMembers([{ type: 'remove', id }]));
  await machines.shut(others[0]!);
  const kept = { log: new MemoryRaftLog(), store: new MemoryStore() };
  const back = await machines.open(id, ALL, kept);
  await machines.until(() => leader.status().configuration.voters.includes(id));
  await machines.done(leader.changeMembers([{ type: 'learner', id }]));
  await machines.shut(back);
  await machines.open(id, ALL, { ...kept, address: 'elsewhere' });
  const place = () => leader.status().configuration.places[id]!;
  await machines.until(() => place().address === 'elsewhere');
  await machines.until(() => false, 5_000).catch(() => {});
  expect(leader.status().configuration.learners).toEqual([id]);
});

it('a change of members ends with its node, whichever step it is at', async () => {
  for (let turns = 0; turns < 12; turns += 1) {
    const { machines, leader, others } = await group();
    const changes = others.map(({ self: id }) => leader.changeMembers([{ type: 'remove', id }]));
    const ended = Promise.allSettled(changes);
    for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
    await machines.done(leader.close({ transfer: false }));
    for (const { status } of await machines.done(ended)) expect(status).toBe('rejected');
  }
});

it('handing over to one member fails when another one is elected meanwhile', async () => {
  const { machines, leader, others } = await group();
  const [other, named] = others as [RaftNodeHandle, RaftNodeHandle];
  await machines.shut(named);
  const transfer = leader.transferLeadership(named.self);
  transfer.catch(() => {});
  // As if its election timer had run out.
  const { term } = leader.status();
  const message = { kind: 'timeout-now', term } as const;
  other.core.step({
    kind: 'message',
    from: leader.self,
    message,
    nowMs: machines.clock.monotonic(),
  });
  other.readIndex().catch(() => {});
  await expect(machines.done(transfer)).rejects.toMatchObject({
    code: 'RAFT_TRANSFER_FAILED',
    message: `'${other.self}' was elected, not '${named.self}'`,
  });
});

it('a node that is to be a learner stays one, though it was being added with a vote', async () => {
  const { machines, leader } = await group();
  const impatient = new AbortController();
  const added = leader.changeMembers([{ type: 'voter', id: 'd' }], { signal: impatient.signal });
  await machines.until(() => leader.status().configuration.votersNext.includes('d'));
  impatient.abort();
  await expect(machines.done(added)).rejects.toThrow();
  await machines.until(() => false, 2_000).catch(() => {});
  await machines.done(leader.changeMembers([{ type: 'learner', id: 'd' }]));
  const joined = await machines.open('d', []);
  await machines.until(() => joined.status().appliedIndex === leader.status().lastIndex);
  await machines.until(() => false, 2_000).catch(() => {});
  expect(leader.status().configuration).toMatchObject({ voters: ALL, learners: ['d'] });
});
