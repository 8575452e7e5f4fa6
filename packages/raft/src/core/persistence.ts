/**
 * Orders writes to stable storage and tracks which are durable (invariants 6 and 7 in core.ts).
 *
 * Each write has a sequence number. Writes complete in order, so one number also covers all earlier
 * writes. `lastDurableIndex` derives the durable prefix of the current log from the writes still
 * in flight.
 */
import { hardStateSettled } from './election.ts';
import type { SequencedWrite } from './events.ts';
import { invariant, type RaftState } from './raft-state.ts';
import { lastDurableIndex, type WriteRecord } from './safety-rules.ts';

/** Collects the changes since the last write, if there are any. */
export function takeWrite(raft: RaftState): SequencedWrite | undefined {
  const { log } = raft;
  const hasEntries = raft.unwrittenFrom <= log.lastIndex;
  const { hardStateDirty, watermarksDue, resetTo, compactTo } = raft;
  const hasState = hardStateDirty || watermarksDue;
  if (!hasEntries && !hasState && resetTo === undefined && compactTo === undefined) {
    return undefined;
  }
  const sequence = ++raft.sequence;
  const firstIndex = raft.unwrittenFrom;
  const entries = hasEntries ? log.slice(firstIndex, log.lastIndex, Number.MAX_VALUE)! : [];
  const term = log.lastTerm;
  const index = log.lastIndex;
  // A reset invalidates every index.
  const touched = resetTo === undefined ? firstIndex : 1;
  raft.pendingWrites.push({ sequence, firstIndex: touched, lastIndex: index, lastTerm: term });
  if (hardStateDirty) raft.hardStateSequence = sequence;
  raft.unwrittenFrom = index + 1;
  raft.hardStateDirty = false;
  raft.resetTo = undefined;
  raft.compactTo = undefined;
  const hardState = hardStateDirty || raft.watermarksDirty ? raft.hardState : undefined;
  raft.watermarksDirty = false;
  raft.watermarksDue = false;
  return { sequence, term, index, hardState, reset: resetTo, entries, compact: compactTo };
}

/** Records that write `sequence` and all earlier writes are durable. */
export function receivePersisted(
  raft: RaftState,
  sequence: number,
  term: number,
  index: number,
): void {
  const { pendingWrites } = raft;
  let done: WriteRecord | undefined;
  while (pendingWrites.length > 0 && pendingWrites[0]!.sequence <= sequence) {
    // A `shift` that empties the array frees its storage, which the next write would allocate again.
    done = pendingWrites.length === 1 ? pendingWrites.pop() : pendingWrites.shift();
  }
  if (done === undefined) return;
  invariant(
    done.sequence === sequence && done.lastIndex === index && done.lastTerm === term,
    7,
    'storage reported a write that was never issued',
  );
  raft.persisted = done;
  const durable = lastDurableIndex(done, pendingWrites, raft.unwrittenFrom);
  if (durable !== raft.durableIndex) {
    raft.durableIndex = durable;
    raft.commitMayAdvance = true;
  }
  // A follower's apply may lag without bound, so evict durable entries and reread them later. On
  // the leader, `maxUncommittedBytes` bounds the unapplied entries.
  if (raft.role !== 'leader') raft.log.trim(raft.options.maxCacheBytes, durable + 1);
  if (raft.hardStateSettled) hardStateSettled(raft);
  if (raft.restoreAfterSequence > 0 && sequence >= raft.restoreAfterSequence) {
    raft.restoreAfterSequence = 0;
    raft.effects.restore = raft.restoring;
  }
}
