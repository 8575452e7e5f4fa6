/**
 * Leader heartbeats, which assert leadership and poll follower progress. They are sent
 * periodically, and on demand to confirm reads (thesis 6.4).
 */
import type { DurableWatermark } from '../log/raft-log.ts';
import { recordWatermarks } from './durable-watermarks.ts';
import type { Progress } from './progress.ts';
import { isQuiescent } from './quiescence.ts';
import type { RaftState } from './raft-state.ts';
import { historyUpTo } from './term-history.ts';

const NONE: readonly DurableWatermark[] = [];

/**
 * Sends each follower the commit index, the current read round and the last index sent to it, and
 * the term history if it may need a snapshot.
 */
export function broadcastHeartbeat(
  raft: RaftState,
  watermarks: readonly DurableWatermark[] = NONE,
  followers: Iterable<Progress> = raft.progress.values(),
): void {
  if (raft.options.leaseReads) {
    raft.reads.round += 1;
    raft.lease.sent(raft.reads.round, raft.nowMs);
  }
  for (const progress of followers) {
    const sentIndex = progress.nextIndex - 1;
    // As with an append, the follower commits only entries that it has matched with the leader's,
    // so pipelined entries need not be acknowledged first.
    const limit = progress.state === 'replicate' ? sentIndex : progress.matchIndex;
    const mayNeedSnapshot = progress.matchIndex < raft.replayBaseIndex;
    raft.send(progress.peer, {
      kind: 'heartbeat',
      term: raft.term,
      commitIndex: Math.min(raft.commitIndex, limit),
      round: raft.reads.round,
      sentIndex,
      watermarks: mayNeedSnapshot
        ? [...watermarks, ...historyUpTo(raft, raft.commitIndex)]
        : watermarks,
    });
  }
}

/**
 * The periodic heartbeat also re-arms probes and carries the durable watermarks. Read heartbeats do
 * not postpone it; otherwise a lost probe would never be resent under constant reads.
 */
export function periodicHeartbeat(raft: RaftState): void {
  raft.heartbeatDueMs = raft.nowMs + raft.options.heartbeatIntervalMs;
  const followers: Progress[] = [];
  for (const progress of raft.progress.values()) {
    progress.probeSent = false;
    progress.skipsReadRounds = false;
    if (!maySkip(raft, progress)) followers.push(progress);
    progress.tickMatchIndex = progress.matchIndex;
  }
  if (followers.length === 0 && raft.progress.size > 0) return;
  recordWatermarks(raft);
  const isDurable = raft.durableIndex === raft.log.lastIndex;
  for (const progress of followers) {
    progress.heartbeatSentMs = raft.nowMs;
    progress.heartbeatWatermarks = isDurable ? raft.watermarks : undefined;
    progress.heartbeatCommitIndex = Math.min(raft.commitIndex, progress.matchIndex);
  }
  broadcastHeartbeat(raft, raft.watermarks, followers);
}

/**
 * Whether a follower needs no heartbeat now. Skipping affects only liveness, like message loss.
 *
 * Unless it is quiescent, it gets one per idle interval. The intervals are aligned to the clock, so
 * that the groups of one process send together. In between, it gets none while:
 *
 *  - it has the whole log, and has answered a heartbeat that says so; or
 *  - it keeps acknowledging a stream of appends, which carry the commit index too.
 *
 * A lost heartbeat or append thus restores the normal rate.
 */
function maySkip(raft: RaftState, progress: Progress): boolean {
  const { options, nowMs, log, reads } = raft;
  const { idleHeartbeatIntervalMs: intervalMs = 0, leaseReads } = options;
  if (intervalMs === 0 || leaseReads || reads.rounds.length > 0) return false;
  if (isQuiescent(raft, progress)) return true;
  const { matchIndex, heartbeatSentMs } = progress;
  if (Math.floor(nowMs / intervalMs) !== Math.floor(heartbeatSentMs / intervalMs)) return false;
  if (progress.heartbeatCommitIndex === log.lastIndex) {
    return progress.lastContactMs >= heartbeatSentMs;
  }
  const isAdvancing = progress.state === 'replicate' && matchIndex > progress.tickMatchIndex;
  return isAdvancing && matchIndex < log.lastIndex;
}
