/**
 * Reads a log's segments at startup and distinguishes a torn write from corruption.
 *
 * A crash leaves a prefix of the writes, followed by any mix of intact records, torn records and
 * zeros. That tail was written after the last reported sync and was never acknowledged, so it is
 * truncated. Corruption of synced data must never be truncated silently. Both look the same at the
 * first invalid record (the break). To distinguish them, the log appends a `synced` record with the
 * durable position after each sync:
 *
 *   a valid `synced` record after the break names a position beyond it  ->  RAFT_CORRUPT
 *   no such record                                                      ->  torn tail
 *
 * One case stays ambiguous: corruption of exactly the last batch, combined with a power loss before
 * that batch's `synced` record or any later one reached the disk.
 *
 * Earlier segments must be intact up to the start of the next. A break in one is classified by the
 * same rule, using the later segments' records. So is a gap in the sequence numbers: old segments
 * are deleted in order and durably, so a gap means a directory entry lost in a crash, or
 * corruption.
 */
import { isErrorOf } from '@ds/internal';
import type { File, FileSystem } from '@ds/storage';
import { readFirstBytes, readWholeFile } from '@ds/storage/internal';
import { RaftError } from '../errors.ts';
import { LogIndex } from './log-index.ts';
import { segmentPath, segmentsOf } from './log-names.ts';
import {
  decodeRecord,
  decodeSegmentHeader,
  HEADER_BYTES,
  type Identity,
  recordEnd,
  type SegmentHeader,
  type SegmentRecord,
  syncedBefore,
} from './segment-format.ts';

interface SegmentLocation {
  readonly path: string;
  readonly sequence: number;
  readonly start: number;
  end: number;
  /** File size in bytes. */
  size: number;
}

/** An open segment file, holding the stream from `start` to `end`. */
export interface Segment extends SegmentLocation {
  readonly file: File;
}

export interface ReadLogOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly identity: Identity;
}

export interface ReadLog {
  readonly segments: Segment[];
  readonly index: LogIndex;
  /** The durable position according to the log's own `synced` records. */
  readonly synced: number;
  /** The current segment has a torn tail, which must be zeroed before the next write. */
  readonly torn: boolean;
  /** Segments after the break, to be deleted. */
  readonly leftovers: readonly string[];
}

interface ScannedLog extends Omit<ReadLog, 'segments'> {
  readonly locations: readonly SegmentLocation[];
}

interface FoundSegment {
  readonly path: string;
  readonly sequence: number;
  /** Reads the entire file. Segments are read one at a time to bound memory. */
  readonly read: () => Uint8Array;
  /** `undefined` if the header is corrupt, torn, or that of another segment. */
  readonly header: SegmentHeader | undefined;
}

/**
 * Reads all segments in `directory`. Returns `undefined` if there are none.
 * @throws {RaftError} `RAFT_CORRUPT`, `RAFT_FORMAT` or `RAFT_WRONG_IDENTITY`.
 */
export function readLog(options: ReadLogOptions): ReadLog | undefined {
  const scanned = scanSegments(options);
  if (scanned === undefined) return undefined;
  const { locations, ...log } = scanned;
  return { ...log, segments: openSegments(options.fileSystem, locations) };
}

/** Like {@link readLog}, but opens no file for writing. */
export function scanSegments(options: ReadLogOptions): ScannedLog | undefined {
  const { fileSystem, directory, identity } = options;
  const found = findSegments(fileSystem, directory, identity);
  const [first] = found;
  if (first === undefined) return undefined;
  if (first.header === undefined) throw corrupt(first.path, 0, 'its header is invalid');
  const index = new LogIndex(first.header);
  const locations: SegmentLocation[] = [];
  let synced = first.header.start;
  let position = synced;
  let torn = false;
  for (const [i, { path, sequence, read, header }] of found.entries()) {
    const bytes = read();
    const isNext = sequence === first.sequence + i;
    if (header !== undefined && isNext) {
      const limit = startOfNext(found, i);
      const scan = replay(bytes, header.start, index, path, limit);
      synced = Math.max(synced, scan.synced);
      position = scan.end;
      // A later segment counts only if it has its first record, which holds the configuration.
      const isBegun = i === 0 || position > header.start;
      const place = { path, sequence, start: header.start, end: position, size: bytes.length };
      if (isBegun) locations.push(place);
      const at = HEADER_BYTES + position - header.start;
      if (isBegun && (limit === undefined ? isBlank(bytes, at) : position === limit)) continue;
      torn = true;
    }
    // The stream breaks here: inside this segment, or at a segment whose creation was cut short.
    classifyBreak(found.slice(i), isNext, position);
    break;
  }
  if (!index.isComplete) throw corrupt(directory, undefined, 'segments are missing');
  const leftovers = found.slice(locations.length).map(({ path }) => path);
  return { locations, index, synced, torn, leftovers };
}

/** Start position of the segment after `found[i]`, if it exists and has a valid header. */
function startOfNext(found: readonly FoundSegment[], i: number): number | undefined {
  const next = found[i + 1];
  return next?.sequence === found[i]!.sequence + 1 ? next.header?.start : undefined;
}

function openSegments(fileSystem: FileSystem, locations: readonly SegmentLocation[]): Segment[] {
  const segments: Segment[] = [];
  try {
    for (const place of locations) {
      segments.push({ ...place, file: fileSystem.open(place.path, { mode: 'write' }) });
    }
    return segments;
  } catch (error) {
    for (const { file } of segments) file.close();
    throw error;
  }
}

function findSegments(
  fileSystem: FileSystem,
  directory: string,
  identity: Identity,
): FoundSegment[] {
  const found: FoundSegment[] = [];
  const place = { directory, logId: identity.logId };
  for (const sequence of segmentsOf(fileSystem, place)) {
    const path = segmentPath(place, sequence);
    // A read error aborts recovery. Treating it as a torn write would discard the segment.
    const start = readFirstBytes(fileSystem, path, HEADER_BYTES);
    const header = decodeSegmentHeader(start, identity, path);
    // After a power loss, a segment that was never synced may hold the bytes of a deleted one.
    const isOwn = header?.sequence === sequence;
    const read = (): Uint8Array => readWholeFile(fileSystem, path);
    found.push({ path, sequence, read, header: isOwn ? header : undefined });
  }
  return found;
}

/** Indexes a segment's records in order, up to the first invalid one or to `limit`. */
function replay(
  bytes: Uint8Array,
  start: number,
  index: LogIndex,
  path: string,
  limit: number = Number.POSITIVE_INFINITY,
): { readonly end: number; readonly synced: number } {
  let at = HEADER_BYTES;
  let synced = 0;
  for (;;) {
    const position = start + at - HEADER_BYTES;
    const end = position < limit ? recordEnd(bytes, at, position) : 0;
    if (end === 0) return { end: position, synced };
    const record = indexRecord(bytes, at, index, position);
    if (record === undefined) {
      throw corrupt(path, at, 'a record is inconsistent with the preceding records');
    }
    if (record.kind === 'synced') synced = Math.max(synced, record.before);
    at = end;
  }
}

/** Decodes and indexes the record at `at`. Returns `undefined` if it is inconsistent. */
function indexRecord(
  bytes: Uint8Array,
  at: number,
  index: LogIndex,
  position: number,
): SegmentRecord | undefined {
  try {
    const record = decodeRecord(bytes, at);
    return record !== undefined && index.replay(record, position) ? record : undefined;
  } catch (error) {
    // A `TypeError` means an invalid configuration.
    if (!isErrorOf(error, TypeError)) throw error;
    return undefined;
  }
}

/**
 * Throws if a record after the break proves that the broken range was synced. `isNext` is true if
 * `rest[0]` contains or directly follows the break, and false if it follows a gap.
 */
function classifyBreak(rest: readonly FoundSegment[], isNext: boolean, position: number): void {
  for (const [i, { path, read, header }] of rest.entries()) {
    const isBroken = isNext && i === 0;
    // Without a header, a segment's start is known only if it directly follows the break.
    if (header === undefined && !isBroken) continue;
    const start = header?.start ?? position;
    const broken = HEADER_BYTES + position - start;
    const bytes = read();
    for (let at = isBroken ? broken : HEADER_BYTES; at < bytes.length; at += 8) {
      const synced = syncedBefore(bytes, at, start + at - HEADER_BYTES);
      // A crash can tear only bytes that were not yet synced.
      if (synced <= position) continue;
      if (isBroken) throw corrupt(path, broken, 'synced data is invalid');
      throw corrupt(
        rest[0]!.path,
        undefined,
        'this segment or an earlier one is invalid or missing',
      );
    }
  }
}

function isBlank(bytes: Uint8Array, from: number): boolean {
  for (let at = from; at < bytes.length; at += 1) if (bytes[at] !== 0) return false;
  return true;
}

export function corrupt(path: string, offset: number | undefined, why: string): RaftError {
  const place = offset === undefined ? '' : ` at byte ${offset}`;
  return new RaftError('RAFT_CORRUPT', `${path} is corrupt${place}: ${why}`, { path, offset });
}
