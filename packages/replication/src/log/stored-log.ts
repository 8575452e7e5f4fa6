/**
 * Implements `ReplicaLog` on a storage engine.
 *
 * Every change takes effect in memory synchronously and queues its engine operations. Each group
 * ends with the head record.
 *
 * Invariant: the engine always holds a state that the log has passed through.
 *
 * Cost: one engine read and one write per changed key, and two writes and one sync per group.
 */

import { sleep } from '@ds/clock';
import { invokeSafely, Waiters } from '@ds/internal';
import {
  type BackendSnapshot,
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
import { conflict, fenced, holds } from '@ds/kv/internal';
import { type KeyValueStore, StorageError } from '@ds/storage';
import { compareBytes, FifoQueue } from '@ds/storage/internal';
import { publish } from '../diagnostics.ts';
import { claimEngine } from './engines.ts';
import { EpochTable, KEPT_EPOCHS } from './epoch-table.ts';
import { commonPrefix, covers, historyOf, recordSeen } from './epochs.ts';
import {
  corrupt,
  DATA,
  Decoder,
  dataKey,
  decodeRecord,
  Encoder,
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
import { listAsLost, ReplacedLog, readLostWrites, unlistRestored } from './lost-writes.ts';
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
const SCAN_PAGE_BYTES = 256 * 1024;
const FIRST_USER_KEY: Uint8Array = /* @__PURE__ */ Uint8Array.of(0);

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
  sealed = 0;
  durable = 0;
  committed = 0;
  ready = true;
  meta: Uint8Array | undefined;
  metaPosition = 0;
  failure: Error | undefined;
  state: Uint8Array | undefined;

  readonly #options: ReplicaLogOptions;
  readonly #table: EpochTable;
  readonly #store: KeyValueStore;
  readonly #release: (() => void) | undefined;
  readonly #random: () => number;
  readonly #maxLogBytes: number;
  readonly #overlay: Overlay;
  readonly #segments: Segments;
  readonly #groups: GroupCommit;
  readonly #hub: WatchHub;
  readonly #listeners = new Set<() => void>();
  readonly #sealListeners = new Set<() => void>();
  readonly #waiters = new Waiters();
  /** The entries that are not both committed and durable, up to `last`. */
  readonly #unsettled = new FifoQueue<{ keys: DirtyKey[]; bytes: number }>();
  #unsettledBytes = 0;
  #cursor: SnapshotCursor | undefined;
  #installation: Promise<unknown> = Promise.resolve();
  /** Present while a snapshot replaces a divergent log. */
  #replaced: ReplacedLog | undefined;
  /** Counts truncations and snapshots, which can bring back old data records. */
  #rewrites = 0;
  /** The bound on the retained log while the disk is full. */
  #maxBytesWhileFull: number | undefined;
  #lostCount: number | undefined;
  #isNotifying = false;
  #closing: Promise<void> | undefined;

  constructor(options: ReplicaLogOptions, release?: () => void) {
    const { store, clock, random, maxLogBytes = DEFAULT_MAX_LOG_BYTES } = options;
    this.#options = options;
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
    this.#table = new EpochTable((operation) => this.#groups.add(operation));
    this.#groups = new GroupCommit({
      store,
      clock,
      onSeal: () => this.#sealGroup(),
      onDurable: () => {
        this.durable = this.sealed;
        this.#settle();
      },
      onSpace: () => {
        // A delete keeps the old value in the log, so that it can be undone, and frees space only
        // when the log is trimmed. On a full disk, therefore halve the size of the retained log.
        if (this.isFull) this.#maxBytesWhileFull ??= this.#segments.bytes / 2;
        else this.#maxBytesWhileFull = undefined;
        if (this.isFull && !this.#closing) this.#groups.schedule();
        this.#notify();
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
      this.#write(HEADER_KEY, encodeHeader(options, replicaId, 1));
      this.#table.set([]);
    } else this.#recover();
  }

  get epochs(): readonly EpochStart[] {
    return this.#table.starts;
  }

  get horizon(): number {
    return this.#table.horizon;
  }

  get epochLoad(): number {
    return this.epochs.length / (2 * KEPT_EPOCHS);
  }

  get isFull(): boolean {
    return this.#groups.space.isFull || this.isStalled;
  }

  get isStalled(): boolean {
    return this.#groups.isStalled;
  }

  get backlogBytes(): number {
    return this.#unsettledBytes;
  }

  get isDisposable(): boolean {
    return this.committed === 0 && this.epochs.length === this.last.position;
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
    const { history, epochs, horizon, first, last, committed } = this;
    return { history, epochs, horizon, first, last, committed, snapshot: this.#cursor };
  }

  idAt(position: number): LogId {
    return { epoch: this.#table.at(position).epoch, position };
  }

  nonceAt(position: number): number {
    return this.#table.at(position).nonce;
  }

  versionAt(position: number): Version {
    return `${position}-${this.nonceAt(position)}`;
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
    if (this.isStalled || (this.isFull && writes.some(({ type }) => type === 'put'))) {
      throw this.#groups.space.refusal();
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
      if (!holds(condition, version)) throw conflict(key, version, index);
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

  async trimEpochs(): Promise<void> {
    if (this.epochLoad < 1 || !this.ready || this.failure || this.#closing) return;
    const horizon = this.epochs.at(-KEPT_EPOCHS)!.position;
    if (!this.#segments.trimThrough(horizon, Math.min(this.committed, this.durable))) return;
    for (const operation of unlistRestored(this.#store, this)) this.#groups.add(operation);
    this.#table.trim(horizon);
    this.#markTrimmed();
    await this.sync();
    await this.#collectRetiredEpochs();
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  onSeal(listener: () => void): () => void {
    this.#sealListeners.add(listener);
    return () => void this.#sealListeners.delete(listener);
  }

  async until(predicate: () => boolean, signal?: AbortSignal): Promise<void> {
    const isMet = (): boolean => {
      if (predicate()) return true;
      if (this.failure) throw this.failure;
      return false;
    };
    await this.#waiters.until(isMet, { signal });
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
    return this.#page(this.#overlay, this.#beginRead(position, fence), page);
  }

  snapshot(position: number = this.committed): BackendSnapshot {
    const at = this.#beginRead(position, []);
    const stored = this.#reading(() => this.#store.snapshot());
    const overlay = this.#overlay.frozenAt(at, stored);
    return { range: (page) => this.#page(overlay, at, page), release: () => stored.release() };
  }

  #page(overlay: Overlay, at: number, page: PageRequest): Page {
    const gte = page.gte.length > 0 ? page.gte : FIRST_USER_KEY;
    const entries: Entry[] = [];
    let bytes = 0;
    return this.#reading(() => {
      for (const [key, record] of overlay.scan(at, { ...page, gte })) {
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
      if (version !== expected) throw fenced(key, version);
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
    const source = { table: this.#table, segments: this.#segments, overlay: this.#overlay };
    return readChunk({ log: this.summary(), ...source }, cursor, maxBytes);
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
    this.#table.load(this.#store);
    this.#replaced = ReplacedLog.load(this.#store);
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
      this.#unsettled.push({ keys, bytes });
      this.#unsettledBytes += bytes;
    }
    this.last = this.idAt(last);
    this.committed = committed;
    this.sealed = this.durable = last;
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
    const changes = changesOf(entry);
    const keys = new Array<DirtyKey>(changes.length);
    const before = new Array<Image>(changes.length);
    try {
      for (let i = 0; i < changes.length; i += 1) {
        const { key, value } = changes[i]!;
        const stored = dataKey(key);
        const dirty = this.#overlay.track(key, () => this.#store.get(stored));
        const image = value && encodeRecord(position, value);
        keys[i] = dirty;
        before[i] = imageAt(dirty, position);
        dirty.writes.push({ position, image });
        this.#write(stored, image);
        if (image && key.length > 0) this.#groups.grow(key.length + image.length);
      }
    } catch (cause) {
      throw this.#fail(cause);
    }
    if (nonce) this.#table.set([...this.epochs, { epoch, position, nonce }]);
    const { bytes } = this.#segments.append(entry, before);
    this.#unsettled.push({ keys, bytes });
    this.#unsettledBytes += bytes;
    this.last = { epoch, position };
    if (entry.meta) this.#loadMeta();
    this.#groups.schedule();
    this.#notify();
  }

  /** Removes from the overlay the entries that have become both committed and durable. */
  #settle(): void {
    const end = Math.min(this.committed, this.durable);
    for (let at = this.last.position - this.#unsettled.length + 1; at <= end; at += 1) {
      const { keys, bytes } = this.#unsettled.shift()!;
      this.#unsettledBytes -= bytes;
      for (const dirty of keys) this.#overlay.retire(dirty);
    }
    this.#notify();
  }

  #sealGroup(): void {
    // A failed `#apply` may have queued half an entry.
    if (this.failure) throw this.failure;
    this.#segments.seal();
    this.#segments.trim(
      Math.min(this.committed, this.durable),
      this.#maxBytesWhileFull ?? this.#maxLogBytes,
    );
    this.sealed = this.last.position;
    const head = new Encoder().integers(this.first, this.last.position, this.committed);
    this.#write(keyOf(HEAD), head.optional(this.#cursor).seal());
    for (const listener of this.#sealListeners) listener();
  }

  async #undo(position: number): Promise<void> {
    if (position >= this.last.position) return this.sync();
    const tail = this.#reading(() => [...this.#segments.read(position + 1)]);
    const unpins: (() => void)[] = [];
    const cutsCommitted = position < this.committed;
    for (const { entry, before } of tail.reverse()) {
      const isListed = cutsCommitted || !this.#options.isUnacknowledged?.(entry.epoch);
      for (const [i, change] of changesOf(entry).entries()) {
        unpins.push(this.#overlay.undo(change.key, entry.position - 1, before[i]));
        this.#write(dataKey(change.key), before[i]);
        if (isListed && change.key.length > 0) this.#listAsLost(entry.position, change);
      }
    }
    if (cutsCommitted) this.#hub.reset();
    this.#cut(position);
    this.#table.set(this.epochs.filter((start) => start.position <= position));
    this.#loadMeta();
    await this.sync();
    for (const unpin of unpins) unpin();
    this.#lostCount = undefined;
  }

  #cut(position: number): void {
    for (let at = this.last.position; at > position && this.#unsettled.length > 0; at -= 1) {
      this.#unsettledBytes -= this.#unsettled.pop()!.bytes;
    }
    this.#rewrites += 1;
    this.#segments.truncate(position);
    this.last = this.idAt(position);
    this.committed = Math.min(this.committed, position);
    this.durable = Math.min(this.durable, position);
    this.sealed = Math.min(this.sealed, position);
  }

  /** Returns the group that holds the chunk, or undefined if the chunk does not apply. */
  async #install(chunk: Chunk): Promise<number | undefined> {
    this.#checkOpen();
    const { from, next, position, epochs } = chunk;
    if (!this.isDisposable && this.history !== historyOf(epochs)) {
      const message = `the snapshot is of history ${historyOf(epochs)}, not ${this.history}; start this replica on an empty engine`;
      throw new KvError('KV_REJECTED', message);
    }
    if (from === undefined) {
      if (this.isObsolete(chunk)) return undefined;
      await this.#listDivergentWrites(commonPrefix(this, chunk));
      this.#cut(0);
      this.#overlay.clear();
      this.#table.clear();
      this.#groups.add({ type: 'deleteRange', prefix: keyOf(DATA) });
    } else if (!this.#cursor || compareBytes(from, this.#cursor) !== 0) return undefined;
    for (const { key, value } of chunk.rows) {
      this.#write(dataKey(key), value);
      this.#groups.grow(value?.length ?? 0);
    }
    const starts = epochs.filter((start) => start.position <= position);
    this.#table.merge(starts, chunk.horizon, chunk.retired);
    if (chunk.horizon > 0) this.#markTrimmed();
    for (const operation of this.#replaced?.compare(this.#store, this.#table, chunk.rows) ?? []) {
      this.#groups.add(operation);
    }
    this.#cursor = next;
    const group = this.#groups.open;
    this.#groups.schedule();
    if (next) return group;
    if (this.#replaced) this.#groups.add(ReplacedLog.forget());
    this.#replaced = undefined;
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

  /**
   * Lists as lost this replica's writes after position `common`, before a snapshot replaces them.
   * Entries that are still in the log are undone. Trimmed puts are found by the position stored
   * with each value. Trimmed deletes have left no trace, so all keys are recorded here, to be
   * compared with the keys of the snapshot.
   */
  async #listDivergentWrites(common: number): Promise<void> {
    const summary = this.summary();
    this.ready = false;
    this.#hub.reset();
    await this.#undo(Math.max(common, this.first - 1));
    if (common >= summary.last.position) return;
    const keysAt = common < this.last.position ? this.last.position : 0;
    this.#groups.add(ReplacedLog.forget());
    for (let gte = keysAt > 0 ? FIRST_USER_KEY : undefined; gte; await this.sync()) {
      gte = this.#scanPage(gte, (key, record) => {
        const { position, value } = decodeRecord(record);
        this.#groups.add(ReplacedLog.remember(key));
        this.#groups.grow(key.length);
        if (position > common) this.#listAsLost(position, { key, value });
      });
    }
    this.#replaced = new ReplacedLog(summary, common, keysAt);
    this.#groups.add(this.#replaced.save());
  }

  #listAsLost(position: number, change: LogChange): void {
    this.#groups.add(listAsLost(this.#table.at(position), position, change));
  }

  /** Visits a page of the latest data records, and returns the key at which to continue. */
  #scanPage(
    gte: Uint8Array,
    visit: (key: Uint8Array, record: Uint8Array) => void,
  ): Uint8Array | undefined {
    const interval = { gte, lt: undefined, reverse: false };
    let bytes = 0;
    for (const [key, record] of this.#overlay.scan(this.last.position, interval)) {
      if (bytes >= SCAN_PAGE_BYTES) return new Uint8Array(key);
      bytes += key.length + record.length;
      visit(key, record);
    }
    return undefined;
  }

  /**
   * Deletes the records of trimmed epochs in which no stored value was written. Writes continue
   * during the scan, and move the values that they replace into the log. The log is therefore
   * scanned after the data, so that no value is missed.
   */
  async #collectRetiredEpochs(): Promise<void> {
    const [{ retired }, rewrites] = [this.#table, this.#rewrites];
    const used = new Set<EpochStart>();
    const note = (record: Image): void => {
      if (record) used.add(this.#table.at(decodeRecord(record).position));
    };
    // After a truncation, a snapshot or another trimming, the next collection does the work.
    const mayContinue = async (): Promise<boolean> => {
      await sleep(this.#options.clock, 0);
      const isIntact = this.#rewrites === rewrites && this.#table.retired === retired;
      return isIntact && this.ready && !this.#closing && !this.failure;
    };
    for (let gte: Uint8Array | undefined = META_KEY; gte;) {
      if (!(await mayContinue())) return;
      gte = this.#scanPage(gte, (_, record) => note(record));
    }
    for (let from = 0, end = this.last.position; from <= end;) {
      if (!(await mayContinue())) return;
      from = Math.max(from, this.first);
      let total = 0;
      for (const { before, bytes } of this.#segments.read(from)) {
        for (const image of before) note(image);
        from += 1;
        total += bytes;
        if (total >= SCAN_PAGE_BYTES) break;
      }
    }
    this.#table.collect(used);
    await this.sync();
  }

  #markTrimmed(): void {
    this.#write(HEADER_KEY, encodeHeader(this.#options, Number.parseInt(this.replicaId, 36), 2));
  }

  #write(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#groups.add(value ? { type: 'put', key, value } : { type: 'delete', key });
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
      this.#waiters.check();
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
