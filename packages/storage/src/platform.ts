/** The file system that the engines' openers use by default. Node has its own version of this entry. */
import { StorageError } from './errors.ts';
import type { OpenPlatformFileSystem } from './platform-file-system.ts';

/** @private */
export const openPlatformFileSystem: OpenPlatformFileSystem = async (directory) => {
  throw new StorageError(
    'STORAGE_INVALID_ARGUMENT',
    `this platform has no default file system for ${directory}; pass the option fileSystem`,
    { path: directory },
  );
};
