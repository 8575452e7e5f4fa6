/**
 * Read-only recovery of a version 1 Raft log.
 *
 * The log is one stream of records across segments. A record is `crc u32, length u32, type u8,
 * entry kind u8`, six unused bytes and a body, padded to a multiple of 8. Its checksum is seeded
 * with its position in the stream. An invalid record ends the log (a torn write), unless a later
 * `synced` record shows that it had been synced: then the log is corrupt.
 *
 * Cost: all segments are held in memory, as they were when release 0.1.0 opened the log.
 */
import type { EntryKind, HardState, LogEntry, LogPosition } from '@ds/raft';
import type { FileSystem } from '@ds/storage';
import { crc32, readWholeFile } from '@ds/storage/internal';
import { corrupt } from '../errors.ts';
import { FieldReader, tryParse } from './fields.ts';

export const HEADER_BYTES = 1024;
export const SEGMENT_NAME: RegExp = /^\d{16}\.log$/;

const SEGMENT_MAGIC = 'DSRAFTLG';
const RECORD_HEADER_BYTES = 16;
const RECORD = { entry: 1, hardState: 2, reset: 3, compact: 4, synced: 5 } as const;
const TAGGED_COMMAND = 1;
const ENTRY_KINDS: readonly EntryKind[] = [
  'command',
  'command',
  'register-session',
  'no-op',
  'configuration',
];

export interface LogOwner {
  readonly clusterId: string;
  readonly self: string;
}

export interface OldLog extends LogOwner {
  readonly hardState: HardState;
  readonly base: LogPosition;
  /** The encoded configuration at `base`; absent if no node has used the log. */
  readonly configuration: Uint8Array | undefined;
  /** Every entry after `base`, committed or not. */
  readonly entries: readonly LogEntry[];
  /** The size of the first segment. */
  readonly segmentBytes: number;
}

interface SegmentHeader extends LogOwner {
  /** The stream position of the segment's first record. */
  readonly start: number;
  readonly base: LogPosition;
  readonly last: LogPosition;
  readonly hardState: HardState;
}

interface Segment {
  readonly path: string;
  readonly sequence: number;
  readonly bytes: Uint8Array;
  /** Absent if invalid, which a crash can cause in the newest segment. */
  readonly header: SegmentHeader | undefined;
}

/** Whether a file is a version 1 segment, even if its magic or the rest of its header is damaged. */
export function isOldSegment(bytes: Uint8Array): boolean {
  if (hasMagic(bytes, SEGMENT_MAGIC)) return true;
  if (bytes.length < HEADER_BYTES) return false;
  const repaired = Uint8Array.from(bytes.subarray(0, HEADER_BYTES));
  repaired.set(new TextEncoder().encode(`${SEGMENT_MAGIC}\0\0\0\x01`));
  return readOwner(repaired) !== undefined;
}

function hasMagic(bytes: Uint8Array, magic: string): boolean {
  return String.fromCharCode(...bytes.subarray(0, 12)) === `${magic}\0\0\0\x01`;
}

/**
 * The node and cluster that a log segment or snapshot file belongs to, read from its header.
 * Returns `undefined` if the header is invalid.
 */
export function readOwner(bytes: Uint8Array, magic: string = SEGMENT_MAGIC): LogOwner | undefined {
  const end = HEADER_BYTES - 4;
  if (bytes.length < HEADER_BYTES || !hasMagic(bytes, magic)) return undefined;
  if (crc32(bytes, 0, end) !== new FieldReader(bytes, end).uint(4)) return undefined;
  const reader = new FieldReader(bytes, 360);
  return { clusterId: reader.text(reader.uint(2)), self: reader.text(reader.uint(2)) };
}

export function readPosition(reader: FieldReader): LogPosition {
  return { index: reader.uint(8), term: reader.uint(8) };
}

function readHardState(reader: FieldReader): HardState {
  const term = reader.uint(8);
  const length = reader.uint(2);
  return { term, votedFor: length === 0xffff ? undefined : reader.text(length) };
}

function readSegment(fileSystem: FileSystem, directory: string, name: string): Segment {
  const path = `${directory}/${name}`;
  const sequence = Number.parseInt(name, 10);
  const bytes = readWholeFile(fileSystem, path);
  const owner = readOwner(bytes);
  const reader = new FieldReader(bytes, 16);
  // After a power failure, a new segment can contain the blocks of a deleted one.
  if (!owner || reader.uint(8) !== sequence) return { path, sequence, bytes, header: undefined };
  const header = {
    ...owner,
    start: reader.uint(8),
    base: readPosition(reader),
    last: readPosition(reader),
    hardState: readHardState(reader),
  };
  return { path, sequence, bytes, header };
}

/** @throws {MigrateError} `MIGRATE_CORRUPT` if synced records are invalid or missing. */
export function readOldLog(fileSystem: FileSystem, directory: string): OldLog {
  const names = fileSystem.list(directory).filter((name) => SEGMENT_NAME.test(name));
  const segments = names.sort().map((name) => readSegment(fileSystem, directory, name));
  const first = segments[0];
  if (first?.header === undefined) throw corrupt(first?.path ?? directory, 'invalid header');
  const { clusterId, self } = first.header;
  for (const { path, header } of segments) {
    if (header === undefined || (header.clusterId === clusterId && header.self === self)) continue;
    throw corrupt(path, `it belongs to node '${header.self}' of cluster '${header.clusterId}'`);
  }
  const state = new LogState(first.header);
  let position = first.header.start;
  for (const [i, segment] of segments.entries()) {
    const isConsecutive = segment.sequence === first.sequence + i;
    if (segment.header !== undefined && isConsecutive) {
      const next = segments[i + 1];
      const nextStart = next?.sequence === segment.sequence + 1 ? next.header?.start : undefined;
      position = replay(segment, segment.header.start, nextStart, state);
      if (position === nextStart && (i === 0 || position > segment.header.start)) continue;
    }
    checkTornTail(segments.slice(i), isConsecutive, position);
    break;
  }
  const { hardState, base, configuration, firstIndex } = state;
  if (firstIndex > base.index + 1) throw corrupt(directory, 'log segments are missing');
  const entries = state.entries.filter(({ index }) => index > base.index);
  return {
    clusterId,
    self,
    hardState,
    base,
    configuration,
    entries,
    segmentBytes: first.bytes.length,
  };
}

/** Applies a segment's valid records to `state`, and returns the stream position after them. */
function replay(
  { path, bytes }: Segment,
  start: number,
  nextStart: number | undefined,
  state: LogState,
): number {
  let position = start;
  while (nextStart === undefined || position < nextStart) {
    const offset = HEADER_BYTES + position - start;
    const record = recordAt(bytes, offset, position);
    if (record === undefined) break;
    if (!tryParse(() => state.apply(record))) {
      throw corrupt(path, `the record at byte ${offset} contradicts the preceding records`);
    }
    position += padded(record.length);
  }
  return position;
}

function padded(length: number): number {
  return Math.ceil(length / 8) * 8;
}

function recordAt(bytes: Uint8Array, offset: number, position: number): Uint8Array | undefined {
  if (offset + RECORD_HEADER_BYTES > bytes.length) return undefined;
  const reader = new FieldReader(bytes, offset);
  const [checksum, length] = [reader.uint(4), reader.uint(4)];
  const end = offset + padded(length);
  if (length < RECORD_HEADER_BYTES || end > bytes.length) return undefined;
  const isValid = crc32(bytes, offset + 4, end, (position / 8) >>> 0) === checksum;
  return isValid ? bytes.subarray(offset, offset + length) : undefined;
}

/** Throws if a record after `end` shows that the stream had been synced beyond `end`. */
function checkTornTail(rest: readonly Segment[], endsInFirst: boolean, end: number): void {
  for (const [i, { bytes, header }] of rest.entries()) {
    const containsEnd = endsInFirst && i === 0;
    if (header === undefined && !containsEnd) continue;
    const start = header?.start ?? end;
    const from = HEADER_BYTES + (containsEnd ? end - start : 0);
    for (let offset = from; offset < bytes.length; offset += 8) {
      if (bytes[offset + 8] !== RECORD.synced || bytes[offset + 7] !== 24) continue;
      const record = recordAt(bytes, offset, start + offset - HEADER_BYTES);
      if (record === undefined || new FieldReader(record, 16).uint(8) <= end) continue;
      throw corrupt(rest[0]!.path, 'synced log records are invalid or missing');
    }
  }
}

/** The result of replaying records in order. */
class LogState {
  hardState: HardState;
  base: LogPosition;
  configuration: Uint8Array | undefined;
  /** The index of `entries[0]`. Earlier entries were in deleted segments. */
  firstIndex: number;
  entries: LogEntry[] = [];

  constructor({ hardState, base, last }: SegmentHeader) {
    this.hardState = hardState;
    this.base = base;
    this.firstIndex = last.index + 1;
  }

  /** Returns whether the record can follow the preceding ones. */
  apply(record: Uint8Array): boolean {
    const reader = new FieldReader(record, RECORD_HEADER_BYTES);
    switch (record[8]) {
      case RECORD.entry:
        return this.#append(reader, record[9]!);
      case RECORD.hardState:
        this.hardState = readHardState(reader);
        return true;
      case RECORD.reset:
        this.base = readPosition(reader);
        this.configuration = reader.bytes();
        this.firstIndex = this.base.index + 1;
        this.entries = [];
        return true;
      case RECORD.compact: {
        const base = readPosition(reader);
        if (base.index < this.base.index) return true;
        this.base = base;
        this.configuration = reader.bytes();
        return true;
      }
      default:
        return record[8] === RECORD.synced;
    }
  }

  /** An entry replaces the entry at its index and all later ones. */
  #append(reader: FieldReader, code: number): boolean {
    const { index, term } = readPosition(reader);
    const kind = ENTRY_KINDS[code];
    if (!kind || index <= this.base.index || index > this.firstIndex + this.entries.length) {
      return false;
    }
    const tag =
      code === TAGGED_COMMAND
        ? { session: reader.uint(8), sequence: reader.uint(8), acknowledged: reader.uint(8) }
        : undefined;
    this.firstIndex = Math.min(this.firstIndex, index);
    this.entries.length = index - this.firstIndex;
    this.entries.push({ index, term, kind, command: reader.bytes(), tag });
    return true;
  }
}
