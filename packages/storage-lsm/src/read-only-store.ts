/**
 * A read-only store, which shows the state at the time of opening or of the last `refresh`.
 *
 * It takes no lock, and changes none of the store's files. The logs are replayed into memory, and
 * the tables are kept open: see follower.ts.
 */
import { checkOptions, eitherSignal, signal } from '@ds/internal';
import {
  type Batch,
  type Bounds,
  checkKey,
  type EntryRange,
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
  isDurable,
  offerInPlace,
  readWhileWriterActive,
  StoreState,
  type ValueSpan,
  Yielder,
} from '@ds/storage/internal';
import { logName } from './files/file-names.ts';
import { StructureFile } from './files/structure-file.ts';
import { Follower } from './follower.ts';
import { writeBackup } from './maintenance/backup.ts';
import { type VerifyOptions, type VerifyReport, verifyFiles } from './maintenance/verification.ts';
import type { ResolvedOptions, Settings } from './options.ts';
import { approximateSize } from './read/approximate-size.ts';
import { Range } from './read/range.ts';
import { getAt, hasAt, spanAt } from './read/read-view.ts';
import { snapshotHandle } from './read/snapshots.ts';
import { findStoreId, readDirectory } from './recovery.ts';

/**
 * @throws {StorageError} `STORAGE_NOT_FOUND`, `STORAGE_CHANGED`, `STORAGE_CORRUPT`,
 * `STORAGE_FORMAT`
 */
export function openReadOnly(settings: Settings): ReadOnlyLsmStore {
  const { fileSystem } = settings;
  const directory = fileSystem.resolve(settings.directory);
  const storeId = readWhileWriterActive(directory, () => findStoreId(fileSystem, directory)) ?? 0;
  const options = { ...settings, directory, storeId };
  return new ReadOnlyStore(options, new Follower(options));
}

/** A store that was opened with `readOnly: true`. Its state changes only with `refresh`. */
export interface ReadOnlyLsmStore extends Pick<ReadOnlyStore, keyof ReadOnlyStore> {}

class ReadOnlyStore implements KeyValueStore {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  /** @internal For a typed view. */
  readonly structureBackup: StructureFile;
  readonly #options: ResolvedOptions;
  readonly #limits: Limits;
  readonly #follower: Follower;
  readonly #state: StoreState;
  readonly #yielder: Yielder;
  readonly #check = (): void => this.#state.checkReadable();
  /** Aborts the running backups, which then remove their tables. */
  readonly #closing = new AbortController();
  readonly #backups = new Set<Promise<void>>();
  #snapshots = 0;

  /** @internal Use `openLsmStore` with `readOnly: true`. */
  constructor(options: ResolvedOptions, follower: Follower) {
    offerInPlace(ReadOnlyStore.prototype.get, ReadOnlyStore.#getInPlace);
    this.maxKeyBytes = options.maxKeyBytes;
    this.maxValueBytes = options.maxValueBytes;
    this.#limits = { maxKeyBytes: options.maxKeyBytes, maxValueBytes: options.maxValueBytes };
    this.#options = options;
    this.#follower = follower;
    this.#state = new StoreState(options.directory, () => {});
    this.#yielder = new Yielder(options.fileSystem.clock);
    this.structureBackup = new StructureFile(options);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#checkKey(key);
    const { layers, sequence } = this.#follower.shown;
    return getAt(layers, key, sequence);
  }

  static #getInPlace(store: ReadOnlyStore, key: Uint8Array): ValueSpan | undefined {
    store.#checkKey(key);
    const { layers, sequence } = store.#follower.shown;
    return spanAt(layers, key, sequence);
  }

  /** See `LsmStore.has`. */
  has(key: Uint8Array): boolean {
    this.#checkKey(key);
    const { layers, sequence } = this.#follower.shown;
    return hasAt(layers, key, sequence);
  }

  /** See `LsmStore.getMany`. */
  getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    return keys.map((key) => this.get(key));
  }

  range(bounds: Bounds = {}): EntryRange {
    const open = () => this.#follower.hold();
    return new Range({ check: this.#check, open, pace: this.#yielder }, bounds);
  }

  /**
   * Moves to the current state, which has every write that had resolved in any process before the
   * call. Open snapshots and scans keep theirs. Returns whether the state may differ.
   * Cost: reading the writes since the previous call.
   * @throws {StorageError} `STORAGE_NOT_FOUND` if it cannot follow a restore; open the store again
   */
  refresh(): boolean {
    this.#check();
    return this.#follower.refresh();
  }

  snapshot(): Snapshot {
    this.#check();
    const held = this.#follower.hold();
    // The snapshot already holds this state, and its ranges end when it is released.
    const open = () => ({ ...held, release: () => {} });
    this.#snapshots += 1;
    return snapshotHandle({
      check: this.#check,
      get: (key) => {
        checkKey(key, this.#limits);
        return getAt(held.layers, key, held.sequence);
      },
      range: (bounds, check) => new Range({ check, open, pace: this.#yielder }, bounds),
      onRelease: () => {
        this.#snapshots -= 1;
        held.release();
      },
    });
  }

  /**
   * Copies the state that this store shows into `directory`, which must be empty or absent, and may
   * be on another device. Resolves once the copy is durable. An incomplete copy does not open.
   * Cost: one read of the store, and one write of its live data.
   * @throws {StorageError} `STORAGE_EXISTS` if the directory holds a store, `STORAGE_CLOSED`,
   *   `STORAGE_CORRUPT`, or any file system error
   */
  async backup(
    directory: string,
    options?: {
      /** Aborts the backup. */
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<void> {
    const given = checkOptions('backup', options, { signal });
    this.#check();
    given.signal?.throwIfAborted();
    const { layers, release } = this.#follower.holdFrozen();
    const aborted = eitherSignal(given.signal, this.#closing.signal);
    const backup = writeBackup(layers, this.#options, directory, aborted);
    this.#backups.add(backup);
    try {
      await backup;
    } finally {
      this.#backups.delete(backup);
      release();
    }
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
    const { version, tables } = this.#follower.shown.layers;
    return approximateSize(version, tables, bounds);
  }

  /** See `LsmStore.verify`. May reject with `STORAGE_CHANGED` if a writer is active. */
  async verify(options: VerifyOptions = {}): Promise<VerifyReport> {
    this.#check();
    const { fileSystem, directory, storeId } = this.#options;
    const { manifestNumber, logs } = this.#follower.files;
    const { layers, release } = this.#follower.hold();
    try {
      const source = {
        fileSystem,
        directory,
        storeId,
        manifestNumbers: [manifestNumber],
        tables: layers.tables,
        levels: layers.version.levels,
        // A crash can leave a torn tail, so no end offset is required. Replay has already verified
        // the valid records.
        logs: logs.map((number) => ({ path: `${directory}/${logName(number)}`, number })),
        check: this.#check,
      };
      return await verifyFiles(source, options);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      const now = readWhileWriterActive(directory, () => readDirectory(this.#options));
      const hasChanged = now.manifestNumber !== manifestNumber || now.logs.join() !== logs.join();
      throw hasChanged ? changed(directory, error) : error;
    } finally {
      release();
    }
  }

  status(): StoreStatus {
    const { bytes } = this.#follower.shown.layers.version;
    return { state: this.#state.state, bytes, snapshots: this.#snapshots };
  }

  async close(): Promise<void> {
    this.#state.beginClosing();
    this.#closing.abort(this.#state.closed());
    this.#yielder.end();
    this.#follower.close();
    // An aborted backup removes its files first. Its caller gets the error.
    await Promise.allSettled(this.#backups);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #checkKey(key: Uint8Array): void {
    this.#state.checkReadable();
    checkKey(key, this.#limits);
  }
}
