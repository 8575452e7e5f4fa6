import { CodedError } from '@ds/internal';

/** What can go wrong, by code; the README has a heading for each. */
export type ClusterErrorCode =
  | 'CLUSTER_CONFLICT'
  | 'CLUSTER_LOCK_LOST'
  | 'CLUSTER_REENTRANT'
  | 'CLUSTER_NOT_CONNECTED'
  | 'CLUSTER_CLOSED';

export interface ClusterErrorOptions extends ErrorOptions {
  /** For `CLUSTER_CONFLICT`: the version that the key has; 0 where there is none. */
  readonly version?: number | undefined;
}

/** Match on `code`. What the parts below throw comes through: `RaftError`, `StorageError`. */
export class ClusterError extends CodedError<ClusterErrorCode> {
  protected static override readonly codePrefix = 'CLUSTER_';
  override readonly name = 'ClusterError';
  readonly version: number | undefined;

  constructor(code: ClusterErrorCode, message: string, options: ClusterErrorOptions = {}) {
    super(code, message, options);
    this.version = options.version;
  }
}

/** What a person has to mend is never silent: without a listener it is a line on the console. */
export const warn = (problem: string): void => console.warn(`@ds/cluster: ${problem}`);
