/** Explains to a client's caller why its attempts have failed. */
import { isError } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import { RaftError, SEE_RUNBOOK } from '../errors.ts';

/** A response carries no reason, so the remedy covers both. */
export const OVERLOAD_REMEDY = "free the members' disks if they are full, or send fewer commands";

/** No `Error`, because a stack trace for each rejected attempt would add to the overload. */
export class Overload {
  readonly message: string;

  constructor(server: NodeId) {
    this.message = `'${server}' admits no more commands`;
  }
}

/** Two clusters use the same node names, and an operator must choose one. */
export function otherGroupError(server: NodeId): RaftError {
  const text =
    `'${server}' belongs to another cluster than the one this client has used: forceNewCluster was ` +
    'run, a backup was restored, or an address is wrong. Only a new client can use that cluster. ' +
    SEE_RUNBOOK.chooseGroup;
  return new RaftError('RAFT_WRONG_IDENTITY', text);
}

/** Returns the abort reason itself, adding the last failure as its `cause` if it has none. */
export function withCause(reason: unknown, server: NodeId, failure: unknown): unknown {
  const text = `'${server}' has not responded: check that it is up and serves clients`;
  const value =
    failure instanceof Overload
      ? new RaftError('RAFT_OVERLOADED', `${failure.message}: ${OVERLOAD_REMEDY}`)
      : new Error(text, { cause: failure });
  setCause(reason, value);
  return reason;
}

/** Gives an abort reason that is an error its `cause`, unless it has one. */
export function setCause(reason: unknown, value: unknown): void {
  if (!isError(reason) || reason.cause !== undefined) return;
  Reflect.defineProperty(reason, 'cause', { value, configurable: true, writable: true });
}
