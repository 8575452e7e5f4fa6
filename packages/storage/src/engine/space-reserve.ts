/**
 * A reserve of disk space, to be used only for freeing space: a store that has filled its disk
 * needs some space to write the deletions that free the rest.
 *
 * It is a file without a name, so that nothing of it is left when the process ends. A small store
 * does without. It is given up when the disk is found full. From then on puts are refused until it
 * can be made again.
 */
import { isResourceExhausted, type StorageError } from '../errors.ts';
import type { File, FileSystem } from '../file-system.ts';

/** Allocated before others run, in bytes. */
const SLICE_BYTES = 1024 * 1024;

export interface SpaceReserveOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly bytes: number;
  /** What the file is called for the moment in which it has a name. */
  newName(): string;
}

/** Whether the disk is full. */
export function isFull(error: unknown): error is StorageError {
  return isResourceExhausted(error) && error.code === 'STORAGE_FULL';
}

export class SpaceReserve {
  readonly #options: SpaceReserveOptions;
  #file: File | undefined;
  /** Whether the disk was found full, and the reserve could not be made again since then. */
  isMissing: boolean;

  constructor(options: SpaceReserveOptions, isMissing: boolean) {
    this.#options = options;
    this.isMissing = isMissing;
  }

  /** Makes it unless it is there. @throws {StorageError} `STORAGE_FULL`: then it is missing */
  async take(): Promise<void> {
    if (this.#file !== undefined) return;
    const { fileSystem, directory, bytes, newName } = this.#options;
    const path = `${directory}/${newName()}`;
    const file = fileSystem.open(path, { mode: 'write' });
    this.#file = file;
    try {
      fileSystem.remove(path);
      // Somebody may need the room meanwhile, and close the file.
      for (let size = 0; size < bytes && this.#file === file; ) {
        size = Math.min(bytes, size + SLICE_BYTES);
        file.preallocate(size);
        await fileSystem.syncDirectory(directory);
      }
      this.isMissing = this.#file !== file;
    } catch (error) {
      if (isFull(error)) this.give();
      else this.close();
      throw error;
    }
  }

  /**
   * Frees the space for a caller that has found the disk full; `false` when there is no reserve.
   */
  give(): boolean {
    const hadRoom = this.#file !== undefined;
    this.isMissing = true;
    this.close();
    return hadRoom;
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}
