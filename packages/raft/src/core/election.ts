/**
 * Who leads: pre-vote, votes, randomised timeouts, and stepping down (paper 5.2, thesis 9.6).
 *
 * A node that times out first asks whether an election could succeed (pre-vote) and changes nothing
 * until a majority says so; members that hear from a leader say no. So a node that rejoins after a
 * partition disturbs nobody. A leader that hears from no majority for an election timeout steps
 * down (check-quorum), so that its clients look elsewhere and its followers are free.
 *
 * Votes leave a node, and its own vote counts, only when they are on disk.
 */
import type { NodeId } from '@ds/transport';
import type { LogPosition } from '../log/raft-log.ts';
import { syncProgress } from './active-configuration.ts';
import { hasRolledBack, mergeWatermarks, missingCommittedEntry } from './durable-watermarks.ts';
import { periodicHeartbeat } from './heartbeat.ts';
import { appendConfiguration, leaderAppend } from './leader-append.ts';
import { MAX_TERM, type RaftMessage, type VoteMetadata } from './message.ts';
import { invariant, type RaftState } from './raft-state.ts';
import { becomeFollower, setRole } from './role.ts';

type Message<K extends RaftMessage['kind']> = Extract<RaftMessage, { kind: K }>;

/** Few beside the 2^49 terms that there are. */
const MAX_SKIPPED_TERMS = 1_000;

/** The election timer has run out, or the leader has asked for an election. */
export function campaign(raft: RaftState, transfer: boolean): void {
  if (
    raft.term >= MAX_TERM - 1 ||
    !raft.mayCampaign ||
    missingCommittedEntry(raft, raft.end) !== undefined
  ) {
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
  // A grant answers for the term that was asked about, a refusal tells this node's own.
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
  takeVote(raft, from, message);
  if (isElected(raft)) becomeCandidate(raft);
}

/** Whether a vote request gets no answer, and does not even raise the term: the leader is alive. */
export function isDisruptive(raft: RaftState, { term, transfer }: Message<'vote'>): boolean {
  return !transfer && raft.leaderIsAlive && raft.rules.holdsBack(term, raft.term);
}

export function receiveVote(raft: RaftState, from: NodeId, message: Message<'vote'>): void {
  if (message.term < raft.term) {
    rejectOldTerm(raft, from, 'vote-response');
    return;
  }
  const granted =
    (raft.role === 'follower' || raft.role === 'pre-candidate') &&
    (raft.leader === undefined || raft.leader === from) &&
    raft.rules.mayVote(raft.votedFor, from) &&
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
  takeVote(raft, from, message);
  electIfWon(raft);
}

/** Term and vote have reached the disk: what waited for that may leave, and one's own vote counts. */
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

/** Steps down when no majority has answered for an election timeout. */
export function checkQuorum(raft: RaftState): void {
  const { self, nowMs, progress } = raft;
  const contactMs = raft.rules.agreed(raft.configuration, (id) =>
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
  const question = { kind: 'pre-vote', term: raft.term + 1, ...voteMetadata(raft) } as const;
  for (const peer of raft.peers) raft.send(peer, question);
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
  const question = { kind: 'vote', term, transfer, ...voteMetadata(raft) } as const;
  // Deferred, since a voter must be able to trust that this candidate keeps its vote and its log:
  // the write that carries the vote comes after those of all entries so far.
  for (const peer of raft.peers) raft.sendWhenSettled(peer, question);
}

/**
 * The first candidacy since this node was opened skips some terms. A voter whose directory was
 * replaced by an older copy can vote twice in one term, and then entries of two leaders would have
 * the same place and term: nobody could tell them apart. With terms of their own they conflict, and
 * whoever has the others' committed ones says so.
 */
function skippedTerms({ term, electionsStarted, random }: RaftState): number {
  return term > 0 && electionsStarted === 0 ? Math.floor(random * MAX_SKIPPED_TERMS) : 0;
}

function electIfWon(raft: RaftState): void {
  if (isElected(raft)) becomeLeader(raft);
}

function becomeLeader(raft: RaftState): void {
  invariant(raft.hardStateSettled, 1, 'a leader whose own vote is not on disk');
  setRole(raft, 'leader');
  raft.leader = raft.self;
  syncProgress(raft);
  const { lastIndex, bytes } = raft.applying ?? { lastIndex: raft.appliedIndex, bytes: 0 };
  raft.unappliedBytes = bytes + raft.log.bytesBetween(lastIndex + 1, raft.log.lastIndex);
  // Paper section 8: what earlier leaders left uncommitted commits with the first own entry.
  // The first leader of all writes down who began the group, so that whoever joins learns it.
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

/** What this node tells of itself and the others in every message of an election. */
function voteMetadata({ end, holdings }: RaftState): VoteMetadata {
  return { lastIndex: end.index, lastTerm: end.term, holdings };
}

/** Whether a candidate has all that this node has, and all that it knows to be committed. */
function isCandidateUpToDate(
  raft: RaftState,
  { lastIndex, lastTerm, holdings }: VoteMetadata,
): boolean {
  mergeWatermarks(raft, holdings);
  const end: LogPosition = { index: lastIndex, term: lastTerm };
  return raft.rules.isUpToDate(end, raft.end) && missingCommittedEntry(raft, end) === undefined;
}

function takeVote(
  raft: RaftState,
  from: NodeId,
  { granted, lastIndex, lastTerm, holdings }: VoteMetadata & { readonly granted: boolean },
): void {
  mergeWatermarks(raft, holdings);
  raft.votes.set(from, { granted, end: { index: lastIndex, term: lastTerm } });
}

function voteForSelf(raft: RaftState): void {
  raft.votes.set(raft.self, { granted: true, end: raft.end });
}

/** Uses what all voters have told, the last one too. */
function isElected(raft: RaftState): boolean {
  if (missingCommittedEntry(raft, raft.end) !== undefined) return false;
  return raft.rules.isElected(raft.configuration, (voter) => {
    const vote = raft.votes.get(voter);
    return vote?.granted && !hasRolledBack(raft, voter, vote.end);
  });
}
