/**
 * Orders the segments of an update for merging: branch by branch, oldest first.
 *
 * Switching branches costs as much as they differ (eg-walker.ts). Unsorted, an update could switch
 * on every edit, and cost the square of its length, or the whole history per edit.
 *
 * Invariant: the order is causal.
 */

import { missingFor } from './event-ids.ts';
import type { History } from './history.ts';
import { type Segment, sequenceAfter } from './update.ts';

/** A chain of segments in which each depends only on the previous one. */
interface Branch {
  readonly segments: Segment[];
  /** The newest dependency of the first segment. Infinity if one of its dependencies is unknown. */
  readonly since: number;
}

/** Returns `segments` in the order that minimizes branch switches. */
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
  // The sort is stable, so a branch stays after the branches of this update that it depends on.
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
