/**
 * Switches conditional deletions in the journal on once every member has reported a release that has them.
 *
 * A deletion with `throughPosition` spares a stream that has a later record. A member of the previous release
 * would delete that stream, and its replica would differ from the others from then on. So:
 *
 * 1. A proposer sends the condition *suspended*, a form in which all releases ignore it. A leader of the
 *    previous release logs it as it is.
 * 2. A leader of this release enforces the condition if every member has reported a release that can apply it.
 * 3. It then also writes a marker key. A later leader may never hear from a member that is down, and relies
 *    on the marker instead.
 * 4. A member that reports the previous release has been rolled back. The leader then deletes the marker.
 */
import { withDeletionCondition } from '@ds/journal/internal';
import type { RaftNode } from '@ds/raft';
import { type CoordinationMachine, encodeCommand } from '@ds/raft/coordination';
import { CONDITIONAL_DELETION_RELEASE } from '../../releases/features.ts';
import { CONDITIONAL_DELETIONS_KEY as MARKER } from '../keys/value-format.ts';
import { rewritingJournalCommands } from './journal-commands.ts';

/**
 * Returns a view of `node` that enforces the condition of a deletion only if all members can.
 * @param releaseOf undefined for a member that has not reported its release to this one
 */
export function gatingDeletions(
  node: RaftNode,
  machine: Pick<CoordinationMachine, 'lookup'>,
  releaseOf: (member: string) => number | undefined,
): RaftNode {
  const isEnforced = (): boolean => {
    const { members, role } = node.status();
    const isMarked = machine.lookup(MARKER) !== undefined;
    const canAll = members
      .map(releaseOf)
      .every((release) => (release ? release >= CONDITIONAL_DELETION_RELEASE : isMarked));

    if (canAll !== isMarked && role === 'leader') {
      const change = canAll
        ? encodeCommand({ kind: 'put', key: MARKER, value: '' })
        : encodeCommand({ kind: 'delete', key: MARKER });
      // If it fails, as after a change of leader, the next deletion tries again.
      node.propose(change).catch(() => {});
    }
    return canAll;
  };
  return rewritingJournalCommands(node, (command) => withDeletionCondition(command, isEnforced));
}
