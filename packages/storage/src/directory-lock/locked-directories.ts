/**
 * Pins the paths of locked directories, so that a path keeps resolving to the same directory even
 * if that is renamed and another takes its name.
 *
 * On Linux, paths go through `/proc/self/fd`. On other systems, each use first checks that the name
 * still refers to the same inode.
 */

import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { StorageError } from '../errors.ts';
import { askHost, READ_PROC } from '../node-permissions.ts';

interface PinnedDirectory {
  locks: number;
  /** Device and inode number, which survive a rename. */
  readonly inode: string;
  /** The directory's descriptor, if `/proc/self/fd` can resolve it. */
  readonly descriptor: number | undefined;
}

export class LockedDirectories {
  readonly #pinned = new Map<string, PinnedDirectory>();

  /** Pins the directory until the returned function is called. */
  hold(directory: string): () => void {
    const place = this.#pinned.get(directory) ?? pin(directory);
    this.#pinned.set(directory, place);
    place.locks += 1;
    return () => {
      place.locks -= 1;
      if (place.locks > 0) return;
      this.#pinned.delete(directory);
      if (place.descriptor !== undefined) fs.closeSync(place.descriptor);
    };
  }

  /** Borrows the descriptor of a pinned directory, if it has one, until `release` is called. */
  open(directory: string): { readonly descriptor: number; release(): void } | undefined {
    const descriptor = this.#pinned.get(directory)?.descriptor;
    return descriptor === undefined ? undefined : { descriptor, release: this.hold(directory) };
  }

  /**
   * Returns a path to the directory that has this name now. `path` itself may be pinned to a locked
   * directory that has since been moved or removed. The result is then another spelling of the same
   * path, with an extra `/./`, which is not pinned.
   */
  present(path: string): string {
    let way = path;
    for (let place = this.#pinned.get(way); place !== undefined; place = this.#pinned.get(way)) {
      if (place.inode === inodeOf(path)) break;
      way = way.replace('/', '/./');
    }
    return way;
  }

  /** Like {@link find}, but returns `path` where that would throw. For calls that must not fail. */
  findUnchecked(path: string): string {
    return this.#pinned.get(dirname(path))?.descriptor === undefined ? path : this.find(path);
  }

  /** Maps `path` into the directory that it referred to when that directory was locked. */
  find(path: string): string {
    if (this.#pinned.size === 0) return path;
    const directory = this.#pinned.has(path) ? path : dirname(path);
    const place = this.#pinned.get(directory);
    if (place === undefined) return path;
    const rest = path.slice(directory.length);
    if (place.descriptor !== undefined) return `/proc/self/fd/${place.descriptor}${rest}`;
    if (inodeOf(directory) === place.inode) return path;
    throw new StorageError('STORAGE_IO', `${directory} was moved or replaced while in use`, {
      path,
    });
  }
}

function pin(directory: string): PinnedDirectory {
  const inode = inodeOf(directory)!;
  if (process.platform === 'linux') {
    const descriptor = fs.openSync(directory, 'r');
    const linked = askHost(READ_PROC, () => inodeOf(`/proc/self/fd/${descriptor}/.`));
    if (linked === inode) return { locks: 0, inode, descriptor };
    fs.closeSync(descriptor);
  }
  return { locks: 0, inode, descriptor: undefined };
}

function inodeOf(directory: string): string | undefined {
  const stat = fs.statSync(directory, { bigint: true, throwIfNoEntry: false });
  return stat && `${stat.dev}:${stat.ino}`;
}
