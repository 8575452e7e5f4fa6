/**
 * One leader's engine: group commit, reads, watches and waiting.
 *
 * Invariant: callers and neighbors see only durable states that contain the causes of all their
 * changes. One durable batch is in flight at a time, and reads run between batches.
 *
 * A full disk rejects a batch without effect. Deletions then form groups of their own, which use
 * the engine's reserve and also trim the log. Any other engine failure is permanent.
 */
import { prefixedKey, Waiters } from '@ds/internal';
import {
  DiskSpace,
  type Entry,
  KvError,
  MAX_PAGE_BYTES,
  type Page,
  type PageRequest,
  WatchHub,
} from '@ds/kv';
import type { Operation } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { HybridTime } from '../conflicts/hybrid-time.ts';
import type { Dot } from '../conflicts/key-state.ts';
import { Resolution } from '../conflicts/resolution.ts';
import { formatVersion } from '../conflicts/version.ts';
import { conflicts, publish } from '../diagnostics.ts';
import { storageFailure } from '../recovery/storage-failure.ts';
import { covers, extend, type Origin, type Value, vectorOf } from './causality.ts';
import {
  CHECKPOINT_KEY,
  DATA,
  decodeValues,
  encodeMetadata,
  encodeRow,
  FLOOR,
  GONE,
  keyError,
  METADATA_KEY,
  type Metadata,
  readMetadata,
  readRows,
  type StoredMetadata,
  stateOf,
  VECTOR,
} from './format.ts';
import type { Settings } from './options.ts';
import { type Commit, keysAfter, operationOf, Transaction, type Update } from './transaction.ts';
import { VersionVector } from './version-vector.ts';

interface Task {
  readonly isDeletion: boolean;
  run(transaction: Transaction): unknown;
  resolve(result: never): void;
  reject(error: unknown): void;
}

/** An upper bound on the encoding of a value, apart from its bytes. */
const VALUE_OVERHEAD_BYTES = 40;
const MAX_GROUP_TASKS = 1024;

export class Replica {
  readonly settings: Settings;
  readonly resolution: Resolution;
  readonly time: HybridTime;
  readonly space: DiskSpace;
  /** Identifies this start to peers. */
  readonly session: number;
  /** The id in this leader's dots. It is new after every start, and after the clock was set back. */
  writer: number;
  readonly closing: AbortController = new AbortController();
  readonly watches: WatchHub = new WatchHub({ list: (page) => this.read(() => this.page(page)) });
  metadata: Metadata;
  readonly versions: VersionVector = new VersionVector();
  readonly vector: ReadonlyMap<number, Origin> = this.versions.entries;
  /** The log holds every change above this vector. */
  readonly floor: Map<number, Origin>;
  /** Called when a full disk has space again. */
  onSpace: (() => void) | undefined;
  /** The leaders that have left or were removed. */
  gone: ReadonlySet<string>;
  /** Whether `leave` was called since the start, or has completed. */
  isLeaving: boolean;
  failure: KvError | undefined;
  readonly #waiters: Waiters;
  readonly #reads: (() => void)[] = [];
  readonly #writes: Task[] = [];
  readonly #exclusive: (() => Promise<void>)[] = [];
  /** The rows of a store of format 1, until the first commit. */
  #migration: readonly Operation[];
  #running: Promise<void> | undefined;

  constructor(settings: Settings) {
    const { store, clock, configuration, self } = settings;
    this.settings = settings;
    this.#waiters = new Waiters(settings.clock, () => this.#checkOpen());
    this.resolution = new Resolution(settings.conflicts);
    this.time = new HybridTime(settings.clock, settings.maxClockOffsetMs);
    const onChange = (): void => void (this.space.isFull || this.onSpace?.());
    this.space = new DiskSpace({ store, clock, onChange });
    this.session = this.#randomId();
    this.writer = this.session;
    const {
      vector = [],
      floor = [],
      ...stored
    }: StoredMetadata = readMetadata(settings) ?? {
      configuration,
      node: self,
      replica: this.#randomId(),
      logStart: 0,
      logEnd: 0,
      logBytes: 0,
      keys: 0,
      left: false,
      installing: null,
    };
    this.metadata = { ...stored, installationId: stored.installationId ?? settings.installationId };
    this.#migration = rowsOf(vector, floor);
    this.versions.update([...vector, ...readRows(store, VECTOR)]);
    this.floor = vectorOf([...floor, ...readRows(store, FLOOR)]);
    this.#observe(this.versions.frontier);
    this.gone = this.#readGone();
    this.isLeaving = this.metadata.left;
  }

  get isOpen(): boolean {
    return !this.closing.signal.aborted && this.failure === undefined;
  }

  /** Runs `task` on the durable state. */
  read<T>(task: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const run = (): void => {
        try {
          this.#checkOpen();
          this.checkInstalled();
          resolve(task());
        } catch (error) {
          reject(storageFailure(error));
        }
      };
      if (this.#running) this.#reads.push(run);
      else run();
    });
  }

  /** Runs `run` in the next group, and settles when that is durable, even if `run` threw. */
  write<T>(run: (transaction: Transaction) => T, isDeletion = false): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#writes.push({ isDeletion, run, resolve, reject });
      this.#start();
    });
  }

  /** Runs `task`, which may call `commit`, while all reads and writes wait. */
  exclusively(task: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const run = async (): Promise<void> => {
        this.#checkOpen();
        await task();
      };
      this.#exclusive.push(() => run().then(resolve, (error) => reject(storageFailure(error))));
      this.#start();
    });
  }

  /** The position of this leader's next change. */
  nextOrigin(transaction: Transaction): Origin {
    // A writer's timestamps only grow, so it would keep those of a wrong clock.
    if (this.time.rewind()) this.writer = this.#randomId();
    const { writer } = this;
    const { sequence = 0, stamp = 0 } = transaction.vector.get(writer) ?? {};
    const { replica } = this.metadata;
    return { writer, replica, sequence: sequence + 1, stamp: this.time.issue(stamp) };
  }

  /**
   * Stores a batch durably.
   * @throws {KvError} `KV_UNAVAILABLE` without effect on a full disk; other failures are permanent
   */
  async commit(updates: readonly Update[], commit: Commit): Promise<void> {
    const { batch = [], vector = [], useReserve = false } = commit;
    const floor = [...vectorOf(commit.floor ?? []).values()].filter(
      (at) => !covers(this.floor, at),
    );
    const metadata = { ...commit.metadata, keys: keysAfter(commit.metadata.keys, updates) };
    const operations: Operation[] = [
      ...this.#migration,
      ...batch,
      ...updates.map(operationOf),
      ...rowsOf(vector, floor),
      { type: 'put', key: METADATA_KEY, value: encodeMetadata(metadata) },
    ];
    await this.store(operations, { durable: true, useReserve });
    if (updates.some(({ key }) => key[0] === GONE)) this.gone = this.#readGone();
    this.#migration = [];
    this.metadata = metadata;
    this.versions.update(vector);
    extend(this.floor, floor);
    this.#observe(vector);
  }

  /** Writes to the engine, and fails like `commit`. */
  async store(batch: Operation[], options: Parameters<DiskSpace['write']>[1]): Promise<void> {
    try {
      await this.space.write(batch, options);
    } catch (cause) {
      throw isResourceExhausted(cause) ? this.space.refusal(cause) : this.fail(cause);
    }
  }

  /** Only a full disk can leave a snapshot half installed while calls run. */
  checkInstalled(): void {
    if (!this.metadata.installing) return;
    const message = `leader ${this.settings.self} has no space to finish installing a snapshot; free disk space`;
    throw new KvError('KV_UNAVAILABLE', message);
  }

  fail(cause: unknown): KvError {
    if (!this.failure) {
      this.failure = storageFailure(cause);
      publish('error', { node: this.settings.self, error: this.failure });
    }
    this.watches.reset();
    this.changed();
    return this.failure;
  }

  /** Waits at most `timeoutMs` for `done`, which is evaluated on every change, and returns it. */
  until(done: () => boolean, timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    const deadline = this.settings.clock.monotonic() + timeoutMs;
    return this.#waiters.until(done, { deadline, signal });
  }

  changed(): void {
    this.#waiters.check();
  }

  /** Throws unless `values` can be stored and read as the values of the engine key `key`. */
  readonly check = (key: Uint8Array, values: readonly Value[]): void => {
    if (values.length < 2 || key[0] !== DATA) return;
    const remedy = 'delete or replace the key on this leader';
    if (sizeOf(values) > this.settings.store.maxValueBytes) {
      throw keyError('KV_TOO_LARGE', key, `its values exceed the engine's limit; ${remedy}`);
    }
    if (this.resolution.kind === 'merge') this.fold(key, values);
  };

  /** The merge function receives copies, so that it cannot damage stored values. */
  fold(key: Uint8Array, values: readonly Pick<Value, 'value'>[]): Uint8Array {
    try {
      return this.resolution.fold(
        key,
        values.map(({ value }) => new Uint8Array(value)),
      );
    } catch (error) {
      throw keyError('KV_INVALID_VALUE', key, (error as Error).message, (error as Error).cause);
    }
  }

  /** What a reader sees. The entry shares no memory with its arguments. */
  entry(stored: Uint8Array, all: readonly Value[]): Entry | undefined {
    if (all.length === 0) return undefined;
    const values = this.resolution.kind === 'last-wins' ? all.slice(-1) : all;
    const key = new Uint8Array(stored.subarray(1));
    const version = versionOf(stored, values);
    const value = new Uint8Array(values.at(-1)!.value);
    if (values.length === 1) return { key, value, version };
    if (this.resolution.kind === 'merge') return { key, value: this.fold(stored, values), version };
    return { key, value, version, siblings: values.map((each) => new Uint8Array(each.value)) };
  }

  page({ gte, lt, limit, reverse }: PageRequest): Page {
    const end = lt === undefined ? Uint8Array.of(DATA + 1) : prefixedKey(DATA, lt);
    const entries: Entry[] = [];
    let bytes = 0;
    const range = this.settings.store.range({ gte: prefixedKey(DATA, gte), lt: end, reverse });
    for (const { key, value } of range) {
      if (entries.length === limit || bytes >= MAX_PAGE_BYTES) return { entries, more: true };
      entries.push(this.entry(key, decodeValues(value))!);
      bytes += key.length + value.length;
    }
    return { entries, more: false };
  }

  async close(): Promise<void> {
    this.closing.abort(new KvError('KV_CLOSED', 'the store is closed'));
    this.#waiters.close(this.closing.signal.reason);
    await this.#running;
    this.space.close();
  }

  #randomId(): number {
    return Math.floor(this.settings.random() * 2 ** 48) + 1;
  }

  /** A timestamp from the future is stored, but does not advance this leader's clock. */
  #observe(origins: readonly Origin[]): void {
    for (const { stamp } of origins) this.time.observe(stamp, Math.floor);
  }

  #checkOpen(): void {
    this.closing.signal.throwIfAborted();
    if (this.failure) throw this.failure;
  }

  #readGone(): Set<string> {
    const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
    const entries = [...this.settings.store.range({ prefix: Uint8Array.of(GONE) })];
    return new Set(entries.map(({ key }) => decoder.decode(key.subarray(1))));
  }

  #start(): void {
    this.#running ??= Promise.resolve().then(async () => {
      while (this.#exclusive.length + this.#writes.length > 0) {
        if (this.#writes.length > 0) await this.#commitGroup(this.#takeGroup());
        if (this.#exclusive.length > 0) await this.#exclusive.shift()!();
        while (this.#reads.length > 0) for (const read of this.#reads.splice(0)) read();
        this.changed();
      }
      this.#running = undefined;
    });
  }

  #takeGroup(): Task[] {
    const { isDeletion } = this.#writes[0]!;
    const end = this.space.isFull ? this.#writes.findIndex((t) => t.isDeletion !== isDeletion) : -1;
    return this.#writes.splice(0, end < 0 ? MAX_GROUP_TASKS : Math.min(end, MAX_GROUP_TASKS));
  }

  async #commitGroup(tasks: readonly Task[]): Promise<void> {
    const transaction = new Transaction(this.settings, this.vector);
    const useReserve = tasks.every(({ isDeletion }) => isDeletion);
    let uncertain: KvError | undefined;
    const outcomes = tasks.map(({ run, resolve, reject }) => {
      try {
        if (this.failure) throw this.failure;
        this.checkInstalled();
        const result = run(transaction);
        return () => (uncertain ? reject(uncertain) : resolve(result as never));
      } catch (error) {
        return () => reject(storageFailure(error));
      }
    });
    try {
      if (transaction.updates.size > 0) await this.#commitTransaction(transaction, useReserve);
    } catch (error) {
      if (isRefusal(error)) return this.#refuse(tasks, error, !useReserve && this.space.isFull);
      const cause = this.fail(error);
      const message = `the write may or may not take effect: ${cause.message}`;
      uncertain = new KvError('KV_UNCERTAIN', message, { cause });
    }
    for (const settle of outcomes) settle();
  }

  async #commitTransaction(transaction: Transaction, useReserve: boolean): Promise<void> {
    if (!this.isLeaving && !this.space.isFull) this.#addCheckpoints(transaction);
    // Engines insert sorted keys faster.
    const updates = [...transaction.updates.keys()]
      .sort()
      .map((id) => transaction.updates.get(id)!);
    const { metadata } = this;
    const { maxLogBytes, batchBytes } = this.settings;
    // The log still holds copies of deleted values. On a full disk, a delete therefore also trims
    // the log, or it would free no space.
    const shortened = Math.max(0, metadata.logBytes - batchBytes, metadata.logBytes / 2);
    const logBytes =
      useReserve && this.space.isFull ? Math.min(maxLogBytes, shortened) : maxLogBytes;
    await this.commit(updates, { ...transaction.finish(metadata, logBytes), useReserve });
    if (!this.watches.isIdle) this.#publish(updates);
    if (conflicts.hasSubscribers) this.#reportConflicts(updates);
  }

  /** Keeps the frontier of the version vector small. */
  #addCheckpoints(transaction: Transaction): void {
    for (;;) {
      const replaces = this.versions.dueForArchive(this.writer);
      if (replaces.length === 0) return;
      const origin = this.nextOrigin(transaction);
      transaction.add({ ...origin, key: CHECKPOINT_KEY, replaces, value: undefined }, this.check);
    }
  }

  /** Rejects a group that had no effect, and retries the deletions that failed with its puts. */
  #refuse(tasks: readonly Task[], error: KvError, mayRetry: boolean): void {
    for (const { isDeletion, reject } of tasks) if (!(mayRetry && isDeletion)) reject(error);
    if (mayRetry) this.#writes.unshift(...tasks.filter(({ isDeletion }) => isDeletion));
  }

  #reportConflicts(updates: readonly Update[]): void {
    for (const { key, values } of updates) {
      if (key[0] !== DATA || values.length < 2) continue;
      conflicts.publish({ node: this.settings.self, key: key.slice(1), siblings: values.length });
    }
  }

  #publish(updates: readonly Update[]): void {
    try {
      for (const { key, existed, values } of updates) {
        if (key[0] !== DATA) continue;
        const entry = this.entry(key, values);
        if (entry) this.watches.publish({ type: 'put', ...entry });
        else if (existed) this.watches.publish({ type: 'delete', key: key.slice(1) });
      }
    } catch {
      // The merge function failed. Watchers of that key receive its error from their new listing.
      this.watches.reset();
    }
  }
}

/** Whether a commit failed for lack of resources, and so had no effect. */
export function isRefusal(error: unknown): error is KvError {
  return error instanceof KvError && error.code === 'KV_UNAVAILABLE';
}

function rowsOf(vector: readonly Origin[], floor: readonly Origin[]): Operation[] {
  return [...vector.map((at) => encodeRow(VECTOR, at)), ...floor.map((at) => encodeRow(FLOOR, at))];
}

export function sizeOf(values: readonly Value[]): number {
  return values.reduce((bytes, { value }) => bytes + value.length + VALUE_OVERHEAD_BYTES, 0);
}

/** A version lists the writes that `replaces` supersedes. */
export function versionOf(key: Uint8Array, dots: readonly Dot[]): string {
  const listed = dots.map(({ writer, stamp }) => ({ writer, stamp, value: undefined }));
  return formatVersion(key, stateOf(listed));
}
