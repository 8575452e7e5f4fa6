import { CodedError } from '@ds/internal';

/** The error codes; see docs/errors.md. */
export type RateLimitErrorCode =
  'RATELIMIT_UNAVAILABLE' | 'RATELIMIT_OVERLOADED' | 'RATELIMIT_CLOSED';

/**
 * The error class of this package; match on `code`. A denied request is a `Decision`, not an error.
 */
export class RateLimitError extends CodedError<RateLimitErrorCode> {
  protected static override readonly codePrefix = 'RATELIMIT_';
  override readonly name = 'RateLimitError';
}
