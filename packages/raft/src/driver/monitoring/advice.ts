/**
 * The parts of alerts that tell the operator how to change the membership. They differ for a group that
 * follows a ring, where `changeMembers` would be undone (ring/advice.ts).
 */
import type { NodeId } from '@ds/transport';

export interface MembershipAdvice {
  /** How a member whose disk was lost or rolled back gets back into its group. */
  replace(id: NodeId): string;
  /** What an empty node that is no founder waits for. */
  admission(id: NodeId): string;
  /** What may be done with a node that this group has removed. */
  readonly whenRemoved: string;
  /** Appended to each remedy in `status().problems`. */
  readonly remedyNote: string;
}

export const CHANGE_MEMBERS_ADVICE: MembershipAdvice = {
  replace: () => 'remove it from the cluster, then add it again',
  admission: (id) => `a leader to add '${id}' with changeMembers`,
  whenRemoved: 'it can be stopped',
  remedyNote: '',
};
