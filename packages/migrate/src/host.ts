/** The operations that a migration needs besides those of the `FileSystem` port. */
import type { FileSystem } from '@ds/storage';
import { readStart } from '@ds/storage/internal';

/** The sorted names in a directory, by type. */
export interface Listing {
  readonly files: readonly string[];
  readonly directories: readonly string[];
  /** Symbolic links, which a migration does not follow. */
  readonly links: readonly string[];
}

/** A lock held during a migration. */
export interface HeldLock {
  /** Deletes the files that earlier owners of the lock left behind. */
  removeStale(): void;
  release(): void;
}

export interface Host {
  readonly fileSystem: FileSystem;
  resolve(path: string): string;
  list(directory: string): Listing;
  /** Deletes a directory with its contents, as far as the file system can. */
  removeTree(directory: string): void;
  /** Gives the file `to` the owner and permissions of the file `from`. */
  copyAccess(from: string, to: string): void;
  lock(path: string): HeldLock;
}

/** A host for any `FileSystem`. The port cannot delete directories, so empty ones remain. */
export function portHost(fileSystem: FileSystem): Host {
  const host: Host = {
    fileSystem,
    resolve: (path) => fileSystem.resolve?.(path) ?? path,
    list(directory) {
      const [files, directories]: [string[], string[]] = [[], []];
      for (const name of fileSystem.list(directory)) {
        const isFile = readStart(fileSystem, child(directory, name), 0) !== undefined;
        (isFile ? files : directories).push(name);
      }
      return { files, directories, links: [] };
    },
    removeTree(directory) {
      const { files, directories } = host.list(directory);
      for (const name of files) fileSystem.remove(child(directory, name));
      for (const name of directories) host.removeTree(child(directory, name));
    },
    // The port has neither owners nor permissions, and manages its own lock files.
    copyAccess() {},
    lock(path) {
      const lock = fileSystem.lock(path);
      return { removeStale() {}, release: () => lock.release() };
    },
  };
  return host;
}

/** The path of `name` in `directory`. */
export function child(directory: string, name: string): string {
  return directory.endsWith('/') ? `${directory}${name}` : `${directory}/${name}`;
}
