import { argument, CodedError, text } from '@ds/internal';

/**
 * A step throws this to say: nothing has happened, and trying again is useless.
 *
 * Of any other error nobody knows whether the effect took place: a lost reply looks like a failure.
 * So other errors are retried, and when the saga turns back, that step is compensated as well. A
 * step that has refused is not.
 */
export class NonRetryableError extends CodedError<'REFUSED'> {
  protected static override readonly codePrefix = 'REFUSED';
  override readonly name = 'Refusal';
  /** Tells a refusal from any other error, also between two copies of this package. */

  constructor(message: string, options?: ErrorOptions) {
    super('REFUSED', argument('Refusal: the message', message, text), options);
  }
}
