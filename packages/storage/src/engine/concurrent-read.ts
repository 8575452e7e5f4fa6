/**
 * Reads a store's files while another process may be writing them.
 *
 * The files are readable at any single instant, because a crash could leave them in that state. But
 * reading takes time, and files read at different instants can be inconsistent, which looks like
 * corruption. Real corruption is stable while a writer keeps changing the files, so the read is
 * retried, and an error is reported only if it repeats unchanged several times.
 */
import { StorageError } from '../errors.ts';
import type { File } from '../file-system.ts';

/** An error that repeats this many times in a row is reported. */
const MAX_SAME = 5;
/** Sufficient under continuous writes, where one attempt in three fails. */
const MAX_ATTEMPTS = 600;

/**
 * Returns the result of `read`, which must reread `directory` from scratch on each call.
 * @throws {StorageError} the persistent error, or `STORAGE_CHANGED` if every attempt raced with the
 *   writer
 * @private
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

/**
 * Builds the `STORAGE_CHANGED` error for a read that raced with the writer.
 * @private
 */
export function changed(directory: string, cause?: unknown): StorageError {
  const message =
    `${directory} was changed by its writer during the read; nothing is corrupt. ` +
    'Refresh or reopen it to read the current data';
  return new StorageError('STORAGE_CHANGED', message, { path: directory, cause });
}

/**
 * For an open file that the store still needs, and that its writer would therefore not have removed.
 * @private
 */
export function checkNotDisplaced(file: File): void {
  if (!file.isDisplaced?.()) return;
  const { path } = file;
  const message = `${path} was removed or replaced, as by a restore; open the store again`;
  throw new StorageError('STORAGE_NOT_FOUND', message, { path });
}
