/**
 * Hands committed entries to the state machine, one range at a time (paper 5.3; invariant 8 in
 * core.ts).
 *
 * The state machine may mutate the bytes it receives, so entries are normally evicted from the
 * cache when handed over. If a follower has not been sent them yet, they stay cached and the state
 * machine copies them. A follower that falls behind later is served from the log on disk.
 *
 * Cost: O(entries), without copying their bytes.
 */
import type { Apply } from './events.ts';
import type { RaftState } from './raft-state.ts';

/** Maximum entry bytes in one apply call. */
const MAX_APPLY_BYTES = 2 ** 20;

/** Returns the next range to apply, unless an apply or restore is in progress. */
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
  const unsentIndex = firstUnsent(raft);
  const areOwn = unsentIndex > lastIndex;
  log.trim(0, Math.min(unsentIndex, lastIndex + 1));
  return { firstIndex, lastIndex, entries, areOwn };
}

/** Records that the state machine has applied all entries up to `index`. */
export function receiveApplied(raft: RaftState, index: number): void {
  if (raft.role === 'leader') {
    // The entries after a costly command are handed over again, and may be counted twice.
    raft.unappliedBytes = Math.max(0, raft.unappliedBytes - (raft.applying?.bytes ?? 0));
  }
  raft.applying = undefined;
  if (index <= raft.appliedIndex) return;
  raft.appliedIndex = index;
  // Evict only applied entries, because the state machine is fed from the cache.
  raft.log.trim(raft.options.maxCacheBytes, index + 1);
}

/** The first entry that some follower has not yet been sent. */
function firstUnsent({ progress }: RaftState): number {
  let first = Number.POSITIVE_INFINITY;
  for (const { nextIndex } of progress.values()) first = Math.min(first, nextIndex);
  return first;
}
