/**
 * Follower side of log replication (paper 5.3): appends the leader's entries where the logs match,
 * and acknowledges them once durable. Messages may be delayed, duplicated or reordered.
 */

import type { NodeId } from '@ds/transport';
import { onEntryAppended, refreshConfiguration } from './active-configuration.ts';
import { lastKnownCommitted, mergeWatermarks } from './durable-watermarks.ts';
import type { AppendMessage, Match, RaftMessage } from './message.ts';
import type { RaftState } from './raft-state.ts';
import { heardFromLeader } from './role.ts';
import { firstConflict } from './safety-rules.ts';
import { contradicts, isTermHistory } from './term-history.ts';

export function receiveAppend(raft: RaftState, from: NodeId, message: AppendMessage): void {
  if (!heardFromLeader(raft, from)) return;
  const { entries } = message;
  const { log } = raft;
  const skip = Math.max(0, log.baseIndex - message.previousIndex);
  const last = message.previousIndex + entries.length;
  if (skip > 0 && conflictsWithBase(raft, message, skip)) {
    raft.refuseLeader(from);
    return;
  }
  if (last < log.baseIndex) {
    oweAcknowledgement(raft, log.baseIndex);
    return;
  }
  if (skip === 0 && log.term(message.previousIndex) !== message.previousTerm) {
    rejectAppend(raft, from, message);
    return;
  }
  const terms = new Array<number>(entries.length - skip);
  for (let i = skip; i < entries.length; i += 1) terms[i - skip] = entries[i]!.term;
  const first = message.previousIndex + skip + 1;
  const conflict = firstConflict(first, terms, (index) => log.term(index));
  if (conflict !== undefined) {
    // A correct leader never conflicts with a committed entry.
    if (conflict <= log.lastIndex && conflict <= lastKnownCommitted(raft)) {
      raft.refuseLeader(from);
      return;
    }
    if (conflict <= log.lastIndex) {
      raft.truncateAfter(conflict - 1);
      refreshConfiguration(raft);
    }
    for (let i = conflict - message.previousIndex - 1; i < entries.length; i += 1) {
      log.append(entries[i]!);
      onEntryAppended(raft, entries[i]!);
    }
  }
  if (raft.contradictedBy === from) raft.contradictedBy = undefined;
  raft.verifiedIndex = Math.max(raft.verifiedIndex, last);
  followCommit(raft, message.commitIndex);
  raft.acknowledgementOwed = true;
}

/** Whether the first `count` entries, which are compacted here, cannot lead up to the log's base. */
function conflictsWithBase({ log }: RaftState, message: AppendMessage, count: number): boolean {
  const { entries, previousTerm } = message;
  if (count <= entries.length) return entries[count - 1]!.term !== log.baseTerm;
  return (entries.at(-1)?.term ?? previousTerm) > log.baseTerm;
}

function rejectAppend(raft: RaftState, from: NodeId, message: AppendMessage): void {
  const { previousIndex, previousTerm, term } = message;
  if (previousIndex <= lastKnownCommitted(raft)) {
    raft.refuseLeader(from);
    return;
  }
  const hint = raft.log.lastPossibleMatch(previousIndex - 1, previousTerm);
  raft.sendWhenSettled(from, {
    kind: 'append-rejected',
    term,
    rejectedIndex: previousIndex,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}

export function receiveHeartbeat(
  raft: RaftState,
  from: NodeId,
  message: Extract<RaftMessage, { kind: 'heartbeat' }>,
): void {
  if (!heardFromLeader(raft, from)) return;
  const history = message.watermarks.filter(isTermHistory);
  if (history.length > 0 || raft.leaderHistory === undefined) raft.leaderHistory = history;
  if (history.length > 0 && contradicts(raft, history)) raft.refuseLeader(from);
  else mergeWatermarks(raft, message.watermarks);
  followCommit(raft, message.commitIndex);
  raft.sendWhenSettled(from, {
    kind: 'heartbeat-response',
    term: raft.term,
    round: message.round,
    sentIndex: message.sentIndex,
    receivedIndex: raft.verifiedIndex,
    ...matchOf(raft),
  });
}

/** Advances the commit index to the leader's, up to the last entry known to match its log. */
export function followCommit(raft: RaftState, leaderCommit: number): void {
  const commitIndex = Math.min(leaderCommit, raft.verifiedIndex);
  if (commitIndex > raft.commitIndex) raft.commitIndex = commitIndex;
}

/** Records that the log matches the leader's up to `index`, and schedules an acknowledgement. */
export function oweAcknowledgement(raft: RaftState, index: number): void {
  raft.verifiedIndex = Math.max(raft.verifiedIndex, index);
  raft.acknowledgementOwed = true;
}

/** Acknowledges the durable entries. One cumulative response covers all earlier appends. */
export function acknowledge(raft: RaftState): void {
  if (raft.leader === undefined || !raft.hardStateSettled) return;
  const { matchIndex, matchTerm } = matchOf(raft);
  const isComplete = matchIndex === raft.verifiedIndex;
  if (!isComplete && matchIndex <= raft.acknowledgedIndex) return;
  raft.acknowledgedIndex = matchIndex;
  if (isComplete) raft.acknowledgementOwed = false;
  raft.send(raft.leader, { kind: 'append-response', term: raft.term, matchIndex, matchTerm });
}

/** The last durable entry believed to match the leader's log. The leader verifies its term. */
function matchOf({ log, durableIndex, verifiedIndex }: RaftState): Match {
  const matchIndex = Math.min(durableIndex, verifiedIndex);
  return { matchIndex, matchTerm: log.term(matchIndex) ?? 0 };
}
