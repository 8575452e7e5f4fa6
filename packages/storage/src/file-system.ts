/**
 * What an engine asks of a disk.
 *
 * Calls are synchronous, because they only reach the operating system's cache, and a promise would
 * cost more than the call. Only the two calls that wait for the device return promises. Nothing is
 * durable until one of those two has resolved:
 *
 * | to survive a power cut                        | await                                       |
 * |-----------------------------------------------|---------------------------------------------|
 * | a file's bytes and size                       | its `datasync`                              |
 * | that a file was created, linked, removed      | `syncDirectory` of its directory            |
 * | that a file was renamed                       | the same; across two directories, of both   |
 * | that a directory was made                     | `syncDirectory` of it, or of its parent     |
 *
 * Rules every file system keeps, checked by `@ds/storage/conformance`:
 *  1. Reads see all earlier writes of this process at once, synced or not.
 *  2. `read` returns fewer bytes than asked only at the end of the file. `write` writes all or
 *     throws; after a throw any prefix may have been written.
 *  3. `rename` replaces its target in one step: after a crash the name holds the old file or the
 *     new one, never neither. `link` fails when its target exists.
 *  4. Bytes never written (a gap, the grown part of a file) read as zero.
 *  5. After a `datasync` that failed, the bytes it covered are in doubt: they may read back and yet
 *     be gone after a crash. Never retry it, and trust no other `datasync` of that file that was
 *     under way at the same time: stop writing, reopen, recover. It is `STORAGE_IO`, also where
 *     the reason was a full device.
 *  6. A lock is held by one owner at a time, and not by an owner that has died. No two locks have
 *     the same id.
 *  7. Errors are {@link StorageError}: `STORAGE_NOT_FOUND`, `STORAGE_EXISTS`,
 *     `STORAGE_NOT_A_DIRECTORY`, `STORAGE_NOT_A_FILE` (a directory, a pipe), `STORAGE_LOCKED`,
 *     `STORAGE_FULL` (no space left), `STORAGE_TOO_MANY_FILES` (open at once), `STORAGE_CLOSED`
 *     (a file used after `close`), `STORAGE_IO` (all else), each with `path` and `cause`.
 *  8. A removed file stays readable through what has it open. Its `datasync` may fail, since nobody
 *     would find the bytes again.
 */

import type { Clock } from '@ds/clock';

/** How to open a file. */
export interface OpenOptions {
  /**
   * `'read'`: the file must exist, writing throws. `'write'`: read and write; the file is created
   * when absent. `'create'`: read and write; `STORAGE_EXISTS` when present.
   */
  readonly mode: 'read' | 'write' | 'create';
}

/** An open file. Positions and sizes are in bytes. */
export interface File {
  readonly path: string;
  /**
   * Fills `target` from `position` on; returns the bytes read, fewer than asked only at the end of
   * the file.
   */
  read(position: number, target: Uint8Array): number;
  /** Writes all of `data` at `position`, growing the file as needed. */
  write(position: number, data: Uint8Array): void;
  /** Cuts or grows (with zeros) the file to `size`. */
  truncate(size: number): void;
  /**
   * Makes the file at least `size` bytes long, zeros beyond its old end, with its space taken on
   * the device: later writes inside it neither grow the file nor run out of space. Never shrinks.
   */
  preallocate(size: number): void;
  size(): number;
  /** Resolves when all bytes written so far, and the size, are durable. See rule 5. */
  datasync(): Promise<void>;
  /** Idempotent; does not sync. */
  close(): void;
}

/** A held lock. */
export interface Lock {
  readonly path: string;
  /**
   * A whole number from 1 on that no earlier lock on this medium had. The owner can write it into
   * its files, to recognise them later.
   */
  readonly id: number;
  /** Gives the lock up. Idempotent. */
  release(): void;
}

/** A tree of directories and files; paths are separated by `/`. */
export interface FileSystem {
  /** The path in a form that keeps its meaning: on Node, an absolute path. */
  resolve(path: string): string;
  /**
   * The clock of the machine. With it, an engine notices that it has held the thread for some
   * milliseconds, and lets the rest of the program run. Without it, engines never do that; a
   * simulator does not need it.
   */
  readonly clock?: Pick<Clock, 'monotonic' | 'setTimer'> | undefined;
  /**
   * The memory of the machine, or of the container that the program runs in, in bytes. Caches
   * without a configured size are sized by it.
   */
  readonly memoryBytes?: number | undefined;
  open(path: string, options: OpenOptions): File;
  /** Moves a file, replacing `to` if it exists. */
  rename(from: string, to: string): void;
  /** Gives a file a second name. */
  link(existing: string, added: string): void;
  /** Removes a file. */
  remove(path: string): void;
  /** The names in a directory, files and directories alike, sorted. */
  list(directory: string): string[];
  /** Makes a directory and those above it; harmless when it is there. */
  mkdir(directory: string): void;
  /**
   * Takes the lock at `path`, in an existing directory, for this owner until `release` or its
   * death. May keep files there, even after the release: leave them alone. Until the release, paths
   * into that directory lead to this directory, even when it is renamed, or they fail; they never
   * lead to another one.
   * @throws {StorageError} `STORAGE_LOCKED`, naming the owner.
   */
  lock(path: string): Lock;
  /** Resolves when the creations, renames, links and removals in `directory` are durable. */
  syncDirectory(directory: string): Promise<void>;
}

/**
 * The minimum that engines accept. Without `resolve`, paths are used as given. A lock without an
 * `id` gets a random one.
 */
export interface BasicFileSystem extends Omit<FileSystem, 'resolve' | 'lock'> {
  resolve?(path: string): string;
  lock(path: string): Omit<Lock, 'id'> & { readonly id?: number };
}
