/** Maps a failed command to its message and exit code. */
import type { Failure } from '@ds/internal/command';
import { escapeControls } from '@ds/internal/terminal';
import { wireError } from '../admin/admin-protocol.ts';

/** An error with a code of the administration protocol, or of the command itself. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export const EXIT_CODES = `Exit codes:
  0    success
  1    the key was not found, or the cluster has problems
  2    invalid arguments, settings, token or backup, or no confirmation; nothing was changed
  3    the cluster did not answer, or stalled; a change may or may not have taken effect
  4    any other error
  130  interrupted`;

const BY_CODE: Readonly<Record<string, number>> = {
  NOT_FOUND: 1,
  INVALID_ARGUMENT: 2,
  UNAUTHORIZED: 2,
  NOT_CONFIRMED: 2,
  CLUSTER_FOREIGN_DISK: 2,
  CLUSTER_INVALID_BACKUP: 2,
  CLUSTER_RESTORE_REJECTED: 2,
  CLUSTER_STORE_CONFLICT: 2,
  CLUSTER_STORE_NOT_FOUND: 2,
  CLUSTER_UNSAFE_CHANGE: 2,
  RAFT_UNSAFE_CHANGE: 2,
  RAFT_WRONG_IDENTITY: 2,
  KV_TOO_LARGE: 2,
  KV_UNSUPPORTED: 2,
  CLUSTER_NOT_CONNECTED: 3,
  CLUSTER_CLOSED: 3,
  CLUSTER_STALLED: 3,
  KV_UNAVAILABLE: 3,
  KV_UNCERTAIN: 3,
  OBJECTS_UNAVAILABLE: 3,
  OBJECTS_UNCERTAIN: 3,
  INTERRUPTED: 130,
  ABORT_ERR: 130,
};

export function invalid(message: string, cause?: unknown): CommandError {
  return new CommandError('INVALID_ARGUMENT', message, { cause });
}

export function explain(error: unknown): Failure {
  const { code, message } = wireError(error);
  const isOfPackage = /^(CLUSTER|KV|RAFT|STORAGE|SHARD|TXN|WS)_/.test(code);
  const text = escapeControls(isOfPackage ? `${message} (${code})` : message);
  const exitCode = Object.hasOwn(BY_CODE, code) ? BY_CODE[code]! : 4;
  return { code, message: text, exitCode, isNamed: true };
}
