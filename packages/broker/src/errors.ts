import { CodedError } from '@ds/internal';

/** Error codes of this package. Each is described in docs/errors.md. */
export type BrokerErrorCode =
  | 'BROKER_CLOSED'
  | 'BROKER_TIMEOUT'
  | 'BROKER_TOO_LARGE'
  | 'BROKER_CORRUPT'
  | 'BROKER_PARTITIONS_CHANGED'
  | 'BROKER_OFFSET_REMOVED'
  | 'BROKER_FENCED'
  | 'BROKER_HANDLER_FAILED'
  | 'BROKER_CANCELLED'
  | 'BROKER_LEASE_EXPIRED';

/** The facts that a {@link BrokerError} carries beside its `cause`. */
export interface BrokerErrorOptions extends ErrorOptions {
  /** The topic concerned, if any. */
  readonly topic?: string | undefined;
  /** The partition concerned, if any. */
  readonly partition?: number | undefined;
}

/** The error class of this package. Match on `code`. */
export class BrokerError extends CodedError<BrokerErrorCode> {
  protected static override readonly codePrefix = 'BROKER_';
  override readonly name = 'BrokerError';
  /** The topic concerned, if any. */
  readonly topic: string | undefined;
  /** The partition concerned, if any. */
  readonly partition: number | undefined;
  /** After an aborted `close`: the number of writes that may or may not have been stored. */
  declare readonly unconfirmed?: number;

  constructor(code: BrokerErrorCode, message: string, options: BrokerErrorOptions = {}) {
    super(code, message, options);
    this.topic = options.topic;
    this.partition = options.partition;
  }
}

export function closedError(message: string, options: ErrorOptions): BrokerError {
  return new BrokerError('BROKER_CLOSED', message, options);
}
