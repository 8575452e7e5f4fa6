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
export interface Parting {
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
    { replica, sequence, isFirst = false, ...options }: ErrorOptions & Partial<Parting> = {},
  ) {
    super(code, message, options);
    this.replica = replica;
    this.sequence = sequence;
    this.isFirst = isFirst;
  }
}

/** What becomes of an edit that follows on what was forgotten. */
export const ADVICE = ': repeat it in a copy that is up to date';

export function forgotten(what: string): CrdtError {
  return new CrdtError('CRDT_FORGOTTEN', `forgotten: ${what}`);
}

export function malformed(what: string): CrdtError {
  return new CrdtError('CRDT_MALFORMED', `these bytes are damaged or not ours: ${what}`);
}

export function replicaTaken(parting: Parting): CrdtError {
  const { replica } = parting;
  return new CrdtError(
    'CRDT_REPLICA_TAKEN',
    `two copies write as replica ${replica}: one has to go on with renewed({ replica: another })`,
    parting,
  );
}
