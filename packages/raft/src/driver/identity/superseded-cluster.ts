/**
 * Two groups of the same names: one member went on alone when the others were lost, and the others
 * have come back (force-new-cluster.ts).
 *
 * A person has decided which group counts. So a member of the former one that meets the new one
 * stops, before it can help to elect a leader there. But not when it has entries that the new group
 * lacks: they may have been acknowledged, and to stop would hide them. Then both sides say so.
 */
import type { RaftCore } from '../../core/core.ts';
import { raftRules } from '../../core/safety-rules.ts';
import { RaftError } from '../../errors.ts';
import type { FormerGroup } from '../../members/configuration.ts';

/** Why a member of the `former` group has to stop, now that it has met `successor`. */
export function supersededError(
  successor: string,
  former: FormerGroup,
  { end }: Pick<RaftCore, 'end'>,
): RaftError | undefined {
  // As in an election: then all that can be committed here went along.
  if (!raftRules.isUpToDate(former, end)) return undefined;
  const text =
    `this member's group has ended: '${successor}' went on without it, with all that is here; ` +
    'empty its directory, then add it to the new group';
  return new RaftError('RAFT_WRONG_IDENTITY', text);
}

export const splitBrainMessage = (successor: string): string =>
  `'${successor}' went on alone, and this group goes on too: each has data that the other lacks; ` +
  'see which one counts, stop the other, and add its members again with empty directories';

export const formerClusterMessage = (id: string): string =>
  `'${id}' is still of the group that this one goes on for: stop it, empty its directory, then add ` +
  'it here; if clients have written there, look at its data first';
