/** Translates the errors of `node:fs` into `StorageError` codes. */
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { StorageError, type StorageErrorCode } from './errors.ts';

const CODES: Readonly<Record<string, StorageErrorCode>> = {
  ENOENT: 'STORAGE_NOT_FOUND',
  EEXIST: 'STORAGE_EXISTS',
  ENOTDIR: 'STORAGE_NOT_A_DIRECTORY',
  EISDIR: 'STORAGE_NOT_A_FILE',
  ENOSPC: 'STORAGE_FULL',
  EDQUOT: 'STORAGE_FULL',
  // EFBIG means that a file has reached a size limit, such as `ulimit -f`. The process survives,
  // because Node ignores the accompanying signal SIGXFSZ.
  EFBIG: 'STORAGE_FULL',
  EMFILE: 'STORAGE_TOO_MANY_FILES',
  ENFILE: 'STORAGE_TOO_MANY_FILES',
};

/** Runs `run`, and translates its errors, except the `TypeError` of an invalid argument. */
export function withStorageErrors<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof TypeError && !('code' in error)) throw error;
    throw storageError(operation, path, error);
  }
}

/** Turns a sync that takes a callback into a promise. */
export function awaitSync(
  operation: string,
  path: string,
  start: (done: (error: Error | null) => void) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    // A failed sync leaves the data in an unknown state, so it is never reported as retryable
    // resource exhaustion.
    const fail = (error: Error): void => reject(storageError(operation, path, error, {}));
    start((error) => (error ? fail(error) : resolve()));
  });
}

export function storageError(
  operation: string,
  path: string,
  cause: unknown,
  codes: typeof CODES = CODES,
): StorageError {
  if (cause instanceof StorageError) return cause;
  const { code: reported = '', message } = cause as NodeJS.ErrnoException;
  if (operation === 'sync' && reported === 'ERR_ACCESS_DENIED') {
    const refusal =
      `cannot make ${path} durable, because node --permission disables fsync; run without ` +
      '--permission, or open the store with readOnly: true';
    return new StorageError('STORAGE_UNSUPPORTED', refusal, { path, cause });
  }

  const code = reported === 'ENOENT' && isBelowFile(path) ? 'ENOTDIR' : reported;
  // Node's message ends with the call and the path, which our own message has already.
  const reason = message.replace(/, \w+ '.*'$/s, '');
  return new StorageError(codes[code] ?? 'STORAGE_IO', `cannot ${operation} ${path}: ${reason}`, {
    path,
    cause,
  });
}

export function removedInUse(path: string): StorageError {
  return new StorageError('STORAGE_NOT_FOUND', `${path} was removed while in use`, { path });
}

/** Whether a path leads through a file, which Windows reports as ENOENT and not as ENOTDIR. */
export function isBelowFile(path: string): boolean {
  const parent = dirname(path);
  if (process.platform !== 'win32' || parent === path) return false;
  return fs.existsSync(parent) ? !fs.statSync(parent).isDirectory() : isBelowFile(parent);
}
