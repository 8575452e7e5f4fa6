/**
 * What is committed goes to the machine, one range at a time (paper 5.3; invariant 8).
 *
 * The machine may change the bytes that it is given. So an entry normally leaves memory when the
 * machine gets it. If a follower has not been sent the entry yet, the entry stays in memory, and
 * the machine copies it. A follower that falls behind later gets its entries from the log on disk.
 *
 * Cost: O(entries), without a copy of their bytes.
 */
import type { Apply } from './events.ts';
import type { RaftState } from './raft-state.ts';

/** The most entry bytes handed to the machine at once. */
const MAX_APPLY_BYTES = 2 ** 20;

/** What the machine may apply next, if it is free. */
export function takeApply(raft: RaftState): Apply | undefined {
  const { log, appliedIndex, commitIndex, durableIndex } = raft;
  if (raft.applying !== undefined || raft.restoring !== undefined) return undefined;
  const end = Math.min(commitIndex, durableIndex);
  if (end <= appliedIndex) return undefined;
  const firstIndex = appliedIndex + 1;
  const entries = log.slice(firstIndex, end, MAX_APPLY_BYTES);
  if (entries === undefined) {
    const lastIndex = Math.min(end, log.cachedFrom - 1);
    raft.applying = { lastIndex, bytes: 0 };
    return { firstIndex, lastIndex, entries, areOwn: true };
  }
  const lastIndex = appliedIndex + entries.length;
  raft.applying = { lastIndex, bytes: log.bytesBetween(firstIndex, lastIndex) };
  const areOwn = !isToBeSent(raft, lastIndex);
  if (areOwn) log.trim(0, lastIndex + 1);
  return { firstIndex, lastIndex, entries, areOwn };
}

/** The machine has applied everything up to `index`. */
export function receiveApplied(raft: RaftState, index: number): void {
  if (raft.role === 'leader') raft.unappliedBytes -= raft.applying?.bytes ?? 0;
  raft.applying = undefined;
  if (index <= raft.appliedIndex) return;
  raft.appliedIndex = index;
  // Only what is applied may leave memory: the machine is fed from it.
  raft.log.trim(raft.options.maxCacheBytes, index + 1);
}

/** Whether there is a follower that this leader has not sent everything up to `index`. */
function isToBeSent({ progress }: RaftState, index: number): boolean {
  for (const { nextIndex } of progress.values()) if (nextIndex <= index) return true;
  return false;
}
