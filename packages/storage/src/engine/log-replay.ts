/**
 * Reads the logs back at recovery. Finds the operations since the last flush, and whether a crash
 * or damage has ended them.
 *
 * The logs are one sequence of records, cut into segments. Reading stops where the sequence first
 * breaks: at a record that is not whole, or at a segment that does not go on where the one before
 * ended. The rest is searched only for a claim (see record-log.ts) that the missing part had been
 * synced. The caller may know of such a claim, too. If there is one, it is damage. If there is
 * none, a crash lost writes that had not been promised to anybody.
 */
import { StorageError } from '../errors.ts';
import type { BasicFileSystem } from '../file-system.ts';
import { replayBatch } from './batch-codec.ts';
import { corrupt } from './byte-reader.ts';
import {
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type FileFormatInput,
  fileName,
  isOfOtherStore,
} from './file-header.ts';
import { Memtable } from './memtable.ts';
import { claimBehind, scanLog } from './record-log.ts';
import type { LogDecisions } from './safety-rules.ts';
import { readWholeFile } from './whole-file.ts';

export interface LogReplayOptions {
  readonly fileSystem: BasicFileSystem;
  readonly directory: string;
  readonly format: FileFormatInput;
  /** @default the logs of any store are accepted */
  readonly storeId?: number;
  readonly decisions: LogDecisions;
  /** A memtable of this size takes no further batch. */
  readonly memtableBytes: number;
  /** Takes each memtable as soon as it is full, so that not all have to fit into memory at once. */
  take?(memtable: Memtable): void;
}

/** A log whose records count, and where they end. */
export interface LogEnd {
  readonly number: number;
  readonly offset: number;
}

export interface LogReplay {
  /** What the logs held and nobody took, the oldest first; none is empty. */
  readonly memtables: readonly Memtable[];
  readonly lastSequence: number;
  /**
   * The oldest first. Everything else in the logs was never promised, or is a log that was only
   * begun.
   */
  readonly ends: readonly LogEnd[];
}

/**
 * Reads the logs `numbers`, ascending. The first has to exist whole: its beginning was durable
 * before anything named it. The others may have been cut short by a crash, down to nothing.
 */
export function replayLogs(
  numbers: readonly number[],
  { flushedSequence, syncedSequence }: { flushedSequence: number; syncedSequence: number },
  options: LogReplayOptions,
): LogReplay {
  const { fileSystem, directory, format, decisions, memtableBytes } = options;
  const memtables: Memtable[] = [];
  const ends: LogEnd[] = [];
  let next = flushedSequence + 1;
  let claimed = syncedSequence;
  let end: { path: string; offset: number } | undefined;
  let broken = false;
  numbers.forEach((number, index) => {
    const path = `${directory}/${fileName(format, number)}`;
    const bytes = readWholeFile(fileSystem, path);
    const first = readHeader(bytes, number, path, index === 0, options);
    if (first === 'foreign') return;
    if (first !== next && index === 0)
      throw corrupt(path, 16, 'it does not go on where what was written out ends');
    if (broken || first !== next) {
      // Without a header it was only begun, or is no log at all. The next log may continue the
      // sequence.
      broken ||= first !== undefined;
      end ??= { path, offset: 0 };
      claimed = Math.max(claimed, claimBehind(bytes, FILE_HEADER_BYTES, number, decisions));
      return;
    }
    const scan = scanLog(bytes, number, next, decisions, (record) => {
      let memtable = memtables.at(-1);
      if (memtable === undefined || memtable.bytes >= memtableBytes) {
        if (options.take) for (const full of memtables.splice(0)) options.take(full);
        memtable = new Memtable(record.firstSequence, memtableBytes);
        memtables.push(memtable);
      }
      const payload = { start: record.payloadStart, end: record.payloadEnd, path };
      return replayBatch(bytes, payload, record.firstSequence, memtable);
    });
    next = scan.nextSequence;
    claimed = Math.max(claimed, scan.syncedSequence);
    end = { path, offset: scan.endOffset };
    ends.push({ number, offset: scan.endOffset });
  });
  if (claimed >= next) {
    throw corrupt(end!.path, end!.offset, 'a record that had been synced is not whole');
  }
  return { memtables, lastSequence: next - 1, ends };
}

/**
 * The sequence a log begins with; `undefined` when a crash may have cut its header off, `'foreign'`
 * for a log of another store that somebody has copied here.
 */
function readHeader(
  bytes: Uint8Array,
  number: number,
  path: string,
  isFirst: boolean,
  { format, storeId, decisions }: LogReplayOptions,
): number | 'foreign' | undefined {
  try {
    return decodeFileHeader(bytes, { format, number, path, storeId }, decisions).firstSequence;
  } catch (error) {
    if (isFirst || !(error instanceof StorageError)) throw error;
    if (isOfOtherStore(error)) return 'foreign';
    // The checksum is right and the version is newer: a crash does not do that.
    if (error.code === 'STORAGE_FORMAT' && error.offset === 8) throw error;
    return undefined;
  }
}
