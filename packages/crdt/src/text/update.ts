/**
 * Updates: what one replica tells another, segment after segment (docs/format.md draws them).
 *
 * A segment is a run of one replica's events, each following on the one before. It describes what
 * its author saw: a position in the author's document, and which other events the author knew.
 * Positions are relative to the end of the author's last edit. Most edits continue there and need
 * no position, so a typed ASCII character takes one byte and its name.
 */
import { type Validator, validator } from '@ds/internal';
import { type ByteReader, type ByteWriter, readWord, writeWord } from '../bytes.ts';
import { CrdtError, malformed } from '../errors.ts';
import {
  BACKSPACE,
  eventsOf,
  INSERT,
  MAX_BACKSPACES,
  type OperationKind,
  REVERT,
} from './operation-log.ts';

/** The name of an event: the `sequence`th that `replica` made, from 0 on. */
export interface EventId {
  readonly replica: number;
  readonly sequence: number;
}

/** Events, mostly characters, whose names follow on each other: `sequence`, `sequence + 1`, ... */
export interface CharacterRun extends EventId {
  readonly count: number;
}

/** For each replica, how many of its events are known: everything that a replica knows. */
export type VersionVector = ReadonlyMap<number, number>;

export interface Segment extends EventId {
  readonly kind: OperationKind;
  /**
   * How far from where its author's event before it ended; from 0 for the author's first. Of a
   * revert: how far its first event is from its own name, less than 0.
   */
  readonly offset: number;
  readonly count: number;
  /** What it inserts, `count` UTF-16 code units. */
  readonly text: string;
  /** What it follows on; undefined: on its author's event before it, alone. */
  readonly parents: readonly EventId[] | undefined;
  /** A sum of what it follows on (impostor.ts), for a receiver that has this already. */
  readonly checksum?: number | undefined;
}

export const versionVector: Validator<VersionVector> = /* @__PURE__ */ validator(
  'a Map from version()',
  (value) => value instanceof Map,
);

export const reportMap: Validator<ReadonlyMap<number, VersionVector>> = /* @__PURE__ */ validator(
  'a Map from replica id to version()',
  (value) => value instanceof Map && [...value.values()].every((each) => each instanceof Map),
);

export const eventId: Validator<EventId> = /* @__PURE__ */ validator(
  'an object with a replica and a sequence, both integers',
  (value) => {
    const { replica, sequence } = (value ?? {}) as Partial<EventId>;
    return Number.isSafeInteger(replica) && Number.isSafeInteger(sequence);
  },
);

export const MAX_REPLICA: number = 2 ** 32 - 1;
/** Events of one replica, and characters of one document. */
export const MAX_EVENTS: number = 2 ** 30 - 1;

/** Stands before a base (base.ts) instead of a segment. */
export const BASE = 0xc0;
/** Stands before a segment, and then the sum of its past. */
const CHECKSUM = 0xc1;
const FULL = 0x80;
const KIND = 0x03;
const HAS_PARENTS = 0x04;
const HAS_OFFSET = 0x08;
const HAS_COUNT = 0x10;
/** Of the replica of the segment before, and following on its last event. */
const CONTINUES = 0x20;
const NO_PREDECESSOR = 'event without predecessor';

export function writeSegment(writer: ByteWriter, segment: Segment, before?: Segment): void {
  const { kind, offset, count, text, parents, checksum } = segment;
  if (checksum !== undefined) {
    writer.byte(CHECKSUM);
    writeWord(writer, checksum);
  }
  const continues =
    before !== undefined &&
    before.replica === segment.replica &&
    sequenceAfter(before) === segment.sequence;
  if (kind === INSERT && count === 1 && offset === 0 && !parents && !continues) {
    const code = text.charCodeAt(0);
    if (code < FULL) {
      writer.byte(code);
      writer.integer(segment.replica);
      writer.integer(segment.sequence);
      return;
    }
  }
  let head = FULL | kind;
  if (parents !== undefined) head |= HAS_PARENTS;
  if (offset !== 0) head |= HAS_OFFSET;
  if (count !== 1) head |= HAS_COUNT;
  if (continues) head |= CONTINUES;
  writer.byte(head);
  if (!continues) {
    writer.integer(segment.replica);
    writer.integer(segment.sequence);
  }
  if (parents !== undefined) {
    writer.integer(parents.length);
    for (const { replica, sequence } of parents) {
      writer.integer(replica);
      writer.integer(sequence);
    }
  }
  if (offset !== 0) writer.signed(offset);
  if (count !== 1) writer.integer(count);
  if (kind === INSERT) writeText(writer, text);
}

/**
 * Reads the rest of a segment that starts with `head`, after `before`. Checks its form; whether its
 * positions exist shows when it is applied.
 */
export function readSegment(
  reader: ByteReader,
  first: number,
  before: Segment | undefined,
): Segment {
  const checksum = first === CHECKSUM ? readWord(reader) : undefined;
  const head = first === CHECKSUM ? reader.byte() : first;
  if (head >= BASE)
    throw new CrdtError('CRDT_FORMAT', 'unsupported segment: upgrade or pass `pruning`');
  if (head < FULL) {
    const replica = reader.atMost(MAX_REPLICA, 'a replica');
    const sequence = reader.atMost(MAX_EVENTS, 'a sequence');
    if (sequence === 0) throw malformed(NO_PREDECESSOR);
    return segmentOf(
      replica,
      sequence,
      INSERT,
      0,
      1,
      String.fromCharCode(head),
      undefined,
      checksum,
    );
  }
  const kind = (head & KIND) as OperationKind;
  const { replica, sequence } = (head & CONTINUES) === 0 ? readId(reader) : idAfter(before);
  const parents = (head & HAS_PARENTS) === 0 ? undefined : readParents(reader);
  const offset = (head & HAS_OFFSET) === 0 ? 0 : reader.signed();
  const count = (head & HAS_COUNT) === 0 ? 1 : reader.atMost(MAX_EVENTS, 'a length');
  checkCount(kind, count);
  if (sequence + eventsOf(kind, count) > MAX_EVENTS) throw malformed('too many events');
  if (kind === REVERT && (offset + count > 0 || sequence + offset < 0)) {
    throw malformed('invalid revert');
  }
  if (sequence === 0 && parents === undefined) throw malformed(NO_PREDECESSOR);
  const text = kind === INSERT ? readText(reader, count) : '';
  return segmentOf(replica, sequence, kind, offset, count, text, parents, checksum);
}

/** Of a run of operations: how many characters, or events that it reverts. */
export function checkCount(kind: OperationKind, count: number): void {
  const most = kind === BACKSPACE ? MAX_BACKSPACES : MAX_EVENTS;
  // Updates have no version marker. A longer run of backspaces is the only sign of release 78e7923.
  if (count > most) throw malformed('old update: see @ds/migrate');
  if (count === 0 && kind !== REVERT) throw malformed('invalid operation');
}

/** Made in one place, so that all segments have one shape. */
export function segmentOf(
  replica: number,
  sequence: number,
  kind: OperationKind,
  offset: number,
  count: number,
  text: string,
  parents: readonly EventId[] | undefined,
  checksum: number | undefined,
): Segment {
  return { replica, sequence, kind, offset, count, text, parents, checksum };
}

function idAfter(before: Segment | undefined): EventId {
  if (before === undefined) throw malformed(NO_PREDECESSOR);
  return { replica: before.replica, sequence: sequenceAfter(before) };
}

/** The sequence of the event that follows on `segment`, of the same author. */
export function sequenceAfter({ sequence, kind, count }: Segment): number {
  return sequence + eventsOf(kind, count);
}

function readId(reader: ByteReader): EventId {
  const replica = reader.atMost(MAX_REPLICA, 'a replica');
  return { replica, sequence: reader.atMost(MAX_EVENTS, 'a sequence') };
}

function readParents(reader: ByteReader): EventId[] {
  // There may be as many as there were concurrent events. Only the length of the update limits
  // them.
  const count = reader.atMost(reader.remaining, 'the number of parents');
  const parents: EventId[] = [];
  for (let index = 0; index < count; index += 1) parents.push(readId(reader));
  return parents;
}

/** UTF-8, where a surrogate without its other half is three bytes as any unit (WTF-8). */
export function writeText(writer: ByteWriter, text: string): void {
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    if (unit < 0x80) writer.byte(unit);
    else if (unit < 0x800) {
      writer.byte(0xc0 | (unit >> 6));
      writer.byte(0x80 | (unit & 0x3f));
    } else {
      const point = text.codePointAt(index) as number;
      if (point > 0xffff) {
        writer.byte(0xf0 | (point >> 18));
        writer.byte(0x80 | ((point >> 12) & 0x3f));
        index += 1;
      } else writer.byte(0xe0 | (point >> 12));
      writer.byte(0x80 | ((point >> 6) & 0x3f));
      writer.byte(0x80 | (point & 0x3f));
    }
  }
}

/** Reads text of `units` UTF-16 code units. */
export function readText(reader: ByteReader, units: number): string {
  let text = '';
  let count = 0;
  while (count < units) {
    // In pieces: a string to which single characters are added takes 32 bytes for each.
    const points: number[] = [];
    while (count < units && points.length < 4096) {
      const point = readPoint(reader);
      points.push(point);
      count += point > 0xffff ? 2 : 1;
    }
    text += String.fromCodePoint(...points);
  }
  if (count > units) throw malformed('invalid UTF-8');
  return text;
}

function readPoint(reader: ByteReader): number {
  const first = reader.byte();
  if (first < 0x80) return first;
  if (first < 0xc2 || first > 0xf4) throw malformed('invalid UTF-8');
  const more = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
  let point = first & (0x3f >> more);
  for (let index = 0; index < more; index += 1) {
    const next = reader.byte();
    if ((next & 0xc0) !== 0x80) throw malformed('invalid UTF-8');
    point = (point << 6) | (next & 0x3f);
  }
  const least = [0, 0x80, 0x800, 0x10000][more] as number;
  if (point < least || point > 0x10ffff) throw malformed('invalid UTF-8');
  return point;
}

/** The part of `segment` from its `skip`th event on, which goes on from the one before. */
export function withoutFirst(segment: Segment, skip: number): Segment {
  const { replica, sequence, kind, count, text } = segment;
  const rest = text.slice(skip);
  return segmentOf(replica, sequence + skip, kind, 0, count - skip, rest, undefined, undefined);
}

/**
 * From where the offset of a segment counts, whose author's last event ended at `end`: from where
 * most edits go on, and in a revert, which has sequences for positions, from its own.
 */
export function expectedAt(kind: OperationKind, end: number, sequence: number): number {
  if (kind === REVERT) return sequence;
  return kind === BACKSPACE ? end - 1 : end;
}
