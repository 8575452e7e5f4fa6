/**
 * The FileSystem port on Node: thin over `node:fs`, with its traps taken care of. Short reads and
 * writes are continued, a file is not closed under a running sync, and errors get their codes.
 *
 * Cost: one system call per call, except where the operating system is short of one.
 */
import * as fs from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, resolve, sep } from 'node:path';
import * as zlib from 'node:zlib';
import { systemClock } from '@ds/clock';
import { useHostCrc32 } from './checksum.ts';
import { StorageError, type StorageErrorCode } from './errors.ts';
import { checkOpening, checkPath, checkTransfer } from './file-arguments.ts';
import type { File, FileSystem, Lock, OpenOptions } from './file-system.ts';
import { checkWholeNumber } from './limits.ts';
import { acquireNodeLock } from './node-lock.ts';
import { LockedDirectories } from './node-locked-directories.ts';

const CODES: Readonly<Record<string, StorageErrorCode>> = {
  ENOENT: 'STORAGE_NOT_FOUND',
  EEXIST: 'STORAGE_EXISTS',
  ENOTDIR: 'STORAGE_NOT_A_DIRECTORY',
  EISDIR: 'STORAGE_NOT_A_FILE',
  ENOSPC: 'STORAGE_FULL',
  EDQUOT: 'STORAGE_FULL',
  EMFILE: 'STORAGE_TOO_MANY_FILES',
  ENFILE: 'STORAGE_TOO_MANY_FILES',
};

const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL } = fs.constants;
/** Absent on Windows. */
const O_DIRECTORY: number = fs.constants.O_DIRECTORY ?? 0;
/**
 * Has no effect on files. If there is a pipe at the path, opening it does not wait for a writer.
 */
const O_NONBLOCK: number = fs.constants.O_NONBLOCK ?? 0;
const FLAGS = {
  read: O_RDONLY | O_NONBLOCK,
  write: O_RDWR | O_CREAT,
  create: O_RDWR | O_CREAT | O_EXCL,
};

/** Node refuses calls of 2 GiB or more. */
const MAX_CALL_BYTES = 2 ** 30;

/** Zeros for {@link File.preallocate}; Node has no fallocate. */
const ZEROS: Uint8Array = new Uint8Array(256 * 1024);

/**
 * The machine's files. Relative paths start at the process's working directory. Checksums are
 * computed by Node's own CRC-32 from the first call on.
 */
export function nodeFileSystem(): FileSystem {
  // Absent before Node 20.15 and 22.2.
  if (typeof zlib.crc32 === 'function') useHostCrc32(zlib.crc32);
  const places = new LockedDirectories();
  const at = (path: string): string => places.find(checkPath(path));
  return {
    clock: systemClock,
    memoryBytes: memoryBytes(),
    resolve: (path) => mapped('resolve', path, () => places.present(absolute(checkPath(path)))),
    open: (path, options) => openNodeFile(path, at, options),
    rename: (from, to) => mapped('rename', from, () => fs.renameSync(at(from), at(to))),
    link: (existing, added) => mapped('link', existing, () => fs.linkSync(at(existing), at(added))),
    remove: (path) => mapped('remove', path, () => fs.unlinkSync(at(path))),
    list: (directory) => mapped('list', directory, () => fs.readdirSync(at(directory)).sort()),
    mkdir: (directory) => mapped('make', directory, () => makeDirectory(checkPath(directory))),
    lock: (path) => mapped('lock', path, () => lockPlace(path, places)),
    syncDirectory: (directory) => syncDirectory(directory, places),
  };
}

function memoryBytes(): number {
  // Absent before Node 20.12. If the process has no limit it is 0, or more than the machine has.
  const limit = process.constrainedMemory?.() ?? 0;
  return limit > 0 ? Math.min(limit, totalmem()) : totalmem();
}

/**
 * Makes a directory and those above it. Node's own `recursive` does not end where a parent exists
 * in which nothing can be made: `/proc`, or a link to a disk that is not mounted.
 */
function makeDirectory(directory: string): void {
  const parent = dirname(directory);
  try {
    fs.mkdirSync(directory);
    return;
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    const found = fs.statSync(directory, { throwIfNoEntry: false });
    if (found?.isDirectory()) return;
    if (code === 'EEXIST' && found === undefined) throw leadsNowhere(directory, error);
    if (code !== 'ENOENT' || parent === directory) throw error;
  }
  mapped('make', parent, () => makeDirectory(parent));
  try {
    fs.mkdirSync(directory);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause;
    const message = `nothing can be made in ${parent}: choose another place than ${directory}`;
    throw new StorageError('STORAGE_IO', message, { path: directory, cause });
  }
}

function leadsNowhere(link: string, cause: unknown): StorageError {
  const message = `${link} is a link to what does not exist: make that, or mount its disk`;
  return new StorageError('STORAGE_NOT_FOUND', message, { path: link, cause });
}

/** @throws {StorageError} for spellings that only a browser or a shell understands */
function absolute(path: string): string {
  if (/^(file:|~(\/|$))/.test(path)) {
    const how = path.startsWith('~') ? 'homedir() of node:os' : 'fileURLToPath() of node:url';
    const message = `${path} would be made in the working directory: use ${how}`;
    throw new StorageError('STORAGE_INVALID_ARGUMENT', message, { path });
  }
  return resolve(path).replaceAll(sep, '/');
}

function lockPlace(path: string, places: LockedDirectories): Lock {
  const letGo = places.hold(dirname(checkPath(path)));
  try {
    const { id, release } = acquireNodeLock(path, places.find(path));
    let isHeld = true;
    const releaseOnce = (): void => {
      if (!isHeld) return;
      isHeld = false;
      letGo();
      release();
    };
    return { path, id, release: () => mapped('release', path, releaseOnce) };
  } catch (error) {
    letGo();
    throw error;
  }
}

/** Where a path leads to. */
type Finder = (path: string) => string;

function openNodeFile(path: string, at: Finder, options: OpenOptions): File {
  const { mode } = checkOpening(path, options);
  return mapped('open', path, () => {
    const place = at(path);
    // Opening a directory or a pipe for reading would succeed.
    const isOther = mode === 'read' && fs.statSync(place).isFile() === false;
    if (isOther) throw new StorageError('STORAGE_NOT_A_FILE', `${path} is not a file`, { path });
    return new NodeFile(path, fs.openSync(place, FLAGS[mode]), mode !== 'read');
  });
}

class NodeFile implements File {
  readonly path: string;
  readonly #descriptor: number;
  readonly #writable: boolean;
  #closed = false;
  /**
   * Running syncs. The descriptor is closed only after them, because its number might be used again
   * for another file.
   */
  #syncs = 0;

  constructor(path: string, descriptor: number, writable: boolean) {
    this.path = path;
    this.#descriptor = descriptor;
    this.#writable = writable;
  }

  read(position: number, target: Uint8Array): number {
    this.#check(position, false);
    checkTransfer(position, target);
    return mapped('read', this.path, () => {
      let done = 0;
      while (done < target.length) {
        const length = Math.min(target.length - done, MAX_CALL_BYTES);
        const count = fs.readSync(this.#descriptor, target, done, length, position + done);
        if (count === 0) break;
        done += count;
      }
      return done;
    });
  }

  write(position: number, data: Uint8Array): void {
    this.#check(position, true);
    checkTransfer(position, data);
    mapped('write', this.path, () => this.#writeAll(position, data));
  }

  truncate(size: number): void {
    this.#check(size, true);
    mapped('truncate', this.path, () => fs.ftruncateSync(this.#descriptor, size));
  }

  preallocate(size: number): void {
    this.#check(size, true);
    mapped('preallocate', this.path, () => {
      const before = fs.fstatSync(this.#descriptor).size;
      try {
        for (let end = before; end < size; end += ZEROS.length) {
          this.#writeAll(end, ZEROS.subarray(0, size - end));
        }
      } catch (error) {
        fs.ftruncateSync(this.#descriptor, before);
        throw error;
      }
    });
  }

  size(): number {
    this.#check(0, false);
    return mapped('stat', this.path, () => fs.fstatSync(this.#descriptor).size);
  }

  /** One promise, since every commit waits for this. */
  datasync(): Promise<void> {
    return settled('sync', this.path, (done) => {
      this.#check(0, false);
      this.#syncs += 1;
      let gone: StorageError | null = null;
      fs.fdatasync(this.#descriptor, (error) => {
        this.#syncs -= 1;
        if (this.#closed) this.#closeUnlessSyncing();
        done(error ?? gone);
      });
      // The device syncs a file without a name, too, and nobody would ever find it again. Asked
      // while the device works, so that no commit waits for the answer.
      if (isRemoved(this.#descriptor, this.path)) gone = removedInUse(this.path);
    });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#closeUnlessSyncing();
  }

  #closeUnlessSyncing(): void {
    if (this.#syncs === 0) mapped('close', this.path, () => fs.closeSync(this.#descriptor));
  }

  #writeAll(position: number, data: Uint8Array): void {
    let done = 0;
    while (done < data.length) {
      const length = Math.min(data.length - done, MAX_CALL_BYTES);
      const count = fs.writeSync(this.#descriptor, data, done, length, position + done);
      if (count === 0) throw new StorageError('STORAGE_IO', `${this.path} takes no more bytes`);
      done += count;
    }
  }

  #check(position: number, writes: boolean): void {
    const { path } = this;
    if (this.#closed) throw new StorageError('STORAGE_CLOSED', `${path} is closed`, { path });
    checkWholeNumber('a position or size', position, 0);
    if (writes && !this.#writable) {
      throw new StorageError('STORAGE_IO', `${path} is open for reading only`, { path });
    }
  }
}

/** On Windows directories cannot be opened, and need not be: NTFS keeps a journal of names. */
async function syncDirectory(directory: string, places: LockedDirectories): Promise<void> {
  checkPath(directory);
  if (process.platform === 'win32') {
    mapped('sync', directory, () => fs.readdirSync(places.find(directory)));
    return;
  }
  // A directory that is open already can be synced even when the process may not open more files.
  const { descriptor, letGo } = places.open(directory) ?? openDirectory(directory, places);
  try {
    if (mapped('sync', directory, () => isRemoved(descriptor, directory))) {
      throw removedInUse(directory);
    }
    await settled('sync', directory, (done) => fs.fsync(descriptor, done));
  } finally {
    letGo();
  }
}

/** Some network file systems count no names at all, so the path has the last word. */
function isRemoved(descriptor: number, path: string): boolean {
  const { nlink, ino, dev } = fs.fstatSync(descriptor);
  if (nlink > 0) return false;
  const there = fs.statSync(path, { throwIfNoEntry: false });
  return there?.ino !== ino || there.dev !== dev;
}

function removedInUse(path: string): StorageError {
  return new StorageError('STORAGE_NOT_FOUND', `${path} was removed while in use`, { path });
}

function openDirectory(
  directory: string,
  places: LockedDirectories,
): { readonly descriptor: number; letGo(): void } {
  const flags = O_RDONLY | O_DIRECTORY;
  const descriptor = mapped('sync', directory, () => fs.openSync(places.find(directory), flags));
  return { descriptor, letGo: () => fs.closeSync(descriptor) };
}

function mapped<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof TypeError && !('code' in error)) throw error;
    throw storageError(operation, path, error);
  }
}

function settled(
  operation: string,
  path: string,
  start: (done: (error: Error | null) => void) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    // After a failed sync the data is in doubt, whatever the reason. So it never counts as a
    // shortage.
    const fail = (error: Error): void => reject(storageError(operation, path, error, {}));
    start((error) => (error ? fail(error) : resolve()));
  });
}

function storageError(
  operation: string,
  path: string,
  cause: unknown,
  codes = CODES,
): StorageError {
  if (cause instanceof StorageError) return cause;
  const { code = '', message } = cause as NodeJS.ErrnoException;
  // Node's message ends with the call and the path, which our own message has already.
  const reason = message.replace(/, \w+ '.*'$/s, '');
  return new StorageError(codes[code] ?? 'STORAGE_IO', `cannot ${operation} ${path}: ${reason}`, {
    path,
    cause,
  });
}
