/**
 * Bounds each wait of a backup for the majority of the voters. A backup as a whole has no time
 * limit, because it takes as long as its size and its reader require.
 */
import { type Clock, deadline } from '@ds/clock';
import { ClusterError } from '../errors.ts';

/** Long enough for several elections, or for the restart of a member. */
const QUORUM_MS = 60_000;

/** @param read needs a quorum, and must end when its signal aborts */
export async function withQuorum<T>(
  clock: Clock,
  signal: AbortSignal,
  read: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  using limit = deadline(clock, QUORUM_MS, signal);
  try {
    return await read(limit.signal);
  } catch (cause) {
    if (signal.aborted || !limit.signal.aborted) throw cause;
    const message = `the backup failed, because no majority of the voters answered within ${QUORUM_MS} ms; start them and repeat it, or save this member's copy with backupStores and allowStale`;
    throw new ClusterError('CLUSTER_TIMEOUT', message, { cause });
  }
}
