/**
 * Translates Raft and transport errors to client errors.
 *
 * The key question for a write is whether it may have taken effect. Only the errors in
 * `isNotAppended` of `@ds/raft/server` rule that out; unclassified errors become `KV_UNCERTAIN`.
 */
import { RaftError } from '@ds/raft';
import { TransportError } from '@ds/transport';
import { KvError } from '../errors.ts';
import type { Operation } from './deadlines.ts';

/** Whether a read failed only because the leader was lost or not found. */
export function isLeaderLost(error: unknown): boolean {
  return (
    error instanceof RaftError &&
    (error.code === 'RAFT_NOT_LEADER' || error.code === 'RAFT_UNCERTAIN')
  );
}

/** The client's error. Errors from neither Raft nor the transport are returned unchanged. */
export function translate(error: unknown): unknown {
  if (error instanceof RaftError) return translateRaft(error);
  if (!(error instanceof TransportError)) return error;
  return new KvError('KV_UNCERTAIN', `the leader's answer was lost: ${error.message}`, {
    cause: error,
  });
}

function translateRaft(error: RaftError): KvError {
  const options = { cause: error, retryAfterMs: error.retryAfterMs };
  switch (error.code) {
    case 'RAFT_NOT_LEADER':
      return new KvError('KV_NO_LEADER', 'there is no leader at the moment', options);
    case 'RAFT_OVERLOADED':
      return new KvError('KV_OVERLOADED', error.message, options);
    case 'RAFT_SESSION_EXPIRED':
      return new KvError('KV_SESSION_EXPIRED', error.message, options);
    case 'RAFT_SESSION_STALE':
      return new KvError('KV_SESSION_STALE', error.message, options);
    case 'RAFT_RESTORING':
      // A local read while a snapshot is being installed.
      return new KvError('KV_OVERLOADED', error.message, { cause: error, retryAfterMs: 1_000 });
    case 'RAFT_FAILED':
    case 'RAFT_CORRUPT':
      return new KvError('KV_FAILED', error.message, options);
    default:
      return new KvError('KV_UNCERTAIN', error.message, options);
  }
}

/** The error for a timed-out operation, with the leader and connectivity problem if known. */
export function expired(
  operation: Operation<unknown>,
  timeoutMs: number,
  leader: string | undefined,
  trouble: string | undefined,
): KvError {
  if (operation.uncertain) {
    const text = `no answer within ${timeoutMs} ms; the write may or may not take effect`;
    return new KvError('KV_UNCERTAIN', text);
  }
  const options = { retryAfterMs: 1_000 };
  const why = trouble === undefined ? '' : ` (${trouble})`;
  if (leader !== undefined) {
    const text = `'${leader}' leads, but did not answer within ${timeoutMs} ms; nothing was written`;
    return new KvError('KV_TIMED_OUT', text + why, options);
  }
  const text = `no leader was found within ${timeoutMs} ms; nothing was written`;
  return new KvError('KV_NO_LEADER', text + why, options);
}

/** The error for an operation that is in flight at shutdown. */
export function shuttingDown(operation: Operation<unknown>): KvError {
  return operation.uncertain
    ? new KvError('KV_UNCERTAIN', 'this node shut down before the write was answered')
    : new KvError('KV_CLOSED', 'this node is shutting down');
}
