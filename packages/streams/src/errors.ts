import { CodedError } from '@ds/internal';

/** Error codes of this package. Each is described in docs/errors.md. */
export type StreamsErrorCode =
  | 'STREAMS_INVALID_TIMESTAMP'
  | 'STREAMS_LATE_RECORDS'
  | 'STREAMS_FUNCTION_FAILED'
  | 'STREAMS_PIPELINE_CHANGED'
  | 'STREAMS_OFFSET_REMOVED'
  | 'STREAMS_TOO_LARGE'
  | 'STREAMS_CORRUPT'
  | 'STREAMS_CLOSED'
  | 'STREAMS_SAVEPOINT_FAILED'
  | 'STREAMS_INVALID_INPUT'
  | 'STREAMS_INPUT_CHANGED'
  | 'STREAMS_INVALID_OUTPUT'
  | 'STREAMS_MISSING_LIBRARY'
  | 'STREAMS_JOB_MISMATCH'
  | 'STREAMS_NO_WORKERS'
  | 'STREAMS_TASK_FAILED';

/** A message of a job's source. */
export interface RecordOrigin {
  /** The source's name in the pipeline. */
  readonly source: string;
  /** The partition of that source. */
  readonly partition: number;
  /** The message's offset in the partition. */
  readonly offset: number;
}

export interface StreamsErrorOptions extends ErrorOptions {
  /** The message that a job failed on. */
  readonly origin?: RecordOrigin | undefined;
}

/** The error class of this package. Match on `code`. */
export class StreamsError extends CodedError<StreamsErrorCode> {
  protected static override readonly codePrefix = 'STREAMS_';
  override readonly name = 'StreamsError';
  /** The message that a job failed on, if a single one is the cause. */
  readonly origin?: RecordOrigin | undefined;

  constructor(code: StreamsErrorCode, message: string, options: StreamsErrorOptions = {}) {
    super(code, message, options);
    this.origin = options.origin;
  }
}
