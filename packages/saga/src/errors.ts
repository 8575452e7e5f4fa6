import { CodedError } from '@ds/internal';

/** What can go wrong with sagas, by code; the README has a heading for each. */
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

export interface SagaErrorOptions extends ErrorOptions {
  /** The saga that this is about. */
  readonly id?: string | undefined;
  /** Its step. */
  readonly step?: string | undefined;
}

/** The error of this package; match on `code`. */
export class SagaError extends CodedError<SagaErrorCode> {
  protected static override readonly codePrefix = 'SAGA_';
  override readonly name = 'SagaError';
  readonly id: string | undefined;
  readonly step: string | undefined;

  constructor(code: SagaErrorCode, message: string, options: SagaErrorOptions = {}) {
    super(code, message, options);
    this.id = options.id;
    this.step = options.step;
  }
}
