/** Term and role transitions (paper 5.1). */
import type { NodeId } from '@ds/transport';
import type { RaftRole, RaftState } from './raft-state.ts';

/** Advances to a higher `term`, clears the vote and becomes a follower. */
export function enterTerm(raft: RaftState, term: number): void {
  if (term <= raft.term) return;
  raft.term = term;
  raft.votedFor = undefined;
  raft.hardStateDirty = true;
  becomeFollower(raft, undefined);
}

/** Becomes a follower in the current term. `leader` is `undefined` if not known yet. */
export function becomeFollower(raft: RaftState, leader: NodeId | undefined): void {
  setRole(raft, 'follower');
  raft.leader = leader;
  // On a slow link, a follower times out between two chunks of a snapshot. Without the history of
  // the leader that it returns to, it would drop every chunk.
  const isSameLeader = raft.followed?.term === raft.term && raft.followed.leader === leader;
  if (!isSameLeader) raft.leaderHistory = undefined;
  raft.followed = leader === undefined ? undefined : { leader, term: raft.term };
  raft.verifiedIndex = raft.commitIndex;
  raft.acknowledgedIndex = 0;
  raft.acknowledgementOwed = false;
  raft.resetElectionTimer();
}

/** Records a message from this term's leader. Returns false if the term has another leader. */
export function heardFromLeader(raft: RaftState, from: NodeId): boolean {
  // Election safety: a second leader of one term is a broken or hostile peer.
  if (raft.role === 'leader' || (raft.leader !== undefined && raft.leader !== from)) {
    raft.refuseLeader(from);
    return false;
  }
  if (raft.role !== 'follower' || raft.leader === undefined) becomeFollower(raft, from);
  raft.leaderContactMs = raft.nowMs;
  raft.resetElectionTimer();
  return true;
}

/** Sets the role, and clears leader-only state when leadership begins or ends. */
export function setRole(raft: RaftState, role: RaftRole): void {
  if (raft.role === role) return;
  const leadershipChanges = raft.role === 'leader' || role === 'leader';
  raft.role = role;
  if (!leadershipChanges) return;
  raft.progress.clear();
  raft.transfer = undefined;
  raft.overtaken = undefined;
  raft.stalled = undefined;
  raft.reads.requeue();
  raft.lease.reset();
}
