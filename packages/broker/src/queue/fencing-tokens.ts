/**
 * Keeps fencing tokens rising across a restore or a failover of the journal.
 *
 * The queue's log goes back with the journal, so its counter cannot know the lost tokens. But the journal
 * skips a range of positions, which exceeds the number of lost records and leases. So the counter rises by
 * one for each lease, and also by as much as the positions of the log's records do.
 *
 * It follows the positions only in large steps, so that tokens are otherwise consecutive. A step is stored
 * with the next record, from which every release continues. Only the append that crosses a gap cannot know
 * its position in advance, so its leases get their step when they are handed out.
 */
import type { Grant } from './job-transitions.ts';
import type { Counters } from './records.ts';

/** The fewest positions that any journal skips. */
const MIN_GAP = 2 ** 20;
/** Below `MIN_GAP`, so that a busy journal's own growth is stored before it could pass for a gap. */
const MIN_STEP = MIN_GAP / 2;

/** The counters from which to continue after the record at `position`. */
export function countersAt(counters: Counters, position: number): Counters {
  const step = position - (counters.position ?? 0);
  return step < MIN_STEP ? counters : { ...counters, token: counters.token + step, position };
}

/** The leases of a record with `counters`, as their handlers get them once it is at `position`. */
export function grantsAt(
  grants: readonly Grant[],
  counters: Counters,
  position: number,
): readonly Grant[] {
  const step = position - (counters.position ?? 0);
  return step < MIN_GAP ? grants : grants.map((grant) => ({ ...grant, step }));
}

export function fencingToken({ token, step = 0 }: Grant): number {
  return token + step;
}

/** How many leases the queue has granted. */
export function leasesOf({ token, position = 0 }: Counters): number {
  return token - position;
}
