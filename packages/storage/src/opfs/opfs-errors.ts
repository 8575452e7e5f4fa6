/** Translates the exceptions of the origin private file system, whose names differ by browser. */
import { messageOf } from '@ds/internal';
import { StorageError } from '../errors.ts';

export function nameOf(error: unknown): string | undefined {
  return (error as Error | undefined)?.name;
}

/**
 * Whether opening or removing a file failed because another handle has it open. Safari reports that
 * as `InvalidStateError`, which on an open handle means something else.
 */
export function isBusy(error: unknown): boolean {
  return nameOf(error) === 'NoModificationAllowedError' || nameOf(error) === 'InvalidStateError';
}

export function forbidden(path: string, cause: unknown): StorageError {
  const message = `cannot open ${path}: the browser forbids this page to store files (${messageOf(cause)}); leave private browsing, allow the site to store data, or pass a MemoryFileSystem as fileSystem`;
  return new StorageError('STORAGE_UNSUPPORTED', message, { path, cause });
}

export function full(path: string, cause: unknown): StorageError {
  const message =
    "the origin's storage quota or the device is full; delete data, or free space on the device";
  return new StorageError('STORAGE_FULL', message, { path, cause });
}

export function cleared(path: string): StorageError {
  const message = `${path} no longer exists, because the site's data was cleared; close it, and open it again to start empty`;
  return new StorageError('STORAGE_CLEARED', message, { path });
}

export function translate(path: string, cause: unknown): StorageError {
  if (cause instanceof StorageError) return cause;
  const name = nameOf(cause);
  // The second is the name that Firefox gives to the same condition.
  if (name === 'QuotaExceededError' || name === 'NS_ERROR_FILE_NO_DEVICE_SPACE') {
    return full(path, cause);
  }
  if (name === 'SecurityError') return forbidden(path, cause);
  const message = `${name} in the file system ${path}: ${messageOf(cause)}`;
  return new StorageError('STORAGE_IO', message, { path, cause });
}
