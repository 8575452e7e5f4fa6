/**
 * Handles members of an old cluster that return after `forceNewCluster` has replaced it
 * (force-new-cluster.ts).
 *
 * An old member that contacts the new cluster stops, so that it cannot help elect a leader in the
 * old one. The exception is a member with entries that the new cluster lacks. They may be committed
 * and stopping would hide them, so both sides raise a split-brain alert instead.
 */

import type { FormerGroup } from '../../configuration/configuration.ts';
import type { RaftCore } from '../../core/core.ts';
import { isUpToDate } from '../../core/safety-rules.ts';
import { RaftError, SEE_RUNBOOK } from '../../errors.ts';

/**
 * The error that stops a member of the `former` cluster, or `undefined` if it has newer entries.
 */
export function supersededError(
  successor: string,
  former: FormerGroup,
  { end }: Pick<RaftCore, 'end'>,
  directory: string,
): RaftError | undefined {
  // The election rule: if the inherited log is up to date, it has every entry committed here.
  if (!isUpToDate(former, end)) return undefined;
  const text =
    `this member's cluster was superseded: '${successor}' formed a new cluster with forceNewCluster ` +
    `and has all entries of ${directory}. ${SEE_RUNBOOK.chooseGroup}`;
  return new RaftError('RAFT_WRONG_IDENTITY', text);
}

export const splitBrainMessage = (successor: string, directory: string): string =>
  `split brain: '${successor}' formed a new cluster with forceNewCluster while this cluster, in ` +
  `${directory}, is still running. Each has entries that the other lacks. ${SEE_RUNBOOK.chooseGroup}`;
