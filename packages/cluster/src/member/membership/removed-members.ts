/**
 * Remembers which members an operator has removed. A leader admits the empty nodes of its `members`
 * list automatically, and that list still names a removed member until every host is reconfigured.
 *
 * A mark holds the cluster's group id, so that it lapses with `forceNewCluster` and a restore.
 */
import type { RaftStatus } from '@ds/raft';
import type { CoordinationMachine } from '@ds/raft/coordination';
import { encodeCommand } from '@ds/raft/coordination';
import { REMOVED_PREFIX } from '../keys/value-format.ts';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** To be committed before the removal. */
export function markRemoved(member: string, { configuration }: RaftStatus): Uint8Array {
  const value = String(configuration.group);
  return encodeCommand({ kind: 'put', key: REMOVED_PREFIX + member, value });
}

export function unmarkRemoved(member: string): Uint8Array {
  return encodeCommand({ kind: 'delete', key: REMOVED_PREFIX + member });
}

export function isMarkedRemoved(member: string, machine: CoordinationMachine): boolean {
  return !machine.isRestoring && machine.lookup(REMOVED_PREFIX + member) !== undefined;
}

/** Whether an empty node may join without `add`. */
export function mayJoin(member: string, status: RaftStatus, machine: CoordinationMachine): boolean {
  // A leader that is replaying its log may not have reached the mark. The node asks again.
  if (machine.isRestoring || status.appliedIndex < status.configurationIndex) return false;
  const mark = machine.lookup(REMOVED_PREFIX + member);
  return mark === undefined || decoder.decode(mark.value) !== String(status.configuration.group);
}

/** Whether this member knows of its own removal, from its log or from a peer. */
export function wasRemoved({ self, members, leader, removedBy }: RaftStatus): boolean {
  if (members.length > 0 && !members.includes(self)) return true;
  // A peer that lags does not list a new member either, but that member has a leader.
  return leader === undefined && removedBy !== undefined;
}
