/**
 * The order in which the parts of an update are merged: one branch after the other, the oldest
 * first. Changing from one branch to another costs as much as the two differ (tracker.ts). Without
 * this order, an update could change the branch with every edit, and cost the square of its length,
 * or the whole history for each edit.
 *
 * Invariant: nothing comes before what it follows on.
 */

import { missingFor } from './event-ids.ts';
import type { History } from './history.ts';
import { type Segment, sequenceAfter } from './update.ts';

/** Segments that follow on each other, and on nothing else but what the first follows on. */
interface Branch {
  readonly segments: Segment[];
  /** The newest known event that the first follows on; infinite while not all of them are known. */
  readonly since: number;
}

/** All `segments`, in the order in which they cost least. */
export function branchByBranch(history: History, segments: readonly Segment[]): readonly Segment[] {
  if (segments.length < 2) return segments;
  const branches: Branch[] = [];
  const latest = new Map<number, Branch>();
  for (const segment of segments) {
    const branch = latest.get(segment.replica);
    const last = branch?.segments.at(-1);
    if (branch && last && !segment.parents && sequenceAfter(last) === segment.sequence) {
      branch.segments.push(segment);
      continue;
    }
    const begun = { segments: [segment], since: newestDependency(history, segment) };
    latest.set(segment.replica, begun);
    branches.push(begun);
  }
  // Branches that follow on others of this update stay after them, because the sort is stable.
  branches.sort((a, b) => (a.since < b.since ? -1 : a.since > b.since ? 1 : 0));
  return branches.flatMap((branch) => branch.segments);
}

function newestDependency(history: History, segment: Segment): number {
  const { graph } = history;
  if (missingFor(history, segment) !== undefined) return Number.POSITIVE_INFINITY;
  let newest = graph.lastOf(segment.replica);
  for (const { replica, sequence } of segment.parents ?? []) {
    newest = Math.max(newest, graph.eventOf(replica, sequence));
  }
  return newest;
}
