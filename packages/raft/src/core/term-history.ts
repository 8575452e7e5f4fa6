/**
 * The term history: where the terms of compacted entries ended.
 *
 * Members that were restored from older copies can elect a leader that lacks committed entries
 * (durable-watermarks.ts). An intact member notices the conflict in an append. A snapshot has no
 * entries to compare, and would overwrite the only copy of those writes. So every member remembers
 * the terms that it compacts, back to the lowest watermark of its peers. The leader sends them to a
 * follower that may need a snapshot, which first looks up its own last committed entry in them.
 *
 * A history is a list of committed positions. The first is where it begins, and each later one ends
 * a run of entries with one term. In hard states and heartbeats, the positions follow the
 * watermarks under a reserved disk id, which no member has.
 *
 * Invariant: a history has no gaps. When it is full it keeps its oldest terms, because an absent
 * member's log ends there. Cost: nothing while all members keep up.
 */

import { memberInfo } from '../configuration/configuration.ts';
import type { DurableWatermark, LogPosition } from '../log/raft-log.ts';
import { lastKnownCommitted } from './durable-watermarks.ts';
import type { RaftState } from './raft-state.ts';

/** Above every id that `randomId` draws. */
const HISTORY_DISK = 2 ** 30;
const MAX_POSITIONS = 32;

export type TermHistory = readonly DurableWatermark[];

/** Whether an item of a list of watermarks belongs to the term history. */
export function isTermHistory({ disk }: DurableWatermark): boolean {
  return disk === HISTORY_DISK;
}

/** The history, continued with the log's terms up to `index`, which must be committed. */
export function historyUpTo({ termHistory, log }: RaftState, index: number): TermHistory {
  const base = { disk: HISTORY_DISK, index: log.baseIndex, term: log.baseTerm };
  const history = termHistory.length > 0 ? [...termHistory] : [base];
  if (history.at(-1)!.term !== base.term) return history;
  for (const end of [base, ...log.termEnds(index)]) {
    if (end.index <= history.at(-1)!.index) continue;
    if (history.length > 1 && history.at(-1)!.term === end.term) history.pop();
    if (history.length === MAX_POSITIONS) break;
    history.push({ disk: HISTORY_DISK, ...end });
  }
  return history;
}

/** Before the log is compacted up to `index`: keeps the terms that a peer may still be in. */
export function rememberTerms(raft: RaftState, index: number): void {
  const watermarkOf = (peer: string): number => {
    const { disk } = memberInfo(raft.configuration, peer);
    return raft.watermarks.find((each) => each.disk === disk)?.index ?? 0;
  };
  const lowest = Math.min(...raft.peers.map(watermarkOf));
  // Pruning first makes room, and discards a full history that no peer needs any more.
  setHistory(raft, since(raft.termHistory, lowest));
  setHistory(raft, since(historyUpTo(raft, index), lowest));
}

/** When a snapshot at `base` replaces the log: adopts the leader's history up to there. */
export function adoptTerms(raft: RaftState, base: LogPosition): void {
  const before = raft.leaderHistory?.filter(({ index }) => index < base.index) ?? [];
  const isCovered = termAt(raft.leaderHistory ?? [], base.index) === base.term;
  const end = { disk: HISTORY_DISK, index: base.index, term: base.term };
  setHistory(raft, isCovered ? [...before, end] : before);
}

/** Whether these committed positions of a leader prove that it lacks an entry committed here. */
export function contradicts(raft: RaftState, history: readonly LogPosition[]): boolean {
  const index = lastKnownCommitted(raft);
  const term = raft.log.term(index)!;
  const leaderTerm = termAt(history, index);
  // By log matching, the last committed entry decides for all earlier ones.
  if (leaderTerm !== undefined) return leaderTerm !== term;
  return history.some((position) => {
    if (position.index > index) return position.term < term;
    const own = raft.log.term(position.index);
    return own === undefined ? position.term > raft.log.baseTerm : own !== position.term;
  });
}

function termAt(history: readonly LogPosition[], index: number): number | undefined {
  if (history.length === 0 || index < history[0]!.index) return undefined;
  return history.find((end) => end.index >= index)?.term;
}

/** The part of `history` that covers the entries from `index` on. Empty if it ends there. */
function since(history: TermHistory, index: number): TermHistory {
  const next = history.findIndex((end) => end.index > index);
  return next < 0 ? [] : history.slice(Math.max(0, next - 1));
}

function setHistory(raft: RaftState, history: TermHistory): void {
  if (history.length + raft.termHistory.length > 0) raft.watermarksDirty = true;
  raft.termHistory = history;
}
