/**
 * Membership changes on the leader (paper section 6, thesis chapter 4).
 *
 * A change of more than one voter goes through a joint configuration, which this or the next leader
 * leaves as soon as it is committed. A leader that is no longer a voter keeps leading, without
 * counting itself, until that configuration is committed. It then transfers leadership.
 *
 * A removed member that campaigns is ignored by members with a live leader (election.ts). A node
 * outside the local configuration may lead or receive votes, because the local log may not have the
 * entry that added it yet.
 */

import { isErrorOf } from '@ds/internal';
import {
  type Configuration,
  leaveJoint,
  type MemberChange,
  nextConfiguration,
  refused,
} from '../configuration/configuration.ts';
import { decodeConfiguration, encodeConfiguration } from '../configuration/configuration-codec.ts';
import { RaftError } from '../errors.ts';
import { appendConfiguration } from './leader-append.ts';
import { resign } from './leadership-transfer.ts';
import type { RaftState } from './raft-state.ts';
import { becomeFollower } from './role.ts';
import { knowsCommitIndex, mayChangeMembers, mayLeaveJoint } from './safety-rules.ts';

/** Returns the encoded configuration to propose for `changes`, or the reason to reject them. */
export function changeMembers(
  raft: RaftState,
  changes: readonly MemberChange[],
): Uint8Array | RaftError {
  const { configuration, configurationIndex, commitIndex } = raft;
  try {
    const knows = knowsCommitIndex(raft.log.term(commitIndex), raft.term);
    if (!mayChangeMembers(configurationIndex, commitIndex, knows)) {
      throw knows
        ? refused('uncommitted', 'a membership change is in progress: wait until it is complete')
        : refused(
            'new-leader',
            'the leader has not committed an entry in its term yet: retry shortly',
          );
    }
    const command = encodeConfiguration(nextConfiguration(configuration, changes));
    // Validate with the decoder, because every follower must be able to decode the entry.
    decodeConfiguration(command);
    return command;
  } catch (error) {
    if (error instanceof RaftError) return error;
    if (isErrorOf(error, TypeError) || error instanceof RangeError) {
      return refused('no-such-member', error.message);
    }
    throw error;
  }
}

/**
 * Installs the initial configuration, or an empty one to await joining. No-op if the log has
 * entries.
 */
export function bootstrap(raft: RaftState, configuration: Configuration): void {
  if (raft.log.lastIndex > 0) return;
  becomeFollower(raft, undefined);
  const base = { index: 0, term: 0, configuration };
  raft.resetTo = base;
  raft.configurations.reset(base);
  raft.updateConfiguration();
  raft.resetElectionTimer();
}

/** After a configuration commits: leaves a joint one, or resigns if no longer a voter. */
export function settleConfiguration(raft: RaftState): void {
  const { configuration, configurationIndex, commitIndex } = raft;
  if (configuration.outgoing.length > 0) {
    const mayLeave = configuration.autoLeave && raft.transfer === undefined;
    if (mayLeave && mayLeaveJoint(configurationIndex, commitIndex)) {
      appendConfiguration(raft, leaveJoint(configuration));
    }
    return;
  }
  if (!raft.isVoter && configurationIndex <= commitIndex) resign(raft);
}
