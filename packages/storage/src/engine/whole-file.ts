/** Reading a file that is known to fit into memory, or its start. */
import { StorageError } from '../errors.ts';
import type { BasicFileSystem } from '../file-system.ts';

export function readWholeFile(fileSystem: BasicFileSystem, path: string): Uint8Array {
  const file = fileSystem.open(path, { mode: 'read' });
  try {
    const bytes = new Uint8Array(file.size());
    return bytes.subarray(0, file.read(0, bytes));
  } finally {
    file.close();
  }
}

/** The first bytes of a file, fewer only where it ends. */
export function readFirstBytes(
  fileSystem: BasicFileSystem,
  path: string,
  length: number,
): Uint8Array {
  const file = fileSystem.open(path, { mode: 'read' });
  try {
    const bytes = new Uint8Array(length);
    return bytes.subarray(0, file.read(0, bytes));
  } finally {
    file.close();
  }
}

/**
 * As {@link readFirstBytes}; `undefined` for what is no file, such as a directory. A read that
 * fails says nothing about what is there, and throws.
 */
export function readStart(
  fileSystem: BasicFileSystem,
  path: string,
  length: number,
): Uint8Array | undefined {
  try {
    return readFirstBytes(fileSystem, path, length);
  } catch (error) {
    if (error instanceof StorageError && error.code === 'STORAGE_NOT_A_FILE') return undefined;
    throw error;
  }
}
