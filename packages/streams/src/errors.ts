import { CodedError } from '@ds/internal';

/** Error codes of this package. Each is described in docs/errors.md. */
export type StreamsErrorCode =
  | 'STREAMS_INVALID_TIMESTAMP'
  | 'STREAMS_FUNCTION_FAILED'
  | 'STREAMS_PIPELINE_CHANGED'
  | 'STREAMS_OFFSET_REMOVED'
  | 'STREAMS_TOO_LARGE'
  | 'STREAMS_CORRUPT'
  | 'STREAMS_CLOSED';

/** The error class of this package. Match on `code`. */
export class StreamsError extends CodedError<StreamsErrorCode> {
  protected static override readonly codePrefix = 'STREAMS_';
  override readonly name = 'StreamsError';
}
