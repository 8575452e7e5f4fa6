/** Deprecated aliases exported by `@ds/storage/engine`. */

import { halfOpen as currentHalfOpen, type HalfOpen } from '../key-range.ts';
import type { Bounds } from '../key-value-store.ts';
import { readWhileWriterActive } from './concurrent-read.ts';
import { DeletedRangeCache } from './deleted-range-cache.ts';
import { FifoQueue } from './fifo-queue.ts';
import { assertNoForeignFiles } from './foreign-files.ts';
import {
  type LogRecord,
  type LogScan,
  runToCompletion,
  scanRecords,
  scanRecordsInSlices,
} from './record-log.ts';
import { SpaceReserve, type SpaceReserveOptions } from './space-reserve.ts';
import { StoreState } from './store-state.ts';
import { TombstoneSkipper } from './tombstone-skipper.ts';
import { Yielder, type YielderClock, YieldingIterator } from './yielder.ts';

/** @deprecated Import `halfOpen` from `@ds/storage`. */
export function halfOpen(bounds: Bounds): HalfOpen {
  return currentHalfOpen(bounds);
}

/** @deprecated Give the log's `FileFormat` a `name`, and use `fileName(format, number)`. */
export function logName(number: number): string {
  return `${paddedNumber(number)}.log`;
}

/** @deprecated Use `fileName(format, number)`, which pads the number in the same way. */
export function paddedNumber(number: number): string {
  return String(number).padStart(6, '0');
}

/**
 * Replaces the checks with which a log is read.
 * @deprecated Leave the `decisions` argument out. The checks are built in.
 */
export interface LogDecisions {
  /** Whether the data passes its checksum. */
  checksumMatches(stored: number, computed: number): boolean;
  /** Whether a record found in a log was written to this log and comes next. */
  isNextRecord(facts: RecordFacts): boolean;
}

/** @deprecated Only {@link LogDecisions} uses it. */
export interface RecordFacts {
  /** The number of the log that is being read. */
  readonly logNumber: number;
  /** The log number in the record. */
  readonly recordNumber: number;
  /** The expected sequence. */
  readonly nextSequence: number;
  /** The record's actual first sequence. */
  readonly firstSequence: number;
}

/** @deprecated Leave the `decisions` argument out, which has the same effect. */
export const SAFE_LOG_DECISIONS: LogDecisions = {
  checksumMatches: (stored, computed) => stored === computed,
  isNextRecord: ({ logNumber, recordNumber, nextSequence, firstSequence }) =>
    recordNumber === logNumber && firstSequence === nextSequence,
};

/** @deprecated Use `scanRecords`. */
export function scanLog(
  bytes: Uint8Array,
  logNumber: number,
  nextSequence: number,
  decisions: LogDecisions,
  onRecord: (record: LogRecord) => number,
): LogScan {
  return scanRecords(bytes, logNumber, nextSequence, onRecord, decisions);
}

/** @deprecated Use `scanRecordsInSlices`. */
export function scanLogInSlices(
  bytes: Uint8Array,
  logNumber: number,
  nextSequence: number,
  decisions: LogDecisions,
  onRecord: (record: LogRecord) => number,
  sliceBytes: number,
): Generator<void, LogScan> {
  return scanRecordsInSlices(bytes, logNumber, nextSequence, onRecord, sliceBytes, decisions);
}

/** @deprecated Use `assertNoForeignFiles`. */
export const checkUnoccupied: typeof assertNoForeignFiles = assertNoForeignFiles;

/** @deprecated Use `runToCompletion`. */
export const inOneGo: typeof runToCompletion = runToCompletion;

/** @deprecated Use `readWhileWriterActive`. */
export const readBesideWriter: typeof readWhileWriterActive = readWhileWriterActive;

export {
  /** @deprecated Use `DeletedRangeCache`. */
  DeletedRangeCache as Gaps,
  /** @deprecated Use `FifoQueue`. */
  FifoQueue as WaitingLine,
  /** @deprecated Use `SpaceReserve`. */
  SpaceReserve as Reserve,
  /** @deprecated Use `StoreState`. */
  StoreState as Health,
  /** @deprecated Use `TombstoneSkipper`. */
  TombstoneSkipper as DeadRun,
  /** @deprecated Use `Yielder`. */
  Yielder as Pace,
  /** @deprecated Use `YieldingIterator`. */
  YieldingIterator as PacedIterator,
};

/** @deprecated Use `YielderClock`. */
export type PaceClock = YielderClock;

/** @deprecated Use `SpaceReserveOptions`. */
export type ReserveOptions = SpaceReserveOptions;
