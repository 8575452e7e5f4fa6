/**
 * The happened-before relation between two events or sets of events.
 *
 * Partial orders return a string because a numeric comparator has no fourth value, and confusing
 * equal with concurrent loses one of two writes. Total orders (`compareLamport`,
 * `compareTimestamps`) return a number that is suitable for `sort`.
 *
 * Source: L. Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", 1978.
 */
export type Causality = 'before' | 'after' | 'equal' | 'concurrent';

/** Comparison flag: `a` is less than `b` in at least one component. */
export const LESS = 1;
/** Comparison flag: `a` is greater than `b` in at least one component. */
export const MORE = 2;
/** Both flags. The result is `concurrent` regardless of the remaining components. */
export const BOTH = 3;

/** Converts a combination of {@link LESS} and {@link MORE} to a {@link Causality}. */
export function causalityOf(seen: number): Causality {
  if (seen === 0) return 'equal';
  if (seen === BOTH) return 'concurrent';
  return seen === LESS ? 'before' : 'after';
}
