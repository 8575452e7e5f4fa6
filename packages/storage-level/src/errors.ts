/**
 * Maps `StorageError` codes to Level's error codes, which modules of the Level ecosystem match on.
 *
 * The original error is kept as `cause`, with its code, path and offset. Level's other codes
 * (`LEVEL_DECODE_ERROR`, `LEVEL_ITERATOR_BUSY`, ...) come from abstract-level.
 */
import { CodedError } from '@ds/internal';
import { StorageError, type StorageErrorCode } from '@ds/storage';

/** The Level error codes that this package raises; see docs/errors.md. */
export type StoreLevelErrorCode =
  | 'LEVEL_DATABASE_NOT_OPEN'
  | 'LEVEL_LOCKED'
  | 'LEVEL_CORRUPTION'
  | 'LEVEL_IO_ERROR'
  | 'LEVEL_INVALID_KEY'
  | 'LEVEL_INVALID_VALUE'
  | 'LEVEL_NOT_SUPPORTED'
  | 'LEVEL_READONLY'
  | 'LEVEL_ABORTED';

/** An error with a Level code. `cause` is the underlying `StorageError`, if there is one. */
export class StoreLevelError extends CodedError<StoreLevelErrorCode> {
  protected static override readonly codePrefix = 'LEVEL_';
  override readonly name: string;

  constructor(code: StoreLevelErrorCode, message: string, options?: ErrorOptions) {
    super(code, message, options);
    // Both the web platform and Level use this name for an aborted operation.
    this.name = code === 'LEVEL_ABORTED' ? 'AbortError' : 'StoreLevelError';
  }
}

const CODES: Readonly<Record<StorageErrorCode, StoreLevelErrorCode>> = {
  STORAGE_LOCKED: 'LEVEL_LOCKED',
  STORAGE_BUSY: 'LEVEL_LOCKED',
  STORAGE_CORRUPT: 'LEVEL_CORRUPTION',
  STORAGE_FORMAT: 'LEVEL_NOT_SUPPORTED',
  STORAGE_UNSUPPORTED: 'LEVEL_NOT_SUPPORTED',
  STORAGE_WRONG_ENCODING: 'LEVEL_NOT_SUPPORTED',
  STORAGE_READ_ONLY: 'LEVEL_READONLY',
  STORAGE_CLOSED: 'LEVEL_DATABASE_NOT_OPEN',
  STORAGE_INVALID_KEY: 'LEVEL_INVALID_KEY',
  STORAGE_INVALID_VALUE: 'LEVEL_INVALID_VALUE',
  // abstract-level has already validated the range's options. The store can therefore reject a
  // range only because a bound is not bytes, which Level calls an invalid key.
  STORAGE_INVALID_RANGE: 'LEVEL_INVALID_KEY',
  STORAGE_INVALID_ARGUMENT: 'LEVEL_NOT_SUPPORTED',
  STORAGE_CHANGED: 'LEVEL_IO_ERROR',
  STORAGE_CLEARED: 'LEVEL_IO_ERROR',
  STORAGE_TIMEOUT: 'LEVEL_IO_ERROR',
  STORAGE_FULL: 'LEVEL_IO_ERROR',
  STORAGE_TOO_MANY_FILES: 'LEVEL_IO_ERROR',
  STORAGE_IO: 'LEVEL_IO_ERROR',
  STORAGE_FAILED: 'LEVEL_IO_ERROR',
  STORAGE_NOT_FOUND: 'LEVEL_IO_ERROR',
  STORAGE_EXISTS: 'LEVEL_IO_ERROR',
  STORAGE_NOT_A_DIRECTORY: 'LEVEL_IO_ERROR',
  STORAGE_NOT_A_FILE: 'LEVEL_IO_ERROR',
  STORAGE_ABORTED: 'LEVEL_IO_ERROR',
};

/** Wraps a `StorageError` in a `StoreLevelError`; returns any other error unchanged. */
export function levelError(error: unknown): unknown {
  if (!(error instanceof StorageError)) return error;
  return new StoreLevelError(CODES[error.code], error.message, { cause: error });
}
