/**
 * An in-memory `FileSystem` for browsers and tests. Files last as long as the process, so syncs
 * resolve immediately.
 *
 * As in Unix, a directory maps names to files, and a file exists while a name or an open handle
 * refers to it. Content is stored in pages; a missing page reads as zeros.
 *
 * Invariant: the total size of all files is at most `maxBytes`. Cost: O(path length) to open,
 * O(bytes) to read and write.
 */
import { checkOptions, integer } from '@ds/internal';
import { DirectoryTree } from './directory-tree.ts';
import { StorageError } from './errors.ts';
import { checkPath, checkTransfer } from './file-arguments.ts';
import type { Claim, File, FileSystem, Lock, OpenOptions, VisibleClaim } from './file-system.ts';
import { checkInteger } from './limits.ts';
import { MemoryClaims } from './memory-claims.ts';
import { PagedContent } from './paged-content.ts';

/** The options of `new MemoryFileSystem`. */
export interface MemoryFileSystemOptions {
  /**
   * Limit on the total size of all files; exceeding it throws `STORAGE_FULL`. @default 1073741824
   */
  readonly maxBytes?: number;
}

/** An inode, shared by the file's names and handles. */
interface MemoryFile {
  readonly content: PagedContent;
  names: number;
  handles: number;
}

/** A {@link FileSystem} in memory, for tests and browsers. Its data ends with the process. */
export class MemoryFileSystem implements FileSystem {
  readonly #maxBytes: number;
  readonly #tree = new DirectoryTree<MemoryFile>((file) => this.#freeIfUnused(file));
  readonly #claims = new MemoryClaims();
  #bytes = 0;
  #locksTaken = 0;

  constructor(options?: MemoryFileSystemOptions) {
    const { maxBytes = 1024 * 1024 * 1024 } = checkOptions('MemoryFileSystem', options, {
      maxBytes: integer(0),
    });
    this.#maxBytes = maxBytes;
  }

  resolve(path: string): string {
    return checkPath(path);
  }

  open(path: string, options: OpenOptions): File {
    const create = (): MemoryFile => ({ content: new PagedContent(), names: 0, handles: 0 });
    return this.#handle(path, this.#tree.open(path, options, create), options.mode);
  }

  rename(from: string, to: string): void {
    this.#tree.rename(from, to);
  }

  link(existing: string, added: string): void {
    this.#tree.link(existing, added);
  }

  remove(path: string): void {
    this.#tree.remove(path);
  }

  freeBytes(): number {
    return this.#maxBytes - this.#bytes;
  }

  volumeBytes(): number {
    return this.#maxBytes;
  }

  list(directory: string): string[] {
    return this.#tree.list(directory);
  }

  mkdir(directory: string): void {
    this.#tree.mkdir(directory);
  }

  lock(path: string): Lock {
    const lock = this.#tree.lock(path, this.#locksTaken + 1);
    if (lock === undefined) {
      throw new StorageError(
        'STORAGE_LOCKED',
        `${path} is locked by another user of this in-memory file system`,
        { path },
      );
    }
    this.#locksTaken += 1;
    return lock;
  }

  claim(prefix: string): Claim {
    return this.#claims.add(prefix, 'this process');
  }

  claims(prefix: string): VisibleClaim[] {
    return this.#claims.read(prefix);
  }

  async syncDirectory(directory: string): Promise<void> {
    this.#tree.checkDirectory(directory);
  }

  #freeIfUnused(file: MemoryFile): void {
    if (file.names + file.handles === 0) this.#bytes -= file.content.size;
  }

  /** Resizes `file`. If space runs out, grows it as far as possible and throws `STORAGE_FULL`. */
  #resize(path: string, file: MemoryFile, size: number): void {
    const { content } = file;
    const room = this.#maxBytes - this.#bytes;
    const granted = Math.min(size, content.size + room);
    this.#bytes += granted - content.size;
    content.resize(granted);
    if (granted < size) {
      throw new StorageError('STORAGE_FULL', `no space left for ${path}`, { path });
    }
  }

  #write(path: string, file: MemoryFile, position: number, data: Uint8Array): void {
    const { content } = file;
    const end = position + data.length;
    if (data.length === 0) return;
    try {
      if (end > content.size) this.#resize(path, file, end);
    } finally {
      // Like a real disk, keep the prefix that fits.
      content.write(position, data.subarray(0, Math.max(0, content.size - position)));
    }
  }

  #handle(path: string, file: MemoryFile, mode: OpenOptions['mode']): File {
    file.handles += 1;
    let closed = false;
    const { content } = file;

    const checkOpen = (position = 0): void => {
      if (closed) throw new StorageError('STORAGE_CLOSED', `${path} is closed`, { path });
      checkInteger('a position or size', position, 0);
    };
    const checkWritable = (position: number): void => {
      checkOpen(position);
      if (mode === 'read') {
        throw new StorageError('STORAGE_IO', `${path} is open read-only`, { path });
      }
    };

    return {
      path,
      read: (position, target) => {
        checkOpen(position);
        checkTransfer(position, target);
        return content.read(position, target);
      },
      write: (position, data) => {
        checkWritable(position);
        checkTransfer(position, data);
        this.#write(path, file, position, data);
      },
      truncate: (size) => {
        checkWritable(size);
        this.#resize(path, file, size);
      },
      preallocate: (size) => {
        checkWritable(size);
        const before = content.size;
        if (size <= before) return;
        try {
          this.#resize(path, file, size);
        } catch (error) {
          this.#resize(path, file, before);
          throw error;
        }
      },
      size: () => {
        checkOpen();
        return content.size;
      },
      datasync: async () => checkOpen(),
      close: () => {
        if (closed) return;
        closed = true;
        file.handles -= 1;
        this.#freeIfUnused(file);
      },
    };
  }
}
