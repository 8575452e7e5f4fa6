/**
 * Durable watermarks: the last committed entry known to be on each member's disk.
 *
 * Raft assumes that disks lose nothing. A disk restored from an older copy has lost votes and
 * acknowledged entries, yet looks like one that merely lags. Its own node cannot detect that, but
 * the others can. The leader sends all watermarks in its periodic heartbeats. Members persist them
 * with their next write, or within a second, and repeat them in every election message, so an
 * election uses the watermarks known to any participant:
 *
 *  1. A node that lacks a known committed entry receives no votes, and never gets past the pre-vote.
 *  2. The vote of a member whose log ends before its own watermark is not counted.
 *  3. That member learns of the rollback and stops (rollback-detection.ts).
 *  4. If restored members elected a leader unseen, the others keep their entries and reject it.
 *
 * Invariant: a watermark is a committed entry, which is never truncated. So a member with an intact
 * disk is never rejected, and no winnable election fails. Watermarks are keyed by disk id, so they
 * do not apply to a replacement disk under the same node name.
 *
 * Cost: three numbers per member in each periodic heartbeat, and in the next log write.
 */

import type { NodeId } from '@ds/transport';
import { memberInfo } from '../configuration/configuration.ts';
import type { DurableWatermark, LogPosition } from '../log/raft-log.ts';
import type { RaftState } from './raft-state.ts';
import { hasLostEntries, isUpToDate } from './safety-rules.ts';

/** Leader only: derives the watermarks from the match indexes and the commit index. */
export function recordWatermarks(raft: RaftState): void {
  const { self, log, commitIndex, durableIndex, progress } = raft;
  const recorded: DurableWatermark[] = [];
  for (const id of raft.members) {
    const { disk } = memberInfo(raft.configuration, id);
    const onDisk = id === self ? durableIndex : (progress.get(id)?.matchIndex ?? 0);
    const index = Math.min(commitIndex, onDisk);
    const term = log.term(index);
    if (disk > 0 && index > 0 && term !== undefined) recorded.push({ disk, index, term });
  }
  mergeWatermarks(raft, recorded);
}

/** Merges received watermarks, ignoring disks that are not in this node's configuration. */
export function mergeWatermarks(raft: RaftState, received: readonly DurableWatermark[]): void {
  const members = Object.values(raft.configuration.places);
  let hasChanged = false;
  const byDisk = new Map(raft.watermarks.map((watermark) => [watermark.disk, watermark]));
  for (const watermark of received) {
    const known = byDisk.get(watermark.disk);
    if (known !== undefined && isUpToDate(known, watermark)) continue;
    if (!members.some(({ disk }) => disk === watermark.disk)) continue;
    byDisk.set(watermark.disk, watermark);
    hasChanged = true;
  }
  if (!hasChanged) return;
  raft.watermarks = [...byDisk.values()].filter((watermark) =>
    members.some(({ disk }) => disk === watermark.disk),
  );
  raft.watermarksDirty = true;
}

/** The last entry of this log that is known to be committed. A restart lowers `commitIndex`. */
export function lastKnownCommitted({ watermarks, log, commitIndex }: RaftState): number {
  const held = watermarks.filter(({ index, term }) => log.term(index) === term);
  return Math.max(commitIndex, ...held.map(({ index }) => index));
}

/** Returns a known committed entry that a log ending at `end` lacks. */
export function missingCommittedEntry(
  { watermarks }: RaftState,
  end: LogPosition,
): DurableWatermark | undefined {
  return watermarks.find((watermark) => hasLostEntries(watermark, end));
}

/** Whether the log of `member`, which ends at `end`, is behind that member's own watermark. */
export function hasRolledBack(raft: RaftState, member: NodeId, end: LogPosition): boolean {
  const { disk } = memberInfo(raft.configuration, member);
  const watermark = raft.watermarks.find((each) => each.disk === disk);
  return watermark !== undefined && hasLostEntries(watermark, end);
}
