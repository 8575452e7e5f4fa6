/**
 * Decides which commands the cluster's own Raft group admits while the disks of its quorum are full,
 * besides the deletions of keys. They are the operator's remedies, most of which must write a small
 * record before any space is freed. All use up the members' reserves, so nothing that an application
 * repeats belongs here.
 */
import { isStepOfQueueDeletion } from '@ds/broker/access';
import { byteString } from '@ds/internal';
import { decodeJournalCommand } from '@ds/journal/machine';
import { type DecodedOperation, decodeCommand } from '@ds/raft/coordination';
import { TOKENS } from '../../member/access/token-format.ts';
import { REMOVED_PREFIX } from '../../member/keys/value-format.ts';
import { AUTHORITIES, RECORDS } from '../../stores/keys-and-channels.ts';

export function isRemedy(bytes: Uint8Array): boolean {
  const command = decodeCommand(bytes);
  if (command?.kind === 'batch') return command.operations.every(isAdministrative);
  return command?.kind === 'apply' && freesJournal(command.command);
}

function isAdministrative({ type, key, condition }: DecodedOperation): boolean {
  if (type !== 'put') return true;
  const name = byteString(key);
  // Dropping, altering and moving a store change its record. Creating one is no remedy.
  if (name.startsWith(`${RECORDS}store/`)) return condition?.type === 'version';
  // Tokens are revoked, members are added, drained and removed, and chains are reconfigured.
  return [TOKENS, RECORDS, REMOVED_PREFIX, AUTHORITIES].some((prefix) => name.startsWith(prefix));
}

/** Retention, and the deletion of streams and queues. */
function freesJournal(bytes: Uint8Array): boolean {
  try {
    const command = decodeJournalCommand(bytes);
    if ('operation' in command) return command.operation[0] !== 'move';
    return command.writes.length === 1 && isStepOfQueueDeletion(command.writes[0]!);
  } catch {
    // It is malformed, and would change nothing.
    return false;
  }
}
