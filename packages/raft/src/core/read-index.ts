/**
 * ReadIndex: linearizable reads without a log write (thesis 6.4). The leader records its commit
 * index, confirms its leadership with one heartbeat round, and serves the read once that index is
 * applied. Concurrent reads share a round. A follower requests the index from the leader.
 *
 * Two rules save messages, and neither relies on a clock:
 *
 *  - A follower's request proves what its heartbeat response would: that it was still in the
 *    leader's term after the read began. If those two are a quorum, as among three voters, the
 *    leader answers without a round.
 *  - Where appends are deferred, a stream of rounds goes only to the fastest quorum. The periodic
 *    heartbeat repeats the round to all followers, so a failure delays a read by one interval.
 *
 * A leader change fails no read: local reads are retried with the next leader.
 */

import type { NodeId } from '@ds/transport';
import { quorumIndex } from '../configuration/quorum.ts';
import { followCommit } from './follower.ts';
import { broadcastHeartbeat } from './heartbeat.ts';
import type { RaftMessage } from './message.ts';
import type { RaftState } from './raft-state.ts';
import { MAX_READ_ROUNDS, MAX_REMOTE_READS, type Read } from './read-queue.ts';
import { confirmsLeader, isLeaseValid, knowsCommitIndex, stillLeads } from './safety-rules.ts';

type Message<K extends RaftMessage['kind']> = Extract<RaftMessage, { kind: K }>;

export function receiveRead(raft: RaftState, id: number): void {
  raft.reads.waiting.push({ from: undefined, id });
}

/** Answers or queues a request of the current term. Dropping it is safe, because the follower retries. */
export function receiveReadRequest(
  raft: RaftState,
  from: NodeId,
  { context }: Message<'read'>,
): void {
  if (raft.role !== 'leader' || raft.reads.remote >= MAX_REMOTE_READS) return;
  const { configuration, self, log, commitIndex, term } = raft;
  const read = { from, id: context };
  const isQuorum = confirmsLeader(configuration, self, from);
  if (isQuorum && knowsCommitIndex(log.term(commitIndex), term)) {
    answer(raft, commitIndex, [read]);
  } else raft.reads.waiting.push(read);
  // The follower needs the entries up to the read index.
  const progress = raft.progress.get(from);
  if (progress !== undefined) progress.deferredUntilMs = Number.NEGATIVE_INFINITY;
}

export function receiveReadResponse(
  raft: RaftState,
  from: NodeId,
  { context, index }: Message<'read-response'>,
): void {
  const asked = raft.reads.asked.get(context);
  if (asked === undefined || asked.askedOf !== from || raft.leader !== from) return;
  raft.reads.asked.delete(context);
  for (const id of asked.ids) raft.reads.confirmed.push({ id, index });
  followCommit(raft, index);
}

/** Advances each pending read as far as possible. */
export function advanceReads(raft: RaftState): void {
  const { reads } = raft;
  if (raft.role === 'leader') {
    if (reads.waiting.length > 0) startRound(raft);
    if (reads.rounds.length > 0) confirmRounds(raft);
  } else if (reads.waiting.length > 0) {
    askLeader(raft);
  }
  if (reads.confirmed.length > 0) serveReads(raft);
}

/** Resends read requests that timed out or were sent to an earlier leader. */
export function retryReads(raft: RaftState): void {
  const { leader, reads, nowMs } = raft;
  if (leader === undefined || raft.role === 'leader') return;
  for (const [context, asked] of reads.asked) {
    // The same sum as in `readDeadline`. A difference can round down, and the timer would then spin.
    const isFresh = nowMs < asked.askedMs + 2 * raft.options.heartbeatIntervalMs;
    if (asked.askedOf === leader && isFresh) continue;
    asked.askedOf = leader;
    asked.askedMs = nowMs;
    raft.send(leader, { kind: 'read', term: raft.term, context });
  }
}

/** When `retryReads` is next needed. */
export function readDeadline(raft: RaftState): number {
  if (raft.reads.asked.size === 0 || raft.leader === undefined || raft.role === 'leader') {
    return Number.POSITIVE_INFINITY;
  }
  let earliest = Number.POSITIVE_INFINITY;
  for (const { askedMs } of raft.reads.asked.values()) earliest = Math.min(earliest, askedMs);
  return earliest + 2 * raft.options.heartbeatIntervalMs;
}

function startRound(raft: RaftState): void {
  const { reads, log, commitIndex } = raft;
  if (reads.rounds.length >= MAX_READ_ROUNDS) return;
  if (!knowsCommitIndex(log.term(commitIndex), raft.term)) return;
  if (raft.options.leaseReads && leaseHolds(raft)) {
    answer(raft, commitIndex, reads.waiting);
    reads.waiting = [];
    return;
  }
  reads.round += 1;
  reads.rounds.push({ round: reads.round, index: commitIndex, reads: reads.waiting });
  reads.waiting = [];
  if (raft.progress.size === 0) return;
  const followers = [...raft.progress.values()].filter((each) => !each.skipsReadRounds);
  broadcastHeartbeat(raft, undefined, followers);
}

function confirmRounds(raft: RaftState): void {
  const { reads } = raft;
  const confirmed = confirmedRound(raft);
  while (reads.rounds.length > 0) {
    const { round, index, reads: members } = reads.rounds[0]!;
    if (!stillLeads(confirmed, round)) return;
    reads.rounds.shift();
    answer(raft, index, members);
    if (!raft.options.deferredAppendIntervalMs) continue;
    for (const follower of raft.progress.values()) {
      follower.skipsReadRounds = follower.round < round;
    }
  }
}

/** The latest heartbeat round acknowledged by a quorum, counting the leader. */
function confirmedRound({ reads, self, progress, configuration }: RaftState): number {
  return quorumIndex(configuration, (id) =>
    id === self ? reads.round : (progress.get(id)?.round ?? 0),
  );
}

function leaseHolds(raft: RaftState): boolean {
  const { lease, nowMs, options } = raft;
  lease.confirmed(confirmedRound(raft));
  const elapsedMs = nowMs - lease.sinceMs;
  const { electionTimeoutMs, maxClockDrift } = options;
  return isLeaseValid(elapsedMs, electionTimeoutMs, maxClockDrift, lease.isTransferring);
}

function answer(raft: RaftState, index: number, reads: readonly Read[]): void {
  for (const { from, id } of reads) {
    if (from === undefined) raft.reads.confirmed.push({ id, index });
    else raft.send(from, { kind: 'read-response', term: raft.term, context: id, index });
  }
}

function askLeader(raft: RaftState): void {
  const { reads, leader } = raft;
  if (leader === undefined) return;
  const ids = reads.waiting.map((read) => read.id);
  reads.waiting = [];
  const context = reads.nextContext();
  reads.asked.set(context, { ids, askedOf: leader, askedMs: raft.nowMs });
  raft.send(leader, { kind: 'read', term: raft.term, context });
}

function serveReads(raft: RaftState): void {
  const { reads, appliedIndex } = raft;
  // The state machine is unreadable while a snapshot is being restored.
  if (raft.restoring !== undefined) return;
  const ready = reads.confirmed.filter((read) => read.index <= appliedIndex);
  if (ready.length === 0) return;
  raft.effects.reads = [...raft.effects.reads, ...ready];
  reads.confirmed = reads.confirmed.filter((read) => read.index > appliedIndex);
}
