import { CodedError } from '@ds/internal';

/** What can go wrong with a journal, by code; the README has a heading for each. */
export type JournalErrorCode =
  | 'JOURNAL_CONFLICT'
  | 'JOURNAL_REMOVED'
  | 'JOURNAL_CLOSED'
  | 'JOURNAL_FAILED'
  | 'JOURNAL_REFUSED'
  | 'JOURNAL_CORRUPT';

export interface JournalErrorOptions extends ErrorOptions {
  readonly stream?: string | undefined;
  /** For `JOURNAL_CONFLICT`: the version that the stream has. */
  readonly version?: number | undefined;
}

/** The error of every journal; match on `code`. */
export class JournalError extends CodedError<JournalErrorCode> {
  protected static override readonly codePrefix = 'JOURNAL_';
  override readonly name = 'JournalError';
  readonly stream: string | undefined;
  readonly version: number | undefined;

  constructor(code: JournalErrorCode, message: string, options: JournalErrorOptions = {}) {
    super(code, message, options);
    this.stream = options.stream;
    this.version = options.version;
  }
}

export function conflict(
  stream: string,
  expected: number | 'exists',
  version: number,
): JournalError {
  const has = version === 0 ? 'does not exist' : `has version ${version}`;
  const wanted = expected === 'exists' ? 'it should exist' : `not ${expected}`;
  const message = `the stream '${stream}' ${has}, ${wanted}; read what is new and decide again`;
  return new JournalError('JOURNAL_CONFLICT', message, { stream, version });
}

export function checkpointConflict(
  follower: string,
  from: number,
  checkpoint: number,
): JournalError {
  const message =
    `the follower '${follower}' stands at ${checkpoint}, not at ${from}: ` +
    'somebody else works under its name';
  return new JournalError('JOURNAL_CONFLICT', message);
}

export function closed(): JournalError {
  return new JournalError('JOURNAL_CLOSED', 'the journal is closed');
}

/** For a reader of a stream whose next records are gone. */
export function removed(stream: string): JournalError {
  const message = `records of '${stream}' that this reader has not seen were removed`;
  return new JournalError('JOURNAL_REMOVED', message, { stream });
}

/** For a reader that has seen more than there is. */
export function ahead(end: string, after: number, stream?: string): JournalError {
  const message = `${end}, and this reader has seen ${after}: what it has read was removed`;
  return new JournalError('JOURNAL_REMOVED', message, { stream });
}

/** For a reader of many streams, of which some have lost old records. */
export function retained(position: number): JournalError {
  const message =
    `records up to position ${position} were removed that this reader has not seen; ` +
    'a follower with a checkpoint would have kept them';
  return new JournalError('JOURNAL_REMOVED', message);
}
