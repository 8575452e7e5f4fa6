import { CodedError } from '@ds/internal';

/** Error codes of this package. Each is described in docs/errors.md. */
export type JournalErrorCode =
  | 'JOURNAL_CONFLICT'
  | 'JOURNAL_REMOVED'
  | 'JOURNAL_CLOSED'
  | 'JOURNAL_FAILED'
  | 'JOURNAL_REFUSED'
  | 'JOURNAL_CORRUPT';

/** The facts that a {@link JournalError} carries. */
export interface JournalErrorOptions extends ErrorOptions {
  /** The stream concerned, if there is one. */
  readonly stream?: string | undefined;
  /** For `JOURNAL_CONFLICT`: the current version of the stream. */
  readonly version?: number | undefined;
  /** See {@link JournalError.isHistoryLost}. */
  readonly isHistoryLost?: boolean | undefined;
  /** @private */
  readonly isOutcomeUnknown?: boolean | undefined;
}

/** The error class of all journal implementations. Match on `code`. */
export class JournalError extends CodedError<JournalErrorCode> {
  protected static override readonly codePrefix = 'JOURNAL_';
  override readonly name = 'JournalError';
  /** The stream concerned, if there is one. */
  readonly stream: string | undefined;
  /** For `JOURNAL_CONFLICT`: the current version of the stream. */
  readonly version: number | undefined;
  /**
   * Whether a failover or a restore has lost records that the caller has seen. Set with
   * `JOURNAL_REMOVED` for one cursor, and with `JOURNAL_CORRUPT` for a journal that must be reopened.
   */
  declare readonly isHistoryLost?: boolean | undefined;
  /** @private Marks the error that a package must report if its retries of the write fail too. */
  declare readonly isOutcomeUnknown?: boolean | undefined;
  /** After an aborted `close`: the number of writes that may or may not have been stored. */
  declare readonly unconfirmed?: number;

  constructor(code: JournalErrorCode, message: string, options: JournalErrorOptions = {}) {
    super(code, message, options);
    this.stream = options.stream;
    this.version = options.version;
    if (options.isHistoryLost) this.isHistoryLost = true;
    if (options.isOutcomeUnknown) this.isOutcomeUnknown = true;
  }
}

export function conflict(
  stream: string,
  expected: number | 'exists',
  version: number,
): JournalError {
  const has = version === 0 ? 'does not exist' : `has version ${version}`;
  const wanted = expected === 'exists' ? 'expected it to exist' : `expected version ${expected}`;
  const message = `stream '${stream}' ${has}, ${wanted}; read the new records and retry`;
  return new JournalError('JOURNAL_CONFLICT', message, { stream, version });
}

export function checkpointConflict(
  consumer: string,
  from: number,
  checkpoint: number,
): JournalError {
  const message = `the checkpoint of consumer '${consumer}' is at ${checkpoint}, expected ${from}: another consumer is using the same name`;
  return new JournalError('JOURNAL_CONFLICT', message);
}

export function closed(message = 'the journal is closed', options?: ErrorOptions): JournalError {
  return new JournalError('JOURNAL_CLOSED', message, options);
}

/** The error for a stream reader whose next records were removed. */
export function removed(stream: string): JournalError {
  const message = `records of '${stream}' were removed before this reader saw them`;
  return new JournalError('JOURNAL_REMOVED', message, { stream });
}

export function lostRecord(stream: string, version: number): JournalError {
  const message = `the journal has lost version ${version} of '${stream}'; restore it from a backup, or delete the stream`;
  return new JournalError('JOURNAL_CORRUPT', message, { stream });
}

/** The error for a reader whose cursor is past the end. */
export function ahead(end: string, after: number, stream?: string): JournalError {
  const message = `${end}, but this reader is at ${after}: the records it has read were removed`;
  return new JournalError('JOURNAL_REMOVED', message, { stream });
}

/** The error for a reader of several streams that has fallen behind retention. */
export function retained(position: number): JournalError {
  const message = `records up to position ${position} were removed before this reader saw them; use a consumer with a checkpoint to retain unread records`;
  return new JournalError('JOURNAL_REMOVED', message);
}

/** The error for a cursor whose record was lost in a failover or a restore. */
export function lostCursor(after: number): JournalError {
  const message = `this reader is at position ${after}, which the journal has lost in a failover or a restore; discard the state that was derived from it, and read again without after`;
  return new JournalError('JOURNAL_REMOVED', message, { isHistoryLost: true });
}
