/**
 * Quiescence: an idle group sends no messages, because one heartbeat per pair of nodes replaces
 * those of all their idle groups (groups/node-heartbeats.ts). It makes a claim for each group: "I lead
 * this term, and the log is committed up to its end, this index". A follower that agrees treats the
 * claim as a heartbeat, and the leader treats the agreement as its response.
 *
 * An agreement lapses unless it is renewed. The leader then sends ordinary heartbeats again, as it
 * does to a follower that disagrees or never answers.
 *
 * Invariant: a claim only postpones elections and check-quorum. It commits nothing and confirms no
 * read, so safety does not depend on it.
 */
import type { NodeId } from '@ds/transport';
import type { LogPosition } from '../log/raft-log.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import { heardFromLeader } from './role.ts';

/** The followers to which another heartbeat would tell nothing new. */
export function idleFollowers(raft: RaftState): NodeId[] {
  // Only the group's own heartbeats renew a read lease.
  if (raft.options.leaseReads) return [];
  const idle = [...raft.progress.values()].filter((progress) => isIdle(raft, progress));
  return idle.map(({ peer }) => peer);
}

/** Follower: whether `leader`'s claim that its log ends at `end` describes this member too. */
export function agreesWith(raft: RaftState, leader: NodeId, end: LogPosition): boolean {
  return (
    raft.role === 'follower' &&
    raft.leader === leader &&
    raft.term === end.term &&
    raft.commitIndex === end.index &&
    raft.contradictedBy === undefined
  );
}

export function receiveClaim(raft: RaftState, leader: NodeId, end: LogPosition): void {
  if (agreesWith(raft, leader, end)) heardFromLeader(raft, leader);
}

/** Leader: `peer` has answered a claim of `term`. It disagreed if `untilMs` is not in the future. */
export function receiveAgreement(
  raft: RaftState,
  peer: NodeId,
  term: number,
  untilMs: number,
): void {
  const progress = raft.progress.get(peer);
  if (progress === undefined || term !== raft.term) return;
  progress.quiescentUntilMs = untilMs;
  if (untilMs > raft.nowMs) progress.lastContactMs = raft.nowMs;
}

/** Whether the node's heartbeat replaces this group's. */
export function isQuiescent(raft: RaftState, progress: Progress): boolean {
  return raft.nowMs < progress.quiescentUntilMs && isIdle(raft, progress);
}

/** Until when a leader needs no clock tick; in the past unless every follower is quiescent. */
export function quiescentUntil(raft: RaftState): number {
  const isBusy =
    raft.appliedIndex < raft.log.lastIndex ||
    raft.progress.size === 0 ||
    raft.reads.rounds.length > 0 ||
    raft.transfer !== undefined;
  if (isBusy) return Number.NEGATIVE_INFINITY;
  let untilMs = Number.POSITIVE_INFINITY;
  for (const progress of raft.progress.values()) {
    if (!isQuiescent(raft, progress)) return Number.NEGATIVE_INFINITY;
    untilMs = Math.min(untilMs, progress.quiescentUntilMs);
  }
  return untilMs;
}

/** The follower has answered a heartbeat with the final commit index and watermarks. */
function isIdle(raft: RaftState, progress: Progress): boolean {
  return (
    progress.heartbeatCommitIndex === raft.log.lastIndex &&
    progress.heartbeatWatermarks === raft.watermarks &&
    progress.lastContactMs >= progress.heartbeatSentMs
  );
}
