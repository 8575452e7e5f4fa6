/**
 * Directories that somebody has locked, by their paths, so that each path keeps leading to the same
 * directory, even if that is renamed while it is in use and another directory gets its name.
 *
 * Linux has a path that leads to an open directory whatever it is called. On other systems, each
 * use first checks whether the name still means the same directory.
 */
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { StorageError } from './errors.ts';

interface Place {
  locks: number;
  /** Identifies the directory, whatever its name is. */
  readonly inode: string;
  /** The open directory, where that gives a path. */
  readonly descriptor: number | undefined;
}

export class LockedDirectories {
  readonly #places = new Map<string, Place>();

  /** Holds on to the directory until the result is called. */
  hold(directory: string): () => void {
    const place = this.#places.get(directory) ?? placeOf(directory);
    this.#places.set(directory, place);
    place.locks += 1;
    return () => {
      place.locks -= 1;
      if (place.locks > 0) return;
      this.#places.delete(directory);
      if (place.descriptor !== undefined) fs.closeSync(place.descriptor);
    };
  }

  /** The open directory itself, if it is locked and open: to be used until `letGo` is called. */
  open(directory: string): { readonly descriptor: number; letGo(): void } | undefined {
    const descriptor = this.#places.get(directory)?.descriptor;
    return descriptor === undefined ? undefined : { descriptor, letGo: this.hold(directory) };
  }

  /**
   * A path that leads to the directory that is there now. If the plain path still leads to a
   * directory that was locked and then moved or removed, this is another spelling of it.
   */
  present(path: string): string {
    let way = path;
    for (let place = this.#places.get(way); place !== undefined; place = this.#places.get(way)) {
      if (place.inode === inodeOf(path)) break;
      way = way.replace('/', '/./');
    }
    return way;
  }

  /** Where to find the file that `path` meant when its directory was locked. */
  find(path: string): string {
    if (this.#places.size === 0) return path;
    const directory = this.#places.has(path) ? path : dirname(path);
    const place = this.#places.get(directory);
    if (place === undefined) return path;
    const rest = path.slice(directory.length);
    if (place.descriptor !== undefined) return `/proc/self/fd/${place.descriptor}${rest}`;
    if (inodeOf(directory) === place.inode) return path;
    throw new StorageError('STORAGE_IO', `${directory} was moved or replaced while in use`, {
      path,
    });
  }
}

function placeOf(directory: string): Place {
  const inode = inodeOf(directory)!;
  if (process.platform === 'linux') {
    const descriptor = fs.openSync(directory, 'r');
    if (inodeOf(`/proc/self/fd/${descriptor}/.`) === inode) return { locks: 0, inode, descriptor };
    fs.closeSync(descriptor);
  }
  return { locks: 0, inode, descriptor: undefined };
}

function inodeOf(directory: string): string | undefined {
  const stat = fs.statSync(directory, { bigint: true, throwIfNoEntry: false });
  return stat && `${stat.dev}:${stat.ino}`;
}
