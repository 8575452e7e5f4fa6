import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { ManualClock } from '@ds/clock/memory';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import {
  openKvStateMachine,
  openRaftLog,
  openRaftNode,
  type RaftLog,
  type RaftNode,
} from '../../src/index.ts';
import { MemoryRaftLog, openMemoryCluster } from '../../src/memory.ts';

const apply = (_transaction: unknown, command: Uint8Array): Uint8Array => command;

/** Lets time pass until a promise settles. */
async function driven<T>(clock: ManualClock, promise: Promise<T>): Promise<T> {
  let settled = false;
  const settle = () => {
    settled = true;
  };
  promise.then(settle, settle);
  for (let i = 0; i < 20_000 && !settled; i += 1) {
    clock.advance(1);
    for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
  }
  return promise;
}

async function single(log: RaftLog, store = new MemoryStore()): Promise<[RaftNode, ManualClock]> {
  const clock = new ManualClock();
  const transport = new MemoryNetwork({ clock }).join('a');
  const machine = await openKvStateMachine({ store, apply });
  const identity = { self: 'a', members: ['a'], clusterId: 'test' };
  return [
    await openRaftNode({ bootstrap: true, ...identity, transport, clock, log, machine }),
    clock,
  ];
}

describe('a member', () => {
  it('forms a single-node cluster that leads immediately, writes, reads and recovers', async () => {
    const [fileSystem, store] = [new MemoryFileSystem(), new MemoryStore()];
    const where = { fileSystem, directory: 'log', self: 'a', clusterId: 'test' };
    const [node, clock] = await single(await openRaftLog(where), store);
    await driven(clock, node.readIndex());
    expect(await driven(clock, node.propose(Uint8Array.of(7)))).toEqual(Uint8Array.of(7));
    await node.close();
    await node.close();
    await expect(node.propose(Uint8Array.of(7))).rejects.toMatchObject({ code: 'RAFT_CLOSED' });
    const [again, later] = await single(await openRaftLog(where), store);
    expect(again.status()).toMatchObject({ appliedIndex: 2, term: 1 });
    expect(await driven(later, again.readIndex())).toBe(3);
    await again.close();
  });

  it('rejects pending proposals when its log cannot be written', async () => {
    const log = new MemoryRaftLog();
    const [node, clock] = await single(log);
    await driven(clock, node.readIndex());
    log.write = () => {
      throw new Error('the disk is gone');
    };
    const proposing = driven(clock, node.propose(Uint8Array.of(7)));
    await expect(proposing).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
    await node.close();
  });

  it('rejects a state machine that is ahead of its log', async () => {
    const store = new MemoryStore();
    const [node, clock] = await single(new MemoryRaftLog(), store);
    await driven(clock, node.readIndex());
    await driven(clock, node.propose(Uint8Array.of(7)));
    await node.close();
    await expect(single(new MemoryRaftLog(), store)).rejects.toMatchObject({
      code: 'RAFT_CORRUPT',
    });
  });

  it('stops and reports the cause when its disk fails', async () => {
    const log = new MemoryRaftLog();
    const [node, clock] = await single(log);
    await driven(clock, node.readIndex());
    log.sync = () => Promise.reject(new Error('the disk is gone'));
    const failed = expect.objectContaining({ code: 'RAFT_FAILED' });
    const uncertain = { code: 'RAFT_UNCERTAIN', cause: failed };
    await expect(driven(clock, node.propose(Uint8Array.of(7)))).rejects.toMatchObject(uncertain);
    expect(node.status()).toMatchObject({ state: 'failed', failure: 'the disk is gone' });
    expect(node.status().problems).toMatchObject([{ kind: 'engine-failed' }]);
    await expect(node.propose(Uint8Array.of(7))).rejects.toEqual(failed);
    await node.close();
  });

  it('rejects pending proposals while its disk hangs, and resumes afterwards', async () => {
    const log = new MemoryRaftLog();
    const [node, clock] = await single(log);
    await driven(clock, node.readIndex());
    let answer = () => {};
    log.sync = () => new Promise((resolve) => (answer = resolve));
    const uncertain = { code: 'RAFT_UNCERTAIN' };
    await expect(driven(clock, node.propose(Uint8Array.of(7)))).rejects.toMatchObject(uncertain);
    expect(node.status().problem).toContain('has not responded');
    log.sync = () => Promise.resolve();
    answer();
    expect(await driven(clock, node.propose(Uint8Array.of(8)))).toEqual(Uint8Array.of(8));
    await driven(clock, new Promise<void>((done) => clock.setTimer(2_000, done)));
    expect(node.status().problem).toBeUndefined();
    await node.close();
  });

  it('stops waiting when its caller does', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    const cut = [...cluster.nodes.values()].find((node) => node !== leader)!;
    await driven(clock, cut.readIndex());
    for (const id of cluster.nodes.keys()) if (id !== cut.self) cluster.network.cut(cut.self, id);
    const abort = new AbortController();
    const read = cut.readIndex({ signal: abort.signal });
    abort.abort(new Error('enough'));
    await expect(read).rejects.toThrow('enough');
    await expect(cut.readIndex({ signal: abort.signal })).rejects.toThrow('enough');
    expect(cut.status().pendingReads).toBe(0);
    const notLeader = { code: 'RAFT_NOT_LEADER', leaderHint: leader.self };
    await expect(cut.propose(Uint8Array.of(1))).rejects.toMatchObject(notLeader);
    await expect(leader.propose(new Uint8Array(2 ** 20))).rejects.toThrow(RangeError);
    await cluster.close();
  });

  it('transfers leadership before closing, and keeps acknowledged writes', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    await driven(clock, leader.propose(Uint8Array.of(1)));
    const before = leader.status();
    await driven(clock, leader.close());
    const next = await driven(clock, cluster.leader());
    expect(next.self).not.toBe(leader.self);
    expect(next.status().term).toBeGreaterThan(before.term);
    expect(next.status().electionsStarted).toBe(1);
    expect(await driven(clock, next.readIndex())).toBeGreaterThan(before.commitIndex);
    await cluster.close();
  });

  it('is no longer awaited as leader once its cluster closes', async () => {
    const cluster = await openMemoryCluster({ apply, clock: new ManualClock() });
    const closed = { code: 'RAFT_CLOSED' };
    const waiting = expect(cluster.leader()).rejects.toMatchObject(closed);
    await cluster.close();
    await waiting;
    await expect(cluster.leader()).rejects.toMatchObject(closed);
  });

  it('reports a transfer as successful only if the named member took over', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    await driven(clock, leader.propose(Uint8Array.of(1)));
    const [one, other] = [...cluster.nodes.values()].filter((node) => node !== leader);
    const first = leader.transferLeadership(one!.self);
    const second = leader.transferLeadership(other!.self);
    const failed = { code: 'RAFT_TRANSFER_FAILED', message: expect.stringContaining(one!.self) };
    await expect(driven(clock, second)).rejects.toMatchObject(failed);
    await driven(clock, first);
    expect(one!.status().role).toBe('leader');
    await driven(clock, cluster.close());
  });

  it('rejects pending proposals as uncertain when it loses leadership', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    for (const id of cluster.nodes.keys()) {
      if (id !== leader.self) cluster.network.cut(leader.self, id);
    }
    const lost = driven(clock, leader.propose(Uint8Array.of(1)));
    await expect(lost).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
    await cluster.close();
  });

  it('joins and is promoted once caught up, while others leave, including the leader', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const first = await driven(clock, cluster.leader());
    for (let i = 0; i < 20; i += 1) await driven(clock, first.propose(Uint8Array.of(i)));
    for (const id of ['d', 'e']) await cluster.join(id);
    const joined = await driven(
      clock,
      first.changeMembers([
        { type: 'voter', id: 'd' },
        { type: 'learner', id: 'e' },
        { type: 'remove', id: first.self },
      ]),
    );
    const voters = ['a', 'b', 'c', 'd'].filter((id) => id !== first.self);
    expect(joined).toMatchObject({ voters, outgoing: [], learners: ['e'] });
    const next = await driven(clock, cluster.leader());
    expect(next.self).not.toBe(first.self);
    expect(await driven(clock, next.propose(Uint8Array.of(9)))).toEqual(Uint8Array.of(9));
    const index = await driven(clock, cluster.nodes.get('e')!.readIndex());
    expect(cluster.machines.get('e')!.appliedIndex).toBeGreaterThanOrEqual(index);
    const again = next.changeMembers([{ type: 'remove', id: first.self }]);
    expect((await driven(clock, again)).voters).toEqual(voters);
    const removeAll = voters.map((id) => ({ type: 'remove', id }) as const);
    const unsafe = { code: 'RAFT_UNSAFE_CHANGE', refusal: 'no-voters-left' };
    await expect(driven(clock, next.changeMembers(removeAll))).rejects.toMatchObject(unsafe);
    await cluster.close();
  });

  it('stops waiting for a learner that never comes, and leaves it a learner', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    await driven(clock, leader.propose(Uint8Array.of(1)));
    const abort = new AbortController();
    const change = leader.changeMembers([{ type: 'voter', id: 'z' }], { signal: abort.signal });
    setImmediate(() => abort.abort(new Error('enough')));
    await expect(driven(clock, change)).rejects.toThrow('enough');
    expect(leader.status().configuration.learners).toEqual(['z']);
    await cluster.close();
  });

  it('reports a concurrent removal of a joining node as such, not as a leader change', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    await driven(clock, leader.propose(Uint8Array.of(1)));
    const adding = leader.changeMembers([{ type: 'voter', id: 'z' }]);
    const takenBack = { code: 'RAFT_UNSAFE_CHANGE', refusal: 'no-such-member' };
    const ended = expect(adding).rejects.toMatchObject(takenBack);
    await driven(clock, leader.changeMembers([{ type: 'remove', id: 'z' }]));
    await driven(clock, ended);
    await cluster.close();
  });

  it('serves stale reads immediately, within maxStalenessMs', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    await driven(clock, leader.propose(Uint8Array.of(1)));
    const follower = [...cluster.nodes.values()].find(({ self }) => self !== leader.self)!;
    const fresh = await driven(clock, follower.readIndex());
    cluster.network.cut(leader.self, follower.self);
    expect(await follower.readIndex({ maxStalenessMs: 1_000 })).toBeGreaterThanOrEqual(fresh);
    clock.advance(1_001);
    let settled = false;
    follower.readIndex({ maxStalenessMs: 1_000 }).then(
      () => (settled = true),
      () => (settled = true),
    );
    for (let turn = 0; turn < 100; turn += 1) await Promise.resolve();
    expect(settled).toBe(false);
    await cluster.close();
  });

  it('publishes events on named diagnostics channels', async () => {
    const seen: string[] = [];
    const note = (message: unknown, name: string | symbol) => {
      seen.push(`${String(name)} ${(message as { node: string }).node}`);
    };
    const names = ['ds:raft:change', 'ds:raft:members', 'ds:raft:apply'];
    for (const name of names) subscribe(name, note);
    const [node, clock] = await single(new MemoryRaftLog());
    await driven(
      clock,
      node.propose(Uint8Array.of(7)).catch(() => node.readIndex()),
    );
    for (const name of names) unsubscribe(name, note);
    await node.close();
    expect(new Set(seen)).toEqual(new Set(names.map((name) => `${name} a`)));
  });

  it('does not use its lease after a host suspend', async () => {
    const clock = new ManualClock();
    let suspendedMs = 0;
    const halting = {
      now: () => clock.now(),
      monotonic: () => clock.monotonic() - suspendedMs,
      setTimer: clock.setTimer.bind(clock),
    };
    const node = { leaseReads: true };
    const cluster = await openMemoryCluster({ apply, clock: halting, node });
    const leader = await driven(clock, cluster.leader());
    await driven(clock, leader.propose(Uint8Array.of(1)));
    await driven(clock, leader.readIndex());
    for (const id of cluster.nodes.keys()) {
      if (id !== leader.self) cluster.network.cut(leader.self, id);
    }
    expect(await leader.readIndex()).toBeGreaterThan(0);
    // Simulate a one-minute suspend: only the wall clock advances.
    suspendedMs = 60_000;
    clock.advance(60_000);
    let answered = false;
    const settle = () => {
      answered = true;
    };
    leader.readIndex().then(settle, () => {});
    leader.readIndex({ maxStalenessMs: 1_000 }).then(settle, () => {});
    for (let turn = 0; turn < 100; turn += 1) await Promise.resolve();
    expect(answered).toBe(false);
    await cluster.close();
  });

  it('rejects proposals that no member could decode, and stays available', async () => {
    const clock = new ManualClock();
    const cluster = await openMemoryCluster({ apply, clock });
    const leader = await driven(clock, cluster.leader());
    const tag = { session: 1, sequence: 2 ** 49 + 1, acknowledged: 0 };
    await expect(leader.propose('hello' as never)).rejects.toThrow(/Uint8Array, got a string/);
    await expect(leader.propose(Uint8Array.of(1), { tag })).rejects.toThrow(/2 \*\* 49/);
    const change = { type: 'promote', id: 'b' } as never;
    await expect(leader.changeMembers([change])).rejects.toThrow(/"voter" or "learner"/);
    expect(await driven(clock, leader.propose(Uint8Array.of(7)))).toEqual(Uint8Array.of(7));
    await cluster.close();
  });

  it('rejects invalid options', async () => {
    const clock = new ManualClock();
    const transport = new MemoryNetwork({ clock }).join('a');
    const machine = await openKvStateMachine({ store: new MemoryStore(), apply });
    const good = { self: 'a', members: ['a'], clusterId: 'test', transport, clock, machine };
    const log = new MemoryRaftLog();
    const wrong = [
      { members: ['b'] },
      { members: ['a', 'a'] },
      { self: 'b', members: ['b'] },
      { electionPriority: 2 },
      { maxClockDrift: -1 },
      { electionTimeoutMs: 50, heartbeatIntervalMs: 40 },
      { maxUncommittedBytes: Number.POSITIVE_INFINITY },
      { maxBatchBytes: 2 ** 30 },
    ];
    for (const option of wrong) {
      const opening = openRaftNode({ bootstrap: true, ...good, log, ...option });
      await expect(opening).rejects.toThrow(/must|twice|among|belongs/);
    }
  });
});
