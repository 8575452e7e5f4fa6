/**
 * Keeps the last bytes of a member's disk for the cluster's own log. Every remedy for a full disk
 * travels in that log: revoking a token, dropping a store, deleting an object, moving a replica.
 *
 * Stores and objects write through `fileSystem`, on which the disk is smaller by the headroom. So
 * they meet an ordinary `STORAGE_FULL`, which they already handle, while the log still has space.
 *
 * Other programs may have taken part of the headroom. An engine must then still be able to spend the
 * reserve that it releases for deletions. So the space that stores and objects have freed is their
 * credit, which they may use again whatever the disk has left.
 *
 * Invariant: a write within a file's size is never refused, because logs rely on preallocated space.
 * Cost: one `statfs` for each call that makes a file grow. An engine's worker threads write tables
 * unchecked, but the manifest that must record each of them is checked.
 */
import type { Clock } from '@ds/clock';
import { type File, type FileSystem, StorageError } from '@ds/storage';
import { inheritHostAccess } from '@ds/storage/internal/node';

/** Holds the engine's reserve and a few segments of the log. */
const MAX_HEADROOM_BYTES = 64 * 2 ** 20;
const HEADROOM_SHARE = 1 / 16;
/** A disk counts as full for this long after a refusal. Replicas retry more often than that. */
const FULL_FOR_MS = 3_000;

export interface Space {
  readonly freeBytes: number;
  /** A volume of unknown size has no headroom. */
  readonly volumeBytes: number | undefined;
  readonly headroomBytes: number;
}

export class Headroom {
  /** For the files of stores and objects. */
  readonly fileSystem: FileSystem;
  readonly #base: FileSystem;
  readonly #clock: Clock;
  /** By path. A reserve is a file that is removed while open, and frees its space when it closes. */
  readonly #open = new Map<string, GrowingFile>();
  #creditBytes: number | undefined;
  #refusedMs = Number.NEGATIVE_INFINITY;

  constructor(base: FileSystem, clock: Clock) {
    this.#base = base;
    this.#clock = clock;
    this.fileSystem = {
      clock: base.clock,
      memoryBytes: base.memoryBytes,
      open: (path, options) => this.#watch(path, base.open(path, options), options.mode),
      remove: (path) => this.#remove(path),
      resolve: (path) => base.resolve(path),
      realPath: (directory) => base.realPath?.(directory) ?? directory,
      rename: (from, to) => {
        base.rename(from, to);
        this.#open.delete(from);
      },
      link: (existing, added) => base.link(existing, added),
      list: (directory) => base.list(directory),
      mkdir: (directory) => base.mkdir(directory),
      lock: (path) => base.lock(path),
      syncDirectory: (directory) => base.syncDirectory(directory),
      freeBytes: (directory) => this.#usableBytes(directory),
      volumeBytes: (directory) => base.volumeBytes?.(directory),
    };
    inheritHostAccess(this.fileSystem, base);
  }

  /** Undefined if the file system does not say. */
  spaceOf(directory: string): Space | undefined {
    const freeBytes = this.#base.freeBytes?.(directory);
    if (freeBytes === undefined) return undefined;
    const volumeBytes = this.#base.volumeBytes?.(directory);
    const share = Math.floor((volumeBytes ?? 0) * HEADROOM_SHARE);
    const headroomBytes = Math.min(MAX_HEADROOM_BYTES, share);
    return { freeBytes, volumeBytes, headroomBytes };
  }

  /** Whether a store or an object was refused space a moment ago. */
  get isRefusing(): boolean {
    return this.#clock.monotonic() - this.#refusedMs < FULL_FOR_MS;
  }

  #usableBytes(directory: string): number | undefined {
    const space = this.spaceOf(directory);
    if (space === undefined) return undefined;
    const { freeBytes, headroomBytes } = space;
    // A member that starts on a full disk has freed nothing yet, but its stores must open.
    this.#creditBytes ??= Math.min(freeBytes, headroomBytes) / 2;
    // Old credit must not add up to the whole headroom.
    if (freeBytes >= headroomBytes)
      this.#creditBytes = Math.min(this.#creditBytes, headroomBytes / 2);
    return Math.max(freeBytes - headroomBytes, Math.min(freeBytes, this.#creditBytes));
  }

  #claim(path: string, bytes: number): void {
    const directory = path.slice(0, Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')));
    // Most calls end here, without asking for the size of the volume.
    if ((this.#base.freeBytes?.(directory) ?? Infinity) - bytes >= 2 * MAX_HEADROOM_BYTES) {
      this.#creditBytes = 0;
      return;
    }
    if (bytes <= (this.#usableBytes(directory) ?? Infinity)) {
      this.#creditBytes = Math.max(0, (this.#creditBytes ?? 0) - bytes);
      return;
    }
    this.#refusedMs = this.#clock.monotonic();
    const message = `no space for ${bytes} more bytes in ${path}: the rest of the disk is kept for the cluster's own log`;
    throw new StorageError('STORAGE_FULL', message, { path });
  }

  #credit(bytes: number): void {
    if (this.#creditBytes !== undefined) this.#creditBytes += bytes;
  }

  #watch(path: string, file: File, mode: string): File {
    if (mode === 'read') return file;
    const growing: GrowingFile = new GrowingFile(file, {
      claim: (bytes) => this.#claim(path, bytes),
      credit: (bytes) => this.#credit(bytes),
      closed: () => this.#open.get(path) === growing && this.#open.delete(path),
    });
    this.#open.set(path, growing);
    return growing;
  }

  #remove(path: string): void {
    const open = this.#open.get(path);
    // The removal reports whatever is wrong with the path.
    const bytes = open ? 0 : sizeOfFile(this.#base, path);
    this.#base.remove(path);
    this.#open.delete(path);
    if (open) open.isRemoved = true;
    this.#credit(bytes);
  }
}

/** 0 if the path cannot be opened, such as a deleted file or the socket of a lock. */
export function sizeOfFile(fileSystem: FileSystem, path: string): number {
  try {
    const file = fileSystem.open(path, { mode: 'read' });
    const size = file.size();
    file.close();
    return size;
  } catch {
    return 0;
  }
}

interface Account {
  /** @throws {StorageError} `STORAGE_FULL` */
  claim(bytes: number): void;
  credit(bytes: number): void;
  closed(): void;
}

class GrowingFile implements File {
  readonly path: string;
  readonly datasyncBlocking?: () => void;
  isRemoved = false;
  readonly #file: File;
  readonly #account: Account;
  /** At most the file's size, which is asked for only when a call goes beyond this. */
  #knownBytes = 0;

  constructor(file: File, account: Account) {
    this.path = file.path;
    this.#file = file;
    this.#account = account;
    if (file.datasyncBlocking) this.datasyncBlocking = () => file.datasyncBlocking!();
  }

  read(position: number, target: Uint8Array): number {
    return this.#file.read(position, target);
  }

  write(position: number, data: Uint8Array): void {
    const end = position + data.length;
    if (end > this.#knownBytes) this.#claimUpTo(end);
    this.#file.write(position, data);
    if (end > this.#knownBytes) this.#knownBytes = end;
  }

  preallocate(size: number): void {
    this.#claimUpTo(size);
    this.#file.preallocate(size);
    this.#knownBytes = Math.max(this.#knownBytes, size);
  }

  truncate(size: number): void {
    const before = this.#file.size();
    this.#file.truncate(size);
    this.#knownBytes = size;
    this.#account.credit(Math.max(0, before - size));
  }

  size(): number {
    return this.#file.size();
  }

  datasync(): Promise<void> {
    return this.#file.datasync();
  }

  close(): void {
    this.#file.close();
    if (this.isRemoved) this.#account.credit(this.#knownBytes);
    this.isRemoved = false;
    this.#account.closed();
  }

  #claimUpTo(size: number): void {
    this.#knownBytes = this.#file.size();
    if (size > this.#knownBytes) this.#account.claim(size - this.#knownBytes);
  }
}
