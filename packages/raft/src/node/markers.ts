/** Durable flags of a node's directory. Each is an empty file, so it is never half written. */
import type { FileSystem } from '@ds/storage';
import { RaftError } from '../errors.ts';

/** A restore creates it first and removes it last. */
export const RESTORE_MARKER = 'restore-in-progress';
/** Followed by the id of the group that was backed up, or by 0 if the backup does not name it. */
export const ORIGIN_MARKER = 'restored-from-';
/** Followed by the position of a voter; see rival-copies.ts. */
export const RIVAL_MARKER = 'rival-copy-';
/** A ring has removed this node; see member/membership/removed-disks.ts. */
export const REMOVED_MARKER = 'removed';

/** The names in a directory that may not exist. */
export function namesIn(fileSystem: FileSystem, directory: string): string[] {
  try {
    return fileSystem.list(directory);
  } catch (error) {
    if (Object(error).code === 'STORAGE_NOT_FOUND') return [];
    throw error;
  }
}

export interface NodeDirectory {
  readonly fileSystem: FileSystem;
  readonly directory: string;
}

export class Markers {
  readonly #location: NodeDirectory | undefined;
  readonly #names: Set<string>;
  #syncs: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** A node of `openRaftNode` has no directory, and keeps its flags in memory. */
  constructor(location: NodeDirectory | undefined) {
    this.#location = location;
    this.#names = new Set(location && namesIn(location.fileSystem, location.directory));
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** The number in the name of the flag that begins with `prefix`, if there is such a flag. */
  numberAfter(prefix: string): number | undefined {
    const name = [...this.#names].find((each) => each.startsWith(prefix));
    return name === undefined ? undefined : Number(name.slice(prefix.length));
  }

  /** Sets or clears a flag, and resolves when that is durable. */
  async set(name: string, isSet: boolean): Promise<void> {
    if (this.#isClosed) throw new RaftError('RAFT_CLOSED', 'the node is closed');
    const location = this.#location;
    if (location && isSet !== this.has(name)) {
      const path = `${location.directory}/${name}`;
      if (isSet) location.fileSystem.open(path, { mode: 'create' }).close();
      else location.fileSystem.remove(path);
    }
    if (isSet) this.#names.add(name);
    else this.#names.delete(name);

    const sync = location?.fileSystem.syncDirectory(location.directory);
    this.#syncs = Promise.allSettled([this.#syncs, sync]);
    await sync;
  }

  /** Resolves when no sync uses the file system any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#syncs;
  }
}
