/** A directory that was replaced by an older copy of itself has forgotten what it acknowledged. */
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type Rules, raftRules } from '../../src/core/safety-rules.ts';
import type { RaftLog, RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Group } from './group.ts';
import { Machines } from './machines.ts';
import { ALL, copyOf, Restorable } from './restorable.ts';

/** Of three members one is away, and one comes back with an older copy of its directory. */
async function restoreOlderCopy(rules = raftRules) {
  const machines = new Machines();
  const logs = new Map(ALL.map((id) => [id, new MemoryRaftLog() as RaftLog]));
  const stores = new Map(ALL.map((id) => [id, new MemoryStore()]));
  const open = (id: string) =>
    machines.open(id, ALL, { log: logs.get(id)!, store: stores.get(id)!, rules });
  const nodes = await Promise.all(ALL.map(open));
  const leader = await machines.leader(...nodes);
  await machines.done(leader.propose(Uint8Array.of(1)));
  const [restored, away] = nodes.filter((node) => node !== leader) as [RaftNode, RaftNode];
  await machines.until(() => restored.status().configuration.group > 0);
  const id = restored.self;
  const backup = copyOf(logs.get(id)!);
  await machines.shut(away);
  await machines.done(leader.propose(Uint8Array.of(2)));
  await machines.shut(restored);
  logs.set(id, backup);
  stores.set(id, new MemoryStore());
  return { machines, leader, id, open, node: await open(id), away: away.self };
}

it('a member with an older copy of its directory does not count until it is removed and added', async () => {
  const { machines, leader, id, open, node, away } = await restoreOlderCopy();
  const lost = machines.done(leader.propose(Uint8Array.of(3)));
  await expect(lost).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
  expect(node.status()).toMatchObject({ state: 'failed', role: 'follower' });
  expect(node.status().problem).toContain('replaced by an older copy');
  // Nor does it count when it is started again, and nobody is left who remembers.
  await machines.shut(node);
  await machines.shut(leader);
  const others = [await open(id), await open(away)];
  await expect(machines.leader(...others)).rejects.toThrow('it never happens');
  const back = await machines.leader(...others, await open(leader.self));
  await machines.done(back.propose(Uint8Array.of(4)));
  await machines.done(back.changeMembers([{ type: 'remove', id }]));
  await machines.done(back.changeMembers([{ type: 'voter', id }]));
  await machines.until(() => others[0]!.status().appliedIndex === back.status().appliedIndex);
});

it('planted: one that does not notice elects a leader that lacks what was acknowledged', async () => {
  const rules = { ...raftRules, hasLostEntries: () => false };
  const { machines, leader, open, node, away } = await restoreOlderCopy(rules);
  const { commitIndex } = leader.status();
  await machines.until(() => node.status().leader === leader.self);
  await machines.shut(leader);
  const next = await machines.leader(node, await open(away));
  expect(next.status().lastIndex).toBeLessThanOrEqual(commitIndex);
  // Who has what was acknowledged says so when it is back.
  const back = await open(leader.self);
  await machines.done(next.propose(Uint8Array.of(4)));
  await machines.until(() => back.status().problem !== undefined);
  expect(back.status().problem).toContain('without entries that are committed here');
  await expect(back.readIndex()).rejects.toMatchObject({ code: 'RAFT_CORRUPT' });
});

/**
 * Backed up, 'b' acknowledges more. 'c' hears of that before it stops; then 'a' and 'b' go on, 'b'
 * gets its older copy back, and 'a' is gone.
 */
async function restoreWhileNobodyLeads(seed: number, rules?: Partial<Rules>) {
  const group = new Restorable(seed, rules);
  const all = await group.open(...ALL);
  await group.write(1, all);
  const backup = group.backUp('b');
  await group.write(2, all);
  // The next write takes what the last heartbeats have told to the disk.
  await group.machines.until(() => false, 100).catch(() => {});
  await group.write(3, all);
  await group.shut(all);
  const two = await group.open('a', 'b');
  await group.write(4, two);
  await group.shut(two);
  group.putBack('b', backup);
  return { group, nodes: await group.open('b', 'c') };
}

const DRAWS = Array.from({ length: 10 }, (_, i) => i + 1);

it.each(DRAWS)(
  'an older copy is noticed by whoever has heard of more, also without a leader (%i)',
  async (seed) => {
    const { group, nodes } = await restoreWhileNobodyLeads(seed);
    await group.machines.until(() => nodes[0]!.status().state === 'failed');
    expect(nodes[0]!.status().problem).toContain('replaced by an older copy');
    await expect(group.machines.leader(...nodes)).rejects.toThrow('it never happens');
    const [back] = await group.open('a');
    const leader = await group.machines.leader(nodes[1]!, back!);
    expect(leader.self).toBe('a');
  },
);

it('planted: where nobody compares, two of three elect a leader without what was acknowledged', async () => {
  const { group, nodes } = await restoreWhileNobodyLeads(1, { hasLostEntries: () => false });
  await group.machines.leader(...nodes);
});

it.each(DRAWS)(
  'an older copy that nobody could know: whoever has other data says so (%i)',
  async (seed) => {
    const group = new Restorable(seed);
    const all = await group.open(...ALL);
    await group.write(1, all);
    await group.shut(all);
    const backup = group.backUp('b');
    const first = await group.open('a', 'b');
    await group.write(2, first);
    await group.shut(first);
    group.putBack('b', backup);
    const second = await group.open('b', 'c');
    await group.write(3, second);
    // Whoever leads now lacks what is committed at somebody else.
    const now = [...second, ...(await group.open('a'))];
    const problems = () => now.map((node) => `${node.status().problem}`);
    const isTold = () => problems().some((text) => text.includes('hold different data'));
    await group.machines.until(isTold);
  },
);

it('nobody stands, or is voted for, without an entry that is known to be committed', () => {
  const holdings = [{ disk: 9, index: 3, term: 1 }];
  const knows = { terms: [1, 1], hardState: { term: 1, votedFor: undefined, holdings } };
  const group = new Group({ a: { terms: [1, 1] }, b: knows, c: { terms: [1, 1, 1] } });
  group.cut('c');
  for (const id of ['b', 'a']) {
    group.timeout(id);
    group.settle();
    expect(group.core(id).role).not.toBe('leader');
  }
  expect(group.core('b').missing).toEqual(holdings[0]);
  group.heal();
  group.elect('c');
});
