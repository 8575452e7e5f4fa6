/**
 * The names and locks of a file system that keeps them in memory.
 *
 * As in Unix, a directory maps names to inodes, and an inode counts the names that refer to it.
 * Cost: O(path length) per call.
 */
import { StorageError } from './errors.ts';
import { checkOpening, checkPath } from './file-arguments.ts';
import type { Lock, OpenOptions } from './file-system.ts';

export interface Inode {
  names: number;
}

type Directory<File> = Map<string, Directory<File> | File>;

export class DirectoryTree<File extends Inode> {
  readonly #root: Directory<File> = new Map();
  readonly #locks = new Map<string, Lock>();
  readonly #unlinked: (file: File) => void;

  /** `unlinked` is called when a file has lost its last name. */
  constructor(unlinked: (file: File) => void) {
    this.#unlinked = unlinked;
  }

  /** Finds the file at `path`. If it is absent and the mode allows, names the result of `create`. */
  open(path: string, options: OpenOptions, create: () => File): File {
    const { mode } = checkOpening(path, options);
    const { directory, name } = this.#parent(path);
    let file = directory.get(name);
    if (file === undefined) {
      if (mode === 'read') throw notFound(path);
      file = create();
      file.names += 1;
      directory.set(name, file);
    } else if (mode === 'create') {
      throw exists(path);
    }
    if (file instanceof Map) throw isADirectory(path);
    return file;
  }

  rename(from: string, to: string): void {
    const source = this.#parent(from);
    const file = this.#file(from);
    const target = this.#parent(to);
    const replaced = target.directory.get(target.name);
    // POSIX: renaming one hard link onto another link of the same file keeps both.
    if (replaced === file) return;
    if (replaced instanceof Map) throw isADirectory(to);
    source.directory.delete(source.name);
    target.directory.set(target.name, file);
    if (replaced) this.#dropName(replaced);
  }

  link(existing: string, added: string): void {
    const file = this.#file(existing);
    this.open(added, { mode: 'create' }, () => file);
  }

  remove(path: string): void {
    const file = this.#file(path);
    const { directory, name } = this.#parent(path);
    directory.delete(name);
    this.#dropName(file);
  }

  list(directory: string): string[] {
    return [...this.#walk(segments(directory), directory).keys()].sort();
  }

  /** Throws unless `directory` exists. */
  checkDirectory(directory: string): void {
    this.#walk(segments(directory), directory);
  }

  mkdir(directory: string): void {
    let current = this.#root;
    for (const name of segments(directory)) {
      let next = current.get(name);
      if (next === undefined) current.set(name, (next = new Map()));
      if (!(next instanceof Map)) throw notADirectory(directory);
      current = next;
    }
  }

  /** Returns undefined if the lock is held. */
  lock(path: string, id: number): Lock | undefined {
    this.#parent(path);
    const key = segments(path).join('/');
    if (this.#locks.has(key)) return undefined;
    const lock: Lock = {
      path,
      id,
      release: () => {
        if (this.#locks.get(key) === lock) this.#locks.delete(key);
      },
    };
    this.#locks.set(key, lock);
    return lock;
  }

  /** Every path with its file, or with undefined for a directory. Parents come first. */
  *entries(
    directory: Directory<File> = this.#root,
    prefix = '',
  ): Generator<[path: string, file: File | undefined]> {
    for (const [name, node] of directory) {
      yield [prefix + name, node instanceof Map ? undefined : node];
      if (node instanceof Map) yield* this.entries(node, `${prefix}${name}/`);
    }
  }

  #dropName(file: File): void {
    file.names -= 1;
    if (file.names === 0) this.#unlinked(file);
  }

  /** Resolves the parent directory of `path`, which itself need not exist. */
  #parent(path: string): { directory: Directory<File>; name: string } {
    const names = segments(path);
    const name = names.pop();
    if (name === undefined) throw isADirectory(path);
    return { directory: this.#walk(names, path), name };
  }

  #walk(names: readonly string[], path: string): Directory<File> {
    let current = this.#root;
    for (const name of names) {
      const next = current.get(name);
      if (next === undefined) throw notFound(path);
      if (!(next instanceof Map)) throw notADirectory(path);
      current = next;
    }
    return current;
  }

  #file(path: string): File {
    const { directory, name } = this.#parent(path);
    const file = directory.get(name);
    if (file === undefined) throw notFound(path);
    if (file instanceof Map) throw isADirectory(path);
    return file;
  }
}

/** Splits a path into names from the root, ignoring a leading `/` and resolving `..`. */
export function segments(path: string): string[] {
  const names: string[] = [];
  for (const name of checkPath(path).split('/')) {
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return names;
}

const notFound = (path: string) =>
  new StorageError('STORAGE_NOT_FOUND', `${path} does not exist`, { path });
const exists = (path: string) => new StorageError('STORAGE_EXISTS', `${path} exists`, { path });
const isADirectory = (path: string) =>
  new StorageError('STORAGE_NOT_A_FILE', `${path} is a directory`, { path });
const notADirectory = (path: string) =>
  new StorageError('STORAGE_NOT_A_DIRECTORY', `a component of ${path} is not a directory`, {
    path,
  });
