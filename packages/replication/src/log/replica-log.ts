/**
 * The contract of one replica's data and logical log. `stored-log.ts` implements it.
 *
 * An entry is applied to the data in the engine batch that logs it, with before-images, so that a
 * tail can be undone. Reads and watches see only the committed prefix.
 *
 * Invariants: first - 1 <= committed <= last.position, and durable <= last.position.
 */
import type { Clock } from '@ds/clock';
import type {
  BackendSnapshot,
  Bookmark,
  Change,
  CheckedWrite,
  Entry,
  Fence,
  Guarantees,
  Page,
  PageRequest,
  Version,
} from '@ds/kv';
import type { KeyValueStore } from '@ds/storage';

export { commonPrefix } from './epochs.ts';
export { openReplicaLog } from './stored-log.ts';

export interface ReplicaLogOptions {
  readonly store: KeyValueStore;
  /** An engine written with another `cluster` or `kind` is rejected unchanged. */
  readonly cluster: string;
  readonly kind: string;
  readonly clock: Clock;
  readonly random: () => number;
  /** Bounds the retained log, and also the uncommitted tail. @default 64 MiB */
  readonly maxLogBytes?: number | undefined;
  /**
   * Returns true if a truncated entry of `epoch` was certainly never acknowledged, and so need not
   * be listed as a lost write. It is not consulted if the truncation removes a committed entry.
   * @default never
   */
  readonly isUnacknowledged?: ((epoch: number) => boolean) | undefined;
}

/** Positions count from 1 across epochs. An empty log is at epoch 0, position 0. */
export interface LogId {
  readonly epoch: number;
  readonly position: number;
}

export interface LogChange {
  /** The key that was put or deleted. */
  readonly key: Uint8Array;
  /** Undefined for a delete. */
  readonly value: Uint8Array | undefined;
}

/** Entries share their bytes with the log, and must not be modified. */
export interface LogEntry extends LogId {
  readonly changes: readonly LogChange[];
  /** The topology's configuration. */
  readonly meta?: Uint8Array | undefined;
  /** Present on the first entry of an epoch. */
  readonly nonce?: number | undefined;
}

/** The random nonce distinguishes two leaders that used the same epoch number. */
export interface EpochStart extends LogId {
  readonly nonce: number;
}

/** Plain data, from which `commonPrefix` finds the exact common prefix of two logs. */
export interface LogSummary {
  /** Names the history by the first epoch's nonce. Undefined while the log is empty. */
  readonly history: string | undefined;
  readonly epochs: readonly EpochStart[];
  /** If not 0, `epochs` lacks the starts between the first one and this position. */
  readonly horizon: number;
  /** The oldest entry that can be read or undone; `last.position + 1` if there is none. */
  readonly first: number;
  readonly last: LogId;
  readonly committed: number;
  /** Present during a snapshot installation, when `last` and `committed` are 0. */
  readonly snapshot: SnapshotCursor | undefined;
}

/** Opaque: the progress of a snapshot. Any ready replica of the same history can continue it. */
export type SnapshotCursor = Uint8Array;

export interface SnapshotChunk {
  /** Self-contained and checksummed. */
  readonly bytes: Uint8Array;
  /** The cursor for the next chunk; undefined after the last one. */
  readonly next: SnapshotCursor | undefined;
  /** After the last chunk, the receiver's log ends at this position. */
  readonly position: number;
}

export interface LostWrite extends LogId {
  readonly changes: LogChange[];
}

/** Methods that read or append throw `KV_UNAVAILABLE` unless the log is `ready`. */
export interface ReplicaLog {
  /** Drawn at random when the engine is first used. */
  readonly replicaId: string;
  /** Whether the engine was empty when it was opened. */
  readonly isNew: boolean;
  readonly limits: Pick<Guarantees, 'maxKeyBytes' | 'maxBatchBytes' | 'maxBatchWrites'>;
  readonly history: string | undefined;
  readonly horizon: number;
  readonly first: number;
  readonly last: LogId;
  /** The prefix that is synced, or in the group whose sync is in progress. */
  readonly sealed: number;
  /** The synced prefix. */
  readonly durable: number;
  /** Stored with the next group and on close, so a crash can lower it. */
  readonly committed: number;
  /** False during a snapshot installation, when the data is not a consistent prefix. */
  readonly ready: boolean;
  /** The latest configuration, committed or not. It survives snapshots; truncation undoes it. */
  readonly meta: Uint8Array | undefined;
  /** The position of the entry that set `meta`, or 0. */
  readonly metaPosition: number;
  /** Set by an engine failure, corruption or `close`. Appends and waits then fail with it. */
  readonly failure: Error | undefined;
  /** The topology's local state. It changes when `saveState` is called, before it is durable. */
  readonly state: Uint8Array | undefined;
  readonly lostCount: number;
  /** Whether the disk rejects growth. `append` then refuses puts. */
  readonly isFull: boolean;
  /** Whether a batch is waiting for disk space, so that nothing becomes durable. Implies `isFull`. */
  readonly isStalled: boolean;
  /** The size of the entries that are not both committed and durable. */
  readonly backlogBytes: number;
  /**
   * Whether the log can be discarded without loss: it holds nothing but the uncommitted first
   * entries of epochs, as after a failed attempt to start a cluster.
   */
  readonly isDisposable: boolean;
  /**
   * The size of the epoch table, divided by the size at which it should be trimmed. At 1 or more,
   * `trimEpochs` is due.
   */
  readonly epochLoad: number;

  summary(): LogSummary;
  /** The id of the entry at a position from `horizon` to `last`, even if it is no longer retained. */
  idAt(position: number): LogId;
  /** The nonce of the epoch that contains a position up to `last`. */
  nonceAt(position: number): number;
  /** The version of the keys put at a position up to `last`. */
  versionAt(position: number): Version;
  /** Resolves when the state and all earlier changes of the log are durable. */
  saveState(state: Uint8Array): Promise<void>;
  /** Resolves when all earlier changes, and the commit position, are durable. */
  sync(): Promise<void>;

  /** Appends an entry with a new nonce. `epoch` must be at least 1 and at least `last.epoch`. */
  startEpoch(epoch: number, meta?: Uint8Array): LogId;
  appendMeta(meta: Uint8Array): LogId;
  /**
   * Appends one entry in the epoch of `last`; group commit follows. Conditions and fences are
   * evaluated at `last`, so a rejection may be reported only once `last` is committed.
   * @throws {KvError} `KV_CONFLICT`, `KV_FENCED`; `KV_UNAVAILABLE` if the uncommitted tail or the disk is full
   */
  append(writes: readonly CheckedWrite[], fence: readonly Fence[]): { id: LogId; version: Version };
  /**
   * Appends another replica's entries, skipping those up to `last`. The caller has established
   * that this log is a prefix of the other.
   * @throws {KvError} `KV_REJECTED`, with no effect, for a gap or an epoch without its first entry
   */
  accept(entries: readonly LogEntry[]): void;
  /**
   * Returns about `maxBytes` of entries, synced or not: at least one, unless `from` is past `last`.
   * @throws {RangeError} if `from` is before `first`
   */
  read(from: number, maxBytes: number): LogEntry[];
  /** Raises `committed`, to `last.position` at most. */
  commit(position: number): void;
  /**
   * Undoes the entries after `position` and lists them as lost writes. Takes effect synchronously
   * and resolves when durable. Watchers get `reset` if committed entries are cut.
   * Rejects with a `RangeError` if `position` is below `first - 1`; a snapshot is then required.
   */
  truncate(position: number): Promise<void>;

  /**
   * Drops all but the recent epochs, with their entries, if `epochLoad` has reached 1. A replica
   * whose log ends before the new horizon takes a snapshot, and lists as lost what it cannot prove
   * to be shared.
   */
  trimEpochs(): Promise<void>;

  /** Calls `listener` in a microtask after any property changes. Returns the unsubscribe function. */
  onChange(listener: () => void): () => void;
  /** Calls `listener` when `sealed` is updated, just before the engine gets the group. */
  onSeal(listener: () => void): () => void;
  /** Tests now and after each change. Rejects with `signal.reason`, `failure` or a thrown error. */
  until(predicate: () => boolean, signal?: AbortSignal): Promise<void>;

  /** Reads the committed state. The caller owns the result. */
  get(key: Uint8Array, fence: readonly Fence[]): Entry | undefined;
  range(page: PageRequest, fence: readonly Fence[]): Page;
  /** Keeps the state at `position`, by default the committed one, readable while the log advances. */
  snapshot(position?: number): BackendSnapshot;
  watch(prefix: Uint8Array, signal: AbortSignal): AsyncIterable<Change>;
  /** Whether an uncommitted entry changes the key, the range or a key of the fence. */
  isDirty(target: Uint8Array | PageRequest, fence: readonly Fence[]): boolean;
  /** Reads the state at `position`, clamped between `committed` and `last`. */
  getAt(position: number, key: Uint8Array, fence: readonly Fence[]): Entry | undefined;
  rangeAt(position: number, page: PageRequest, fence: readonly Fence[]): Page;

  /**
   * Waits until the log is ready and has committed everything that the bookmark has seen.
   * @throws {KvError} `KV_INVALID_BOOKMARK` for a lost or foreign history
   */
  awaitBookmark(bookmark: Bookmark, signal?: AbortSignal): Promise<void>;
  /** Records `id`, which must be in this log. The default is the committed position. */
  advanceBookmark(bookmark: Bookmark, id?: LogId): void;

  /** One page in log order, empty at the end. Pass its last element as `after` to continue. */
  lostWrites(page?: { after?: LogId | undefined; limit?: number | undefined }): LostWrite[];
  clearLostWrites(): Promise<void>;

  /**
   * Reads the chunk after `cursor`: the committed changes to the keys already copied, and the next
   * keys. Holds no resources between calls. Starts again if the cursor is absent or unusable.
   */
  readSnapshot(cursor: SnapshotCursor | undefined, maxBytes: number): SnapshotChunk;
  /**
   * Installs chunks in call order; calls may overlap. A first chunk lists the divergent writes as
   * lost and discards the data. Resolves with true when durable, or with false, without effect, for
   * a duplicate or out-of-order chunk; the sender then resumes from `summary().snapshot`.
   * @throws {KvError} `KV_CORRUPT` for a damaged chunk, `KV_REJECTED` for another history
   */
  installSnapshot(bytes: Uint8Array): Promise<boolean>;

  /** Syncs, and rejects the remaining waits with `KV_CLOSED`. Leaves the engine open. */
  close(): Promise<void>;
}
