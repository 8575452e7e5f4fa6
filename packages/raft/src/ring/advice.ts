/** What the alerts of a ring, and of the groups that follow it, advise the operator to do. */
import { CHANGE_MEMBERS_ADVICE, type MembershipAdvice } from '../driver/monitoring/advice.ts';

export const RING_ADVICE: MembershipAdvice = {
  ...CHANGE_MEMBERS_ADVICE,
  admission: (id) => `the ring to admit '${id}'`,
  // The node may still have the only copy of another group.
  whenRemoved: 'stop it once ring.remove has resolved',
};
