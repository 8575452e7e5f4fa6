/**
 * Reading files while another process may be writing them.
 *
 * The state of the files at any one moment can be read, because a crash may leave it like that. But
 * reading takes time, and files from two different moments may not fit together, which looks like
 * damage. Real damage stays, while a writer goes on. So everything is read again after an error,
 * and an error counts only when it comes several times without a change.
 */
import { StorageError } from '../errors.ts';

/** The same error this many times in a row counts as damage. */
const MAX_SAME = 5;
/** Enough for a writer that never rests: beside it, one attempt in three fails. */
const MAX_ATTEMPTS = 600;

/**
 * Returns the result of `read`, which has to read everything in `directory` from the beginning.
 * @throws {StorageError} `STORAGE_CHANGED` when the writer was always faster, or the error that
 * stayed
 */
export function readWhileWriterActive<T>(directory: string, read: () => T): T {
  let last = '';
  let same = 0;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      const isLasting = error.message === last && error.code !== 'STORAGE_CHANGED';
      same = isLasting ? same + 1 : 1;
      last = error.message;
      if (same === MAX_SAME) throw error;
    }
  }
  throw changed(directory);
}

/** The error for a reader whose files the writer has changed meanwhile. */
export function changed(directory: string, cause?: unknown): StorageError {
  const message =
    `${directory} was changed by its writer while it was read; nothing is damaged. ` +
    'Open it again for what it holds now';
  return new StorageError('STORAGE_CHANGED', message, { path: directory, cause });
}
