import { CodedError } from '@ds/internal';

/** The error codes of this package. docs/errors.md explains each. */
export type CacheErrorCode =
  | 'CACHE_REENTRANT'
  | 'CACHE_LOAD_TIMEOUT'
  | 'CACHE_NOT_INVALIDATED'
  | 'CACHE_TIER_AWAY'
  | 'CACHE_CLOSED'
  | 'CACHE_QUEUE_FULL'
  | 'CACHE_UNWRITTEN'
  | 'CACHE_FORMAT';

/**
 * A failure to load, invalidate or write a value; see docs/errors.md. Errors from user callbacks
 * pass through unchanged.
 */
export class CacheError extends CodedError<CacheErrorCode> {
  protected static override readonly codePrefix = 'CACHE_';
  override readonly name = 'CacheError';
  /** For `CACHE_UNWRITTEN`: the changes that did not reach the database. */
  readonly unwritten: readonly { readonly key: unknown; readonly value: unknown }[];
  /** After an aborted `close`: the number of writes that may or may not have been stored. */
  declare readonly unconfirmed?: number;

  constructor(
    code: CacheErrorCode,
    message: string,
    { unwritten = [], ...options }: ErrorOptions & Partial<Pick<CacheError, 'unwritten'>> = {},
  ) {
    super(code, message, options);
    this.unwritten = unwritten;
  }
}
