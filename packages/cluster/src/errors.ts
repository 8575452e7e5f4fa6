import { CodedError } from '@ds/internal';

/** Error codes; docs/errors.md explains each. */
export type ClusterErrorCode =
  | 'CLUSTER_CONFLICT'
  | 'CLUSTER_LOCK_LOST'
  | 'CLUSTER_REENTRANT'
  | 'CLUSTER_NOT_CONNECTED'
  | 'CLUSTER_INVALID_BACKUP'
  | 'CLUSTER_RESTORE_REJECTED'
  | 'CLUSTER_STORE_NOT_FOUND'
  | 'CLUSTER_STORE_CONFLICT'
  | 'CLUSTER_POSITION_EXPIRED'
  | 'CLUSTER_UNSAFE_CHANGE'
  | 'CLUSTER_STALLED'
  | 'CLUSTER_TIMEOUT'
  | 'CLUSTER_FOREIGN_DISK'
  | 'CLUSTER_UNAUTHENTICATED'
  | 'CLUSTER_PERMISSION_DENIED'
  | 'CLUSTER_CLOSED';

/** The facts that a {@link ClusterError} carries. */
export interface ClusterErrorOptions extends ErrorOptions {
  /** For `CLUSTER_CONFLICT`: the key's current version, or 0 if it is absent. */
  readonly version?: number | undefined;
  /** For `CLUSTER_CONFLICT`: the key whose condition failed. */
  readonly key?: string | undefined;
}

/**
 * The error class of this package. Match on `code`. `RaftError` and `StorageError` from lower layers
 * propagate unchanged.
 */
export class ClusterError extends CodedError<ClusterErrorCode> {
  protected static override readonly codePrefix = 'CLUSTER_';
  override readonly name = 'ClusterError';
  /** For `CLUSTER_CONFLICT`: the key's current version, or 0 if it is absent. */
  readonly version: number | undefined;
  /** For `CLUSTER_CONFLICT`: the key whose condition failed. */
  readonly key: string | undefined;

  constructor(code: ClusterErrorCode, message: string, options: ClusterErrorOptions = {}) {
    super(code, message, options);
    this.version = options.version;
    this.key = options.key;
  }
}

/** The default `onProblem`, so that operator alerts are never silent. */
export const warn = (problem: string): void => console.warn(`@ds/cluster: ${problem}`);

/** Whether a member has rejected a request permanently, and without effect. */
export function isRefusal(error: unknown): boolean {
  return Object(error).code === 'RAFT_REFUSED';
}
