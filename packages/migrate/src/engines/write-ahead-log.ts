/**
 * Replays the write-ahead log of format 1, which both engines use. A record holds one batch:
 *
 * ```
 * varint count, then per operation: u8 kind, key, and the value (put) or end key (range deletion)
 * ```
 * Memory: the unflushed writes, which the old engine also kept in memory.
 */
import type { FileSystem } from '@ds/storage';
import { ByteReader, readWholeFile } from '@ds/storage/internal';
import { corrupt } from '../errors.ts';
import { padded, readHeader } from './file-header.ts';
import { compareVersions, type RangeTombstone, type Version } from './merge.ts';
import { highestSynced, readRecords } from './record-log.ts';

const PUT = 0;
const DELETE = 1;
const DELETE_RANGE = 2;

/** Where the log continues after the data in tables or pages. */
export interface LogPosition {
  readonly logNumber: number;
  readonly flushedSequence: number;
  readonly syncedSequence: number;
}

/** The writes in a log; `versions` are sorted. */
export interface LoggedWrites {
  readonly versions: Version[];
  readonly tombstones: RangeTombstone[];
}

/** Reads the segments from `position` on. @throws {MigrateError} if a synced write is missing */
export function replayLog(
  fileSystem: FileSystem,
  directory: string,
  magic: string,
  { logNumber, flushedSequence, syncedSequence }: LogPosition,
): LoggedWrites {
  const pathOf = (number: number): string => `${directory}/${padded(number)}.log`;
  const numbers = fileSystem
    .list(directory)
    .filter((name) => /^\d{6,}\.log$/.test(name))
    .map((name) => Number.parseInt(name, 10))
    .filter((number) => number >= logNumber)
    .sort((a, b) => a - b);
  if (numbers[0] !== logNumber) throw corrupt(pathOf(logNumber), 'the file is missing');

  const writes: LoggedWrites = { versions: [], tombstones: [] };
  let next = flushedSequence + 1;
  let synced = syncedSequence;
  let lastRead = pathOf(logNumber);
  let hasGap = false;
  for (const number of numbers) {
    const path = pathOf(number);
    const bytes = readWholeFile(fileSystem, path);
    synced = Math.max(synced, highestSynced(bytes, number));
    hasGap ||= readHeader(bytes, magic, number) !== next;
    // Only the first segment's header is known to have been synced.
    if (hasGap && number === logNumber) throw corrupt(path, 'the header is invalid');
    if (hasGap) continue;
    lastRead = path;
    next = readRecords(bytes, number, next, (payload, sequence) =>
      readBatch(new ByteReader(payload, path), sequence, writes),
    );
  }
  if (synced >= next) throw corrupt(lastRead, `write ${next} was synced and is unreadable`);
  writes.versions.sort(compareVersions);
  return writes;
}

/** Whether a segment holds anything besides its header. */
export function hasRecords(fileSystem: FileSystem, path: string): boolean {
  return readWholeFile(fileSystem, path).some((byte, index) => index >= 32 && byte !== 0);
}

function readBatch(reader: ByteReader, firstSequence: number, into: LoggedWrites): number {
  const count = reader.varint();
  for (let sequence = firstSequence; sequence < firstSequence + count; sequence += 1) {
    const kind = reader.u8();
    const key = reader.prefixed();
    if (kind === PUT) into.versions.push({ key, sequence, value: reader.prefixed() });
    else if (kind === DELETE) into.versions.push({ key, sequence, value: undefined });
    else if (kind === DELETE_RANGE) {
      into.tombstones.push({ start: key, end: reader.prefixed(), sequence });
    } else throw reader.corrupt(`unknown operation ${kind}`);
  }
  if (!reader.done) throw reader.corrupt('a batch has trailing bytes');
  return count;
}
