/** The claim of a read-only store. A reader works without one, as on a read-only mount. */
import { StorageError } from '../errors.ts';
import type { Claim, FileSystem } from '../file-system.ts';

/** A read-only store, in any process, as the status of the writer lists it. */
export interface ReaderStatus {
  /** Names its process, such as `process 4711 on web-1`. */
  readonly owner: string;
  /** The bytes of replaced data that it keeps on disk until it is refreshed or closed. */
  readonly heldBytes: number;
}

/** @private */
export class ReaderClaim {
  /** Why the last `write` has failed, if it has. */
  failure: StorageError | undefined;
  readonly #fileSystem: FileSystem;
  readonly #prefix: string;
  #claim: Claim | undefined;
  #length = 0;
  #isReleased = false;

  constructor(fileSystem: FileSystem, prefix: string) {
    this.#fileSystem = fileSystem;
    this.#prefix = prefix;
  }

  /** Replaces the claimed bytes. Each call tries again to create the claim: a full disk may pass. */
  write(bytes: Uint8Array): void {
    if (this.#isReleased) return;
    // A claim never shrinks, so zeros replace the rest of longer bytes.
    this.#length = Math.max(this.#length, bytes.length);
    const padded = new Uint8Array(this.#length);
    padded.set(bytes);
    try {
      this.#claim ??= this.#fileSystem.claim?.(this.#prefix);
      this.#claim?.write(padded);
      this.failure = undefined;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.failure = error;
    }
  }

  release(): void {
    this.#isReleased = true;
    this.#claim?.release();
  }
}
