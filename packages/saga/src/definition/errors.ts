import { CodedError } from '@ds/internal';

/** Error codes of this package. Each is described in docs/errors.md. */
export type SagaErrorCode =
  | 'SAGA_COMPENSATED'
  | 'SAGA_ABANDONED'
  | 'SAGA_PARKED'
  | 'SAGA_ID_TAKEN'
  | 'SAGA_NOT_FOUND'
  | 'SAGA_UNKNOWN_DEFINITION'
  | 'SAGA_DEFINITION_CHANGED'
  | 'SAGA_HISTORY_MISMATCH'
  | 'SAGA_NOT_POSSIBLE'
  | 'SAGA_CLOSED';

/** The facts that a {@link SagaError} carries beside its `cause`. */
export interface SagaErrorOptions extends ErrorOptions {
  /** The id of the affected saga. */
  readonly id?: string | undefined;
  /** The name of the affected step. */
  readonly step?: string | undefined;
}

/** The error class of this package. Match on `code`. */
export class SagaError extends CodedError<SagaErrorCode> {
  protected static override readonly codePrefix = 'SAGA_';
  override readonly name = 'SagaError';
  /** The id of the affected saga. */
  readonly id: string | undefined;
  /** The name of the affected step, if any. */
  readonly step: string | undefined;
  /** After an aborted `close`: the number of writes that may or may not have been stored. */
  declare readonly unconfirmed?: number;

  constructor(code: SagaErrorCode, message: string, options: SagaErrorOptions = {}) {
    super(code, message, options);
    this.id = options.id;
    this.step = options.step;
  }
}
