/**
 * Leadership moves on purpose (thesis 3.10): a follower that holds everything is told to stand at
 * once, and nothing new is taken in until it has, or an election timeout has passed.
 */
import type { NodeId } from '@ds/transport';
import { broadcastHeartbeat } from './heartbeat.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import { becomeFollower } from './role.ts';

/** Chooses whom to hand leadership to, and starts. */
export function transfer(raft: RaftState, to: NodeId | undefined): void {
  if (raft.role !== 'leader' || raft.transfer !== undefined) return;
  const best = to === undefined ? mostUpToDateFollower(raft) : raft.progress.get(to);
  if (best === undefined || !raft.configuration.voters.includes(best.peer)) return;
  const deadlineMs = raft.nowMs + raft.options.electionTimeoutMs;
  raft.transfer = { to: best.peer, deadlineMs, sent: false };
}

/** The voter that answers and holds the most. */
export function mostUpToDateFollower(raft: RaftState): Progress | undefined {
  const timeoutMs = raft.options.electionTimeoutMs;
  let best: Progress | undefined;
  for (const progress of raft.progress.values()) {
    const isActive = progress.answered && raft.nowMs - progress.lastContactMs < timeoutMs;
    if (!isActive || !raft.configuration.voters.includes(progress.peer)) continue;
    if (progress.matchIndex > (best?.matchIndex ?? -1)) best = progress;
  }
  return best;
}

/** Tells the chosen follower to stand, once it holds everything. */
export function sendTimeoutNow(raft: RaftState): void {
  const { transfer } = raft;
  if (transfer === undefined || transfer.sent) return;
  if (raft.progress.get(transfer.to)?.matchIndex !== raft.log.lastIndex) return;
  transfer.sent = true;
  raft.lease.handOver();
  raft.send(transfer.to, { kind: 'timeout-now', term: raft.term });
}

/**
 * Hands over when this leader's own disk holds up the answers: the others have had entries on
 * theirs for a while, and this one has not. Where all disks are slow nobody is ahead, and nothing
 * happens.
 */
export function detectSlowDisk(raft: RaftState): void {
  detectStalledApply(raft);
  const { commitIndex, durableIndex, nowMs, options } = raft;
  if (raft.overtaken !== undefined && durableIndex >= raft.overtaken.index) {
    raft.overtaken = undefined;
  }
  if (commitIndex <= durableIndex) return;
  raft.overtaken ??= { index: commitIndex, sinceMs: nowMs };
  const patienceMs = Math.max(options.electionTimeoutMs / 4, 2 * options.heartbeatIntervalMs);
  if (nowMs - raft.overtaken.sinceMs < patienceMs) return;
  // If nobody takes over, the next attempt comes after an election timeout in which commands are
  // taken.
  raft.overtaken = { index: commitIndex, sinceMs: nowMs + 2 * options.electionTimeoutMs };
  transfer(raft, undefined);
}

/**
 * Hands over when this leader's machine does not get on: something is to be applied, and nothing
 * has been for two election timeouts, as when the disk of its store hangs, which need not be that
 * of the log. Or a snapshot is still being restored: its log was complete, so it was elected.
 */
function detectStalledApply(raft: RaftState): void {
  const { appliedIndex, nowMs, options } = raft;
  const isBusy = raft.applying !== undefined || raft.restoring !== undefined;
  const patienceMs = 2 * options.electionTimeoutMs;
  if (!isBusy || raft.stalled?.index !== appliedIndex) {
    raft.stalled = { index: appliedIndex, sinceMs: nowMs };
  } else if (nowMs - raft.stalled.sinceMs >= patienceMs) {
    // If nobody takes over, the next attempt waits as long again.
    raft.stalled = { index: appliedIndex, sinceMs: nowMs + patienceMs };
    transfer(raft, undefined);
  }
}

/** Tells everybody what is committed, asks the furthest to stand at once, and follows. */
export function resign(raft: RaftState): void {
  broadcastHeartbeat(raft);
  const successor = mostUpToDateFollower(raft);
  if (successor !== undefined) {
    // It follows at once, and so holds no lease that the successor could break.
    raft.send(successor.peer, { kind: 'timeout-now', term: raft.term });
  }
  becomeFollower(raft, undefined);
}
