/** What the alerts of a ring, and of the groups that follow it, advise the operator to do. */
import type { MembershipAdvice } from '../driver/monitoring/advice.ts';

export const RING_ADVICE: MembershipAdvice = {
  replace: (id) =>
    `call ring.remove('${id}'), then stop that node, empty all its directories and start it again`,
  admission: (id) => `the ring to admit '${id}'`,
  // The node may still have the only copy of another group.
  whenRemoved: 'stop it once ring.remove has resolved',
  remedyNote:
    '. Under a ring, ring.remove removes a node, and one with empty directories is added automatically',
};
