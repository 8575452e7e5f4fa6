/**
 * Maps between public session ids and log indexes, scoping sessions to one cluster.
 *
 * In the log, a session's id is the index of its registration. A cluster formed by
 * `forceNewCluster` or restored from a backup can assign the same index to another client. A client
 * of the old cluster would then get that client's cached results and lose its own writes. So public
 * ids are offset by a value derived from the group id, and another cluster's session is unknown
 * here.
 */
import { MAX_COUNT } from '../counts.ts';

/**
 * Random group ids are below this bound. `@ds/migrate` gives a converted cluster an id at or above
 * it, because its clients hold session ids that are plain log indexes.
 */
const FIRST_CONVERTED_GROUP: number = 2 ** 30;
const PER_GROUP: number = MAX_COUNT / FIRST_CONVERTED_GROUP;

export function sessionNumber(index: number, group: number): number {
  if (group >= FIRST_CONVERTED_GROUP) return index;
  return 1 + ((index + group * PER_GROUP) % MAX_COUNT);
}

/** Inverse of {@link sessionNumber}. */
export function sessionIndex(session: number, group: number): number {
  if (group >= FIRST_CONVERTED_GROUP) return session;
  return (session - 1 - group * PER_GROUP + 2 * MAX_COUNT) % MAX_COUNT;
}
