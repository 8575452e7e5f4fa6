/**
 * Replicates immediately only to the fastest quorum. The other voters get one append per
 * `deferredAppendIntervalMs`, so that many entries share their wake-up, sync and response.
 *
 * If a follower of the quorum fails or slows down, a deferred one acknowledges first when its
 * interval ends. All followers then get every entry immediately, until the quorum has caught up or
 * is chosen again. Nothing else waits for the interval: not a follower's read, a leadership transfer,
 * a backlog, or the first entry after a pause.
 *
 * Invariant: deferring only delays messages, like a slow network. Commitment does not depend on it.
 */
import type { NodeId } from '@ds/transport';
import { isVoter } from '../configuration/configuration.ts';
import { quorumIndex } from '../configuration/quorum.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';

/** Consecutive commits without the chosen quorum that replace it. Fewer would follow mere jitter. */
const MAX_MISSED_COMMITS = 8;
/**
 * An append of this size has amortized its cost, and still fits in the 64 KiB that Node reads from a
 * socket at once. The follower would have to copy the pieces of a larger one into a new buffer.
 */
const MAX_WITHHELD_BYTES = 32 * 1024;

/** Called after each commit. Defers the slowest voters, as many as a quorum can spare. */
export function chooseDeferred(raft: RaftState): void {
  if (!raft.options.deferredAppendIntervalMs) return;
  if (startsAfresh(raft)) return;
  if (raft.missedCommits !== undefined) {
    raft.missedCommits = hasMissedCommit(raft) ? raft.missedCommits + 1 : 0;
    if (raft.missedCommits < MAX_MISSED_COMMITS) return;
  }
  const { configuration, progress } = raft;
  const slowestFirst = [...progress.values()].sort((a, b) => a.matchIndex - b.matchIndex);
  const isImmediate = (id: NodeId): number => (progress.get(id)?.isDeferred ? 0 : 1);
  for (const follower of slowestFirst) follower.isDeferred = false;
  for (const follower of slowestFirst) {
    // A learner is promoted only when it has caught up.
    follower.isDeferred = isVoter(configuration, follower.peer);
    if (quorumIndex(configuration, isImmediate) === 0) follower.isDeferred = false;
  }
  raft.missedCommits = 0;
}

/**
 * Defers no follower until the next commit, once per `quorumChoiceIntervalMs`. The intervals are aligned to
 * the clock, so the busy groups of a node choose from the same responses, and agree. Their entries
 * then share one frame and one follower's sync.
 */
function startsAfresh(raft: RaftState): boolean {
  const { quorumChoiceIntervalMs: intervalMs } = raft.options;
  if (intervalMs === undefined) return false;
  const interval = Math.floor(raft.nowMs / intervalMs);
  if (interval === raft.quorumChoiceInterval) return false;
  raft.quorumChoiceInterval = interval;
  raft.missedCommits = undefined;
  for (const follower of raft.progress.values()) follower.isDeferred = false;
  return true;
}

/** Whether the last commit did without a follower of the quorum. */
function hasMissedCommit(raft: RaftState): boolean {
  for (const { peer, isDeferred, matchIndex } of raft.progress.values()) {
    if (isDeferred || matchIndex >= raft.commitIndex) continue;
    if (isVoter(raft.configuration, peer)) return true;
  }
  return false;
}

/** Whether new entries for a follower must wait for the end of its interval. */
export function isWithheld(raft: RaftState, progress: Progress): boolean {
  return (
    progress.isDeferred &&
    raft.nowMs < progress.deferredUntilMs &&
    raft.appendedBytes - progress.caughtUpAtBytes < MAX_WITHHELD_BYTES &&
    raft.missedCommits === 0 &&
    raft.transfer === undefined
  );
}

/** When the first withheld entries are due. */
export function deferredDeadline(raft: RaftState): number {
  let deadlineMs = Number.POSITIVE_INFINITY;
  if (raft.missedCommits !== 0) return deadlineMs;
  for (const progress of raft.progress.values()) {
    if (progress.nextIndex > raft.log.lastIndex || !isWithheld(raft, progress)) continue;
    deadlineMs = Math.min(deadlineMs, progress.deferredUntilMs);
  }
  return deadlineMs;
}
