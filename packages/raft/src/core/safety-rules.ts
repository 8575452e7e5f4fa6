/**
 * The safety-critical decisions of Raft, one function each and free of bookkeeping: voting,
 * commitment, acknowledgement, truncation, snapshot installation, reads and membership changes.
 * What counts as a quorum is in configuration/quorum.ts.
 *
 * The rest of the core can be slow or wasteful without affecting correctness; a mistake here loses
 * data. "Paper" is the extended version of "In Search of an Understandable Consensus Algorithm"
 * (2014), "thesis" is Ongaro's dissertation (2014).
 */

import type { Configuration } from '../configuration/configuration.ts';
import { quorumIndex } from '../configuration/quorum.ts';
import type { LogPosition } from '../log/raft-log.ts';

/** Summary of one write issued to stable storage. */
export interface WriteRecord {
  readonly sequence: number;
  /** The lowest index whose entry it changed. */
  readonly firstIndex: number;
  /** The log's last index after the write. */
  readonly lastIndex: number;
  /** The term of that entry. */
  readonly lastTerm: number;
}

/**
 * Whether a log ending at `candidate` is at least as up to date as one ending at `own`.
 * Paper 5.4.1: the later last term wins; in equal terms the longer log.
 */
export function isUpToDate(candidate: LogPosition, own: LogPosition): boolean {
  return candidate.term > own.term || (candidate.term === own.term && candidate.index >= own.index);
}

/**
 * Whether a voter that has voted for `votedFor` in this term may vote for `candidate`.
 * Paper 5.2: at most one vote per term, durable before it is sent.
 */
export function mayVote(votedFor: string | undefined, candidate: string): boolean {
  return votedFor === undefined || votedFor === candidate;
}

/**
 * Whether a leader in `currentTerm` may commit an entry of `entryTerm` by counting replicas.
 * Paper 5.4.2 and figure 8: an entry of an older term can be on a majority and still be
 * overwritten; it commits only together with a later entry of the leader's own term.
 */
export function mayCommit(entryTerm: number, currentTerm: number): boolean {
  return entryTerm === currentTerm;
}

/**
 * The first index at which the follower's log differs from the received `terms`, which start at
 * `firstIndex`. `undefined` if it already has all of them; nothing may be truncated then.
 *
 * Figure 2, AppendEntries 3 and 4: a delayed or duplicated message may carry a prefix of the
 * current log. Truncating without a conflict would drop acknowledged entries.
 */
export function firstConflict(
  firstIndex: number,
  terms: readonly number[],
  ownTerm: (index: number) => number | undefined,
): number | undefined {
  for (let i = 0; i < terms.length; i += 1) {
    if (ownTerm(firstIndex + i) !== terms[i]) return firstIndex + i;
  }
  return undefined;
}

/**
 * The last index of the current log that would survive a crash. `done` is the last durable write,
 * `pending` the later writes in order, and `unwrittenFrom` the first entry not yet issued.
 *
 * Comparing index and term is not enough (the ABA problem of asynchronous appends): an entry can
 * be written, overwritten and written again, and it is not durable while the overwrite is the
 * last completed write. Writes complete in order, so the log is durable up to just before the
 * first index that any pending write touches.
 */
export function lastDurableIndex(
  done: WriteRecord,
  pending: readonly WriteRecord[],
  unwrittenFrom: number,
): number {
  let index = Math.min(done.lastIndex, unwrittenFrom - 1);
  for (const write of pending) index = Math.min(index, write.firstIndex - 1);
  return index;
}

/**
 * How a follower installs a received snapshot, given its own term at the snapshot's index.
 * Paper section 7: a snapshot at or below the commit index is stale. If its last entry matches
 * this log, the entries after it remain valid.
 */
export function installDecision(
  snapshot: LogPosition,
  commitIndex: number,
  ownTerm: number | undefined,
): 'ignore' | 'keep-log' | 'reset-log' {
  if (snapshot.index <= commitIndex) return 'ignore';
  return ownTerm === snapshot.term ? 'keep-log' : 'reset-log';
}

/**
 * Whether a leader in `term` knows the true commit index, given its last committed entry's term.
 * Thesis 6.4, step 1: entries of earlier terms may be committed without the new leader knowing,
 * until it has committed one of its own.
 */
export function knowsCommitIndex(committedTerm: number | undefined, term: number): boolean {
  return committedTerm === term;
}

/**
 * Whether a quorum's confirmation of round `confirmed` proves leadership at `round`.
 * Thesis 6.4, step 3: a deposed leader gets no quorum for a round that began after the read.
 */
export function stillLeads(confirmed: number, round: number): boolean {
  return confirmed >= round;
}

/**
 * Whether the read request of `follower` confirms leadership without a heartbeat round. Both were
 * in this term after the read began, so if they are a quorum, none had elected a later leader.
 */
export function confirmsLeader(
  configuration: Configuration,
  leader: string,
  follower: string,
): boolean {
  return quorumIndex(configuration, (id) => Number(id === leader || id === follower)) > 0;
}

/**
 * Whether a member in `ownTerm` with a live leader ignores a vote request for `voteTerm`.
 * Thesis 6.4.1: the member has granted its leader a lease. Equal terms count too, because a
 * delayed response to its own pre-vote may already have raised its term to the candidate's.
 */
export function holdsBack(voteTerm: number, ownTerm: number): boolean {
  return voteTerm >= ownTerm;
}

/**
 * Whether the lease is valid `elapsedMs` after the acknowledged heartbeat was sent.
 * Thesis 6.4.1, with drift in both directions: this clock may be slow while a voter's is fast.
 */
export function isLeaseValid(
  elapsedMs: number,
  electionTimeoutMs: number,
  maxClockDrift: number,
  isTransferring: boolean,
): boolean {
  // The target of a transfer campaigns without waiting for the lease to end.
  if (isTransferring) return false;
  return elapsedMs * (1 + maxClockDrift) < electionTimeoutMs * (1 - maxClockDrift);
}

/** Whether a starting node must withhold votes because it may have granted a lease before. */
export function mayHavePromised(leaseReads: boolean, term: number): boolean {
  return leaseReads && term > 0;
}

/**
 * Whether a log ending at `end` lacks the entry `committed`. Such a node cannot lead, and if its
 * disk once held that entry, the disk has been rolled back.
 * Paper 5.4: a committed entry is never truncated, and later entries have no lower term.
 */
export function hasLostEntries(committed: LogPosition, end: LogPosition): boolean {
  return !isUpToDate(end, committed);
}

/**
 * Whether a leader whose latest configuration is at `configurationIndex` may propose a membership
 * change. Thesis 4.1: one change at a time, and only after the leader has committed in its own term
 * (Ongaro, raft-dev, July 2015). Otherwise two leaders can make different changes to the same
 * configuration and reach disjoint quorums.
 */
export function mayChangeMembers(
  configurationIndex: number,
  commitIndex: number,
  hasCommittedInTerm: boolean,
): boolean {
  return configurationIndex <= commitIndex && hasCommittedInTerm;
}

/**
 * Whether a leader may leave the joint configuration at `jointIndex`.
 * Paper section 6: once the joint entry is committed, the old voters alone cannot decide.
 */
export function mayLeaveJoint(jointIndex: number, commitIndex: number): boolean {
  return jointIndex <= commitIndex;
}
