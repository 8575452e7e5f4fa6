/**
 * One folder of the origin private file system, as the {@link Device} of a pool.
 *
 * When the site's data is cleared, Chromium deletes the folder but leaves its open files working:
 * writes and flushes succeed, and are lost. So the device creates an empty *owner file* with a random
 * name, and every sync checks that this file still exists. A file of the pool would not do, because
 * another tab may have recreated it.
 *
 * A worker that is older than a clearing also keeps its old Web Locks, which newer workers do not see.
 * The pool's handles are shared, so the device excludes those workers with an exclusive handle of an
 * empty *lock file*.
 */
import { sleep, systemClock } from '@ds/clock';
import { messageOf } from '@ds/internal';
import { StorageError } from '../errors.ts';
import type { Device, DeviceFile } from './device.ts';
import { TABLE_FILES } from './name-table.ts';
import { cleared, isBusy, nameOf, translate } from './opfs-errors.ts';
import { type AccessHandle, type FileOwner, OpfsFile, SHARED_MODE } from './opfs-file.ts';

/** The handles of a worker that has ended can outlive its Web Lock for a moment. */
const BUSY_RETRY_MS = 25;
const BUSY_TIMEOUT_MS = 5_000;
const OWNER_PREFIX = 'owner-';
const LOCK_FILE = 'lock';

type SyncFileHandle = FileSystemFileHandle & {
  createSyncAccessHandle(options: { mode: string }): Promise<AccessHandle>;
};
export type Folder = FileSystemDirectoryHandle & { keys(): AsyncIterable<string> };

export class OpfsDevice implements Device, FileOwner {
  readonly name: string;
  readonly #folder: Folder;
  readonly #onCleared: (error: StorageError) => void;
  /** The file whose absence shows that the folder was deleted. */
  #ownerFile: string = TABLE_FILES[0];
  #lockHandle: AccessHandle | undefined;
  #isCleared = false;
  readonly #files = new Set<OpfsFile>();
  /** The files whose handles are to be renewed, because they hold quota that others may need. */
  readonly #oversized = new Set<OpfsFile>();

  constructor(folder: Folder, name: string, onCleared: (error: StorageError) => void) {
    this.name = name;
    this.#folder = folder;
    this.#onCleared = onCleared;
  }

  get isCleared(): boolean {
    return this.#isCleared;
  }

  /**
   * Locks the lock file, and replaces the owner file of the previous user. The caller must hold the
   * folder's Web Lock, and call {@link release} even if this fails.
   * @throws {StorageError} `STORAGE_LOCKED`
   */
  async claim(): Promise<void> {
    try {
      this.#lockHandle = await this.#inFolder(async () => {
        const entry = await this.#folder.getFileHandle(LOCK_FILE, { create: true });
        return this.#whenNotBusy(() =>
          (entry as SyncFileHandle).createSyncAccessHandle({ mode: 'readwrite' }),
        );
      });
    } catch (error) {
      // A store that has no room for this file must still open to be emptied. Any other fault recurs.
      if ((error as StorageError).code === 'STORAGE_LOCKED') throw error;
    }
    const old = (await this.list()).filter((file) => file.startsWith(OWNER_PREFIX));
    const own = OWNER_PREFIX + crypto.randomUUID();
    try {
      for (const file of old) await this.#folder.removeEntry(file);
      await this.#folder.getFileHandle(own, { create: true });
      this.#ownerFile = own;
    } catch {
      // Without room for another name, the store must still open to be emptied. The table then
      // serves as the owner file, and any other fault recurs when the pool opens its files.
    }
  }

  release(): void {
    // In Chromium, closing a file of a cleared site blocks the thread forever.
    if (!this.#isCleared) this.#lockHandle?.close();
    this.#lockHandle = undefined;
  }

  /** Fails every later call. Idempotent. */
  markCleared(): void {
    if (this.#isCleared) return;
    this.#isCleared = true;
    this.#onCleared(cleared(this.name));
  }

  /** Also returns unused quota, because an engine syncs between freeing space and using it. */
  confirm(): Promise<void> {
    return this.#inFolder(async () => {
      const sizes = Array.from(this.#oversized, (file) => [file, file.size()] as const);
      try {
        await this.#folder.getFileHandle(this.#ownerFile);
      } catch (error) {
        if (nameOf(error) !== 'NotFoundError') throw error;
        this.markCleared();
      }
      // A file that cannot be opened again keeps its handle, and only its quota stays taken.
      if (sizes.length > 0) {
        await Promise.allSettled(sizes.map((each) => this.#renewIfUnchanged(each)));
      }
      this.#checkPresent();
    });
  }

  list(): Promise<string[]> {
    return this.#inFolder(async () => {
      const names: string[] = [];
      for await (const each of this.#folder.keys()) names.push(each);
      return names;
    });
  }

  open(file: string): Promise<DeviceFile> {
    return this.#inFolder(async () => {
      const entry = (await this.#folder.getFileHandle(file, { create: true })) as SyncFileHandle;
      const openHandle = (): Promise<AccessHandle> =>
        entry.createSyncAccessHandle({ mode: SHARED_MODE });
      const opened = new OpfsFile(this, await this.#whenNotBusy(openHandle), openHandle);
      this.#files.add(opened);
      return opened;
    });
  }

  remove(file: string): Promise<void> {
    return this.#inFolder(() => this.#whenNotBusy(() => this.#folder.removeEntry(file)));
  }

  returnQuota(file?: OpfsFile): void {
    for (const each of file ? [file] : this.#files) {
      if (each.isRenewable) this.#oversized.add(each);
    }
  }

  forget(file: OpfsFile): void {
    this.#files.delete(file);
    this.#oversized.delete(file);
  }

  /**
   * Chromium counts the bytes twice by which a file grows while a second handle is being opened. So
   * a file is renewed only once it has kept its size for a while, and otherwise stays for later.
   */
  async #renewIfUnchanged([file, earlierBytes]: readonly [OpfsFile, number]): Promise<void> {
    if (!this.#oversized.has(file) || file.size() !== earlierBytes) return;
    this.#oversized.delete(file);
    await file.renewHandle();
  }

  #checkPresent(): void {
    if (this.#isCleared) throw cleared(this.name);
  }

  async #inFolder<T>(work: () => Promise<T>): Promise<T> {
    this.#checkPresent();
    try {
      return await work();
    } catch (error) {
      throw translate(this.name, error);
    }
  }

  async #whenNotBusy<T>(attempt: () => Promise<T>): Promise<T> {
    for (let waitedMs = 0; ; waitedMs += BUSY_RETRY_MS) {
      try {
        return await attempt();
      } catch (cause) {
        if (!isBusy(cause)) throw cause;
        if (waitedMs >= BUSY_TIMEOUT_MS) {
          const message = `a file of ${this.name} is still open in another tab or worker (${messageOf(cause)}); close that one, and retry`;
          throw new StorageError('STORAGE_LOCKED', message, { path: this.name, cause });
        }
      }
      await sleep(systemClock, BUSY_RETRY_MS);
    }
  }
}
