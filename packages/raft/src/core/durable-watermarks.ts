/**
 * Who is known to have what on its disk.
 *
 * Raft trusts disks to forget nothing. One that was replaced by an older copy of itself has
 * forgotten votes and entries that it had acknowledged, and looks like one that is merely behind.
 * Its own member cannot know; the others can. In its regular heartbeats a leader tells everybody
 * the last committed entry on each member's disk. All remember that, durably with what they write
 * next, and say it again in every message of an election. So an election knows what any member
 * that takes part in it has ever heard:
 *
 *  1. Nobody stands or is voted for without an entry that is known to be committed.
 *  2. The vote of a member whose disk has lost something does not count.
 *  3. That member learns of it, and stops (rollback-detection.ts).
 *
 * Invariant: a holding is a committed entry, which stays in every log that has it. So no member
 * with a sound disk is ever refused, and no election fails that could have been won without this.
 * Disks are told apart by their identity: what one had says nothing of another under its name.
 *
 * Cost: three numbers per member in each regular heartbeat, and in one write after it.
 */
import type { NodeId } from '@ds/transport';
import type { DurableWatermark, LogPosition } from '../log/raft-log.ts';
import { memberInfo } from '../members/configuration.ts';
import type { RaftState } from './raft-state.ts';

/** A leader looks how far its members are. */
export function recordWatermarks(raft: RaftState): void {
  const { self, log, commitIndex, durableIndex, progress } = raft;
  const noted: DurableWatermark[] = [];
  for (const id of raft.members) {
    const { disk } = memberInfo(raft.configuration, id);
    const onDisk = id === self ? durableIndex : (progress.get(id)?.matchIndex ?? 0);
    const index = Math.min(commitIndex, onDisk);
    const term = log.term(index);
    if (disk > 0 && index > 0 && term !== undefined) noted.push({ disk, index, term });
  }
  mergeWatermarks(raft, noted);
}

/** Takes in what another member knows, of those that are members by this node's own log. */
export function mergeWatermarks(raft: RaftState, received: readonly DurableWatermark[]): void {
  const places = Object.values(raft.configuration.places);
  let hasChanged = false;
  const holdings = new Map(raft.holdings.map((holding) => [holding.disk, holding]));
  for (const holding of received) {
    const known = holdings.get(holding.disk);
    if (known !== undefined && raft.rules.isUpToDate(known, holding)) continue;
    if (!places.some(({ disk }) => disk === holding.disk)) continue;
    holdings.set(holding.disk, holding);
    hasChanged = true;
  }
  if (!hasChanged) return;
  raft.holdings = [...holdings.values()].filter((holding) =>
    places.some(({ disk }) => disk === holding.disk),
  );
  raft.watermarksDirty = true;
}

/** An entry that is known to be committed, and that a log ending at `end` lacks. */
export function missingCommittedEntry(
  { holdings, rules }: RaftState,
  end: LogPosition,
): DurableWatermark | undefined {
  return holdings.find((holding) => rules.hasLostEntries(holding, end));
}

/** Whether `member`, whose log ends at `end`, had more on its disk. */
export function hasRolledBack(raft: RaftState, member: NodeId, end: LogPosition): boolean {
  const { disk } = memberInfo(raft.configuration, member);
  const holding = raft.holdings.find((each) => each.disk === disk);
  return holding !== undefined && raft.rules.hasLostEntries(holding, end);
}
