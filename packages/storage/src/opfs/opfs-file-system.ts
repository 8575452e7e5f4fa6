/** The browser's disk: a pool of files in one folder of the origin, which a Web Lock guards. */
import { sleep, systemClock, type Timer } from '@ds/clock';
import {
  callable,
  checkOptions,
  eitherSignal,
  type Fields,
  holdWebLock,
  integer,
  name,
  openSiteSentinel,
  type ReleaseLock,
  required,
  signal,
  validator,
} from '@ds/internal';
import { StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import { type Folder, OpfsDevice } from './opfs-device.ts';
import { forbidden, nameOf, translate } from './opfs-errors.ts';
import { PoolFileSystem } from './pool-file-system.ts';
import { fileSystemLockOf } from './store-name.ts';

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
  /**
   * Called once if the site's data is cleared while this is open. All calls on its files then fail
   * with `STORAGE_CLEARED`.
   */
  readonly onCleared?: ((error: StorageError) => void) | undefined;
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
  onCleared: callable,
  signal,
};

/** How soon a store that only reads notices that its files are gone. */
const PROBE_INTERVAL_MS = 1_000;
/** For one such interval after the sentinel has ended, because a clearing may be in progress. */
const QUICK_PROBE_INTERVAL_MS = 20;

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
  checkOptions('openOpfsFileSystem', options, FIELDS);
  return openPool(options, { blocksPageCache: true });
}

/** A caller whose page ends this worker before it is cached need not block the page cache. */
export async function openPool(
  options: OpfsFileSystemOptions,
  { blocksPageCache }: { readonly blocksPageCache: boolean },
): Promise<OpfsFileSystem> {
  const { name, spareFiles = 12, onCleared } = options;
  options.signal?.throwIfAborted();
  checkHost(name);
  let device: OpfsDevice | undefined;
  let isClosed = false;
  // The device records a clearing. Any other error recurs in the next sync, which reports it.
  const probe = (): Promise<void> | undefined => device?.confirm().catch(() => {});
  // The sentinel's bucket can be evicted or deleted alone, so only the files prove a clearing.
  const onSentinelEnd = async (): Promise<void> => {
    for (let waitedMs = 0; !isClosed && !device?.isCleared; waitedMs += QUICK_PROBE_INTERVAL_MS) {
      if (waitedMs >= PROBE_INTERVAL_MS) {
        sentinel = openSentinel();
        return;
      }
      await probe();
      await sleep(systemClock, QUICK_PROBE_INTERVAL_MS);
    }
  };
  const openSentinel = (): Promise<() => void> =>
    openSiteSentinel({ blocksPageCache, onCleared: () => void onSentinelEnd() });
  // Before the wait for the lock, because the browser also grants it to a page in its cache.
  let sentinel = openSentinel();
  let releaseLock: ReleaseLock | undefined;
  let probeTimer: Timer | undefined;
  const afterClose = async (): Promise<void> => {
    isClosed = true;
    probeTimer?.cancel();
    device?.release();
    const released = releaseLock?.();
    (await sentinel)();
    await released;
  };
  try {
    releaseLock = await acquireLock(options);
    device = new OpfsDevice(await openFolder(name), name, (error) => {
      if (onCleared !== undefined) systemClock.setTimer(0, () => onCleared(error));
    });
    await device.claim();
  } catch (error) {
    await afterClose();
    throw error;
  }
  const random = (): number => crypto.getRandomValues(new Uint32Array(1))[0]! / 2 ** 32;
  const pool = { device, spareFiles, clock: systemClock, random, afterClose };
  const fileSystem = await PoolFileSystem.open(pool);
  await sentinel;
  const probeLater = (): void => {
    if (device.isCleared) return;
    probeTimer = systemClock.setTimer(PROBE_INTERVAL_MS, () => {
      probeLater();
      void probe();
    });
  };
  probeLater();
  return fileSystem;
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

async function openFolder(name: string): Promise<Folder> {
  const root = await navigator.storage.getDirectory().catch((error: unknown) => {
    // That is how Safari refuses in private browsing.
    throw nameOf(error) === 'UnknownError' ? forbidden(name, error) : translate(name, error);
  });
  try {
    const folder = `ds-${encodeURIComponent(name)}`;
    return (await root.getDirectoryHandle(folder, { create: true })) as Folder;
  } catch (error) {
    throw translate(name, error);
  }
}

/** Resolves with the function that releases the lock. So does the end of the worker. */
async function acquireLock(options: OpfsFileSystemOptions): Promise<ReleaseLock> {
  const { name: path, lockTimeoutMs = 3_000, signal } = options;
  const lock = fileSystemLockOf(path);
  // A free lock is taken without a timer, so that a slow machine is not mistaken for another tab.
  const release = await holdWebLock(lock, { ifAvailable: true }).catch((error: unknown) => {
    throw translate(path, error);
  });
  if (release !== undefined) return release;

  const message = `${path} is open already, here or in another tab or worker; close it there, or wait with openOpfsFileSystem({ name, lockTimeoutMs: Infinity })`;
  const timeout = new AbortController();
  const expire = (): void => timeout.abort(new StorageError('STORAGE_LOCKED', message, { path }));
  const timer = Number.isFinite(lockTimeoutMs)
    ? systemClock.setTimer(lockTimeoutMs, expire)
    : undefined;
  const either = eitherSignal(signal, timeout.signal);
  try {
    return (await holdWebLock(lock, { signal: either }))!;
  } catch (error) {
    throw either.aborted ? either.reason : error;
  } finally {
    timer?.cancel();
  }
}
