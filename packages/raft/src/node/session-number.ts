/**
 * What a client's session is called outside of its group.
 *
 * In the log a session is the index of its registration. Another group gives the same indexes to
 * other clients: one that went on alone without the latest entries, or one that was made anew and
 * filled from a backup. A client that did not notice would be answered with what somebody else has
 * asked, and its writes would be lost. So clients get the index counted from a place of the group's
 * own, drawn with its identity: a session of another group is one that nobody knows.
 */
import { MAX_COUNT } from '../log/entry.ts';

/**
 * Drawn identities are below this bound. `@ds/migrate` gives a converted group one at or above it:
 * its clients hold session ids of release 78e7923, which are plain log indexes.
 */
const FIRST_CONVERTED_GROUP: number = 2 ** 30;
const PER_GROUP: number = MAX_COUNT / FIRST_CONVERTED_GROUP;

export function sessionNumber(index: number, group: number): number {
  if (group >= FIRST_CONVERTED_GROUP) return index;
  return 1 + ((index + group * PER_GROUP) % MAX_COUNT);
}

/** The index that {@link sessionNumber} was given. */
export function sessionIndex(session: number, group: number): number {
  if (group >= FIRST_CONVERTED_GROUP) return session;
  return (session - 1 - group * PER_GROUP + 2 * MAX_COUNT) % MAX_COUNT;
}
