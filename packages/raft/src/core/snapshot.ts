/**
 * Snapshot installation (paper section 7) and log compaction.
 *
 * The driver transfers the bytes. The core decides which followers need a snapshot, and passes
 * chunks and acknowledgements to the driver after checking the sender. Once a snapshot is staged,
 * the log is reset first, in write order, and the state machine is restored after that reset is
 * durable. Recovery from a crash in between finds the staged snapshot and restores again.
 *
 * Invariant: a snapshot that is known to lack an entry committed here is refused (term-history.ts).
 */

import type { NodeId } from '@ds/transport';
import type { LogBase, LogPosition } from '../log/raft-log.ts';
import { refreshConfiguration } from './active-configuration.ts';
import { lastKnownCommitted } from './durable-watermarks.ts';
import { oweAcknowledgement } from './follower.ts';
import type { RaftMessage, SnapshotMessage } from './message.ts';
import { invariant, type RaftState } from './raft-state.ts';
import { heardFromLeader } from './role.ts';
import { installDecision } from './safety-rules.ts';
import { adoptTerms, contradicts, rememberTerms } from './term-history.ts';

export function receiveSnapshotChunk(
  raft: RaftState,
  from: NodeId,
  message: SnapshotMessage,
): void {
  if (!heardFromLeader(raft, from)) return;
  const { leaderHistory } = raft;
  const position = { index: message.index, term: message.indexTerm };
  const hasDiverged =
    raft.contradictedBy === from ||
    contradicts(raft, [position]) ||
    contradicts(raft, leaderHistory ?? []);
  if (hasDiverged) {
    raft.refuseLeader(from);
    return;
  }
  if (message.index <= raft.commitIndex) {
    oweAcknowledgement(raft, raft.commitIndex);
    return;
  }
  // A heartbeat brings the history that must be checked first. The sender will retry.
  if (leaderHistory === undefined && lastKnownCommitted(raft) > 0) return;
  // The staging file is in use during a restore. The sender will retry.
  if (raft.restoring !== undefined) return;
  const { effects } = raft;
  effects.snapshotChunks = [...effects.snapshotChunks, { from, message }];
}

export function receiveSnapshotResponse(
  raft: RaftState,
  from: NodeId,
  { id, offset }: Extract<RaftMessage, { kind: 'snapshot-response' }>,
): void {
  const progress = raft.progress.get(from);
  if (progress === undefined) return;
  progress.lastContactMs = raft.nowMs;
  progress.answered = true;
  const { effects } = raft;
  effects.snapshotReplies = [...effects.snapshotReplies, { from, id, offset }];
}

export function receiveSnapshotSending(raft: RaftState, peer: NodeId, index: number): void {
  const progress = raft.progress.get(peer);
  if (progress?.state === 'snapshot') progress.snapshotIndex = index;
}

export function receiveSnapshotEnded(raft: RaftState, peer: NodeId): void {
  const progress = raft.progress.get(peer);
  if (progress?.state !== 'snapshot') return;
  progress.become('probe', progress.matchIndex + 1);
  // Delay the probe, because the follower may be about to acknowledge the snapshot.
  progress.probeSent = true;
}

/** Installs or discards a snapshot that is now complete and durable on this node. */
export function receiveStaged(raft: RaftState, base: LogBase): void {
  const { log } = raft;
  const decision = installDecision(base, raft.commitIndex, log.term(base.index));
  if (raft.role === 'leader' || raft.restoring !== undefined || decision === 'ignore') {
    raft.effects.discardStaged = true;
    return;
  }
  if (decision === 'reset-log') {
    adoptTerms(raft, base);
    log.reset(base);
    raft.resetTo = base;
    raft.configurations.reset(base);
    raft.unwrittenFrom = base.index + 1;
    // Nothing of the new log is durable until the reset is.
    raft.durableIndex = 0;
    raft.restoring = base;
    raft.restoreAfterSequence = raft.sequence + 1;
    raft.snapshotsInstalled += 1;
  } else {
    raft.effects.discardStaged = true;
  }
  raft.commitIndex = base.index;
  refreshConfiguration(raft);
  oweAcknowledgement(raft, base.index);
}

export function receiveRestored(raft: RaftState, position: LogPosition): void {
  raft.restoring = undefined;
  raft.appliedIndex = Math.max(raft.appliedIndex, position.index);
}

/** Compacts the durably applied entries, except for a tail and those a follower is about to need. */
export function compact(raft: RaftState, durablyApplied: number, tailEntries: number): void {
  const { log } = raft;
  invariant(
    durablyApplied <= raft.appliedIndex,
    5,
    'the state machine reports a durable index beyond the applied index',
  );
  let index = Math.min(durablyApplied, raft.durableIndex) - tailEntries;
  const timeoutMs = raft.options.electionTimeoutMs;
  for (const progress of raft.progress.values()) {
    const isActive = raft.nowMs - progress.lastContactMs < timeoutMs;
    // A follower that is receiving `snapshotIndex` will need the entries after it.
    if (progress.state === 'snapshot' && isActive) index = Math.min(index, progress.snapshotIndex);
    // Deferring must not force a snapshot. A follower has one election timeout to catch up.
    if (progress.isDeferred && raft.nowMs < progress.deferredUntilMs + timeoutMs) {
      index = Math.min(index, progress.nextIndex - 1);
    }
  }
  if (index <= log.baseIndex) return;
  rememberTerms(raft, index);
  log.compact(index);
  const { configuration } = raft.configurations.at(index);
  raft.configurations.compact(index);
  raft.compactTo = { index, term: log.baseTerm, configuration };
}
