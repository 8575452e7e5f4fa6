/**
 * A `FileSystem` on a host that cannot open, rename or link files synchronously.
 *
 * Contents live in the anonymous slots of a pool (slot-pool.ts), as in SQLite's `opfs-sahpool`.
 * Names live in memory, and are committed together to a table (name-table.ts). A rename or link is
 * thus a change of that table, and is atomic.
 *
 * Callers expect unsynced changes to survive the death of their process, as they do in a page cache:
 * an engine acknowledges writes to a new log before it syncs the directory. So a commit does not
 * wait for `syncDirectory`. It happens before the next write, and at the latest in a microtask.
 *
 * Invariant: a slot is emptied only when no name, no handle and no table that a crash could bring
 * back refers to it. Cost: a commit writes all names twice, with two syncs.
 */
import type { Clock } from '@ds/clock';
import { messageOf } from '@ds/internal';
import { DirectoryTree } from '../directory-tree.ts';
import { StorageError } from '../errors.ts';
import { checkPath, checkTransfer } from '../file-arguments.ts';
import type { File, FileSystem, Lock, OpenOptions } from '../file-system.ts';
import { checkInteger } from '../limits.ts';
import type { Device, DeviceFile } from './device.ts';
import { type NameEntry, NameTable, TABLE_FILES } from './name-table.ts';
import { allOrFirstError, type Slot, SlotPool, slotName, slotNumberOf } from './slot-pool.ts';

export interface PoolOptions {
  /** The caller must be its only user. */
  readonly device: Device;
  readonly spareFiles: number;
  readonly clock?: Clock | undefined;
  /** Draws the ids of locks. */
  readonly random: () => number;
  /** Called once, when all files of the device are closed, also after a failure to open. */
  readonly afterClose?: () => Promise<void>;
}

export class PoolFileSystem implements FileSystem, AsyncDisposable {
  readonly clock: Clock | undefined;
  readonly #options: PoolOptions;
  readonly #pool: SlotPool;
  readonly #tableFiles: DeviceFile[] = [];
  readonly #tree = new DirectoryTree<Slot>((slot) => this.#releaseIfUnused(slot));
  #table!: NameTable;
  /** The slots of the last committed table, and of every attempt since. */
  #pinned = new Set<Slot>();
  #hasChanges = false;
  #closing: Promise<void> | undefined;

  private constructor(options: PoolOptions) {
    this.clock = options.clock;
    this.#options = options;
    this.#pool = new SlotPool(options.device, options.spareFiles);
  }

  static async open(options: PoolOptions): Promise<PoolFileSystem> {
    const fileSystem = new PoolFileSystem(options);
    try {
      await fileSystem.#recover();
    } catch (error) {
      await fileSystem.#closeFiles();
      throw error;
    }
    return fileSystem;
  }

  resolve(path: string): string {
    return checkPath(path);
  }

  open(path: string, options: OpenOptions): File {
    const slot = this.#names(path).open(path, options, () => {
      this.#commitSoon();
      return this.#pool.take(path);
    });
    return this.#handle(path, slot, options.mode);
  }

  rename(from: string, to: string): void {
    this.#names(from).rename(from, to);
    this.#commitSoon();
  }

  link(existing: string, added: string): void {
    this.#names(existing).link(existing, added);
    this.#commitSoon();
  }

  remove(path: string): void {
    this.#names(path).remove(path);
    this.#commitSoon();
  }

  list(directory: string): string[] {
    return this.#names(directory).list(directory);
  }

  mkdir(directory: string): void {
    this.#names(directory).mkdir(directory);
    this.#commitSoon();
  }

  /** Only this object uses the device, so locks need no file. */
  lock(path: string): Lock {
    const draw = (): number => Math.floor(this.#options.random() * 2 ** 24);
    const lock = this.#names(path).lock(path, Math.max(1, draw() * 2 ** 24 + draw()));
    if (lock !== undefined) return lock;
    const message = `${path} is locked by another user of this file system; close that one first`;
    throw new StorageError('STORAGE_LOCKED', message, { path });
  }

  async syncDirectory(directory: string): Promise<void> {
    this.#names(directory).checkDirectory(directory);
    try {
      this.#commit();
      await this.#options.device.confirm?.();
    } catch (cause) {
      if (isCleared(cause)) throw cause;
      // Never `STORAGE_FULL`, which tells an engine that its last change has not happened.
      const message = `the sync of ${directory} failed: ${messageOf(cause)}`;
      throw new StorageError('STORAGE_IO', message, { path: directory, cause });
    }
    await this.#pool.whenStocked();
  }

  close(): Promise<void> {
    this.#closing ??= Promise.resolve()
      .then(() => this.#options.device.confirm?.())
      .then(() => this.#commit())
      .catch((error: unknown) => {
        // Nothing is left to commit to.
        if (!isCleared(error)) throw error;
      })
      .finally(() => this.#closeFiles());
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #recover(): Promise<void> {
    const { device } = this.#options;
    const listing = device.list();
    const opening = TABLE_FILES.map(
      async (name, i) => (this.#tableFiles[i] = await device.open(name)),
    );
    await allOrFirstError([listing, ...opening]);
    const existing = (await listing).flatMap((name) => slotNumberOf(name) ?? []);
    const corrupt = (problem: string): StorageError =>
      new StorageError('STORAGE_CORRUPT', `${device.name}: ${problem}; restore it or delete it`, {
        path: device.name,
      });

    this.#table = new NameTable(this.#tableFiles, device.name);
    // The first slot is created after the first commit, so without slots this device is new.
    const entries = this.#table.recovered ?? (existing.length === 0 ? [] : undefined);
    if (entries === undefined) throw corrupt('both copies of its table of names are corrupt');
    const used = new Set(entries.flatMap(([, number]) => number ?? []));
    const present = new Set(existing);
    const missing = [...used].find((number) => !present.has(number));
    if (missing !== undefined) throw corrupt(`${slotName(missing)} is missing`);

    // Until this commit, a power loss could bring back an older table, with other slots in use.
    this.#table.commit(entries);
    const slots = await this.#pool.load(used, existing);
    for (const [path, number] of entries) {
      if (number === null) this.#tree.mkdir(path);
      else this.#pinned.add(this.#tree.open(path, { mode: 'create' }, () => slots.get(number)!));
    }
  }

  #commitSoon(): void {
    this.#hasChanges = true;
    // A failure leaves `#hasChanges` set, so the next write or sync tries again and reports its own.
    Promise.resolve()
      .then(() => this.#commit())
      .catch(() => {});
  }

  /** Makes all changes of names durable, and frees the slots that they have left unused. */
  #commit(): void {
    if (!this.#hasChanges) return;
    const entries: NameEntry[] = [];
    const named = new Set<Slot>();
    for (const [path, slot] of this.#tree.entries()) {
      entries.push([path, slot?.number ?? null]);
      if (slot === undefined) continue;
      named.add(slot);
      this.#pinned.add(slot);
    }
    this.#table.commit(entries);
    this.#hasChanges = false;
    const before = this.#pinned;
    this.#pinned = named;
    for (const slot of before) this.#releaseIfUnused(slot);
  }

  #releaseIfUnused(slot: Slot): void {
    if (slot.names + slot.handles === 0 && !this.#pinned.has(slot)) this.#pool.release(slot);
  }

  async #closeFiles(): Promise<void> {
    try {
      await this.#pool.close();
      for (const file of this.#tableFiles) file?.close();
    } finally {
      await this.#options.afterClose?.();
    }
  }

  #names(path: string): DirectoryTree<Slot> {
    if (this.#closing === undefined) return this.#tree;
    throw new StorageError('STORAGE_CLOSED', `the file system of ${path} is closed`, { path });
  }

  #handle(path: string, slot: Slot, mode: OpenOptions['mode']): File {
    slot.handles += 1;
    let isClosed = false;
    /** Runs a call of the device, whose errors name the slot, and puts `path` into them. */
    const use = <T>(call: (file: DeviceFile) => T): T => {
      if (isClosed || this.#closing !== undefined) {
        throw new StorageError('STORAGE_CLOSED', `${path} is closed`, { path });
      }
      try {
        return call(slot.file);
      } catch (error) {
        throw atPath(path, error);
      }
    };
    const change = (position: number, call: (file: DeviceFile) => void): void => {
      checkInteger('a position or size', position, 0);
      use((file) => {
        if (mode === 'read') throw new StorageError('STORAGE_IO', 'the file is open read-only');
        this.#commit();
        call(file);
      });
    };
    return {
      path,
      read(position, target) {
        checkTransfer(position, target);
        return use((file) => file.read(position, target));
      },
      write(position, data) {
        checkTransfer(position, data);
        change(position, (file) => file.write(position, data));
      },
      truncate: (size) => change(size, (file) => file.truncate(size)),
      preallocate: (size) => change(size, (file) => file.preallocate(size)),
      size: () => use((file) => file.size()),
      datasync: async () => {
        // Started first, so that the browser answers while this thread waits for the flush.
        const confirmed = use(() => this.#options.device.confirm?.());
        try {
          use((file) => file.datasyncBlocking());
        } finally {
          await confirmed;
        }
        await this.#pool.whenStocked();
      },
      close: () => {
        if (isClosed) return;
        isClosed = true;
        slot.handles -= 1;
        if (this.#closing === undefined) this.#releaseIfUnused(slot);
      },
    };
  }
}

function isCleared(error: unknown): boolean {
  return error instanceof StorageError && error.code === 'STORAGE_CLEARED';
}

function atPath(path: string, error: unknown): unknown {
  if (!(error instanceof StorageError)) return error;
  return new StorageError(error.code, `${path}: ${error.message}`, { path, cause: error.cause });
}
