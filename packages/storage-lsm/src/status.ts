/** The status that a store reports. */
import type { StoreStatus } from '@ds/storage';
import { type CompactionLimits, debtBytes } from './compaction/compaction.ts';
import { totalBytes } from './levels/version.ts';
import type { Recovered } from './recovery.ts';
import type { ReadStatistics } from './table/read-statistics.ts';
import type { BackPressure, Pressure } from './write/back-pressure.ts';

/** A merge under way. */
export interface CompactionStatus {
  /** The level that it takes tables from. */
  readonly level: number;
  /** How many entries it reads, and how many it has read so far. */
  readonly entries: number;
  readonly entriesRead: number;
  /** Whether a compactor does it. */
  readonly isElsewhere: boolean;
}

export interface LsmStatus extends StoreStatus, Readonly<ReadStatistics> {
  /**
   * `'slowed'`: a write's promise may wait for a slice of a merge. `'held'`: batches wait their
   * turn, because memtables or level 0 are full.
   */
  readonly writers: 'flowing' | 'slowed' | 'held';
  readonly heldBatches: number;
  /** What slows or holds them. */
  readonly pressure: Pressure;
  /** Operations written so far, over the store's life. */
  readonly lastSequence: number;
  /** Operations known to be durable. */
  readonly syncedSequence: number;
  readonly memtableBytes: number;
  readonly immutableMemtables: number;
  readonly levels: readonly { readonly tables: number; readonly bytes: number }[];
  /** At least so many bytes are still to be merged. */
  readonly debtBytes: number;
  readonly openTables: number;
  readonly cachedBytes: number;
  /**
   * Bytes written to logs and tables since opening. Moving a table between levels writes nothing.
   */
  readonly logBytesWritten: number;
  readonly tableBytesWritten: number;
  /**
   * Bytes written in all, divided by those written to the log, which are about those of the
   * batches.
   */
  readonly writeAmplification: number;
  /** Groups of durable writes synced since opening. */
  readonly syncs: number;
  readonly task: 'idle' | 'flush' | 'merge';
  readonly merge: CompactionStatus | undefined;
  readonly flushes: number;
  readonly merges: number;
  /** Compactions that needed no merging. */
  readonly moves: number;
  /** Merges that a compactor failed to do, and that the store's own thread did instead. */
  readonly failedJobs: number;
  /** Why it failed at the last of them. */
  readonly lastJobFailure: string | undefined;
}

/** The values that only the store itself knows. */
type Whole = Pick<
  LsmStatus,
  | ('state' | 'snapshots' | 'lastSequence' | 'memtableBytes' | 'immutableMemtables' | 'syncs')
  | ('task' | 'merge' | 'flushes' | 'merges' | 'moves' | 'failedJobs' | 'lastJobFailure')
>;

/** Puts the status together, from the store and its parts. */
export function statusOf(
  { versions, tables, log }: Recovered,
  limits: CompactionLimits,
  { writers, heldBatches, pressure }: BackPressure,
  whole: Whole,
): LsmStatus {
  const { levels, levelBytes } = versions.current;
  const tableBytes = levels.reduce((sum, each) => sum + totalBytes(each), 0);
  return {
    ...whole,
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
    ...tables.statistics,
  };
}
