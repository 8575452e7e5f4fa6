/**
 * A locked directory of immutable files, spread over 256 subdirectories by the first two
 * hexadecimal digits of their names.
 *
 * Invariants: a file gets its name only after its bytes are durable, so a named file is complete.
 * Names are hashes and ids, never user text. A directory with another marker is not modified.
 */
import type { File, FileSystem, Lock } from '@ds/storage';
import { openDirectory } from '@ds/storage/internal';
import { hasCode, ObjectsError } from '../errors.ts';
import { type Footer, readFooter, writeBlocks } from './block-file.ts';

const MARKER = 'OBJECTS';
const LOCK = 'LOCK';
const PARTIAL = 'partial-';
export const SHARD: RegExp = /^[0-9a-f]{2}$/;

/** What a directory holds. A data node also records its store and its own id. */
export interface Marker {
  readonly kind: 'objects' | 'chunks';
  readonly store?: string;
  readonly node?: string;
}

/** A file that is being written, and has no name yet. */
export interface StagedFile {
  readonly file: File;
  /** Gives the file its name, replacing any other. Sync the file before, and the shard after. */
  publish(): void;
  /** Closes the file, and removes it unless it was published. Idempotent. */
  release(): void;
}

/** Returns the marker of `directory`, or `undefined` if the directory is absent or unused. */
export function readMarker(fileSystem: FileSystem, directory: string): Marker | undefined {
  const names = unlessMissing(() => fileSystem.list(directory)) ?? [];
  if (!names.includes(MARKER)) {
    const other = names.find((name) => !/^(\.|LOCK|partial-|lost\+found$)/.test(name));
    if (other === undefined) return undefined;
    const message =
      `${directory} is not an object store: it contains ${JSON.stringify(other)} and no ` +
      `${MARKER} file. Use an empty directory, and add files with put()`;
    throw new ObjectsError('OBJECTS_FOREIGN', message);
  }
  const file = fileSystem.open(`${directory}/${MARKER}`, { mode: 'read' });
  try {
    return readFooter(file) as Footer & Marker;
  } finally {
    file.close();
  }
}

export function foreignDirectory(directory: string, found: Marker, wanted: string): ObjectsError {
  const message =
    `${directory} holds ${describe(found)}, not ${wanted}, and nothing in it was touched. ` +
    'Mount the right volume, or use an empty directory';
  return new ObjectsError('OBJECTS_FOREIGN', message);
}

function describe({ kind, store, node }: Marker): string {
  return kind === 'objects'
    ? 'the objects of a directory store'
    : `the chunks of node ${node} of store ${store}`;
}

/** Returns whether the directory has `marker`; false if it has none. */
function checkMarker(fileSystem: FileSystem, directory: string, marker: Marker): boolean {
  const found = readMarker(fileSystem, directory);
  if (found === undefined) return false;
  if (describe(found) === describe(marker)) return true;
  throw foreignDirectory(directory, found, describe(marker));
}

export class FileTree {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly #lock: Lock | undefined;
  /** The subdirectories that are durable, or being made so. */
  readonly #shards = new Map<string, Promise<void>>();
  #staged = 0;

  private constructor(fileSystem: FileSystem, directory: string, lock?: Lock) {
    this.fileSystem = fileSystem;
    this.directory = directory;
    this.#lock = lock;
  }

  static async open(fileSystem: FileSystem, path: string, marker: Marker): Promise<FileTree> {
    const directory = await openDirectory(fileSystem, path);
    // Locking creates files, so the marker is checked before as well as under the lock.
    checkMarker(fileSystem, directory, marker);
    const tree = new FileTree(fileSystem, directory, fileSystem.lock(`${directory}/${LOCK}`));
    try {
      if (!checkMarker(fileSystem, directory, marker)) await tree.#writeMarker(marker);
      await tree.#recover();
      return tree;
    } catch (error) {
      tree.close();
      throw error;
    }
  }

  /** Takes no lock and changes nothing. */
  static openReadOnly(fileSystem: FileSystem, path: string, marker: Marker): FileTree {
    const directory = fileSystem.resolve(path);
    if (checkMarker(fileSystem, directory, marker)) return new FileTree(fileSystem, directory);
    const message = `there is no object store in ${directory}; open it without readOnly first`;
    throw new ObjectsError('OBJECTS_NOT_FOUND', message);
  }

  shards(): string[] {
    return this.fileSystem.list(this.directory).filter((name) => SHARD.test(name));
  }

  /** The names in `shard` that match `pattern`, sorted. */
  names(shard: string, pattern: RegExp): string[] {
    const names = unlessMissing(() => this.fileSystem.list(`${this.directory}/${shard}`)) ?? [];
    return names.filter((name) => pattern.test(name));
  }

  /** Returns `undefined` if there is no such file. */
  open(name: string): File | undefined {
    return unlessMissing(() => this.fileSystem.open(this.#pathOf(name), { mode: 'read' }));
  }

  async stage(name: string): Promise<StagedFile> {
    const { fileSystem } = this;
    await this.#makeShard(name.slice(0, 2));
    const path = `${this.#shardOf(name)}/${PARTIAL}${this.#staged++}`;
    const file = fileSystem.open(path, { mode: 'create' });
    let isStaged = true;
    return {
      file,
      publish: () => {
        fileSystem.rename(path, this.#pathOf(name));
        isStaged = false;
      },
      release: () => {
        file.close();
        if (!isStaged) return;
        isStaged = false;
        try {
          fileSystem.remove(path);
        } catch {
          // The write has already failed with its own error. The next open removes the file.
        }
      },
    };
  }

  /** Returns whether the file existed. The removal is durable after {@link sync}. */
  remove(name: string): boolean {
    return unlessMissing(() => this.fileSystem.remove(this.#pathOf(name)) ?? true) ?? false;
  }

  /** Makes the creation or removal of `name` durable. */
  sync(name: string): Promise<void> {
    return this.fileSystem.syncDirectory(this.#shardOf(name));
  }

  close(): void {
    this.#lock?.release();
  }

  #shardOf(name: string): string {
    return `${this.directory}/${name.slice(0, 2)}`;
  }

  #pathOf(name: string): string {
    return `${this.#shardOf(name)}/${name}`;
  }

  #makeShard(shard: string): Promise<void> {
    let made = this.#shards.get(shard);
    if (made === undefined) {
      this.#assertMarked();
      this.fileSystem.mkdir(`${this.directory}/${shard}`);
      made = this.fileSystem.syncDirectory(this.directory);
      this.#shards.set(shard, made);
      made.catch(() => this.#shards.delete(shard));
    }
    return made;
  }

  /**
   * Throws if the store's marker file is gone, as when the directory was removed or unmounted.
   * Otherwise `mkdir` would recreate the directory, which would then hold acknowledged files but no
   * marker, and the next open would reject it.
   */
  #assertMarked(): void {
    const path = `${this.directory}/${MARKER}`;
    const file = unlessMissing(() => this.fileSystem.open(path, { mode: 'read' }));
    if (file === undefined) {
      const message = `${this.directory} was removed, emptied or unmounted while in use; open the store again`;
      throw new ObjectsError('OBJECTS_FAILED', message);
    }
    file.close();
  }

  async #writeMarker(marker: Marker): Promise<void> {
    const path = `${this.directory}/${PARTIAL}${MARKER}`;
    const file = this.fileSystem.open(path, { mode: 'write' });
    try {
      file.truncate(0);
      writeBlocks(file, 0, new Uint8Array(0), { size: 0, ...marker });
      await file.datasync();
    } finally {
      file.close();
    }
    this.fileSystem.rename(path, `${this.directory}/${MARKER}`);
  }

  /**
   * Removes interrupted writes. Then syncs every directory, because a killed process may have left
   * names that readers can see and a power loss would still undo.
   */
  async #recover(): Promise<void> {
    await this.fileSystem.syncDirectory(this.directory);
    for (const shard of this.shards()) {
      for (const name of this.names(shard, /^partial-\d+$/)) {
        this.fileSystem.remove(`${this.directory}/${shard}/${name}`);
      }
      await this.sync(shard);
      this.#shards.set(shard, Promise.resolve());
    }
  }
}

function unlessMissing<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    if (hasCode(error, 'STORAGE_NOT_FOUND')) return undefined;
    throw error;
  }
}
