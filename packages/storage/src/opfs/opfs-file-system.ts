/**
 * The browser's disk: all calls to the origin private file system and to Web Locks.
 *
 * Source: https://fs.spec.whatwg.org/#api-filesystemsyncaccesshandle
 */
import { systemClock } from '@ds/clock';
import {
  checkOptions,
  eitherSignal,
  type Fields,
  integer,
  messageOf,
  name,
  required,
  signal,
  validator,
} from '@ds/internal';
import { StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import type { Device, DeviceFile } from './device.ts';
import { PoolFileSystem } from './pool-file-system.ts';

/** Options of {@link openOpfsFileSystem}. */
export interface OpfsFileSystemOptions {
  /** Identifies the file system within the origin. Each name has its own files and its own lock. */
  readonly name: string;
  /**
   * How long to wait while another tab or worker has it open. The default covers a reload; with
   * `Infinity`, tabs take turns.
   *
   * @default 3000
   */
  readonly lockTimeoutMs?: number | undefined;
  /**
   * Files that are kept open in advance. More than half this many creations without an awaited sync
   * between them may throw `STORAGE_TOO_MANY_FILES`. Each adds to the time to open.
   *
   * @default 12
   */
  readonly spareFiles?: number | undefined;
  /** Aborts the wait for the lock. */
  readonly signal?: AbortSignal | undefined;
}

/** A {@link FileSystem} on the origin private file system. */
export interface OpfsFileSystem extends FileSystem, AsyncDisposable {
  /** Closes all files, and lets another tab open it. Close its stores first. Idempotent. */
  close(): Promise<void>;
}

const FIELDS: Fields<OpfsFileSystemOptions> = {
  name: required(name),
  lockTimeoutMs: validator(
    'a number of at least 0, or Infinity',
    (value) => typeof value === 'number' && value >= 0,
    'number',
  ),
  spareFiles: integer(1),
  signal,
};

/** The handles of a worker that has ended can outlive its Web Lock for a moment. */
const BUSY_RETRY_MS = 25;
const BUSY_TIMEOUT_MS = 5_000;

/** TypeScript declares these only for workers. */
interface AccessHandle {
  read(target: Uint8Array, options: { at: number }): number;
  write(data: Uint8Array, options: { at: number }): number;
  truncate(size: number): void;
  getSize(): number;
  flush(): void;
  close(): void;
}
type SyncFileHandle = FileSystemFileHandle & { createSyncAccessHandle(): Promise<AccessHandle> };
type Folder = FileSystemDirectoryHandle & { keys(): AsyncIterable<string> };

/**
 * Opens or creates a file system that survives a reload. It works only in a dedicated worker, and
 * in one tab at a time. Any number of stores and logs can share it.
 *
 * @throws {StorageError} `STORAGE_UNSUPPORTED` outside a dedicated worker or if storage is blocked,
 *   `STORAGE_LOCKED` if another tab keeps it open, or `STORAGE_FULL`
 * @example
 * ```ts
 * const fileSystem = await openOpfsFileSystem({ name: 'shop' });
 * const store = await openLsmStore({ fileSystem, directory: 'stock' });
 * ```
 */
export async function openOpfsFileSystem(options: OpfsFileSystemOptions): Promise<OpfsFileSystem> {
  const { name, spareFiles = 12 } = checkOptions('openOpfsFileSystem', options, FIELDS);
  options.signal?.throwIfAborted();
  checkHost(name);
  const [afterClose, folder] = await lockAndOpen(options);
  const device = deviceOn(folder, name);
  return PoolFileSystem.open({
    device,
    spareFiles,
    clock: systemClock,
    random: () => crypto.getRandomValues(new Uint32Array(1))[0]! / 2 ** 32,
    afterClose,
  });
}

function checkHost(path: string): void {
  const prototype = globalThis.FileSystemFileHandle?.prototype;
  if (prototype !== undefined && 'createSyncAccessHandle' in prototype) return;
  const problem =
    prototype === undefined
      ? 'this platform has no origin private file system; in a browser, serve the page over HTTPS or from localhost, and elsewhere pass the option fileSystem'
      : "browsers allow synchronous file access only in a dedicated worker; move this call to a module of its own, and start it with new Worker(new URL('./worker.js', import.meta.url), { type: 'module' })";
  throw new StorageError('STORAGE_UNSUPPORTED', `cannot open ${path}: ${problem}`, { path });
}

async function lockAndOpen(options: OpfsFileSystemOptions): Promise<[() => Promise<void>, Folder]> {
  const release = await acquireLock(options).catch((error: unknown) => {
    throw isForbidden(error) ? translate(options.name, error) : error;
  });
  try {
    const root = await navigator.storage.getDirectory();
    const folder = await root.getDirectoryHandle(`ds-${encodeURIComponent(options.name)}`, {
      create: true,
    });
    return [release, folder as Folder];
  } catch (error) {
    await release();
    throw translate(options.name, error);
  }
}

/** Resolves with the function that releases the lock. So does the end of the worker. */
function acquireLock(options: OpfsFileSystemOptions): Promise<() => Promise<void>> {
  const { name: path, lockTimeoutMs = 3_000, signal } = options;
  const request = (how: LockOptions): Promise<(() => Promise<void>) | undefined> =>
    new Promise((resolve, reject) => {
      const released: Promise<unknown> = navigator.locks.request(
        `@ds/storage ${path}`,
        how,
        (lock) => {
          if (lock === null) return resolve(undefined);
          return new Promise<void>((release) => {
            resolve(async () => {
              release();
              await released;
            });
          });
        },
      );
      released.catch(reject);
    });
  const wait = async (): Promise<() => Promise<void>> => {
    const message = `${path} is open already, here or in another tab or worker; close it there, or wait with openOpfsFileSystem({ name, lockTimeoutMs: Infinity })`;
    const timeout = new AbortController();
    const expire = (): void => timeout.abort(new StorageError('STORAGE_LOCKED', message, { path }));
    const timer = Number.isFinite(lockTimeoutMs)
      ? systemClock.setTimer(lockTimeoutMs, expire)
      : undefined;
    const either = eitherSignal(signal, timeout.signal);
    try {
      return (await request({ signal: either }))!;
    } catch (error) {
      throw either.aborted ? either.reason : error;
    } finally {
      timer?.cancel();
    }
  };
  // A free lock is taken without a timer, so that a slow machine is not mistaken for another tab.
  return request({ ifAvailable: true }).then((release) => release ?? wait());
}

function deviceOn(folder: Folder, name: string): Device {
  const translated = <T>(work: Promise<T>): Promise<T> =>
    work.catch((error: unknown) => {
      throw translate(name, error);
    });
  const list = async (): Promise<string[]> => {
    const names: string[] = [];
    for await (const each of folder.keys()) names.push(each);
    return names;
  };
  const open = async (file: string): Promise<DeviceFile> => {
    const handle = (await folder.getFileHandle(file, { create: true })) as SyncFileHandle;
    return fileOn(await whenNotBusy(() => handle.createSyncAccessHandle()), name);
  };
  return {
    name,
    list: () => translated(list()),
    open: (file) => translated(open(file)),
    remove: (file) => translated(whenNotBusy(() => folder.removeEntry(file))),
  };
}

async function whenNotBusy<T>(attempt: () => Promise<T>): Promise<T> {
  for (let waitedMs = 0; ; waitedMs += BUSY_RETRY_MS) {
    try {
      return await attempt();
    } catch (error) {
      if (!isBusy(error) || waitedMs >= BUSY_TIMEOUT_MS) throw error;
      await new Promise<void>((resolve) => systemClock.setTimer(BUSY_RETRY_MS, resolve));
    }
  }
}

function fileOn(handle: AccessHandle, name: string): DeviceFile {
  const call = <T>(action: () => T): T => {
    try {
      return action();
    } catch (error) {
      throw translate(name, error);
    }
  };
  return {
    read(at, target) {
      // A failed read does not throw: it returns a short count, or 0. Recovery would take that for
      // the end of a log, and discard the durable records after it.
      for (let done = 0; ; ) {
        const rest = done === 0 ? target : target.subarray(done);
        const count = call(() => handle.read(rest, { at: at + done }));
        done += count;
        if (done === target.length || at + done >= call(() => handle.getSize())) return done;
        if (count > 0) continue;
        const message = `the browser failed to read at byte ${at + done}; check the device, and reopen`;
        throw new StorageError('STORAGE_IO', message, { path: name });
      }
    },
    write(at, data) {
      for (let done = 0; done < data.length; ) {
        const rest = done === 0 ? data : data.subarray(done);
        const count = call(() => handle.write(rest, { at: at + done }));
        // Out of space, a browser may return an impossible count instead of throwing.
        if (count === 0 || count > rest.length) throw full(name, undefined);
        done += count;
      }
    },
    truncate: (size) => call(() => handle.truncate(size)),
    // The size of a file counts against the quota, whether or not its bytes were written.
    preallocate: (size) =>
      call(() => {
        if (size > handle.getSize()) handle.truncate(size);
      }),
    size: () => call(() => handle.getSize()),
    datasyncBlocking() {
      try {
        handle.flush();
      } catch (cause) {
        throw new StorageError('STORAGE_IO', `the sync failed: ${messageOf(cause)}`, {
          path: name,
          cause,
        });
      }
    },
    close: () => handle.close(),
  };
}

function isBusy(error: unknown): boolean {
  return (error as Error).name === 'NoModificationAllowedError';
}

function isForbidden(error: unknown): boolean {
  return (error as Error | undefined)?.name === 'SecurityError';
}

function full(path: string, cause: unknown): StorageError {
  const message =
    "the origin's storage quota is exhausted; delete data, or free space on the device";
  return new StorageError('STORAGE_FULL', message, { path, cause });
}

function translate(path: string, cause: unknown): StorageError {
  const { name } = cause as Error;
  // The second is the name that Firefox gives to the same condition.
  if (name === 'QuotaExceededError' || name === 'NS_ERROR_FILE_NO_DEVICE_SPACE')
    return full(path, cause);
  if (isForbidden(cause)) {
    const message = `cannot open ${path}: the browser forbids this page to store files (${messageOf(cause)}); allow the site to store data, or pass a MemoryFileSystem as fileSystem`;
    return new StorageError('STORAGE_UNSUPPORTED', message, { path, cause });
  }
  const code = isBusy(cause) ? 'STORAGE_LOCKED' : 'STORAGE_IO';
  return new StorageError(code, `${name} in the file system ${path}: ${messageOf(cause)}`, {
    path,
    cause,
  });
}
