import { argument, CodedError, text } from '@ds/internal';

/**
 * Thrown by a step to declare that it had no effect and must not be retried. The saga compensates
 * the earlier steps, but not this one.
 *
 * Any other error leaves the outcome unknown, since a lost response looks like a failure. Such a
 * step is retried and, if it keeps failing, compensated too.
 *
 * Its `name` is `'Refusal'`, which is stored in histories.
 */
export class NonRetryableError extends CodedError<'REFUSED'> {
  protected static override readonly codePrefix = 'REFUSED';
  override readonly name = 'Refusal';

  constructor(message: string, options?: ErrorOptions) {
    super('REFUSED', argument('NonRetryableError: the message', message, text), options);
  }
}
