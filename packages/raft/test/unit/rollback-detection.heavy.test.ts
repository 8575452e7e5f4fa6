/** Detection of a data directory that was restored from an older copy. */

import { importPatched } from '@ds/internal/planted';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import type { RaftLog, RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Group } from './group.ts';
import { Hosts } from './hosts.ts';
import { ALL, copyOf, RestorableCluster } from './restorable-cluster.ts';

/** Imports a test cluster whose members detect no rollback. */
function withoutDetection<Module>(path: string): Promise<Module> {
  return importPatched<Module>(new URL(path, import.meta.url), {
    file: 'packages/raft/src/core/safety-rules.ts',
    find: 'return !isUpToDate(end, committed);',
    replace: 'return false;',
  });
}

/** Of three members one is offline, and one restarts from an older copy of its directory. */
async function restoreOlderCopy(hosts = new Hosts()) {
  const logs = new Map(ALL.map((id) => [id, new MemoryRaftLog() as RaftLog]));
  const stores = new Map(ALL.map((id) => [id, new MemoryStore()]));
  const open = (id: string) => hosts.open(id, ALL, { log: logs.get(id)!, store: stores.get(id)! });
  const nodes = await Promise.all(ALL.map(open));
  const leader = await hosts.leader(...nodes);
  await hosts.done(leader.propose(Uint8Array.of(1)));
  const [restored, away] = nodes.filter((node) => node !== leader) as [RaftNode, RaftNode];
  await hosts.until(() => restored.status().configuration.group > 0);
  const id = restored.self;
  const backup = copyOf(logs.get(id)!);
  await hosts.shut(away);
  await hosts.done(leader.propose(Uint8Array.of(2)));
  await hosts.shut(restored);
  logs.set(id, backup);
  stores.set(id, new MemoryStore());
  return { hosts, leader, id, open, node: await open(id), away: away.self };
}

it('a member with an older copy of its directory does not count until it is removed and added', async () => {
  const { hosts, leader, id, open, node, away } = await restoreOlderCopy();
  const lost = hosts.done(leader.propose(Uint8Array.of(3)));
  await expect(lost).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
  expect(node.status()).toMatchObject({ state: 'failed', role: 'follower' });
  expect(node.status().problem).toContain('replaced by an older copy');
  // It stays excluded after a restart, even if no reachable member has its watermark.
  await hosts.shut(node);
  await hosts.shut(leader);
  const others = [await open(id), await open(away)];
  await expect(hosts.leader(...others)).rejects.toThrow('timed out waiting for the condition');
  const back = await hosts.leader(...others, await open(leader.self));
  await hosts.done(back.propose(Uint8Array.of(4)));
  await hosts.done(back.changeMembers([{ type: 'remove', id }]));
  await hosts.done(back.changeMembers([{ type: 'voter', id }]));
  await hosts.until(() => others[0]!.status().appliedIndex === back.status().appliedIndex);
});

it('planted: without detection, a leader is elected that lacks acknowledged writes', async () => {
  const patched = await withoutDetection<typeof import('./hosts.ts')>('./hosts.ts');
  const { hosts, leader, open, node, away } = await restoreOlderCopy(new patched.Hosts());
  const { commitIndex } = leader.status();
  await hosts.until(() => node.status().leader === leader.self);
  await hosts.shut(leader);
  const next = await hosts.leader(node, await open(away));
  expect(next.status().lastIndex).toBeLessThanOrEqual(commitIndex);
  // The member that has the acknowledged writes reports the divergence when it returns.
  const back = await open(leader.self);
  await hosts.done(next.propose(Uint8Array.of(4)));
  await hosts.until(() => back.status().problem !== undefined);
  expect(back.status().problem).toContain('lacks entries that are committed here');
  await expect(back.readIndex()).rejects.toMatchObject({ code: 'RAFT_CORRUPT' });
});

/**
 * 'b' is backed up and then acknowledges more entries. 'c' receives that watermark and stops. 'a'
 * and 'b' continue; then 'b' is restored from the backup and 'a' goes down.
 */
async function restoreWithoutLeader(group: RestorableCluster) {
  const all = await group.open(...ALL);
  await group.write(1, all);
  const backup = group.backUp('b');
  await group.write(2, all);
  // The next write persists the watermarks from the last heartbeats.
  await group.hosts.until(() => false, 100).catch(() => {});
  await group.write(3, all);
  await group.shut(all);
  const two = await group.open('a', 'b');
  await group.write(4, two);
  await group.shut(two);
  group.putBack('b', backup);
  return { group, nodes: await group.open('b', 'c') };
}

const SEEDS = Array.from({ length: 10 }, (_, i) => i + 1);

it.each(SEEDS)(
  'any member with a later watermark exposes a rollback, even without a leader (%i)',
  async (seed) => {
    const { group, nodes } = await restoreWithoutLeader(new RestorableCluster(seed));
    await group.hosts.until(() => nodes[0]!.status().state === 'failed');
    expect(nodes[0]!.status().problem).toContain('replaced by an older copy');
    await expect(group.hosts.leader(...nodes)).rejects.toThrow(
      'timed out waiting for the condition',
    );
    const [back] = await group.open('a');
    const leader = await group.hosts.leader(nodes[1]!, back!);
    expect(leader.self).toBe('a');
  },
);

it('planted: without the watermark check, two of three elect a leader that lacks acknowledged writes', async () => {
  type Module = typeof import('./restorable-cluster.ts');
  const patched = await withoutDetection<Module>('./restorable-cluster.ts');
  const { group, nodes } = await restoreWithoutLeader(new patched.RestorableCluster(1));
  await group.hosts.leader(...nodes);
});

it.each(SEEDS)(
  'after an undetectable rollback, the member with different data reports divergence (%i)',
  async (seed) => {
    const group = new RestorableCluster(seed);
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
    // Any leader now lacks entries that are committed on another member.
    const now = [...second, ...(await group.open('a'))];
    const problems = () => now.map((node) => `${node.status().problem}`);
    const isTold = () => problems().some((text) => text.includes('members have diverged'));
    await group.hosts.until(isTold);
  },
);

it.each(SEEDS)(
  'a member whose committed log is longer than the leader log reports divergence (%i)',
  async (seed) => {
    const group = new RestorableCluster(seed);
    let nodes = await group.open(...ALL);
    for (let i = 0; i < 100; i += 1) await group.write(i, nodes);
    const backups = ['b', 'c'].map((id) => [id, group.backUp(id)] as const);
    for (let i = 0; i < 20; i += 1) await group.write(i, nodes);
    await group.shut(nodes);
    for (const [id, backup] of backups) group.putBack(id, backup);
    nodes = await group.open('b', 'c');
    await group.write(1, nodes);
    nodes = [...nodes, ...(await group.open('a'))];
    const kinds = () => nodes.flatMap((node) => node.status().problems).map(({ kind }) => kind);
    await group.hosts.until(() => kinds().includes('lost-writes'));
    expect(group.kept('a').log.recovered().lastIndex).toBeGreaterThan(120);
  },
);

it('a node that lacks a known committed entry neither campaigns nor gets votes', () => {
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
