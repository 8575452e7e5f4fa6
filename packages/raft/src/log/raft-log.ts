/**
 * Raft's interface to stable storage: the hard state, the log, and staging for an incoming
 * snapshot.
 *
 * Writes are synchronous and take effect in call order. Only `sync` and `SnapshotStage.finish` wait
 * for the device. A crash preserves a prefix of the writes that includes everything covered by a
 * resolved `sync`.
 *
 * An implementation must obey these rules:
 *  1. Reads see all earlier writes, synced or not.
 *  2. An entry written at `index` replaces that entry and all later ones.
 *  3. After a failed write or sync, all later writes and syncs fail with `RAFT_FAILED`. The
 *     exception is resource exhaustion (`isResourceExhausted` of `@ds/storage`): that call has no
 *     effect and may be retried.
 *  4. Corruption of synced data raises `RAFT_CORRUPT` and never shortens the log.
 *  5. Bytes are copied on write and on read, because the state machine may mutate entries.
 */
import type { Configuration } from '../configuration/configuration.ts';
import type { IndexedConfiguration } from '../configuration/configuration-history.ts';
import type { LogEntry } from './entry.ts';

/** State that must be durable before this node sends a vote or acknowledgement (figure 2). */
export interface HardState {
  /** The latest term that this node has seen. */
  readonly term: number;
  /** The candidate that got this node's vote in `term`, if any. */
  readonly votedFor: string | undefined;
  /**
   * Disk id: a random number that distinguishes this log from others with the same node id. The
   * first node that opens the log generates it.
   */
  readonly disk?: number | undefined;
  /** The members' durable watermarks (core/durable-watermarks.ts), then the term history. */
  readonly holdings?: readonly DurableWatermark[] | undefined;
}

/** Index and term of a log entry. */
export interface LogPosition {
  /** The entry's position in the log, counted from 1. */
  readonly index: number;
  /** The term of the leader that appended the entry. */
  readonly term: number;
}

/** A member's disk holds this committed entry and all earlier ones. */
export interface DurableWatermark extends LogPosition {
  /** The member's disk id. */
  readonly disk: number;
}

/**
 * The position before a log's first entry, with the configuration active there.
 * @advanced For a log of your own.
 */
export interface LogBase extends LogPosition {
  /** The membership as of this position. */
  readonly configuration: Configuration;
}

/** Consecutive entries of one term, starting at `firstIndex`. */
export interface TermRun {
  /** The index of the run's first entry. */
  readonly firstIndex: number;
  /** The term of all its entries. */
  readonly term: number;
}

/** The log's metadata. */
export interface RecoveredLog {
  /** The last term and vote that were written. */
  readonly hardState: HardState;
  /** The position before the first entry. */
  readonly base: LogPosition;
  /** The index of the last entry; that of `base` if there is none. */
  readonly lastIndex: number;
  /** The terms of the entries after `base`, ascending. */
  readonly terms: readonly TermRun[];
  /**
   * The configuration at `base`, then those of later entries, ascending. Empty until the first
   * `reset`, which gives a new log its configuration.
   */
  readonly configurations: readonly IndexedConfiguration[];
}

/** One batch of changes to persist, applied in field order. */
export interface LogWrite {
  /** The new term and vote, if they have changed. */
  readonly hardState?: HardState | undefined;
  /** Discards all entries. The log restarts after this position, whose snapshot is staged. */
  readonly reset?: LogBase | undefined;
  /** Consecutive entries. The first may replace existing entries. */
  readonly entries: readonly LogEntry[];
  /** Entries up to this position may be discarded. */
  readonly compact?: LogBase | undefined;
}

/**
 * Sink for an incoming snapshot.
 * @advanced For a log of your own.
 */
export interface SnapshotStage {
  /** How many bytes were written so far. */
  readonly bytes: number;
  /** Adds the next bytes of the snapshot. */
  append(chunk: Uint8Array): void;
  /**
   * Resolves once the snapshot is durable and available as `stagedSnapshot()`. Rejects if it was
   * aborted meanwhile.
   */
  finish(): Promise<void>;
  /** Drops what was staged. Idempotent; harmless once `finish` has resolved. */
  abort(): void;
}

/**
 * A complete, durable snapshot that awaits its restore.
 * @advanced For a log of your own.
 */
export interface StagedSnapshot extends LogBase {
  /** Yields the verified chunks. @throws {RaftError} `RAFT_CORRUPT` */
  chunks(): Iterable<Uint8Array>;
}

/**
 * Stable storage for a member's entries, term and vote. Use {@link openRaftLog}, or implement the
 * contract at the top of [its source file](./raft-log.ts).
 * @advanced A part of the member that `openRaftMember` assembles.
 */
export interface RaftLog {
  /** The current metadata, including writes since the log was opened. */
  recovered(): RecoveredLog;
  /** Bytes of storage that compaction could free. */
  readonly bytes: number;
  /** Whether the disk is full, so that writes use up a reserve. */
  readonly isLowOnSpace?: boolean;
  /** Tries to restore the reserve. Called every second while `isLowOnSpace`. */
  probeSpace?(): void;
  /** Applies one batch. It is readable immediately, and durable after the next {@link sync}. */
  write(write: LogWrite): void;
  /**
   * Entries from `firstIndex` up to `lastIndex`, in order: at least one, and no more than fit in
   * `maxBytes` as `entryBytes` counts.
   */
  read(firstIndex: number, lastIndex: number, maxBytes: number): LogEntry[];
  /** Resolves once all earlier writes would survive a power loss. */
  sync(): Promise<void>;
  /** Starts staging a snapshot; an earlier unfinished one is dropped. */
  stageSnapshot(base: LogBase): SnapshotStage;
  /** The complete snapshot that awaits its restore, if there is one. */
  stagedSnapshot(): StagedSnapshot | undefined;
  /** Deletes the staged snapshot, after its restore or because it is obsolete. */
  discardSnapshot(): void;
  /** Syncs and closes. Idempotent. Rejects with `RAFT_FAILED` if written data is not durable. */
  close(): Promise<void>;
}
