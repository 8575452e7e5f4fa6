import { CodedError } from '@ds/internal';

/** Error codes, documented in docs/errors.md. */
export type TransportErrorCode =
  | 'TRANSPORT_INVALID_MESSAGE'
  | 'TRANSPORT_MESSAGE_TOO_LARGE'
  | 'TRANSPORT_CHANNEL_IN_USE'
  | 'TRANSPORT_CLOSED'
  | 'TRANSPORT_NODE_ID_IN_USE'
  | 'TRANSPORT_UNAVAILABLE'
  | 'REQUEST_TIMED_OUT'
  | 'REQUEST_UNREACHABLE'
  | 'REQUEST_SATURATED'
  | 'REQUEST_INTERRUPTED'
  | 'REQUEST_FAILED'
  | 'REQUEST_REFUSED';

/** The facts that a {@link TransportError} carries. */
export interface TransportErrorOptions extends ErrorOptions {
  /**
   * For `REQUEST_FAILED`: the code of the error that the peer's handler threw. For
   * `REQUEST_REFUSED`: `REQUEST_MALFORMED` if the peer could not decode the request.
   */
  readonly remoteCode?: string | undefined;
}

/** The error class of this package; match on `code`. */
export class TransportError extends CodedError<TransportErrorCode> {
  protected static override readonly codePrefix = 'TRANSPORT_';
  override readonly name = 'TransportError';
  /** The code of the peer's error; see {@link TransportErrorOptions.remoteCode}. */
  readonly remoteCode: string | undefined;

  constructor(code: TransportErrorCode, message: string, options: TransportErrorOptions = {}) {
    super(code, message, options);
    this.remoteCode = options.remoteCode;
  }
}
