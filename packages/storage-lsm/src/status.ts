/** The result of `LsmStore.status()`. */
import type { ReaderStatus, StoreStatus } from '@ds/storage';
import { type CompactionLimits, debtBytes } from './compaction/leveled.ts';
import { totalBytes } from './levels/version.ts';
import type { Recovered } from './recovery.ts';
import type { ReadStatistics } from './table/read-statistics.ts';
import type { BackPressure, Pressure } from './write/back-pressure.ts';

/** A compaction in progress. */
export interface CompactionStatus {
  /** The source level. */
  readonly level: number;
  /** Total number of input entries. */
  readonly entries: number;
  /** Number of input entries read so far. */
  readonly entriesRead: number;
  /** Whether it runs in the `compactor` rather than on the store's thread. */
  readonly isElsewhere: boolean;
}

/** The result of {@link LsmStore.status}. */
export interface LsmStatus extends StoreStatus, Readonly<ReadStatistics> {
  /**
   * `'slowed'`: writes are throttled and may wait for background work. `'held'`:
   * their promises are stalled, because the memtables, level 0 or the disk are full.
   */
  readonly writers: 'flowing' | 'slowed' | 'held';
  /** The read-only stores on this directory, in any process. */
  readonly readOnlyStores: readonly ReaderStatus[];
  /** Number of writes that wait for the end of a stall, or for disk space. */
  readonly heldBatches: number;
  /** The backlogs that cause throttling or stalls. */
  readonly pressure: Pressure;
  /** Number of operations written since the store was created. */
  readonly lastSequence: number;
  /** Highest sequence known to be durable. */
  readonly syncedSequence: number;
  /** Size of the active memtable. */
  readonly memtableBytes: number;
  /** Number of full memtables that await a flush. */
  readonly immutableMemtables: number;
  /** The number and total size of the tables of each level. */
  readonly levels: readonly { readonly tables: number; readonly bytes: number }[];
  /** Compaction debt: a lower bound on the bytes still to be compacted. */
  readonly debtBytes: number;
  /** Number of tables in the table cache. */
  readonly openTables: number;
  /** Size of this store's blocks in the block cache. */
  readonly cachedBytes: number;
  /** Bytes written to logs since opening. */
  readonly logBytesWritten: number;
  /** Bytes written to tables since opening. Trivial moves write nothing. */
  readonly tableBytesWritten: number;
  /** Total bytes written divided by log bytes, which approximate the size of the user's batches. */
  readonly writeAmplification: number;
  /** Group commits since opening. */
  readonly syncs: number;
  /** The current background work; `'merge'` is a compaction. */
  readonly task: 'idle' | 'flush' | 'merge';
  /** The running compaction, if any. */
  readonly merge: CompactionStatus | undefined;
  /** Memtable flushes since opening. */
  readonly flushes: number;
  /** Compactions since opening. */
  readonly merges: number;
  /** Trivial moves: compactions that rewrote no data. */
  readonly moves: number;
  /** Compactions and flushes that failed in a thread or `compactor`, and were rerun by the store. */
  readonly failedJobs: number;
  /** The reason for the most recent of those failures. */
  readonly lastJobFailure: string | undefined;
}

/** The fields that the store supplies directly. */
type StoreFields = Pick<
  LsmStatus,
  | ('state' | 'snapshots' | 'lastSequence' | 'memtableBytes' | 'immutableMemtables' | 'syncs')
  | ('freeBytes' | 'readOnlyStores')
  | ('task' | 'merge' | 'flushes' | 'merges' | 'moves' | 'failedJobs' | 'lastJobFailure')
>;

/** Assembles the status from the store and its components. */
export function statusOf(
  { versions, tables, log }: Recovered,
  limits: CompactionLimits,
  { writers, heldBatches, pressure }: BackPressure,
  fields: StoreFields,
): LsmStatus {
  const { levels, levelBytes } = versions.current;
  const tableBytes = levels.reduce((sum, each) => sum + totalBytes(each), 0);
  const derived = {
    bytes: tableBytes + log.bytes + versions.manifestBytes,
    writers,
    heldBatches,
    pressure,
    syncedSequence: log.syncedSequence,
    levels: levels.map((each, level) => ({ tables: each.length, bytes: levelBytes[level]! })),
    debtBytes: debtBytes(versions.current, limits),
    openTables: tables.openTables,
    cachedBytes: tables.cachedBytes,
    logBytesWritten: log.bytesWritten,
    tableBytesWritten: versions.tableBytesWritten,
    writeAmplification: 1 + versions.tableBytesWritten / log.bytesWritten,
  };
  // Callers poll, and a spread of objects this large is many times slower.
  return Object.assign(fields, derived, tables.statistics);
}
