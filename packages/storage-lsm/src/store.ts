/**
 * The store: writes go to the log and the memtable, reads go through all layers, and an empty
 * memtable takes the place of a full one, which the background turns into a table.
 *
 * Invariants: the log has every batch before the memtable shows it as durable; memtables, level 0
 * and the levels below hold ever older data; sequences rise by one per operation.
 */
import {
  type Batch,
  type Bounds,
  checkBatch,
  checkBounds,
  checkKey,
  checkKeys,
  type EntryRange,
  isDurable,
  isResourceExhausted,
  type KeyValueStore,
  type Limits,
  type Lock,
  type Snapshot,
  type StorageError,
  type WriteOptions,
} from '@ds/storage';
import {
  type BoundedBatch,
  bounded,
  DeletedRangeCache,
  GroupCommit,
  ignoreResourceExhaustion,
  isDeletion,
  isFull,
  type LogSegment,
  Memtable,
  SpaceReserve,
  StoreState,
  Yielder,
} from '@ds/storage/engine';
import {
  type CompactRangeBounds,
  type CompactRangeOptions,
  ManualCompactions,
} from './compaction/manual-compaction.ts';
import { tableName } from './files/file-names.ts';
import { writeCheckpoint } from './maintenance/checkpoint.ts';
import { type VerifyOptions, type VerifyReport, verifyFiles } from './maintenance/verification.ts';
import type { ResolvedOptions } from './options.ts';
import { approximateSize } from './read/approximate-size.ts';
import { heldSource, Range, type RangeSource } from './read/range.ts';
import { endOfKeys, getAt, hasAt, type Layers } from './read/read-view.ts';
import { Snapshots, snapshotHandle } from './read/snapshots.ts';
import type { Recovered } from './recovery.ts';
import { type LsmStatus, statusOf } from './status.ts';
import { withFiles } from './table/table-set.ts';
import { BackPressure } from './write/back-pressure.ts';
import { Background, type ImmutableMemtable } from './write/background.ts';
import { MemtablePool } from './write/memtable-pool.ts';

const DONE: Promise<void> = Promise.resolve();

/** An ordered, crash-safe map from bytes to bytes; see `KeyValueStore` for its guarantees. */
export class LsmStore implements KeyValueStore {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  readonly #options: ResolvedOptions;
  readonly #limits: Limits;
  readonly #recovered: Recovered;
  readonly #lock: Lock;
  readonly #health: StoreState;
  readonly #commit: GroupCommit;
  readonly #background: Background;
  readonly #pressure: BackPressure;
  readonly #snapshots = new Snapshots();
  readonly #manual = new ManualCompactions();
  readonly #immutables: ImmutableMemtable[] = [];
  readonly #endOfKeys = (): Uint8Array => endOfKeys(this.#layers());
  readonly #memtables: MemtablePool;
  readonly #gaps: DeletedRangeCache;
  readonly #pace: Yielder;
  readonly #reserve: SpaceReserve;
  #memtable: Memtable;
  #segment: LogSegment;
  #lastSequence: number;
  /** Writes up to this one have resolved or will do so next, durable or not. */
  #acknowledgedSequence: number;
  #closing: Promise<void> | undefined;

  /** @internal Use `openLsmStore`. */
  constructor(options: ResolvedOptions, recovered: Recovered, lock: Lock) {
    const { versions, tables, log, lastSequence } = recovered;
    this.maxKeyBytes = options.maxKeyBytes;
    this.maxValueBytes = options.maxValueBytes;
    this.#limits = { maxKeyBytes: options.maxKeyBytes, maxValueBytes: options.maxValueBytes };
    this.#options = options;
    this.#recovered = recovered;
    this.#lock = lock;
    this.#lastSequence = lastSequence;
    this.#gaps = new DeletedRangeCache(lastSequence);
    this.#pace = new Yielder(options.fileSystem.clock);
    this.#acknowledgedSequence = lastSequence;
    this.#memtables = new MemtablePool(options);
    this.#memtable = recovered.memtable ?? this.#memtables.take(lastSequence + 1);
    this.#segment = log.current;
    const newName = (): string => tableName(versions.newFileNumber());
    // Enough to write out one or two memtables and to rewrite one table.
    const bytes = 2 * options.memtableBytes + options.tableBytes;
    this.#reserve = new SpaceReserve(
      { ...options, bytes, newName },
      recovered.memtable !== undefined,
    );
    this.#health = new StoreState(options.directory, (error) => {
      this.#background.halt();
      this.#commit.reject(error);
      this.#pressure.reject(error);
      this.#manual.reject(error);
    });
    const onFailure = (cause: unknown): StorageError => this.#health.fail(cause);
    this.#commit = new GroupCommit({
      log,
      lastSequence: () => this.#lastSequence,
      onFailure,
    });
    this.#background = new Background({
      options,
      versions,
      tables,
      log,
      snapshots: this.#snapshots,
      manual: this.#manual,
      immutables: this.#immutables,
      memtables: this.#memtables,
      reserve: this.#reserve,
      isWaitedFor: () => this.#pressure.heldBatches > 0,
      rotate: () => {
        if (!this.#memtable.isEmpty) this.#rotate();
      },
      lastSequence: () => this.#lastSequence,
      onProgress: () => this.#pressure.onProgress(),
      onShortage: (error) => {
        this.#pressure.refuse(error);
        this.#manual.reject(error);
      },
      onFailure,
    });
    this.#pressure = new BackPressure({
      options,
      layers: () => this.#layers(),
      memtableIsFull: () => this.#memtable.bytes >= options.memtableBytes,
      diskIsFull: () => this.#reserve.isMissing,
      isWorking: () => this.#background.isRunning,
      apply: (batch, durable) => this.#apply(batch, durable),
    });
    this.#background.wake();
  }

  write(batch: Batch, options?: WriteOptions): Promise<void> {
    let durable: boolean;
    try {
      this.#health.checkWritable();
      checkBatch(batch, this.#limits);
      durable = isDurable(options);
    } catch (error) {
      return Promise.reject(error);
    }
    const mayPass = this.#reserve.isMissing && this.#pressure.heldBatches === 0;
    if (!this.#pressure.holdsBack || (mayPass && isDeletion(batch))) {
      return this.#apply(batch, durable, true);
    }
    return this.#hold(batch, durable);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#health.checkReadable();
    checkKey(key, this.#limits);
    return getAt(this.#layers(), key, this.#lastSequence);
  }

  /** Whether `key` has a value: as `get`, without making a copy of it. */
  has(key: Uint8Array): boolean {
    this.#health.checkReadable();
    checkKey(key, this.#limits);
    return hasAt(this.#layers(), key, this.#lastSequence);
  }

  /**
   * The values of `keys`, in their order and all of one moment.
   * @throws {StorageError} `STORAGE_INVALID_KEY`, before anything is read
   */
  getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    this.#health.checkReadable();
    checkKeys(keys, this.#limits);
    const layers = this.#layers();
    return keys.map((key) => getAt(layers, key, this.#lastSequence));
  }

  /** See `Reader.range`. Its end, a `break`, or closing the store releases the files it reads. */
  range(bounds: Bounds = {}): EntryRange {
    const check = (): void => this.#health.checkReadable();
    const source = this.#rangeSource(check, () => this.#lastSequence);
    return new Range(source, bounds);
  }

  snapshot(): Snapshot {
    this.#health.checkReadable();
    const held = this.#snapshots.take(this.#lastSequence);
    return snapshotHandle({
      check: () => this.#health.checkReadable(),
      get: (key) => {
        checkKey(key, this.#limits);
        return getAt(this.#layers(), key, held.sequence);
      },
      range: (bounds, check) =>
        new Range(
          this.#rangeSource(check, () => held.sequence),
          bounds,
        ),
      onRelease: () => this.#snapshots.release(held),
    });
  }

  sync(): Promise<void> {
    return this.write([], { durable: true });
  }

  /**
   * Merges the tables of a range of keys down to the lowest level that has any. This frees the
   * space of overwritten and deleted entries. Resolves when that is done. Other merges and writes
   * go on meanwhile; when aborted, the merge under way is still finished.
   * @throws {StorageError} `STORAGE_CLOSED`, `STORAGE_FAILED`, `STORAGE_INVALID_RANGE`
   */
  async compactRange(
    bounds: CompactRangeBounds = {},
    options: CompactRangeOptions = {},
  ): Promise<void> {
    this.#health.checkWritable();
    checkBounds(bounds);
    options.signal?.throwIfAborted();
    // A full memtable may have to wait for room, as a batch does.
    if (this.#pressure.holdsBack) await this.#hold([], false);
    this.#health.checkWritable();
    if (!this.#memtable.isEmpty) this.#rotate();
    const { versions } = this.#recovered;
    const done = this.#manual.add(versions.current, bounds, options);
    this.#background.wake();
    return done;
  }

  /**
   * Creates a copy of this store, as it is now, in `directory`, which has to be empty or absent and
   * on the same device. Resolves when it is durable. Costs a link per table and a copy of the log.
   * @throws {StorageError} `STORAGE_EXISTS` where there is a store, `STORAGE_CLOSED`,
   *   `STORAGE_FAILED`, and what the file system throws; an unfinished copy does not open
   */
  async checkpoint(directory: string): Promise<void> {
    this.#health.checkWritable();
    const { versions, log } = this.#recovered;
    const { fileSystem, directory: own, storeId } = this.#options;
    const flushLog = (): number => {
      this.#flushLog();
      return this.#lastSequence;
    };
    const source = { fileSystem, directory: own, storeId, versions, log, flushLog };
    try {
      await writeCheckpoint(source, directory);
    } finally {
      this.#background.wake();
    }
  }

  /**
   * About how many bytes a range of keys takes in the tables: exact, except for a block at each end
   * in each table. Overwritten and deleted entries count, memtables do not.
   */
  approximateSize(bounds: Bounds = {}): number {
    this.#health.checkReadable();
    const { versions, tables } = this.#recovered;
    return approximateSize(versions.current, tables, bounds);
  }

  /**
   * Reads every file and verifies every checksum, in slices that let everything else run.
   * @throws {StorageError} `STORAGE_CORRUPT` at the first damage, with its file and offset
   */
  async verify(options: VerifyOptions = {}): Promise<VerifyReport> {
    this.#health.checkReadable();
    this.#flushLog();
    const { versions, tables, log } = this.#recovered;
    const { fileSystem, directory, storeId, decisions } = this.#options;
    const version = versions.current;
    version.hold();
    const letLogsGo = log.hold();
    try {
      const source = {
        ...{ fileSystem, directory, storeId, decisions, tables, letLogsGo },
        levels: version.levels,
        manifestNumbers: versions.manifestNumbers,
        logs: log.segments.map(({ path, number, offset }) => ({ path, number, offset })),
        check: () => this.#health.checkReadable(),
      };
      return await verifyFiles(source, options);
    } finally {
      letLogsGo();
      versions.release(version);
      this.#background.wake();
    }
  }

  status(): LsmStatus {
    return statusOf(this.#recovered, this.#options, this.#pressure, {
      state: this.#health.state,
      snapshots: this.#snapshots.count,
      lastSequence: this.#lastSequence,
      memtableBytes: this.#memtable.bytes,
      immutableMemtables: this.#immutables.length,
      syncs: this.#commit.syncs,
      ...this.#background.status(),
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const { versions, tables, log } = this.#recovered;
    const hadFailed = this.#health.state === 'failed';
    const pending = this.#pressure.drained();
    this.#health.beginClosing();
    try {
      await pending;
      await this.#pace.turn;
      await this.#background.stop();
      this.#reserve.close();
      this.#manual.reject(this.#health.closed());
      await this.#options.compactor?.close();
      await this.#commit.idle();
      if (this.#health.failed) {
        // Rejected writes have been reported already. `close` also reports a failure during
        // closing, and acknowledged writes that closing should have made durable.
        const isMissing = log.syncedSequence < this.#acknowledgedSequence;
        if (!hadFailed || isMissing) throw this.#health.failure();
        return;
      }
      await this.#commit.finish();
      await this.#background.removeBestEffort().catch(ignoreResourceExhaustion);
      log.removeSpare();
      // With this claim in the manifest, a log that is cut short later is damage, and not the end
      // that a crash left.
      await versions.apply({}).catch(ignoreResourceExhaustion);
      // Fails if somebody has removed the directory: then nothing is left of the store.
      await this.#options.fileSystem.syncDirectory(this.#options.directory);
    } finally {
      log.close();
      tables.closeAll();
      versions.close();
      // So that a reference to the closed store does not keep its data in memory.
      this.#memtable = new Memtable(this.#lastSequence + 1, 0);
      this.#memtables.close();
      this.#immutables.length = 0;
      this.#lock.release();
    }
  }

  #hold(batch: Batch, durable: boolean): Promise<void> {
    const held = this.#pressure.hold(batch, durable);
    // After a shortage the background has stopped. This write needs it.
    this.#background.wake();
    return held;
  }

  /** With `mayWait`, a batch without room waits while the background makes some. */
  #apply(batch: Batch, durable: boolean, mayWait = false): Promise<void> {
    try {
      this.#health.checkNotFailed();
      if (batch.length > 0) {
        if (this.#memtable.bytes >= this.#options.memtableBytes) this.#rotate(isDeletion(batch));
        const sequence = this.#lastSequence + 1;
        const operations = bounded(batch, this.#endOfKeys);
        // Without room for it, this batch alone is refused.
        this.#health.guard(() => this.#recovered.log.append(operations, sequence));
        // A durable batch is written to the file together with its group.
        if (!durable) this.#health.guard(() => this.#recovered.log.flushIfDue());
        insertBatch(this.#memtable, operations, sequence, this.#snapshots.newestSequence);
        this.#lastSequence += batch.length;
        this.#gaps.written(operations, this.#lastSequence);
      }
    } catch (error) {
      if (!mayWait || !isFull(error)) return Promise.reject(error);
      this.#background.makeRoom(error);
      return this.#hold(batch, durable);
    }
    if (durable) return this.#commit.request();
    this.#acknowledgedSequence = this.#lastSequence;
    if (this.#pressure.isSlowing) return this.#pressure.pay(batch);
    return this.#pace.due(batch.length) ?? DONE;
  }

  #flushLog(): void {
    this.#health.guard(() => this.#recovered.log.flush());
  }

  /**
   * Replaces the full memtable by an empty one with its own log. If a shortage prevents the new
   * log, the old memtable and log stay in use until they have twice their normal size.
   */
  #rotate(mustGoOn = false): void {
    const { log, versions, tables } = this.#recovered;
    const nextSequence = this.#lastSequence + 1;
    const begin = (): LogSegment => log.rotate(versions.newFileNumber(), nextSequence);
    try {
      const segment = withFiles(tables, begin);
      this.#immutables.push({ memtable: this.#memtable, segment: this.#segment });
      this.#segment = segment;
    } catch (error) {
      if (!isResourceExhausted(error)) this.#health.fail(error);
      else if (mustGoOn || this.#memtable.bytes < 2 * this.#options.memtableBytes) return;
      throw error;
    }
    this.#memtable = this.#memtables.take(nextSequence);
    this.#pressure.update();
    this.#background.wake();
  }

  #layers(): Layers {
    const { versions, tables } = this.#recovered;
    return {
      memtable: this.#memtable,
      immutables: this.#immutables,
      version: versions.current,
      tables,
    };
  }

  #rangeSource(check: () => void, sequence: () => number): RangeSource {
    return heldSource(
      check,
      () => this.#layers(),
      sequence,
      ({ version }) => {
        this.#recovered.versions.release(version);
        this.#background.wake();
      },
      { gaps: this.#gaps, pace: this.#pace },
    );
  }
}

/**
 * Operation `i` gets the sequence `firstSequence + i`; `newestSnapshot` is the highest sequence
 * that a snapshot holds, 0 for none.
 */
function insertBatch(
  memtable: Memtable,
  batch: BoundedBatch,
  firstSequence: number,
  newestSnapshot: number,
): void {
  for (let i = 0; i < batch.length; i += 1) {
    const operation = batch[i]!;
    const sequence = firstSequence + i;
    if (operation.type === 'put') memtable.insert(sequence, operation.key, operation.value);
    else if (operation.type === 'delete') memtable.insert(sequence, operation.key, undefined);
    else memtable.deleteRange(sequence, operation.gte, operation.lt, newestSnapshot);
  }
}
