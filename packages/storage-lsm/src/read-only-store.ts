/**
 * A read-only store: a point-in-time view of the files as they were when it was opened.
 *
 * No file is created, modified, removed or locked. The logs are replayed into memory, and every
 * table file is kept open so that it stays readable after a concurrent writer removes it. If a
 * writer is active, opening retries until it has read a consistent set of files.
 */
import {
  type Batch,
  type Bounds,
  checkKey,
  type EntryRange,
  type File,
  type FileSystem,
  type KeyValueStore,
  type Limits,
  type Snapshot,
  StorageError,
  type StoreStatus,
  type WriteOptions,
} from '@ds/storage';
import {
  changed,
  checkBatch,
  DeletedRangeCache,
  isDurable,
  Memtable,
  readWhileWriterActive,
  Yielder,
} from '@ds/storage/internal';
import { logName, tableName } from './files/file-names.ts';
import { StructureFile } from './files/structure-file.ts';
import { totalBytes } from './levels/version.ts';
import { type VerifyOptions, type VerifyReport, verifyFiles } from './maintenance/verification.ts';
import type { ResolvedOptions, Settings } from './options.ts';
import { approximateSize } from './read/approximate-size.ts';
import { Range, type RangeSource } from './read/range.ts';
import { getAt, hasAt, type Layers } from './read/read-view.ts';
import { snapshotHandle } from './read/snapshots.ts';
import { type DirectoryState, findStoreId, readDirectory } from './recovery.ts';
import { TableSet } from './table/table-cache.ts';

/**
 * @throws {StorageError} `STORAGE_NOT_FOUND`, `STORAGE_CHANGED`, `STORAGE_CORRUPT`,
 * `STORAGE_FORMAT`
 */
export function openReadOnly(settings: Settings): ReadOnlyLsmStore {
  const { fileSystem } = settings;
  const directory = fileSystem.resolve(settings.directory);
  return readWhileWriterActive(directory, () => {
    const storeId = findStoreId(fileSystem, directory) ?? 0;
    const options = { ...settings, directory, storeId };
    const state = readDirectory(options);
    if (state.manifestNumber === undefined) {
      const message = `${directory} holds no store, and readOnly does not create one`;
      throw new StorageError('STORAGE_NOT_FOUND', message, { path: directory });
    }
    return new ReadOnlyStore(options, state, new TableFiles(options, state));
  });
}

/** Keeps all table files open for the lifetime of the store. */
class TableFiles implements Pick<FileSystem, 'open'> {
  readonly #files = new Map<string, File>();

  constructor({ fileSystem, directory }: ResolvedOptions, { version }: DirectoryState) {
    try {
      for (const { facts } of version.levels.flat()) {
        const path = `${directory}/${tableName(facts.number)}`;
        this.#files.set(path, fileSystem.open(path, { mode: 'read' }));
      }
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Returns a borrowed handle whose `close` is a no-op. */
  open(path: string): File {
    const file = this.#files.get(path)!;
    return {
      path,
      read: (position, target) => file.read(position, target),
      write: (position, data) => file.write(position, data),
      truncate: (size) => file.truncate(size),
      preallocate: (size) => file.preallocate(size),
      size: () => file.size(),
      datasync: () => file.datasync(),
      close: () => {},
    };
  }

  close(): void {
    for (const file of this.#files.values()) file.close();
  }
}

/** A store that was opened with `readOnly: true`. It reads the state at the time of opening. */
export interface ReadOnlyLsmStore extends Pick<ReadOnlyStore, keyof ReadOnlyStore> {}

/** Its public type is structural, so that a writable store fits it too. */
class ReadOnlyStore implements KeyValueStore {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  /** @internal For a typed view. */
  readonly structureBackup: StructureFile;
  readonly #options: ResolvedOptions;
  readonly #limits: Limits;
  readonly #state: DirectoryState;
  readonly #files: TableFiles;
  readonly #tables: TableSet;
  readonly #layers: Layers;
  readonly #sequence: number;
  readonly #deletedRanges: DeletedRangeCache;
  readonly #yielder: Yielder;
  #snapshots = 0;
  #isClosed = false;

  /** @internal Use `openLsmStore` with `readOnly: true`. */
  constructor(options: ResolvedOptions, state: DirectoryState, files: TableFiles) {
    this.maxKeyBytes = options.maxKeyBytes;
    this.maxValueBytes = options.maxValueBytes;
    this.#limits = { maxKeyBytes: options.maxKeyBytes, maxValueBytes: options.maxValueBytes };
    this.#options = options;
    this.#state = state;
    this.structureBackup = new StructureFile(options);
    this.#files = files;
    this.#tables = new TableSet({ ...options, fileSystem: files }, options.fileSystem.memoryBytes);
    const { version, replay } = this.#state;
    this.#sequence = replay.lastSequence;
    this.#deletedRanges = new DeletedRangeCache(replay.lastSequence);
    this.#yielder = new Yielder(options.fileSystem.clock);
    this.#layers = {
      memtable: new Memtable(replay.lastSequence + 1, 0),
      immutables: replay.memtables.map((memtable) => ({ memtable })),
      version,
      tables: this.#tables,
    };
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#check();
    checkKey(key, this.#limits);
    return getAt(this.#layers, key, this.#sequence);
  }

  /** See `LsmStore.has`. */
  has(key: Uint8Array): boolean {
    this.#check();
    checkKey(key, this.#limits);
    return hasAt(this.#layers, key, this.#sequence);
  }

  /** See `LsmStore.getMany`. */
  getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    return keys.map((key) => this.get(key));
  }

  range(bounds: Bounds = {}): EntryRange {
    return new Range(
      this.#rangeSource(() => this.#check()),
      bounds,
    );
  }

  /** The store itself never changes, so it is its own snapshot. */
  snapshot(): Snapshot {
    this.#check();
    this.#snapshots += 1;
    return snapshotHandle({
      check: () => this.#check(),
      get: (key) => this.get(key),
      range: (bounds, check) => new Range(this.#rangeSource(check), bounds),
      onRelease: () => {
        this.#snapshots -= 1;
      },
    });
  }

  /** Always rejects, with `STORAGE_READ_ONLY` or with the validation error of an invalid batch. */
  async write(batch: Batch, options?: WriteOptions): Promise<void> {
    this.#check();
    checkBatch(batch, this.#limits);
    isDurable(options);
    const { directory } = this.#options;
    throw new StorageError('STORAGE_READ_ONLY', `the store in ${directory} is read-only`, {
      path: directory,
    });
  }

  /** Resolves immediately, since there are no writes to sync. */
  async sync(): Promise<void> {
    this.#check();
  }

  /** See `LsmStore.approximateSize`. */
  approximateSize(bounds: Bounds = {}): number {
    this.#check();
    return approximateSize(this.#state.version, this.#tables, bounds);
  }

  /** See `LsmStore.verify`. May reject with `STORAGE_CHANGED` if a writer is active. */
  async verify(options: VerifyOptions = {}): Promise<VerifyReport> {
    this.#check();
    try {
      return await this.#verify(options);
    } catch (error) {
      if (error instanceof StorageError && this.#hasChanged()) {
        throw changed(this.#options.directory, error);
      }
      throw error;
    }
  }

  #verify(options: VerifyOptions): Promise<VerifyReport> {
    const { version, manifestNumber = 0, logs } = this.#state;
    const { fileSystem, directory, storeId } = this.#options;
    return verifyFiles(
      {
        fileSystem,
        directory,
        storeId,
        manifestNumbers: [manifestNumber],
        tables: this.#tables,
        levels: version.levels,
        // A crash can leave a torn tail, so no end offset is required. Replay has already verified
        // the valid records.
        logs: logs.map((number) => ({ path: `${directory}/${logName(number)}`, number })),
        check: () => this.#check(),
      },
      options,
    );
  }

  status(): StoreStatus {
    const { levels } = this.#state.version;
    return {
      state: this.#isClosed ? 'closed' : 'open',
      bytes: levels.reduce((sum, each) => sum + totalBytes(each), 0),
      snapshots: this.#snapshots,
    };
  }

  async close(): Promise<void> {
    if (!this.#isClosed) this.#files.close();
    this.#isClosed = true;
    this.#yielder.end();
    this.#tables.closeAll();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #rangeSource(check: () => void): RangeSource {
    const opened = { layers: this.#layers, sequence: this.#sequence, release: () => {} };
    return { check, open: () => opened, gaps: this.#deletedRanges, pace: this.#yielder };
  }

  /** Whether the manifest or the set of logs has changed since opening. */
  #hasChanged(): boolean {
    const { directory } = this.#options;
    const now = readWhileWriterActive(directory, () => readDirectory(this.#options));
    const { manifestNumber, logs } = this.#state;
    return now.manifestNumber !== manifestNumber || now.logs.join() !== logs.join();
  }

  #check(): void {
    if (!this.#isClosed) return;
    const { directory } = this.#options;
    throw new StorageError('STORAGE_CLOSED', `the store in ${directory} is closed`, {
      path: directory,
    });
  }
}
