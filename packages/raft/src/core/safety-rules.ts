/**
 * The safety-critical decisions of Raft, one function each and free of bookkeeping: voting,
 * commitment, acknowledgement, truncation, snapshot installation and reads.
 *
 * The rest of the core can be slow or wasteful without affecting correctness; a mistake here loses
 * data. "Paper" is the extended version of "In Search of an Understandable Consensus Algorithm"
 * (2014), "thesis" is Ongaro's dissertation (2014).
 */

import type { Configuration } from '../configuration/configuration.ts';
import type { IndexedConfiguration } from '../configuration/configuration-history.ts';
import { quorumIndex, quorumVote } from '../configuration/quorum.ts';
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

export interface Rules {
  /** Whether a log ending at `candidate` is at least as up to date as one ending at `own`. */
  isUpToDate(candidate: LogPosition, own: LogPosition): boolean;
  /** Whether a voter that has voted for `votedFor` in this term may vote for `candidate`. */
  mayVote(votedFor: string | undefined, candidate: string): boolean;
  /** Whether a leader in `currentTerm` may commit an entry of `entryTerm` by counting replicas. */
  mayCommit(entryTerm: number, currentTerm: number): boolean;
  /**
   * First index at which the follower's log differs from the received `terms`, which start at
   * `firstIndex`. `undefined` if it already has all of them; nothing may be truncated then.
   */
  firstConflict(
    firstIndex: number,
    terms: readonly number[],
    ownTerm: (index: number) => number | undefined,
  ): number | undefined;
  /**
   * Last index of the current log that would survive a crash. `done` is the last durable write,
   * `pending` the later writes in order, and `unwrittenFrom` the first entry not yet issued.
   */
  durableIndex(
    done: WriteRecord,
    pending: readonly WriteRecord[],
    unwrittenFrom: number,
    ownTerm: (index: number) => number | undefined,
  ): number;
  /** How a follower installs a received snapshot, given its own term at the snapshot's index. */
  installDecision(
    snapshot: LogPosition,
    commitIndex: number,
    ownTerm: number | undefined,
  ): 'ignore' | 'keep-log' | 'reset-log';
  /**
   * Whether a leader in `term` knows the true commit index, given its last committed entry's term.
   */
  knowsCommitIndex(committedTerm: number | undefined, term: number): boolean;
  /** Whether a quorum's confirmation of round `confirmed` proves leadership at `round`. */
  stillLeads(confirmed: number, round: number): boolean;
  /** Whether a member in `ownTerm` with a live leader ignores a vote request for `voteTerm`. */
  holdsBack(voteTerm: number, ownTerm: number): boolean;
  /** Start time of the lease granted by a heartbeat that a quorum has acknowledged. */
  leaseStart(sentMs: number, answeredMs: number): number;
  /** Whether the lease is valid `elapsedMs` after the acknowledged heartbeat was sent. */
  leaseHolds(
    elapsedMs: number,
    electionTimeoutMs: number,
    maxClockDrift: number,
    isTransferring: boolean,
  ): boolean;
  /**
   * Whether a log ending at `end` lacks the entry `committed`. Such a node cannot lead, and if its
   * disk once held that entry, the disk has been rolled back.
   */
  hasLostEntries(committed: LogPosition, end: LogPosition): boolean;
  /** Whether a starting node must withhold votes because it may have granted a lease before. */
  mayHavePromised(leaseReads: boolean, term: number): boolean;
  /** Selects the active configuration from a log's history, which ascends by index. */
  configurationInForce(
    history: readonly IndexedConfiguration[],
    commitIndex: number,
  ): IndexedConfiguration;
  /** The highest value that a quorum has reached. */
  agreed(configuration: Configuration, reached: (voter: string) => number): number;
  /** Whether a quorum has granted its vote. */
  isElected(configuration: Configuration, vote: (voter: string) => boolean | undefined): boolean;
  /**
   * Whether a leader whose latest configuration is at `configurationIndex` may propose a membership
   * change. `knowsCommitIndex` is the result of the rule of that name.
   */
  mayChangeMembers(
    configurationIndex: number,
    commitIndex: number,
    knowsCommitIndex: boolean,
  ): boolean;
  /** Whether the read request of `follower` confirms leadership without a heartbeat round. */
  confirmsLeader(configuration: Configuration, leader: string, follower: string): boolean;
  /** Whether a leader may leave the joint configuration at `jointIndex`. */
  mayLeaveJoint(jointIndex: number, commitIndex: number): boolean;
}

export const raftRules: Rules = {
  // Paper 5.4.1: the later last term wins; in equal terms the longer log.
  isUpToDate: (candidate, own) =>
    candidate.term > own.term || (candidate.term === own.term && candidate.index >= own.index),

  // Paper 5.2: at most one vote per term, durable before it is sent.
  mayVote: (votedFor, candidate) => votedFor === undefined || votedFor === candidate,

  // Paper 5.4.2 and figure 8: an entry of an older term can be on a majority and still be
  // overwritten; it commits only together with a later entry of the leader's own term.
  mayCommit: (entryTerm, currentTerm) => entryTerm === currentTerm,

  // Figure 2, AppendEntries 3 and 4: a delayed or duplicated message may carry a prefix of the
  // current log. Truncating without a conflict would drop acknowledged entries.
  firstConflict(firstIndex, terms, ownTerm) {
    for (let i = 0; i < terms.length; i += 1) {
      if (ownTerm(firstIndex + i) !== terms[i]) return firstIndex + i;
    }
    return undefined;
  },

  // Comparing index and term is not enough (the ABA problem of asynchronous appends): an entry can
  // be written, overwritten and written again, and it is not durable while the overwrite is the
  // last completed write. Writes complete in order, so the log is durable up to just before the
  // first index that any pending write touches.
  durableIndex(done, pending, unwrittenFrom) {
    let index = Math.min(done.lastIndex, unwrittenFrom - 1);
    for (const write of pending) index = Math.min(index, write.firstIndex - 1);
    return index;
  },

  // Paper section 7: a snapshot at or below the commit index is stale. If its last entry matches
  // this log, the entries after it remain valid.
  installDecision(snapshot, commitIndex, ownTerm) {
    if (snapshot.index <= commitIndex) return 'ignore';
    return ownTerm === snapshot.term ? 'keep-log' : 'reset-log';
  },

  // Thesis 6.4, step 1: entries of earlier terms may be committed without the new leader knowing,
  // until it has committed one of its own.
  knowsCommitIndex: (committedTerm, term) => committedTerm === term,

  // Thesis 6.4, step 3: a deposed leader gets no quorum for a round that began after the read.
  stillLeads: (confirmed, round) => confirmed >= round,

  // Both were in this term after the read began, so no quorum had elected a later leader by then.
  confirmsLeader: (configuration, leader, follower) =>
    quorumIndex(configuration, (id) => Number(id === leader || id === follower)) > 0,

  // Thesis 6.4.1: the member has granted its leader a lease. Equal terms count too, because a
  // delayed response to its own pre-vote may already have raised its term to the candidate's.
  holdsBack: (voteTerm, ownTerm) => voteTerm >= ownTerm,

  // The follower's timeout started when the heartbeat arrived, at the earliest when it was sent.
  leaseStart: (sentMs) => sentMs,

  // Thesis 6.4.1, with drift in both directions: this clock may be slow while a voter's is fast.
  leaseHolds: (elapsedMs, electionTimeoutMs, maxClockDrift, isTransferring) =>
    !isTransferring && elapsedMs * (1 + maxClockDrift) < electionTimeoutMs * (1 - maxClockDrift),

  // Paper 5.4: a committed entry is never truncated, and later entries have no lower term.
  hasLostEntries: (committed, end) => !raftRules.isUpToDate(end, committed),

  mayHavePromised: (leaseReads, term) => leaseReads && term > 0,

  // Paper section 6: the latest in the log, committed or not. A member that waited for the commit
  // would use the old quorum while others use the new one.
  configurationInForce: (history) => history[history.length - 1]!,

  // Paper section 6: a majority of the old voters and one of the new; learners do not count.
  agreed: quorumIndex,
  isElected: (configuration, vote) => quorumVote(configuration, vote) === 'won',

  // Thesis 4.1: one change at a time, and only after the leader has committed in its own term
  // (Ongaro, raft-dev, July 2015). Otherwise two leaders can make different changes to the same
  // configuration and reach disjoint quorums.
  mayChangeMembers: (configurationIndex, commitIndex, knowsCommitIndex) =>
    configurationIndex <= commitIndex && knowsCommitIndex,

  // Paper section 6: once the joint entry is committed, the old voters alone cannot decide.
  mayLeaveJoint: (jointIndex, commitIndex) => jointIndex <= commitIndex,
};
