/**
 * Reserved disk space for recovering from a full disk: a store needs some space to write the
 * deletions that free the rest.
 *
 * The reserve is an unlinked file, so it disappears when the process exits. Small stores do not
 * allocate one. It is released when the disk fills up, and puts are then rejected until it can be
 * reallocated.
 */
import { isResourceExhausted, type StorageError } from '../errors.ts';
import type { File, FileSystem } from '../file-system.ts';

/** Bytes allocated between two yields. */
const SLICE_BYTES = 1024 * 1024;

export interface SpaceReserveOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly bytes: number;
  /** Returns a temporary name for the file, used until it is unlinked. */
  newName(): string;
}

/** Whether `error` is `STORAGE_FULL`. */
export function isFull(error: unknown): error is StorageError {
  return isResourceExhausted(error) && error.code === 'STORAGE_FULL';
}

export class SpaceReserve {
  readonly #options: SpaceReserveOptions;
  #file: File | undefined;
  /** Whether the disk filled up and the reserve has not been reallocated since. */
  isMissing: boolean;

  constructor(options: SpaceReserveOptions, isMissing: boolean) {
    this.#options = options;
    this.isMissing = isMissing;
  }

  /**
   * Allocates the reserve unless it exists.
   * @throws {StorageError} `STORAGE_FULL`, which also sets `isMissing`
   */
  async take(): Promise<void> {
    if (this.#file !== undefined) return;
    const { fileSystem, directory, bytes, newName } = this.#options;
    const path = `${directory}/${newName()}`;
    const file = fileSystem.open(path, { mode: 'write' });
    this.#file = file;
    try {
      fileSystem.remove(path);
      // A concurrent `give` may close the file while this loop yields.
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

  /** Releases the reserve after a disk-full error. Returns `false` if there was none. */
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
