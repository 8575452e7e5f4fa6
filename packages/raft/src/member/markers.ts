/** Durable flags of a member's directory. Each is an empty file, so it is never half written. */
import type { FileSystem } from '@ds/storage';

/** The names in a directory that may not exist. */
export function namesIn(fileSystem: FileSystem, directory: string): string[] {
  try {
    return fileSystem.list(directory);
  } catch (error) {
    if (Object(error).code === 'STORAGE_NOT_FOUND') return [];
    throw error;
  }
}

export class Markers {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #names: Set<string>;
  #syncs: Promise<unknown> = Promise.resolve();

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#names = new Set(namesIn(fileSystem, directory));
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Sets or clears a flag, and resolves when that is durable. */
  async set(name: string, isSet: boolean): Promise<void> {
    const path = `${this.#directory}/${name}`;
    if (isSet && !this.has(name)) {
      this.#fileSystem.open(path, { mode: 'create' }).close();
      this.#names.add(name);
    } else if (!isSet && this.has(name)) {
      this.#fileSystem.remove(path);
      this.#names.delete(name);
    }

    const sync = this.#fileSystem.syncDirectory(this.#directory);
    this.#syncs = Promise.allSettled([this.#syncs, sync]);
    await sync;
  }

  /** Resolves when no sync uses the file system any more. */
  async close(): Promise<void> {
    await this.#syncs;
  }
}
