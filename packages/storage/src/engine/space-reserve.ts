/**
 * Reserved disk space for recovering from a full disk: a store needs some space to write the
 * deletions that free the rest.
 *
 * The reserve is an unlinked file, so it disappears when the process exits, and is allocated again
 * after opening. It grows with the store: twice the store's size is enough to rewrite all of it and
 * to log its deletion. A store of a few kilobytes needs none, because the end of its log suffices.
 * The reserve is released when the disk fills up, and puts are then rejected until it can be
 * reallocated.
 */
import { isResourceExhausted, StorageError } from '../errors.ts';
import type { File, FileSystem } from '../file-system.ts';

/** Bytes allocated between two yields. */
const SLICE_BYTES = 1024 * 1024;
/**
 * The reserve is sized for a store this many times larger than the current one, so that it seldom
 * has to be extended as the store grows.
 */
const HEADROOM = 1.5;
/** The log records that delete an entry are assumed to be at most this many times its size. */
const DELETION_AMPLIFICATION = 4;
/**
 * The bytes to allow for small records that are written with `useReserve` on a full disk, such as
 * Raft votes. A store needs them however little data it has.
 */
const CONTROL_BYTES = 32 * 1024;

export interface SpaceReserveOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  /** The size of the reserve; with `growth`, its maximum. */
  readonly bytes: number;
  /** @default the reserve has its full size from the start */
  readonly growth?: {
    /** The current size of the store, including its write buffers. */
    storeBytes(): number;
    /** The space that the log itself keeps for deletions. */
    readonly logBytes: number;
    /** The space that reclaiming needs regardless of the store's size. */
    readonly fixedBytes: number;
  };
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
  /** The size that the file has, or is growing to. */
  #bytes = 0;
  #allocatedBytes = 0;
  /** The smallest size of the store that `keepPace` has seen. */
  #baseBytes = Number.POSITIVE_INFINITY;
  /** Whether the disk filled up and the reserve has not been reallocated since. */
  isMissing: boolean;

  constructor(options: SpaceReserveOptions, isMissing: boolean) {
    this.#options = options;
    this.isMissing = isMissing;
  }

  /**
   * Whether the reserve should be extended, because the store has grown. It is false while the disk
   * is known to be full.
   */
  get isShort(): boolean {
    if (this.isMissing || this.#bytes >= this.#options.bytes) return false;
    return this.#bytes < this.#neededBytes(1);
  }

  /**
   * Extends the reserve synchronously, in proportion to the store's growth. Call it before a put:
   * `take` yields between its slices, so concurrent writers could fill the disk before it ends.
   * On a full disk it sets `isMissing`.
   */
  keepPace(): void {
    const { bytes, growth } = this.#options;
    if (this.isMissing || this.#allocatedBytes >= bytes || growth === undefined) return;
    const storeBytes = growth.storeBytes();
    this.#baseBytes = Math.min(this.#baseBytes, storeBytes);
    // The share of the data from before the open is left to `take`, so that no put blocks for long.
    const forGrowth = growth.fixedBytes + 2 * HEADROOM * (storeBytes - this.#baseBytes);
    const dueBytes = Math.min(this.#neededBytes(1, storeBytes), forGrowth);
    if (this.#allocatedBytes >= dueBytes) return;
    const size = Math.max(dueBytes, this.#allocatedBytes + SLICE_BYTES);
    try {
      this.#extend(this.#open(), Math.min(size, this.#neededBytes(HEADROOM)));
    } catch (error) {
      this.#abandon(error);
      if (!isResourceExhausted(error)) throw error;
    }
  }

  /**
   * Allocates or extends the reserve, unless it is large enough.
   * @param headroom how many times larger the store may become before the reserve is short again
   * @throws {StorageError} `STORAGE_FULL`, which also sets `isMissing`
   */
  async take(headroom: number = HEADROOM): Promise<void> {
    if (this.#file !== undefined && !this.isShort) return;
    const bytes = this.#neededBytes(headroom);
    if (bytes === 0) {
      this.isMissing = false;
      return;
    }
    const { fileSystem, directory } = this.#options;
    try {
      if (this.#file === undefined && this.isMissing) this.#checkRoom(bytes);
      const file = this.#open();
      this.#bytes = bytes;
      // A concurrent `give` may close the file while this loop yields.
      while (this.#allocatedBytes < bytes && this.#file === file) {
        this.#extend(file, Math.min(bytes, this.#allocatedBytes + SLICE_BYTES));
        await fileSystem.syncDirectory(directory);
      }
      if (this.#file === file) this.isMissing = false;
    } catch (error) {
      this.#abandon(error);
      throw error;
    }
  }

  /** Returns the space that the reserve no longer needs, because the store has become smaller. */
  shrink(): void {
    const bytes = this.#neededBytes(HEADROOM);
    if (this.isMissing || this.#file === undefined || this.#allocatedBytes <= bytes) return;
    this.#bytes = bytes;
    this.#allocatedBytes = bytes;
    // All of the data is covered now, so `keepPace` leaves none of it to `take`.
    this.#baseBytes = 0;
    this.#file.truncate(bytes);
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
    this.#bytes = 0;
    this.#allocatedBytes = 0;
  }

  #open(): File {
    if (this.#file !== undefined) return this.#file;
    const { fileSystem, directory, newName } = this.#options;
    const path = `${directory}/${newName()}`;
    this.#file = fileSystem.open(path, { mode: 'write' });
    fileSystem.remove(path);
    return this.#file;
  }

  #extend(file: File, size: number): void {
    file.preallocate(size);
    this.#allocatedBytes = size;
    this.#bytes = Math.max(this.#bytes, size);
  }

  #abandon(error: unknown): void {
    if (isFull(error)) this.give();
    else this.close();
  }

  /**
   * Throws if the volume clearly has no room for the reserve. A full store tries to allocate the
   * reserve again for every put and probe. Without this check, each hopeless try would fill the
   * rest of the volume with zeros, and meanwhile fail the writes of the volume's other users.
   */
  #checkRoom(bytes: number): void {
    const { fileSystem, directory } = this.#options;
    const freeBytes = fileSystem.freeBytes?.(directory) ?? Number.POSITIVE_INFINITY;
    // With less than one slice free, try anyway. A failure is then cheap, and the try may succeed
    // in the blocks that only root may use, which `freeBytes` does not count.
    if (freeBytes < SLICE_BYTES || freeBytes >= bytes) return;
    const message = `${directory} needs ${bytes} bytes as a reserve for deletions, but ${freeBytes} are free`;
    throw new StorageError('STORAGE_FULL', message, { path: directory });
  }

  #neededBytes(headroom: number, storeBytes = this.#options.growth?.storeBytes() ?? 0): number {
    const { bytes, growth } = this.#options;
    if (growth === undefined) return bytes;
    const logSuffices = storeBytes * DELETION_AMPLIFICATION + CONTROL_BYTES <= growth.logBytes;
    if (storeBytes === 0 || logSuffices) return 0;
    return Math.min(bytes, growth.fixedBytes + Math.ceil(2 * headroom * storeBytes));
  }
}
