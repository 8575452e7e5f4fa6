/**
 * Implements `ReplicaLog` on a storage engine.
 *
 * Every change takes effect in memory synchronously and queues its engine operations. Each group
 * ends with the head record, so the engine always holds a state that the log has passed through.
 *
 * Cost: one engine read and one write per changed key, and two writes and one sync per group.
 */
import { invokeSafely, offAbort, onAbort } from '@ds/internal';
import {
  type Bookmark,
  type Change,
  type CheckedWrite,
  type Entry,
  type Fence,
  KvError,
  MAX_PAGE_BYTES,
  type Page,
  type PageRequest,
  type Version,
  WatchHub,
} from '@ds/kv';
import { compareBytes, type KeyValueStore, StorageError } from '@ds/storage';
import { publish } from '../diagnostics.ts';
import { claimEngine } from './engines.ts';
import { commonPrefix, covers, epochAt, historyOf, recordSeen } from './epochs.ts';
import {
  corrupt,
  DATA,
  Decoder,
  dataKey,
  decodeRecord,
  Encoder,
  EPOCHS,
  encodeRecord,
  HEAD,
  HEADER_KEY,
  keyOf,
  LOST,
  LOST_PREFIX_BYTES,
  META_KEY,
  STATE,
} from './format.ts';
import { GroupCommit } from './group-commit.ts';
import { encodeHeader, readHeader } from './header.ts';
import { listAsLost, readLostWrites } from './lost-writes.ts';
import { type DirtyKey, type Image, imageAt, Overlay } from './overlay.ts';
import type {
  EpochStart,
  LogChange,
  LogEntry,
  LogId,
  LogSummary,
  LostWrite,
  ReplicaLog,
  ReplicaLogOptions,
  SnapshotChunk,
  SnapshotCursor,
} from './replica-log.ts';
import { changesOf, Segments } from './segments.ts';
import { type Chunk, decodeChunk, readChunk } from './snapshot-chunks.ts';

const DEFAULT_MAX_LOG_BYTES = 64 * 1024 * 1024;
const FIRST_USER_KEY = /* @__PURE__ */ Uint8Array.of(0);

/** @throws {KvError} `KV_REJECTED` for a foreign engine or one in use, `KV_CORRUPT` */
export async function openReplicaLog(options: ReplicaLogOptions): Promise<ReplicaLog> {
  const release = claimEngine(options.store);
  try {
    const log = new StoredLog(options, release);
    // After a process crash, the engine may show writes that are not synced.
    await log.sync();
    return log;
  } catch (error) {
    release();
    throw engineError(error);
  }
}

export class StoredLog implements ReplicaLog {
  readonly replicaId: string;
  readonly isNew: boolean;
  readonly limits: ReplicaLog['limits'];
  last: LogId = { epoch: 0, position: 0 };
  durable = 0;
  committed = 0;
  ready = true;
  meta: Uint8Array | undefined;
  metaPosition = 0;
  failure: Error | undefined;
  state: Uint8Array | undefined;
  /** Replaced, never modified, since summaries share it. */
  epochs: readonly EpochStart[] = [];

  readonly #store: KeyValueStore;
  readonly #release: (() => void) | undefined;
  readonly #random: () => number;
  readonly #maxLogBytes: number;
  readonly #overlay: Overlay;
  readonly #segments: Segments;
  readonly #groups: GroupCommit;
  readonly #hub: WatchHub;
  readonly #listeners = new Set<() => void>();
  readonly #waits = new Set<() => void>();
  /** The entries that are not both committed and durable, by position. */
  readonly #unsettled = new Map<number, { keys: DirtyKey[]; bytes: number }>();
  #unsettledBytes = 0;
  /** The last position of the group in flight. */
  #syncing = 0;
  #cursor: SnapshotCursor | undefined;
  #installation: Promise<unknown> = Promise.resolve();
  #lostCount: number | undefined;
  #isNotifying = false;
  #closing: Promise<void> | undefined;

  constructor(options: ReplicaLogOptions, release?: () => void) {
    const { store, clock, random, maxLogBytes = DEFAULT_MAX_LOG_BYTES } = options;
    this.#store = store;
    this.#release = release;
    this.#random = random;
    this.#maxLogBytes = maxLogBytes;
    this.limits = {
      maxKeyBytes: Math.min(1024, store.maxKeyBytes - LOST_PREFIX_BYTES),
      maxBatchBytes: Math.min(1024 * 1024, store.maxValueBytes - 16),
      maxBatchWrites: 1000,
    };
    this.#overlay = new Overlay(store);
    this.#segments = new Segments(store, (operation) => this.#groups.add(operation));
    this.#groups = new GroupCommit({
      store,
      clock,
      onSeal: () => this.#sealGroup(),
      onDurable: () => {
        this.durable = this.#syncing;
        this.#settle();
      },
      onFailure: (cause) => this.#fail(cause),
    });
    this.#hub = new WatchHub({
      list: async (page) => {
        while (!this.ready) await this.until(() => this.ready);
        return this.range(page, []);
      },
    });
    const storedId = readHeader(options);
    const replicaId = storedId ?? this.#draw();
    this.replicaId = replicaId.toString(36);
    this.isNew = storedId === undefined;
    if (this.isNew) {
      this.#write(HEADER_KEY, encodeHeader(options, replicaId));
      this.#setEpochs([]);
    } else this.#recover();
  }

  get history(): string | undefined {
    return historyOf(this.epochs);
  }

  get first(): number {
    return this.#segments.first;
  }

  get lostCount(): number {
    if (this.#lostCount === undefined && !this.failure) {
      let count = 0;
      for (const _ of readLostWrites(this.#store, this)) count += 1;
      this.#lostCount = count;
    }
    return this.#lostCount ?? 0;
  }

  summary(): LogSummary {
    const { history, epochs, first, last, committed } = this;
    return { history, epochs, first, last, committed, snapshot: this.#cursor };
  }

  idAt(position: number): LogId {
    return { epoch: epochAt(this.epochs, position).epoch, position };
  }

  versionAt(position: number): Version {
    return `${position}-${epochAt(this.epochs, position).nonce}`;
  }

  async saveState(state: Uint8Array): Promise<void> {
    this.#checkOpen();
    this.state = state;
    this.#write(keyOf(STATE), new Encoder().sized(state).seal());
    await this.sync();
  }

  async sync(): Promise<void> {
    this.#checkOpen();
    const group = this.#groups.open;
    this.#groups.schedule();
    this.#notify();
    await this.until(() => this.#groups.durable >= group);
  }

  startEpoch(epoch: number, meta?: Uint8Array): LogId {
    if (!(Number.isSafeInteger(epoch) && epoch >= Math.max(1, this.last.epoch))) {
      throw new RangeError(`the epoch must be at least ${this.last.epoch || 1}, got ${epoch}`);
    }
    return this.#appendOwn(epoch, [], meta, this.#draw());
  }

  appendMeta(meta: Uint8Array): LogId {
    return this.#appendOwn(this.last.epoch, [], meta);
  }

  append(
    writes: readonly CheckedWrite[],
    fence: readonly Fence[],
  ): { id: LogId; version: Version } {
    this.#checkReady();
    if (this.#unsettledBytes > Math.max(this.#maxLogBytes, MAX_PAGE_BYTES)) {
      const message = `${this.#unsettledBytes} bytes of writes are not yet committed; check the replicas and the disk, and retry`;
      throw new KvError('KV_UNAVAILABLE', message);
    }
    const { epoch, position } = this.last;
    this.checkFence(position, fence);
    const changes: LogChange[] = [];
    for (let index = 0; index < writes.length; index += 1) {
      const write = writes[index]!;
      const { key, if: condition } = write;
      if (write.type !== 'check') {
        changes.push({ key, value: write.type === 'put' ? write.value : undefined });
      }
      if (condition === undefined) continue;
      const version = this.#versionOf(position, key);
      const expected = typeof condition === 'string' ? undefined : condition.version;
      if (condition === 'exists' ? version !== undefined : version === expected) continue;
      const message = `condition failed: ${describe(key, version)}; read the key again and retry`;
      throw new KvError('KV_CONFLICT', message, { key, version, index });
    }
    const id = this.#appendOwn(epoch, changes);
    return { id, version: this.versionAt(id.position) };
  }

  accept(entries: readonly LogEntry[]): void {
    this.#checkReady();
    const fresh = entries.filter(({ position }) => position > this.last.position);
    let previous = this.last;
    for (const entry of fresh) {
      const { epoch, position, nonce } = entry;
      const isOrdered = epoch >= 1 && (nonce ? epoch >= previous.epoch : epoch === previous.epoch);
      if (position !== previous.position + 1 || !isOrdered) {
        const message = `entry ${epoch}:${position} does not follow ${previous.epoch}:${previous.position}; compare the logs again`;
        throw new KvError('KV_REJECTED', message);
      }
      for (const change of entry.changes) this.#checkSize(change, 1);
      previous = entry;
    }
    for (const entry of fresh) this.#apply(entry);
    if (this.#lostCount) this.#lostCount = undefined;
  }

  read(from: number, maxBytes: number): LogEntry[] {
    this.#checkReady();
    const entries: LogEntry[] = [];
    let total = 0;
    return this.#reading(() => {
      for (const { entry, bytes } of this.#segments.read(from)) {
        total += bytes;
        if (total > maxBytes && entries.length > 0) break;
        entries.push(entry);
      }
      return entries;
    });
  }

  commit(position: number): void {
    const [from, end] = [this.committed + 1, Math.min(position, this.last.position)];
    if (end < from || this.failure) return;
    this.committed = end;
    if (!this.#hub.isIdle) {
      for (const { entry } of this.#segments.read(from)) {
        if (entry.position > end) break;
        const version = this.versionAt(entry.position);
        for (const { key, value } of entry.changes) {
          this.#hub.publish(value ? { type: 'put', key, value, version } : { type: 'delete', key });
        }
      }
    }
    this.#settle();
  }

  async truncate(position: number): Promise<void> {
    this.#checkReady();
    await this.#undo(position);
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  until(predicate: () => boolean, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const test = (): void => {
        try {
          signal?.throwIfAborted();
          if (predicate()) resolve();
          else if (this.failure) reject(this.failure);
          else return;
        } catch (error) {
          reject(error);
        }
        this.#waits.delete(test);
        offAbort(signal, test);
      };
      this.#waits.add(test);
      test();
      if (this.#waits.has(test)) onAbort(signal, test);
    });
  }

  get(key: Uint8Array, fence: readonly Fence[]): Entry | undefined {
    return this.getAt(this.committed, key, fence);
  }

  range(page: PageRequest, fence: readonly Fence[]): Page {
    return this.rangeAt(this.committed, page, fence);
  }

  watch(prefix: Uint8Array, signal: AbortSignal): AsyncIterable<Change> {
    return this.#hub.watch(prefix, signal);
  }

  isDirty(target: Uint8Array | PageRequest, fence: readonly Fence[]): boolean {
    if (this.committed === this.last.position) return false;
    const targets = [target, ...fence.map(({ key }) => key)];
    return targets.some((each) => this.#overlay.changesAfter(this.committed, each));
  }

  getAt(position: number, key: Uint8Array, fence: readonly Fence[]): Entry | undefined {
    const at = this.#beginRead(position, fence);
    const record = this.#reading(() => this.#overlay.get(at, key));
    return record && this.#entry(key, record);
  }

  rangeAt(position: number, page: PageRequest, fence: readonly Fence[]): Page {
    const at = this.#beginRead(position, fence);
    const gte = page.gte.length > 0 ? page.gte : FIRST_USER_KEY;
    const entries: Entry[] = [];
    let bytes = 0;
    return this.#reading(() => {
      for (const [key, record] of this.#overlay.scan(at, { ...page, gte })) {
        if (entries.length === page.limit || bytes >= MAX_PAGE_BYTES)
          return { entries, more: true };
        entries.push(this.#entry(key, record));
        bytes += key.length + record.length;
      }
      return { entries, more: false };
    });
  }

  checkFence(position: number, fence: readonly Fence[]): void {
    for (const { key, version: expected } of fence) {
      const version = this.#versionOf(position, key);
      if (version === expected) continue;
      const message = `fence failed: ${describe(key, version)}; the call had no effect`;
      throw new KvError('KV_FENCED', message, { key, version });
    }
  }

  awaitBookmark(bookmark: Bookmark, signal?: AbortSignal): Promise<void> {
    return this.until(() => this.ready && covers(this, bookmark), signal);
  }

  advanceBookmark(bookmark: Bookmark, id?: LogId): void {
    recordSeen(bookmark, this.epochs, id?.position ?? this.committed);
  }

  lostWrites(page: Parameters<ReplicaLog['lostWrites']>[0] = {}): LostWrite[] {
    if (this.#closing) this.#checkOpen();
    const { after, limit = 100 } = page;
    const writes: LostWrite[] = [];
    for (const write of readLostWrites(this.#store, this, after)) {
      if (writes.push(write) >= limit) break;
    }
    return writes;
  }

  async clearLostWrites(): Promise<void> {
    this.#groups.add({ type: 'deleteRange', prefix: keyOf(LOST) });
    await this.sync();
    this.#lostCount = undefined;
  }

  readSnapshot(cursor: SnapshotCursor | undefined, maxBytes: number): SnapshotChunk {
    this.#checkReady();
    const source = { log: this.summary(), segments: this.#segments, overlay: this.#overlay };
    return readChunk(source, cursor, maxBytes);
  }

  async installSnapshot(bytes: Uint8Array): Promise<boolean> {
    const chunk = decodeChunk(bytes);
    for (const row of chunk.rows) this.#checkSize(row, 0);
    const turn = this.#installation.then(() => this.#install(chunk));
    // The caller receives the error through `turn`.
    this.#installation = turn.catch(() => undefined);
    const group = await turn;
    if (group === undefined) return false;
    await this.until(() => this.#groups.durable >= group);
    return true;
  }

  close(): Promise<void> {
    this.#closing ??= (async () => {
      if (!this.failure) this.#groups.schedule();
      await this.#groups.close();
      this.failure = closed();
      this.#notify();
      this.#release?.();
    })();
    return this.#closing;
  }

  #recover(): void {
    const read = (what: string, tag: number): Decoder =>
      Decoder.unseal(what, this.#store.get(keyOf(tag)));
    const head = read('the head of the log', HEAD);
    const [first, last, committed] = [head.integer(), head.integer(), head.integer()];
    this.#cursor = head.optional();
    this.epochs = read('the epoch table', EPOCHS).epochs();
    if (this.#store.get(keyOf(STATE))) this.state = read('the local state', STATE).sized();
    if (committed < first - 1 || committed > last || (last > 0 && this.epochs.length === 0)) {
      throw corrupt('the head of the log', 'inconsistent positions');
    }
    for (const { entry, before, bytes } of this.#segments.load(first, last, committed)) {
      const { position } = entry;
      const keys = changesOf(entry).map(({ key, value }, i) => {
        const dirty = this.#overlay.track(key, () => before[i]);
        dirty.writes.push({ position, image: value && encodeRecord(position, value) });
        return dirty;
      });
      this.#unsettled.set(position, { keys, bytes });
      this.#unsettledBytes += bytes;
    }
    this.last = this.idAt(last);
    this.committed = committed;
    this.durable = last;
    this.ready = this.#cursor === undefined;
    this.#loadMeta();
  }

  #appendOwn(epoch: number, changes: LogChange[], meta?: Uint8Array, nonce?: number): LogId {
    this.#checkReady();
    if (epoch === 0) throw new RangeError('the log is empty; start an epoch first');
    this.#apply({ epoch, position: this.last.position + 1, changes, meta, nonce });
    return this.last;
  }

  #apply(entry: LogEntry): void {
    const { epoch, position, nonce } = entry;
    const keys: DirtyKey[] = [];
    const before: Image[] = [];
    try {
      for (const { key, value } of changesOf(entry)) {
        const stored = dataKey(key);
        const dirty = this.#overlay.track(key, () => this.#store.get(stored));
        const image = value && encodeRecord(position, value);
        keys.push(dirty);
        before.push(imageAt(dirty, position));
        dirty.writes.push({ position, image });
        this.#write(stored, image);
      }
    } catch (cause) {
      throw this.#fail(cause);
    }
    if (nonce) this.#setEpochs([...this.epochs, { epoch, position, nonce }]);
    const { bytes } = this.#segments.append(entry, before);
    this.#unsettled.set(position, { keys, bytes });
    this.#unsettledBytes += bytes;
    this.last = { epoch, position };
    if (entry.meta) this.#loadMeta();
    this.#groups.schedule();
    this.#notify();
  }

  /** Removes from the overlay the entries that have become both committed and durable. */
  #settle(): void {
    const end = Math.min(this.committed, this.durable);
    for (let at = this.last.position - this.#unsettled.size + 1; at <= end; at += 1) {
      for (const dirty of this.#takeUnsettled(at)) this.#overlay.retire(dirty);
    }
    this.#notify();
  }

  #takeUnsettled(position: number): DirtyKey[] {
    const { keys, bytes } = this.#unsettled.get(position)!;
    this.#unsettled.delete(position);
    this.#unsettledBytes -= bytes;
    return keys;
  }

  #sealGroup(): void {
    // A failed `#apply` may have queued half an entry.
    if (this.failure) throw this.failure;
    this.#segments.seal();
    this.#segments.trim(Math.min(this.committed, this.durable), this.#maxLogBytes);
    this.#syncing = this.last.position;
    const head = new Encoder().integers(this.first, this.last.position, this.committed);
    this.#write(keyOf(HEAD), head.optional(this.#cursor).seal());
  }

  async #undo(position: number): Promise<void> {
    if (position >= this.last.position) return this.sync();
    const tail = this.#reading(() => [...this.#segments.read(position + 1)]);
    const unpins: (() => void)[] = [];
    for (const { entry, before } of tail.reverse()) {
      for (const [i, change] of changesOf(entry).entries()) {
        unpins.push(this.#overlay.undo(change.key, entry.position - 1, before[i]));
        this.#write(dataKey(change.key), before[i]);
        if (change.key.length > 0) this.#groups.add(listAsLost(this, entry.position, change));
      }
    }
    if (position < this.committed) this.#hub.reset();
    this.#cut(position);
    this.#setEpochs(this.epochs.filter((start) => start.position <= position));
    this.#loadMeta();
    await this.sync();
    for (const unpin of unpins) unpin();
    this.#lostCount = undefined;
  }

  #cut(position: number): void {
    for (let at = this.last.position; at > position && this.#unsettled.has(at); at -= 1) {
      this.#takeUnsettled(at);
    }
    this.#segments.truncate(position);
    this.last = this.idAt(position);
    this.committed = Math.min(this.committed, position);
    this.durable = Math.min(this.durable, position);
    this.#syncing = Math.min(this.#syncing, position);
  }

  /** Returns the group that holds the chunk, or undefined if the chunk does not apply. */
  async #install(chunk: Chunk): Promise<number | undefined> {
    this.#checkOpen();
    const { from, next, position, epochs } = chunk;
    // A log of nothing but uncommitted epoch starts is a failed attempt to found the cluster.
    const isDisposable = this.committed === 0 && this.epochs.length === this.last.position;
    if (!isDisposable && this.history !== historyOf(epochs)) {
      const message = `the snapshot is of history ${historyOf(epochs)}, not ${this.history}; start this replica on an empty engine`;
      throw new KvError('KV_REJECTED', message);
    }
    if (from === undefined) {
      if (this.isObsolete(chunk)) return undefined;
      await this.#listDivergentWrites(commonPrefix(this, chunk));
      this.#cut(0);
      this.#overlay.clear();
      this.#groups.add({ type: 'deleteRange', prefix: keyOf(DATA) });
    } else if (!this.#cursor || compareBytes(from, this.#cursor) !== 0) return undefined;
    for (const { key, value } of chunk.rows) this.#write(dataKey(key), value);
    this.#setEpochs(epochs.filter((start) => start.position <= position));
    this.#cursor = next;
    const group = this.#groups.open;
    this.#groups.schedule();
    if (next) return group;
    this.last = this.idAt(position);
    this.#segments.last = this.committed = position;
    await this.sync();
    this.#loadMeta();
    this.#lostCount = undefined;
    this.ready = true;
    this.#notify();
    return group;
  }

  /** Whether a first chunk is a delayed duplicate, which must not erase acknowledged entries. */
  isObsolete(chunk: Chunk): boolean {
    const common = commonPrefix(this, chunk);
    if (common === 0 || common < chunk.position) return false;
    return common >= this.first - 1 || common === chunk.last.position;
  }

  /** Undoes the retained entries after `common`, and finds older ones by the versions in the data. */
  async #listDivergentWrites(common: number): Promise<void> {
    this.ready = false;
    this.#hub.reset();
    await this.#undo(Math.max(common, this.first - 1));
    let gte: Uint8Array | undefined = common < this.last.position ? FIRST_USER_KEY : undefined;
    while (gte) {
      const interval = { gte, lt: undefined, reverse: false };
      let bytes = 0;
      gte = undefined;
      for (const [key, record] of this.#overlay.scan(this.last.position, interval)) {
        if (bytes >= MAX_PAGE_BYTES) {
          gte = new Uint8Array(key);
          break;
        }
        bytes += key.length + record.length;
        const { position, value } = decodeRecord(record);
        if (position > common) this.#groups.add(listAsLost(this, position, { key, value }));
      }
      await this.sync();
    }
  }

  #write(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#groups.add(value ? { type: 'put', key, value } : { type: 'delete', key });
  }

  #setEpochs(epochs: readonly EpochStart[]): void {
    this.epochs = epochs;
    this.#write(keyOf(EPOCHS), new Encoder().epochs(epochs).seal());
  }

  #loadMeta(): void {
    const image = this.#overlay.get(this.last.position, META_KEY);
    const record = image && decodeRecord(image);
    this.meta = record && new Uint8Array(record.value);
    this.metaPosition = record?.position ?? 0;
  }

  #beginRead(position: number, fence: readonly Fence[]): number {
    // Committed data remains readable after an engine failure.
    if (this.#closing || !this.ready) this.#checkReady();
    const at = Math.max(position, this.committed);
    this.checkFence(at, fence);
    return at;
  }

  #versionOf(position: number, key: Uint8Array): Version | undefined {
    const record = this.#reading(() => this.#overlay.get(position, key));
    return record && this.versionAt(decodeRecord(record).position);
  }

  #entry(key: Uint8Array, record: Uint8Array): Entry {
    const { position, value } = decodeRecord(record);
    const version = this.versionAt(position);
    return { key: new Uint8Array(key), value: new Uint8Array(value), version };
  }

  #reading<T>(read: () => T): T {
    try {
      return read();
    } catch (error) {
      throw error instanceof RangeError ? error : engineError(error);
    }
  }

  #checkSize({ key, value }: LogChange, minKeyBytes: number): void {
    const isKeyValid = key.length >= minKeyBytes && key.length <= this.limits.maxKeyBytes;
    if (isKeyValid && (value?.length ?? 0) <= this.#store.maxValueBytes - 8) return;
    const message = `a key of ${key.length} bytes with a value of ${value?.length ?? 0} is outside this engine's limits; configure the same limits on all replicas`;
    throw new KvError('KV_REJECTED', message);
  }

  #checkOpen(): void {
    if (this.#closing) throw closed();
    if (this.failure) throw this.failure;
  }

  #checkReady(): void {
    this.#checkOpen();
    if (this.ready) return;
    throw new KvError('KV_UNAVAILABLE', 'the replica is installing a snapshot; retry later');
  }

  #fail(cause: unknown): Error {
    if (!this.failure) {
      this.failure = engineError(cause);
      publish('error', { error: this.failure });
      this.#notify();
    }
    return this.failure;
  }

  #notify(): void {
    if (this.#isNotifying) return;
    this.#isNotifying = true;
    void Promise.resolve().then(() => {
      this.#isNotifying = false;
      for (const listener of this.#listeners) {
        invokeSafely('@ds/replication: a log listener', listener, undefined);
      }
      for (const test of this.#waits) test();
    });
  }

  /** A random number from 1 to 2^48. */
  #draw(): number {
    const half = (): number => Math.floor(this.#random() * 2 ** 24);
    return half() * 2 ** 24 + half() + 1;
  }
}

function closed(): KvError {
  return new KvError('KV_CLOSED', 'the store is closed');
}

function describe(key: Uint8Array, version: Version | undefined): string {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(key.subarray(0, 80));
  return `key ${JSON.stringify(text)} ${version ? `has version ${version}` : 'is absent'}`;
}

function engineError(cause: unknown): KvError {
  if (cause instanceof KvError) return cause;
  const detail = cause instanceof Error ? cause.message : String(cause);
  if (cause instanceof StorageError && cause.code === 'STORAGE_CORRUPT') {
    const message = `the engine found corruption (${detail}); start this replica on an empty engine`;
    return new KvError('KV_CORRUPT', message, { cause });
  }
  const message = `the engine failed (${detail}); reopen the engine and the store`;
  return new KvError('KV_FAILED', message, { cause });
}
