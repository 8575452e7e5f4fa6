/**
 * Leadership transfer (thesis 3.10). The leader sends `timeout-now` to a follower once it has the
 * entire log, and rejects proposals until that follower campaigns or an election timeout passes.
 */
import type { NodeId } from '@ds/transport';
import { broadcastHeartbeat } from './heartbeat.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import { becomeFollower } from './role.ts';

/** Starts a transfer to `to`, or to the most up-to-date follower. */
export function transfer(raft: RaftState, to: NodeId | undefined): void {
  if (raft.role !== 'leader' || raft.transfer !== undefined) return;
  const best = to === undefined ? mostUpToDateFollower(raft) : raft.progress.get(to);
  if (best === undefined || !raft.configuration.voters.includes(best.peer)) return;
  const deadlineMs = raft.nowMs + raft.options.electionTimeoutMs;
  raft.transfer = { to: best.peer, deadlineMs, sent: false };
}

/** The responsive voter with the highest match index. */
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

/** Sends `timeout-now` to the transfer target once it has caught up. */
export function sendTimeoutNow(raft: RaftState): void {
  const { transfer } = raft;
  if (transfer === undefined || transfer.sent) return;
  if (raft.progress.get(transfer.to)?.matchIndex !== raft.log.lastIndex) return;
  transfer.sent = true;
  raft.lease.revokeForTransfer();
  raft.send(transfer.to, { kind: 'timeout-now', term: raft.term });
}

/**
 * Transfers leadership if the leader's own disk delays results: entries have been committed by the
 * followers for a while but are not durable here. If all disks are slow, nothing happens.
 */
export function detectSlowDisk(raft: RaftState): void {
  detectStalledApply(raft);
  const { commitIndex, durableIndex, nowMs, options } = raft;
  if (raft.overtaken !== undefined && durableIndex >= raft.overtaken.index) {
    raft.overtaken = undefined;
  }
  if (commitIndex <= durableIndex) return;
  raft.overtaken ??= { index: commitIndex, sinceMs: nowMs };
  const thresholdMs = Math.max(options.electionTimeoutMs / 4, 2 * options.heartbeatIntervalMs);
  if (nowMs - raft.overtaken.sinceMs < thresholdMs) return;
  // If the transfer fails, accept proposals for one election timeout before trying again.
  raft.overtaken = { index: commitIndex, sinceMs: nowMs + 2 * options.electionTimeoutMs };
  transferFromSlowDisk(raft);
}

/**
 * Transfers leadership if the state machine has had work but made no progress for two election
 * timeouts. Its store may be on a hung disk other than the log's, or the node may have been elected
 * while still restoring a snapshot.
 */
function detectStalledApply(raft: RaftState): void {
  const { appliedIndex, nowMs, options } = raft;
  const isBusy = raft.applying !== undefined || raft.restoring !== undefined;
  const thresholdMs = 2 * options.electionTimeoutMs;
  if (!isBusy || raft.stalled?.index !== appliedIndex) {
    raft.stalled = { index: appliedIndex, sinceMs: nowMs };
  } else if (nowMs - raft.stalled.sinceMs >= thresholdMs) {
    // If the transfer fails, wait the same time again before the next attempt.
    raft.stalled = { index: appliedIndex, sinceMs: nowMs + thresholdMs };
    transferFromSlowDisk(raft);
  }
}

function transferFromSlowDisk(raft: RaftState): void {
  const pending = raft.transfer;
  transfer(raft, undefined);
  if (raft.transfer !== pending) raft.slowDiskTransfers += 1;
}

/** Broadcasts the commit index, sends `timeout-now` to the best follower, and steps down. */
export function resign(raft: RaftState): void {
  broadcastHeartbeat(raft);
  const successor = mostUpToDateFollower(raft);
  if (successor !== undefined) {
    // This node steps down immediately, so it keeps no read lease that the successor could violate.
    raft.send(successor.peer, { kind: 'timeout-now', term: raft.term });
  }
  becomeFollower(raft, undefined);
}
