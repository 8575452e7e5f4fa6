import { argument, CodedError, text } from '@ds/internal';

/**
 * Thrown by a step to declare that this attempt had no effect and must not be retried. The saga
 * compensates the earlier steps, and this one only if an earlier attempt may have had an effect. In that
 * case a pivot parks the saga instead.
 *
 * Any other error leaves the outcome unknown, since a lost response looks like a failure. Such a
 * step is retried and, if it keeps failing, compensated too.
 *
 * Its `name` is `'Refusal'`, which is stored in histories.
 */
export class NonRetryableError extends CodedError<'REFUSED'> {
  override readonly name = 'Refusal';

  constructor(message: string, options?: ErrorOptions) {
    super('REFUSED', argument('NonRetryableError: the message', message, text), options);
  }

  /** Also matches errors of another copy of this package, whose `name` is not the class's. */
  static override [Symbol.hasInstance]<E>(
    this: { readonly prototype: E },
    value: unknown,
  ): value is E {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
    const isSubclass = (this as unknown) !== NonRetryableError;
    if (isSubclass || !(value instanceof Error)) return false;
    return value.name === 'Refusal' && (value as { code?: unknown }).code === 'REFUSED';
  }
}
