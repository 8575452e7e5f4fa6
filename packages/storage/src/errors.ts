import { CodedError } from '@ds/internal';

/** What can go wrong with files and engines, by code; the README has a heading for each. */
export type StorageErrorCode =
  | 'STORAGE_NOT_FOUND'
  | 'STORAGE_EXISTS'
  | 'STORAGE_NOT_A_DIRECTORY'
  | 'STORAGE_NOT_A_FILE'
  | 'STORAGE_LOCKED'
  | 'STORAGE_BUSY'
  | 'STORAGE_FULL'
  | 'STORAGE_TOO_MANY_FILES'
  | 'STORAGE_IO'
  | 'STORAGE_FAILED'
  | 'STORAGE_CORRUPT'
  | 'STORAGE_FORMAT'
  | 'STORAGE_CLOSED'
  | 'STORAGE_READ_ONLY'
  | 'STORAGE_CHANGED'
  | 'STORAGE_INVALID_KEY'
  | 'STORAGE_INVALID_VALUE'
  | 'STORAGE_INVALID_RANGE'
  | 'STORAGE_INVALID_ARGUMENT';

export interface StorageErrorOptions extends ErrorOptions {
  /** The file or directory concerned. */
  readonly path?: string | undefined;
  /** For `STORAGE_CORRUPT`: where in the file the damage was noticed, in bytes. */
  readonly offset?: number | undefined;
}

/** The error of every file system and every engine behind these ports; match on `code`. */
export class StorageError extends CodedError<StorageErrorCode> {
  protected static override readonly codePrefix = 'STORAGE_';
  override readonly name = 'StorageError';
  readonly path: string | undefined;
  readonly offset: number | undefined;

  constructor(code: StorageErrorCode, message: string, options: StorageErrorOptions = {}) {
    super(code, message, options);
    this.path = options.path;
    this.offset = options.offset;
  }
}

/**
 * Whether something was short for a moment: space, or files that may be open. Nothing was written
 * then, so the same may be tried again.
 */
export function isResourceExhausted(error: unknown): error is StorageError {
  return (
    error instanceof StorageError &&
    (error.code === 'STORAGE_FULL' || error.code === 'STORAGE_TOO_MANY_FILES')
  );
}

/**
 * For `catch`, after work that can be done later just as well: throws everything but a shortage.
 */
export function ignoreResourceExhaustion(error: unknown): void {
  if (!isResourceExhausted(error)) throw error;
}

/**
 * Does something to a file that needs no new room. If there is no room all the same, the device has
 * failed: the caller relies on that room, so it is not a shortage that one can wait out.
 */
export function inPreallocatedSpace<T>(path: string, change: () => T): T {
  try {
    return change();
  } catch (cause) {
    if (!isResourceExhausted(cause)) throw cause;
    throw new StorageError('STORAGE_IO', `${path} has lost its room`, { path, cause });
  }
}

/** Removes what is no longer needed. If a shortage prevents it, it stays until another time. */
export function removeBestEffort(remove: () => void): void {
  try {
    remove();
  } catch (error) {
    ignoreResourceExhaustion(error);
  }
}
