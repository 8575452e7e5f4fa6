/**
 * The parts that all engines share: the log that survives crashes, the buffer of the newest
 * entries, and their encoding in bytes.
 */
export { laterKey, successor } from './bytes.ts';
export { completeFileSystem, takeLock } from './complete-file-system.ts';
export { halfOpen, logName, paddedNumber } from './deprecated.ts';
export { encodeBatch, replayBatch } from './engine/batch-codec.ts';
export { changed, readBesideWriter } from './engine/beside-writer.ts';
export {
  type BoundedBatch,
  type BoundedOperation,
  type BoundedRange,
  bounded,
  FIRST_KEY,
} from './engine/bounded-batch.ts';
export { ByteReader, corrupt } from './engine/byte-reader.ts';
export {
  ByteWriter,
  getU32,
  getU64,
  setU32,
  setU64,
  setVarint,
} from './engine/byte-writer.ts';
export { copyOf, viewOf } from './engine/copies.ts';
export {
  type Cursor,
  type CursorInput,
  compareEntries,
  compareRanges,
  NO_BYTES,
} from './engine/cursor.ts';
export { DeadRun } from './engine/dead-run.ts';
export {
  checkMagic,
  checkVersion,
  decodeFileHeader,
  type ExpectedHeader,
  encodeFileHeader,
  FILE_HEADER_BYTES,
  type FileFormat,
  type FileFormatInput,
  type FileHeader,
  type FileHeaderInput,
  fileName,
  isKnownToBeMadeByStore,
  isMadeByStore,
  numberIn,
} from './engine/file-header.ts';
export {
  coverOf,
  type FoundRange,
  FragmentProbe,
  type TombstoneProbe,
} from './engine/fragment-probe.ts';
export { Gaps } from './engine/gaps.ts';
export { GroupCommit, type GroupCommitOptions } from './engine/group-commit.ts';
export { Health } from './engine/health.ts';
export { LastKey } from './engine/last-key.ts';
export {
  type LogDecisions,
  type RecordFacts,
  SAFE_LOG_DECISIONS,
} from './engine/log-decisions.ts';
export {
  type LogEnd,
  type LogReplay,
  type LogReplayOptions,
  replayLogs,
} from './engine/log-replay.ts';
export { ABSENT, Memtable, type MemtableMemory } from './engine/memtable.ts';
export { MergeCursor } from './engine/merge-cursor.ts';
export { checkUnoccupied } from './engine/occupants.ts';
export { Pace, type PaceClock, PacedIterator } from './engine/pace.ts';
export {
  coveringSequence,
  FragmentRun,
  mergeFragments,
  NO_FRAGMENTS,
  newestVisible,
  RangeTombstones,
  startsBy,
  type TombstoneFragment,
} from './engine/range-tombstones.ts';
export {
  claimBehind,
  inOneGo,
  type LogRecord,
  type LogScan,
  RECORD_HEADER_BYTES,
  type RecordStart,
  scanLog,
  scanLogInSlices,
  sealRecord,
} from './engine/record-log.ts';
export { isFull, Reserve, type ReserveOptions } from './engine/reserve.ts';
export { VisibleCursor } from './engine/visible-cursor.ts';
export { WaitingLine } from './engine/waiting-line.ts';
export { readFirstBytes, readStart, readWholeFile } from './engine/whole-file.ts';
export {
  isDeletion,
  type LogSegment,
  WriteAheadLog,
  type WriteAheadLogOptions,
} from './engine/write-ahead-log.ts';
export { checkOpening, checkPath, checkTransfer } from './file-arguments.ts';
