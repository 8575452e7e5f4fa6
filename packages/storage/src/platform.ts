/** The file system that the engines' openers use by default. Node has its own version of this entry. */
import { segments } from './directory-tree.ts';
import { StorageError } from './errors.ts';
import { openOpfsFileSystem } from './opfs/opfs-file-system.ts';
import { fileSystemNameOf } from './opfs/store-name.ts';
import type { OpenPlatformFileSystem } from './platform-file-system.ts';

/** Each store gets a file system of its own, so that different tabs can open different stores. */
export const openPlatformFileSystem: OpenPlatformFileSystem = async (directory) => {
  const name = fileSystemNameOf(directory);
  const fileSystem = await openOpfsFileSystem({ name });
  // An opener would not find a backup in this file system, and would create an empty store instead.
  const mkdir = fileSystem.mkdir.bind(fileSystem);
  fileSystem.mkdir = (path, options) => {
    if (`${name}/`.startsWith(['', ...segments(path), ''].join('/'))) return mkdir(path, options);
    throw new StorageError(
      'STORAGE_UNSUPPORTED',
      `${path} is outside the file system of the store ${directory}; pass the option fileSystem, from openOpfsFileSystem, to keep both in one`,
      { path },
    );
  };
  return { fileSystem, close: () => fileSystem.close() };
};
