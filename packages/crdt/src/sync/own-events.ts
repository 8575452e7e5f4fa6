/**
 * Exposes a second writer with this replica's id to a peer whose version equals this one's.
 *
 * A writer that restarts from an old copy numbers its new edits like the ones that it has lost. A peer
 * that has the lost ones then seems to lack nothing, and the two would differ in silence. So a writer
 * does not take a version's word for its own events until it has sent them once. The peer compares what
 * it already has, and reports a difference.
 */
import type { VersionVector } from './version-vector.ts';

/** Bounds the repeated events of a writer that has delivered them in another way, or before a restart. */
const MAX_REPEATED = 256;

/**
 * Returns `known` without the latest events of `replica`, if it claims to have them all.
 * @param count the number of that replica's events
 * @param trusted how many of them have been sent, or cannot be because they were pruned
 */
export function withoutUnsent(
  known: VersionVector,
  replica: number,
  count: number,
  trusted: number,
): VersionVector {
  // If the peer lacks an event, that one carries a checksum of its predecessor.
  if (trusted >= count || (known.get(replica) ?? 0) < count) return known;
  return new Map(known).set(replica, Math.max(trusted, count - MAX_REPEATED));
}
