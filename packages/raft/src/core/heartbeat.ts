/**
 * Leader heartbeats, which assert leadership and poll follower progress. They are sent
 * periodically, and on demand to confirm reads (thesis 6.4).
 */
import type { DurableWatermark } from '../log/raft-log.ts';
import { recordWatermarks } from './durable-watermarks.ts';
import type { RaftState } from './raft-state.ts';

const NONE: readonly DurableWatermark[] = [];

/** Sends each follower the commit index, the current read round and the last index sent to it. */
export function broadcastHeartbeat(
  raft: RaftState,
  watermarks: readonly DurableWatermark[] = NONE,
): void {
  if (raft.options.leaseReads) {
    raft.reads.round += 1;
    raft.lease.sent(raft.reads.round, raft.nowMs);
  }
  for (const progress of raft.progress.values()) {
    const sentIndex = progress.nextIndex - 1;
    // As with an append, the follower commits only entries that it has matched with the leader's,
    // so pipelined entries need not be acknowledged first.
    const limit = progress.state === 'replicate' ? sentIndex : progress.matchIndex;
    raft.send(progress.peer, {
      kind: 'heartbeat',
      term: raft.term,
      commitIndex: Math.min(raft.commitIndex, limit),
      round: raft.reads.round,
      sentIndex,
      watermarks,
    });
  }
}

/**
 * The periodic heartbeat also re-arms probes and carries the durable watermarks. Read heartbeats do
 * not postpone it; otherwise a lost probe would never be resent under constant reads.
 */
export function periodicHeartbeat(raft: RaftState): void {
  raft.heartbeatDueMs = raft.nowMs + raft.options.heartbeatIntervalMs;
  for (const progress of raft.progress.values()) progress.probeSent = false;
  recordWatermarks(raft);
  broadcastHeartbeat(raft, raft.watermarks);
}
