/**
 * A file system on which a write within preallocated space does not fail for lack of space.
 *
 * The Raft log and the engine rely on that, and stop otherwise. A copy-on-write file system, a quota
 * and a lowered file size limit all break it. A store's replica is then reopened, but the member's
 * own node lives as long as the process. So such a write is kept in memory, and the file's next sync
 * waits until it has succeeded. To its peers, the member has a slow disk.
 *
 * Invariants: the writes of a file reach it in order, and a sync covers all earlier ones. A process
 * that dies loses its deferred writes, so this suits only callers that rely on nothing but syncs,
 * and that read unsynced data only through the handle that wrote it. A file has no
 * `datasyncBlocking`, which could not wait.
 * Cost: at most the preallocated space, in memory.
 */
import { type Clock, sleep } from '@ds/clock';
import { type File, type FileSystem, StorageError } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';

export interface DeferredWritesOptions {
  readonly clock: Clock;
  /** False while the member opens, which fails with the cause instead of waiting. */
  readonly mayDefer: () => boolean;
  /** Fails the syncs that are waiting. */
  readonly signal: AbortSignal;
  /** Called when a file begins to defer its writes. */
  readonly onProblem: (problem: string) => void;
  /** Holds the paths of the files that have deferred writes. */
  readonly waiting?: Set<string>;
}

interface Write {
  readonly position: number;
  readonly data: Uint8Array;
}

const RETRY_MS = 500;

export function withDeferredWrites(base: FileSystem, options: DeferredWritesOptions): FileSystem {
  return {
    clock: base.clock,
    memoryBytes: base.memoryBytes,
    open: (path, opening) => new DeferringFile(base.open(path, opening), options),
    resolve: (path) => base.resolve(path),
    realPath: (directory) => base.realPath?.(directory) ?? directory,
    rename: (from, to) => base.rename(from, to),
    link: (existing, added) => base.link(existing, added),
    remove: (path) => base.remove(path),
    list: (directory) => base.list(directory),
    mkdir: (directory) => base.mkdir(directory),
    lock: (path) => base.lock(path),
    syncDirectory: (directory) => base.syncDirectory(directory),
    freeBytes: (directory) => base.freeBytes?.(directory),
    volumeBytes: (directory) => base.volumeBytes?.(directory),
  };
}

class DeferringFile implements File {
  readonly path: string;
  readonly #file: File;
  readonly #options: DeferredWritesOptions;
  /** Oldest first. */
  readonly #deferred: Write[] = [];

  constructor(file: File, options: DeferredWritesOptions) {
    this.path = file.path;
    this.#file = file;
    this.#options = options;
  }

  read(position: number, target: Uint8Array): number {
    const length = this.#file.read(position, target);
    for (const write of this.#deferred) {
      const start = Math.max(position, write.position);
      const end = Math.min(position + length, write.position + write.data.length);
      if (start >= end) continue;
      const overlap = write.data.subarray(start - write.position, end - write.position);
      target.set(overlap, start - position);
    }
    return length;
  }

  write(position: number, data: Uint8Array): void {
    try {
      this.#flush();
      this.#file.write(position, data);
    } catch (error) {
      // A write that extends the file fails as usual, and its caller handles that.
      if (!isResourceExhausted(error) || position + data.length > this.#file.size()) throw error;
      if (!this.#options.mayDefer()) throw error;
      if (this.#deferred.length === 0) {
        const remedy = 'free space or raise the limit, and the member continues without a restart';
        this.#options.onProblem(`a write waits for disk space (${error.message}); ${remedy}`);
      }
      this.#options.waiting?.add(this.path);
      this.#deferred.push({ position, data: new Uint8Array(data) });
    }
  }

  truncate(size: number): void {
    this.#flush();
    this.#file.truncate(size);
  }

  preallocate(size: number): void {
    this.#file.preallocate(size);
  }

  size(): number {
    return this.#file.size();
  }

  datasync(): Promise<void> {
    return this.#deferred.length === 0 ? this.#file.datasync() : this.#syncWhenWritten();
  }

  /** Drops the deferred writes. No sync has covered them, so the file is obsolete or recovered. */
  close(): void {
    if (this.#deferred.length > 0) this.#options.waiting?.delete(this.path);
    this.#deferred.length = 0;
    this.#file.close();
  }

  async #syncWhenWritten(): Promise<void> {
    const { clock, signal } = this.#options;
    for (;;) {
      try {
        this.#flush();
        break;
      } catch (cause) {
        if (!isResourceExhausted(cause)) throw cause;
        await sleep(clock, RETRY_MS, signal).catch(() => {
          const message = `the member was closed while a write waited for disk space: ${cause.message}`;
          throw new StorageError('STORAGE_IO', message, { path: this.path, cause });
        });
      }
    }
    await this.#file.datasync();
  }

  #flush(): void {
    if (this.#deferred.length === 0) return;
    for (; this.#deferred.length > 0; this.#deferred.shift()) {
      const { position, data } = this.#deferred[0]!;
      this.#file.write(position, data);
    }
    this.#options.waiting?.delete(this.path);
  }
}
