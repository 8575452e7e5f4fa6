import { argument, text } from '@ds/internal';

/** Also marks the errors of another copy of this package. */
const BRAND = /* @__PURE__ */ Symbol.for('@ds/broker/non-retryable');

/**
 * Thrown by a job's handler to make the job a dead letter without further attempts.
 *
 * @example
 * ```ts
 * emails.work(({ data }) => {
 *   if (!data.to) throw new NonRetryableError('the address is missing');
 * });
 * ```
 */
export class NonRetryableError extends Error {
  override readonly name: string = 'NonRetryableError';

  constructor(message: string, options?: ErrorOptions) {
    super(argument('NonRetryableError: the message', message, text), options);
    Object.defineProperty(this, BRAND, { value: true });
  }

  /** Also matches errors of another copy of this package. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
    return (this as unknown) === NonRetryableError && isNonRetryable(value);
  }
}

export function isNonRetryable(error: unknown): boolean {
  return typeof error === 'object' && error !== null && BRAND in error;
}
