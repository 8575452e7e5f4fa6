import { CodedError } from '@ds/internal';

/** Why a call was not made, by code; the README has a heading for each. */
export type ResilienceErrorCode =
  | 'RESILIENCE_OPEN'
  | 'RESILIENCE_FULL'
  | 'RESILIENCE_KEY_REUSED'
  | 'RESILIENCE_UNCERTAIN';

export interface ResilienceErrorOptions extends ErrorOptions {
  /** When it makes sense to ask again, in ms from now. */
  readonly retryAfterMs?: number | undefined;
}

/** The call was refused here, and never reached whom it was for. Match on `code`. */
export class ResilienceError extends CodedError<ResilienceErrorCode> {
  protected static override readonly codePrefix = 'RESILIENCE_';
  override readonly name = 'ResilienceError';
  readonly retryAfterMs: number | undefined;

  constructor(code: ResilienceErrorCode, message: string, options: ResilienceErrorOptions = {}) {
    super(code, message, options);
    this.retryAfterMs = options.retryAfterMs;
  }
}
