/**
 * Leader election: pre-vote, voting, randomized timeouts and check-quorum (paper 5.2, thesis 9.6).
 *
 * A node that times out first runs a pre-vote, and increments its term only if a majority would
 * elect it. Members with a live leader do not grant it, so a node that rejoins after a partition
 * cannot disrupt the cluster. A leader that has no response from a majority for one election
 * timeout steps down (check-quorum), so that clients fail over and followers can elect another.
 *
 * A vote is sent, and a candidate counts its own, only once it is durable.
 */

import type { NodeId } from '@ds/transport';
import { quorumIndex, quorumVote } from '../configuration/quorum.ts';
import type { LogPosition } from '../log/raft-log.ts';
import { syncProgress } from './active-configuration.ts';
import { hasRolledBack, mergeWatermarks, missingCommittedEntry } from './durable-watermarks.ts';
import { periodicHeartbeat } from './heartbeat.ts';
import { appendConfiguration, leaderAppend } from './leader-append.ts';
import { MAX_TERM, type RaftMessage, type VoteMetadata } from './message.ts';
import { invariant, type RaftState } from './raft-state.ts';
import { becomeFollower, setRole } from './role.ts';
import { holdsBack, isUpToDate, mayVote } from './safety-rules.ts';

type Message<K extends RaftMessage['kind']> = Extract<RaftMessage, { kind: K }>;

/** Negligible against the 2^49 available terms. */
const MAX_SKIPPED_TERMS = 1_000;

/** Starts an election after an election timeout, or on the leader's `timeout-now` (`transfer`). */
export function campaign(raft: RaftState, transfer: boolean): void {
  // A node that lacks a committed entry cannot win, but it still runs the pre-vote. If that entry
  // has removed it, only the replies will tell it so.
  const isFutileTransfer = transfer && missingCommittedEntry(raft, raft.end) !== undefined;
  if (raft.term >= MAX_TERM - 1 || !raft.mayCampaign || isFutileTransfer) {
    raft.resetElectionTimer();
    return;
  }
  raft.leader = undefined;
  raft.transferElection = transfer;
  if (transfer) becomeCandidate(raft);
  else becomePreCandidate(raft);
}

export function receivePreVote(raft: RaftState, from: NodeId, message: Message<'pre-vote'>): void {
  if (message.term < raft.term) {
    rejectOldTerm(raft, from, 'pre-vote-response');
    return;
  }
  if (raft.leaderIsAlive) return;
  const granted = message.term > raft.term && isCandidateUpToDate(raft, message);
  // A grant echoes the prospective term; a rejection carries this node's current term.
  const term = granted ? message.term : raft.term;
  raft.sendWhenSettled(from, { kind: 'pre-vote-response', term, granted, ...voteMetadata(raft) });
}

export function receivePreVoteResponse(
  raft: RaftState,
  from: NodeId,
  message: Message<'pre-vote-response'>,
): void {
  if (raft.role !== 'pre-candidate') return;
  if (message.granted && message.term !== raft.term + 1) return;
  recordVote(raft, from, message);
  if (isElected(raft)) becomeCandidate(raft);
}

/** Whether to ignore a vote request, without adopting its term, because the leader is alive. */
export function isDisruptive(raft: RaftState, { term, transfer }: Message<'vote'>): boolean {
  return !transfer && raft.leaderIsAlive && holdsBack(term, raft.term);
}

export function receiveVote(raft: RaftState, from: NodeId, message: Message<'vote'>): void {
  if (message.term < raft.term) {
    rejectOldTerm(raft, from, 'vote-response');
    return;
  }
  const granted =
    (raft.role === 'follower' || raft.role === 'pre-candidate') &&
    (raft.leader === undefined || raft.leader === from) &&
    mayVote(raft.votedFor, from) &&
    isCandidateUpToDate(raft, message);
  if (granted) {
    if (raft.votedFor !== from) {
      raft.votedFor = from;
      raft.hardStateDirty = true;
    }
    raft.resetElectionTimer();
  }
  const { term } = raft;
  raft.sendWhenSettled(from, { kind: 'vote-response', term, granted, ...voteMetadata(raft) });
}

export function receiveVoteResponse(
  raft: RaftState,
  from: NodeId,
  message: Message<'vote-response'>,
): void {
  if (raft.role !== 'candidate') return;
  recordVote(raft, from, message);
  electIfWon(raft);
}

/** Term and vote are now durable: sends the deferred messages and counts a candidate's own vote. */
export function hardStateSettled(raft: RaftState): void {
  const deferred = raft.deferred;
  raft.deferred = [];
  for (const { to, message } of deferred) {
    const stale = message.kind === 'vote' && raft.role !== 'candidate';
    if (!stale && message.term >= raft.term) raft.send(to, message);
  }
  if (raft.role === 'candidate') {
    voteForSelf(raft);
    electIfWon(raft);
  }
}

/** Steps down if no majority has responded for one election timeout. */
export function checkQuorum(raft: RaftState): void {
  const { self, nowMs, progress } = raft;
  const contactMs = quorumIndex(raft.configuration, (id) =>
    id === self ? nowMs : (progress.get(id)?.lastContactMs ?? Number.NEGATIVE_INFINITY),
  );
  if (nowMs - contactMs < raft.options.electionTimeoutMs) return;
  becomeFollower(raft, undefined);
}

function becomePreCandidate(raft: RaftState): void {
  setRole(raft, 'pre-candidate');
  raft.votes.clear();
  voteForSelf(raft);
  raft.resetElectionTimer();
  if (isElected(raft)) {
    becomeCandidate(raft);
    return;
  }
  const request = { kind: 'pre-vote', term: raft.term + 1, ...voteMetadata(raft) } as const;
  for (const peer of raft.peers) raft.send(peer, request);
}

function becomeCandidate(raft: RaftState): void {
  raft.term += 1 + skippedTerms(raft);
  raft.electionsStarted += 1;
  raft.votedFor = raft.self;
  raft.hardStateDirty = true;
  setRole(raft, 'candidate');
  raft.votes.clear();
  raft.resetElectionTimer();
  const { term, transferElection: transfer } = raft;
  const request = { kind: 'vote', term, transfer, ...voteMetadata(raft) } as const;
  // Deferred until the candidate's own vote is durable. That write follows all earlier entry
  // writes, so the advertised log is durable too.
  for (const peer of raft.peers) raft.sendWhenSettled(peer, request);
}

/**
 * A process's first candidacy skips a random number of terms. A voter restored from an
 * older copy can vote twice in one term. Two leaders could then write different entries with the
 * same index and term, which would be undetectable. With distinct terms the entries conflict, and a
 * member that has committed the other leader's entries reports the divergence.
 */
function skippedTerms({ term, electionsStarted, random, options }: RaftState): number {
  if (term === 0 || electionsStarted > 0 || options.consecutiveTerms) return 0;
  return Math.floor(random * MAX_SKIPPED_TERMS);
}

function electIfWon(raft: RaftState): void {
  if (isElected(raft)) becomeLeader(raft);
}

function becomeLeader(raft: RaftState): void {
  invariant(raft.hardStateSettled, 1, 'elected before its own vote was durable');
  setRole(raft, 'leader');
  raft.leader = raft.self;
  syncProgress(raft);
  const { lastIndex, bytes } = raft.applying ?? { lastIndex: raft.appliedIndex, bytes: 0 };
  raft.unappliedBytes = bytes + raft.log.bytesBetween(lastIndex + 1, raft.log.lastIndex);
  // Paper section 8: entries of earlier terms commit with the new leader's first entry. The very
  // first leader appends the initial configuration instead of a no-op, so that joining nodes get
  // it.
  if (raft.configurationIndex === 0) appendConfiguration(raft, raft.configuration);
  else leaderAppend(raft, { kind: 'no-op', command: new Uint8Array(0), tag: undefined });
  periodicHeartbeat(raft);
}

function rejectOldTerm(
  raft: RaftState,
  to: NodeId,
  kind: 'pre-vote-response' | 'vote-response',
): void {
  raft.sendWhenSettled(to, { kind, term: raft.term, granted: false, ...voteMetadata(raft) });
}

/** The log position and watermarks that every election message carries. */
function voteMetadata({ end, watermarks }: RaftState): VoteMetadata {
  return { lastIndex: end.index, lastTerm: end.term, watermarks };
}

/** Whether the candidate's log is as up to date as this one and has all known committed entries. */
function isCandidateUpToDate(
  raft: RaftState,
  { lastIndex, lastTerm, watermarks }: VoteMetadata,
): boolean {
  mergeWatermarks(raft, watermarks);
  const end: LogPosition = { index: lastIndex, term: lastTerm };
  return isUpToDate(end, raft.end) && missingCommittedEntry(raft, end) === undefined;
}

function recordVote(
  raft: RaftState,
  from: NodeId,
  { granted, lastIndex, lastTerm, watermarks }: VoteMetadata & { readonly granted: boolean },
): void {
  mergeWatermarks(raft, watermarks);
  raft.votes.set(from, { granted, end: { index: lastIndex, term: lastTerm } });
}

function voteForSelf(raft: RaftState): void {
  raft.votes.set(raft.self, { granted: true, end: raft.end });
}

/** Recounts all votes against the latest watermarks, including those of the last response. */
function isElected(raft: RaftState): boolean {
  if (missingCommittedEntry(raft, raft.end) !== undefined) return false;
  const result = quorumVote(raft.configuration, (voter) => {
    const vote = raft.votes.get(voter);
    return vote?.granted && !hasRolledBack(raft, voter, vote.end);
  });
  return result === 'won';
}
