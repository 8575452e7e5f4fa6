import { CodedError } from '@ds/internal';

/** Error codes; docs/errors.md explains each. */
export type RaftStoreErrorCode = 'RAFT_STORE_CONFLICT' | 'RAFT_STORE_POSITION_EXPIRED';

/** The error class of this package. Match on `code`. Reads and writes fail with `KvError`, and transactions with `TxnError`. */
export class RaftStoreError extends CodedError<RaftStoreErrorCode> {
  protected static override readonly codePrefix = 'RAFT_STORE_';
  override readonly name = 'RaftStoreError';
}
