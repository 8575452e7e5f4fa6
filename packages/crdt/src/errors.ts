import { CodedError } from '@ds/internal';

/** What can go wrong, by code; the README has a heading for each. */
export type CrdtErrorCode =
  | 'CRDT_MALFORMED'
  | 'CRDT_FORMAT'
  | 'CRDT_FORGOTTEN'
  | 'CRDT_REPLICA_TAKEN'
  | 'CRDT_LIMIT'
  | 'CRDT_CLOSED';

/** The edit at which two copies with the same replica id begin to differ. */
export interface IdConflict {
  readonly replica: number;
  readonly sequence: number;
  readonly isFirst: boolean;
}

/** The error of everything here that reads bytes or talks to peers; match on `code`. */
export class CrdtError extends CodedError<CrdtErrorCode> {
  protected static override readonly codePrefix = 'CRDT_';
  override readonly name = 'CrdtError';
  /** With `CRDT_REPLICA_TAKEN`: the id that two copies use. */
  readonly replica: number | undefined;
  /** With `CRDT_REPLICA_TAKEN`: an edit that each of the two has made otherwise. */
  readonly sequence: number | undefined;
  /** Whether they are known to agree on all before that. */
  readonly isFirst: boolean;

  constructor(
    code: CrdtErrorCode,
    message: string,
    { replica, sequence, isFirst = false, ...options }: ErrorOptions & Partial<IdConflict> = {},
  ) {
    super(code, message, options);
    this.replica = replica;
    this.sequence = sequence;
    this.isFirst = isFirst;
  }
}

/** What becomes of an edit that follows on what was forgotten. */
export const PRUNED_REMEDY = '; redo it on an up-to-date replica';

export function prunedError(what: string): CrdtError {
  return new CrdtError('CRDT_FORGOTTEN', `history was pruned for ${what}`);
}

export function malformed(what: string): CrdtError {
  return new CrdtError('CRDT_MALFORMED', `malformed data: ${what}`);
}

export function replicaTaken(parting: IdConflict): CrdtError {
  const { replica } = parting;
  return new CrdtError(
    'CRDT_REPLICA_TAKEN',
    `two writers use replica id ${replica}: call withNewReplicaId()`,
    parting,
  );
}
