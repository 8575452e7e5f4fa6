import { CodedError } from '@ds/internal';

/** The reason why a call was not made; see docs/errors.md. */
export type ResilienceErrorCode =
  'RESILIENCE_OPEN' | 'RESILIENCE_FULL' | 'RESILIENCE_KEY_REUSED' | 'RESILIENCE_UNCERTAIN';

/** The facts that a {@link ResilienceError} carries beside its `cause`. */
export interface ResilienceErrorOptions extends ErrorOptions {
  /** Suggested delay before a retry, in ms. */
  readonly retryAfterMs?: number | undefined;
}

/** The call was rejected locally and never reached the service. Match on `code`. */
export class ResilienceError extends CodedError<ResilienceErrorCode> {
  protected static override readonly codePrefix = 'RESILIENCE_';
  override readonly name = 'ResilienceError';
  /** For `RESILIENCE_OPEN`: the suggested delay before a retry, in ms. */
  readonly retryAfterMs: number | undefined;

  constructor(code: ResilienceErrorCode, message: string, options: ResilienceErrorOptions = {}) {
    super(code, message, options);
    this.retryAfterMs = options.retryAfterMs;
  }
}

/**
 * Whether a breaker or a bulkhead has refused an attempt. Callers conclude from such an error that
 * nothing was sent, so a call with several attempts rejects with it only if all were refused.
 */
export function isRefusal(error: unknown): error is ResilienceError {
  if (!(error instanceof ResilienceError)) return false;
  return error.code === 'RESILIENCE_OPEN' || error.code === 'RESILIENCE_FULL';
}
