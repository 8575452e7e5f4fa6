/**
 * Decides which commands a client may propose. The state machine also holds the catalog of stores,
 * the locks of their leaders and the lease clock, which only members may change.
 *
 * Keys are allowed by prefix, so a new namespace is closed to clients until it is listed here.
 * Every name that the public API accepts must stay allowed.
 */
import { byteString, show } from '@ds/internal';
import { RaftError } from '@ds/raft';
import type { CoordinationMachine } from '@ds/raft/coordination';
import { decodeCommand } from '@ds/raft/internal';
import {
  KV_PREFIX,
  keyOf,
  LOCK_PREFIX,
  lockOf,
  STORE_LOCKS,
  TICKET_PREFIX,
} from '../keys/value-format.ts';

const ALLOWED = [keyOf(''), KV_PREFIX, LOCK_PREFIX, TICKET_PREFIX];
const RESERVED = [lockOf(STORE_LOCKS), TICKET_PREFIX + STORE_LOCKS];

/** @throws {RangeError} if only a member may propose the command */
export function authorizeClient(machine: CoordinationMachine, bytes: Uint8Array): void {
  const command = decodeCommand(bytes);
  switch (command?.kind) {
    case 'batch':
      for (const { type, key } of command.operations) if (type !== 'check') checkKey(key);
      return;
    case 'keep-alive':
    case 'revoke':
      checkLease(machine, command.lease);
      return;
    case 'grant':
    case 'apply':
      return;
    default:
      throw new RangeError(`a client must not propose ${command?.kind ?? 'unknown'} commands`);
  }
}

function checkKey(key: Uint8Array): void {
  const isPrefix = (prefix: string): boolean => {
    for (let i = 0; i < prefix.length; i += 1) if (key[i] !== prefix.charCodeAt(i)) return false;
    return true;
  };
  const isAllowed = ALLOWED.some(isPrefix);
  if (isAllowed && !RESERVED.some(isPrefix)) return;
  const name = show(byteString(isAllowed ? key.subarray(1) : key));
  throw new RangeError(`the name ${name} is reserved for members`);
}

/** Ending the lease of a store's leader would force a failover, and renewing it would prevent one. */
function checkLease(machine: CoordinationMachine, lease: number): void {
  if (machine.isRestoring) {
    // The client then asks another member.
    throw new RaftError('RAFT_NOT_LEADER', 'this member is installing a snapshot');
  }
  for (const [, lock] of machine.entries(lockOf(STORE_LOCKS))) {
    if (lock.lease === lease) throw new RangeError(`the lease ${lease} belongs to a member`);
  }
}
