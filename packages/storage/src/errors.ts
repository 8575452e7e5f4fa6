import { CodedError } from '@ds/internal';

/** Error codes of file systems and engines; see docs/errors.md. */
export type StorageErrorCode =
  | 'STORAGE_NOT_FOUND'
  | 'STORAGE_EXISTS'
  | 'STORAGE_NOT_A_DIRECTORY'
  | 'STORAGE_NOT_A_FILE'
  | 'STORAGE_LOCKED'
  | 'STORAGE_BUSY'
  | 'STORAGE_TIMEOUT'
  | 'STORAGE_ABORTED'
  | 'STORAGE_FULL'
  | 'STORAGE_TOO_MANY_FILES'
  | 'STORAGE_UNSUPPORTED'
  | 'STORAGE_IO'
  | 'STORAGE_FAILED'
  | 'STORAGE_CORRUPT'
  | 'STORAGE_FORMAT'
  | 'STORAGE_WRONG_ENCODING'
  | 'STORAGE_CLOSED'
  | 'STORAGE_CLEARED'
  | 'STORAGE_READ_ONLY'
  | 'STORAGE_CHANGED'
  | 'STORAGE_INVALID_KEY'
  | 'STORAGE_INVALID_VALUE'
  | 'STORAGE_INVALID_RANGE'
  | 'STORAGE_INVALID_ARGUMENT';

/** The facts that a {@link StorageError} carries beside its `cause`. */
export interface StorageErrorOptions extends ErrorOptions {
  /** The file or directory concerned. */
  readonly path?: string | undefined;
  /** For `STORAGE_CORRUPT`: the byte offset at which the corruption was detected. */
  readonly offset?: number | undefined;
}

/** The error class of all file systems and engines. Match on `code`. */
export class StorageError extends CodedError<StorageErrorCode> {
  protected static override readonly codePrefix = 'STORAGE_';
  override readonly name = 'StorageError';
  /** The file or directory concerned, if known. */
  readonly path: string | undefined;
  /** For `STORAGE_CORRUPT`: the byte offset at which the corruption was detected. */
  readonly offset: number | undefined;

  constructor(code: StorageErrorCode, message: string, options: StorageErrorOptions = {}) {
    super(code, message, options);
    this.path = options.path;
    this.offset = options.offset;
  }
}

/**
 * Whether `error` reports exhausted disk space or file descriptors. Nothing was written, so the
 * operation can be retried.
 */
export function isResourceExhausted(error: unknown): error is StorageError {
  return (
    error instanceof StorageError &&
    (error.code === 'STORAGE_FULL' || error.code === 'STORAGE_TOO_MANY_FILES')
  );
}

/** Whether `error` reports a damaged part of a file, which leaves the other parts readable. */
export function isDamage(error: unknown): error is StorageError {
  if (!(error instanceof StorageError)) return false;
  // A file's first eight bytes are its magic number.
  const isInMagic = error.code === 'STORAGE_FORMAT' && (error.offset ?? 8) < 8;
  return error.code === 'STORAGE_CORRUPT' || isInMagic;
}

/**
 * Whether `error` only ends the optional work of a close, which then succeeds. Missing resources, damage
 * and an unknown codec change no file, and are reported to the reads and writes that meet them.
 */
export function postponesHousekeeping(error: unknown): boolean {
  const isUnknownFormat = error instanceof StorageError && error.code === 'STORAGE_FORMAT';
  return isUnknownFormat || isDamage(error) || isResourceExhausted(error);
}

/**
 * A `catch` handler for deferrable work: ignores resource exhaustion and rethrows any other error.
 */
export function ignoreResourceExhaustion(error: unknown): void {
  if (!isResourceExhausted(error)) throw error;
}

/**
 * Runs a file operation that stays within preallocated space. If it still reports resource
 * exhaustion, the device has failed, so the error becomes the non-retryable `STORAGE_IO`.
 */
export function inPreallocatedSpace<T>(path: string, change: () => T): T {
  try {
    return change();
  } catch (cause) {
    if (!isResourceExhausted(cause)) throw cause;
    const problem = `${path}: write failed within preallocated space (${(cause as Error).message})`;
    const remedy =
      'free space or raise the limit, and then reopen the store or restart the process';
    throw new StorageError('STORAGE_IO', `${problem}; ${remedy}`, { path, cause });
  }
}

/** Removes obsolete files. On resource exhaustion they are left for a later attempt. */
export function removeBestEffort(remove: () => void): void {
  try {
    remove();
  } catch (error) {
    ignoreResourceExhaustion(error);
  }
}
