import { CodedError } from '@ds/internal';

/** What can go wrong, by code; the README has a heading for each. */
export type RateLimitErrorCode =
  | 'RATELIMIT_UNAVAILABLE'
  | 'RATELIMIT_OVERLOADED'
  | 'RATELIMIT_CLOSED';

/** The one error of this package; match on `code`. Being refused is an answer, and no error. */
export class RateLimitError extends CodedError<RateLimitErrorCode> {
  protected static override readonly codePrefix = 'RATELIMIT_';
  override readonly name = 'RateLimitError';
}
