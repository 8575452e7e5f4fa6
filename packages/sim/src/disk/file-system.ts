/**
 * The FileSystem port on a simulated disk, valid between two crashes. Every call first consults the
 * disk (disk.ts), so a test can inject a failure or crash into any call.
 */
import {
  type Claim,
  type File,
  type FileSystem,
  type Lock,
  type OpenOptions,
  StorageError,
  type VisibleClaim,
} from '@ds/storage';
import { checkOpening, checkPath, checkTransfer, MemoryClaims } from '@ds/storage/internal';
import { DirectoryImage } from './disk-image.ts';
import type { DiskFault, DiskOperation } from './disk-options.ts';
import { FileImage } from './file-image.ts';

/** The disk beneath a file system. It chooses each call's fault and accounts for space. */
export interface Device {
  /** Counts a call and returns its fault, or 'ok'. */
  admit(operation: DiskOperation, path: string): DiskFault | 'ok';
  /** Whether the process of `view` lives: it started after the latest crash, and was not killed. */
  isCurrent(view: SimFileSystem): boolean;
  /** The views of the living processes. A dead one's locks and claims no longer count. */
  views(): Iterable<SimFileSystem>;
  /** Returns a unique id. */
  newId(): number;
  /** Simulates a power loss. */
  crash(): void;
  /** Reserves up to `bytes` of free space and returns the amount granted. */
  reserve(bytes: number): number;
  /** The capacity that no file uses. */
  freeBytes?(): number;
  /** Returns how many of `length` bytes a failing write applies. */
  partOf(length: number, fault: DiskFault): number;
  /** Reports that one link to `file` was removed. */
  unlinked(file: FileImage): void;
  /** Reports that `file` is about to be truncated at `position`. */
  cut(file: FileImage, position: number): void;
  /** Flips a bit within the `length` bytes that are about to be read. */
  rot(file: FileImage, position: number, length: number): void;
  misdirect(file: FileImage, position: number, data: Uint8Array): void;
  /** Calls `fire` when a sync of `bytes` bytes that starts now completes. */
  afterSync(bytes: number, fire: () => void): void;
  /** Fails a sync that covered the changes numbered below `end`. */
  failSync(file: FileImage, end: number): void;
}

/** The view of a disk that a process has until the next crash. */
export class SimFileSystem implements FileSystem {
  readonly #device: Device;
  readonly #root: DirectoryImage;
  readonly #owner: string;
  readonly #locks = new Map<string, Lock>();
  readonly #claims = new MemoryClaims();
  /** @internal An open file keeps its space after it is removed, as in POSIX. */
  readonly openFiles: Map<File, FileImage> = new Map();

  constructor(device: Device, root: DirectoryImage, owner = 'the main process') {
    this.#owner = owner;
    this.#device = device;
    this.#root = root;
  }

  freeBytes(): number | undefined {
    return this.#device.freeBytes?.();
  }

  resolve(path: string): string {
    return checkPath(path);
  }

  open(path: string, options: OpenOptions): File {
    const { mode } = checkOpening(path, options);
    return this.call('open', path, () => {
      const { directory, name } = this.#resolve(path);
      let image = directory.entries.get(name);
      if (image instanceof DirectoryImage)
        throw failure('STORAGE_NOT_A_FILE', 'is a directory', path);
      if (image !== undefined && mode === 'create') throw failure('STORAGE_EXISTS', 'exists', path);
      if (image === undefined) {
        if (mode === 'read') throw failure('STORAGE_NOT_FOUND', 'no such file', path);
        image = new FileImage();
        directory.set(name, image);
      }
      const file = new SimFile(this, this.#device, image, path, mode !== 'read');
      this.openFiles.set(file, image);
      return file;
    });
  }

  rename(from: string, to: string): void {
    this.call('rename', from, () => {
      const source = this.#resolve(from);
      const target = this.#resolve(to);
      const image = existingFile(source, from);
      const replaced = target.directory.entries.get(target.name);
      if (replaced instanceof DirectoryImage)
        throw failure('STORAGE_NOT_A_FILE', 'is a directory', to);
      if (replaced === image) {
        // POSIX: renaming between two links to the same file does nothing.
        return;
      }
      if (source.directory === target.directory) {
        source.directory.move(source.name, target.name, image);
      } else {
        target.directory.set(target.name, image);
        source.directory.delete(source.name);
      }
      if (replaced instanceof FileImage) this.#device.unlinked(replaced);
    });
  }

  link(existing: string, added: string): void {
    this.call('link', existing, () => {
      const image = existingFile(this.#resolve(existing), existing);
      const { directory, name } = this.#resolve(added);
      if (directory.entries.has(name)) throw failure('STORAGE_EXISTS', 'exists', added);
      directory.set(name, image);
    });
  }

  remove(path: string): void {
    this.call('remove', path, () => {
      const found = this.#resolve(path);
      const image = existingFile(found, path);
      found.directory.delete(found.name);
      this.#device.unlinked(image);
    });
  }

  list(directory: string): string[] {
    return this.call('list', directory, () =>
      [...this.#directory(directory).entries.keys()].sort(),
    );
  }

  mkdir(directory: string): void {
    this.call('mkdir', directory, () => {
      let at = this.#root;
      for (const name of split(directory)) {
        const next = at.entries.get(name);
        if (next instanceof FileImage) {
          throw failure('STORAGE_NOT_A_DIRECTORY', 'is a file', directory);
        }
        if (next !== undefined) at = next;
        else {
          const made = new DirectoryImage(at);
          at.set(name, made);
          at = made;
        }
      }
    });
  }

  lock(path: string): Lock {
    return this.call('lock', path, () => {
      this.#resolve(path);
      const key = split(path).join('/');
      if ([...this.#device.views()].some((view) => view.#locks.has(key))) {
        throw failure('STORAGE_LOCKED', 'is locked by this machine already', path);
      }
      const lock: Lock = {
        path,
        id: this.#device.newId(),
        release: () => {
          if (this.#locks.get(key) === lock) this.#locks.delete(key);
        },
      };
      this.#locks.set(key, lock);
      return lock;
    });
  }

  /** Claims are no files here, so they make no disk call, and take no space. */
  claim(prefix: string): Claim {
    this.checkAlive(prefix);
    return this.#claims.add(prefix, this.#owner);
  }

  claims(prefix: string): VisibleClaim[] {
    return [...this.#device.views()].flatMap((view) => view.#claims.read(prefix));
  }

  syncDirectory(directory: string): Promise<void> {
    return this.sync('syncDirectory', directory, () => {
      const image = this.#directory(directory);
      const end = image.changes;
      // Unlike file data, directory changes stay pending after a failed sync: they are journaled.
      return { bytes: 0, succeed: () => image.sync(end), fail: () => {} };
    });
  }

  /** Returns the file at `path`, for corruption injection. */
  find(path: string): FileImage | undefined {
    const { directory, name } = this.#resolve(path);
    const image = directory.entries.get(name);
    return image instanceof FileImage ? image : undefined;
  }

  /**
   * Runs one call with fault injection. `effect` receives any non-failing fault; `partly` applies
   * the partial effect of a failing call.
   */
  call<T>(
    operation: DiskOperation,
    path: string,
    effect: (fault: DiskFault | 'ok') => T,
    partly?: (fault: DiskFault) => void,
  ): T {
    this.checkAlive(path);
    const fault = this.#device.admit(operation, path);
    if (fault === 'fail' || fault === 'full' || fault === 'short') {
      partly?.(fault);
      throw injected(fault, operation, path);
    }
    try {
      return effect(fault);
    } finally {
      if (fault === 'crash') {
        this.#device.crash();
        this.checkAlive(path);
      }
    }
  }

  /** Runs one of the two asynchronous calls, which wait for the device. */
  sync(
    operation: 'datasync' | 'syncDirectory',
    path: string,
    start: () => { readonly bytes: number; succeed(): void; fail(): void },
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      this.checkAlive(path);
      const fault = this.#device.admit(operation, path);
      if (fault === 'crash') {
        this.#device.crash();
        this.checkAlive(path);
      }
      const { bytes, succeed, fail } = start();
      this.#device.afterSync(bytes, () => {
        if (!this.#device.isCurrent(this)) return reject(crashed(path));
        if (fault === 'fail' || fault === 'full' || fault === 'short') {
          fail();
          return reject(injected(fault, operation, path));
        }
        succeed();
        resolve();
      });
    });
  }

  /** @throws {StorageError} `STORAGE_CLOSED` after a crash. */
  checkAlive(path: string): void {
    if (!this.#device.isCurrent(this)) throw crashed(path);
  }

  #directory(path: string, names: readonly string[] = split(path)): DirectoryImage {
    let at: DirectoryImage | FileImage = this.#root;
    for (const name of names) {
      const next: DirectoryImage | FileImage | undefined = at.entries.get(name);
      if (next === undefined) throw failure('STORAGE_NOT_FOUND', 'no such directory', path);
      if (next instanceof FileImage) throw failure('STORAGE_NOT_A_DIRECTORY', 'is a file', path);
      at = next;
    }
    return at;
  }

  #resolve(path: string): { directory: DirectoryImage; name: string } {
    const names = split(path);
    const name = names.pop();
    if (name === undefined) throw failure('STORAGE_NOT_A_FILE', 'is a directory', path);
    return { directory: this.#directory(path, names), name };
  }
}

class SimFile implements File {
  readonly path: string;
  readonly #fileSystem: SimFileSystem;
  readonly #device: Device;
  readonly #image: FileImage;
  readonly #writable: boolean;
  #open = true;

  constructor(
    fileSystem: SimFileSystem,
    device: Device,
    image: FileImage,
    path: string,
    writable: boolean,
  ) {
    this.#fileSystem = fileSystem;
    this.#device = device;
    this.#image = image;
    this.path = path;
    this.#writable = writable;
  }

  read(position: number, target: Uint8Array): number {
    this.#check(false);
    checkTransfer(position, target);
    return this.#fileSystem.call('read', this.path, (fault) => {
      if (fault === 'rot') this.#device.rot(this.#image, position, target.length);
      return this.#image.read(position, target);
    });
  }

  write(position: number, data: Uint8Array): void {
    this.#check(true);
    checkTransfer(position, data);
    const effect = (fault: DiskFault | 'ok'): void => {
      const grown = Math.max(0, position + data.length - this.#image.size);
      const missing = grown - (grown > 0 ? this.#device.reserve(grown) : 0);
      const fitting = data.subarray(0, Math.max(0, data.length - missing));
      if (fitting.length > 0 && fault === 'misdirect') {
        this.#device.misdirect(this.#image, position, fitting);
      } else if (fitting.length > 0) this.#image.write(position, fitting);
      if (missing > 0) throw noSpace(grown, this.path);
    };
    const partly = (fault: DiskFault): void => {
      const part = data.subarray(0, this.#device.partOf(data.length, fault));
      if (part.length > 0) this.#image.write(position, part);
    };
    this.#fileSystem.call('write', this.path, effect, partly);
  }

  truncate(size: number): void {
    this.#check(true);
    checkOffset(size, 'a size');
    this.#fileSystem.call('truncate', this.path, () => this.#resize(size));
  }

  preallocate(size: number): void {
    this.#check(true);
    checkOffset(size, 'a size');
    this.#fileSystem.call('preallocate', this.path, () => {
      if (size > this.#image.size) this.#resize(size);
    });
  }

  size(): number {
    this.#check(false);
    return this.#fileSystem.call('size', this.path, () => this.#image.size);
  }

  datasync(): Promise<void> {
    return this.#fileSystem.sync('datasync', this.path, () => {
      this.#check(false);
      const image = this.#image;
      const end = image.changes;
      return {
        bytes: image.unsyncedBytes,
        succeed: () => image.sync(end),
        fail: () => this.#device.failSync(image, end),
      };
    });
  }

  /**
   * @internal A sync that takes no simulated time, to stand in for a browser's `flush`. Under the
   * name `datasyncBlocking`, engines would use it and escape the disk's latency.
   */
  flush(): void {
    this.#check(false);
    const image = this.#image;
    this.#fileSystem.call(
      'datasync',
      this.path,
      (fault) => fault === 'crash' || image.sync(image.changes),
      () => this.#device.failSync(image, image.changes),
    );
  }

  close(): void {
    this.#open = false;
    this.#fileSystem.openFiles.delete(this);
  }

  #resize(size: number): void {
    const grown = size - this.#image.size;
    if (grown === 0) return;
    if (grown > 0 && this.#device.reserve(grown) < grown) throw noSpace(grown, this.path);
    if (grown < 0) this.#device.cut(this.#image, size);
    this.#image.resize(size);
  }

  #check(writing: boolean): void {
    this.#fileSystem.checkAlive(this.path);
    if (!this.#open) throw failure('STORAGE_CLOSED', 'the file is closed', this.path);
    if (writing && !this.#writable) {
      throw failure('STORAGE_IO', 'is open for reading only', this.path);
    }
  }
}

function existingFile(
  { directory, name }: { directory: DirectoryImage; name: string },
  path: string,
): FileImage {
  const image = directory.entries.get(name);
  if (image === undefined) throw failure('STORAGE_NOT_FOUND', 'no such file', path);
  if (image instanceof DirectoryImage) throw failure('STORAGE_NOT_A_FILE', 'is a directory', path);
  return image;
}

function split(path: string): string[] {
  const names: string[] = [];
  for (const name of checkPath(path).split('/')) {
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return names;
}

function checkOffset(value: number, what: string): void {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(
      `${what} must be a non-negative integer number of bytes, got ${String(value)}`,
    );
  }
}

type Code = StorageError['code'];

function failure(code: Code, what: string, path: string): StorageError {
  return new StorageError(code, `${path}: ${what}`, { path });
}

function noSpace(bytes: number, path: string): StorageError {
  return failure('STORAGE_FULL', `no space left for ${bytes} bytes`, path);
}

function injected(fault: DiskFault, operation: string, path: string): StorageError {
  // A failed sync never reports a full disk, which is retryable, because its data may be lost.
  return fault === 'full' && !operation.toLowerCase().includes('sync')
    ? failure('STORAGE_FULL', `${operation}: no space left (injected)`, path)
    : failure('STORAGE_IO', `${operation}: the device failed (injected)`, path);
}

function crashed(path: string): StorageError {
  return failure('STORAGE_CLOSED', 'the machine has crashed', path);
}
