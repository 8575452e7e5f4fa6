/** Converts text updates of release 0.1.0. */
import { argument, bytes } from '@ds/internal';
import { MigrateError } from '../errors.ts';
import { ByteReader, MAX_EVENTS, MAX_REPLICA, malformed } from './bytes.ts';
import {
  BASE,
  CONTINUES,
  DELETE_BACKWARD,
  type EventId,
  FULL,
  HAS_COUNT,
  HAS_OFFSET,
  HAS_PARENTS,
  INSERT,
  KIND_MASK,
  type Segment,
  UpdateWriter,
} from './segment.ts';

/**
 * Limits the size of a converted update. A few input bytes can declare a huge deletion, and the
 * output needs a byte for each deleted character.
 */
const MAX_DELETED_CHARACTERS = 2 ** 24;

/**
 * Converts an update that `Text` of release 0.1.0 returned from `insert`, `delete` or
 * `updateSince`. The function is deterministic and needs no other update, so updates can be
 * converted in any order and on any replica.
 *
 * Updates carry no version marker: convert each exactly once, and never pass a current one.
 *
 * @throws {MigrateError} `MIGRATE_CORRUPT` if the bytes are not an update of that release;
 * `MIGRATE_UNSUPPORTED` if they delete more than 2^24 characters.
 */
export function convertTextUpdate(update: Uint8Array): Uint8Array {
  const reader = new ByteReader(argument('convertTextUpdate: the update', update, bytes));
  const writer = new UpdateWriter();
  let segment: Segment | undefined;
  let deleted = 0;
  while (reader.remaining > 0) {
    const header = reader.byte();
    if (header === BASE) {
      writer.base(reader.bytes(reader.integer()));
      continue;
    }
    segment = readSegment(reader, header, segment);
    if (segment.kind !== INSERT) deleted += segment.count;
    if (deleted > MAX_DELETED_CHARACTERS) {
      const message = `an update must delete at most ${MAX_DELETED_CHARACTERS} characters, got ${deleted}. Save the text with release 0.1.0 and use convertSavedText`;
      throw new MigrateError('MIGRATE_UNSUPPORTED', message);
    }
    writer.segment(segment);
  }
  return writer.finish();
}

function readSegment(reader: ByteReader, header: number, previous: Segment | undefined): Segment {
  const isKeystroke = header < FULL;
  const flags = isKeystroke ? 0 : header;
  const kind = flags & KIND_MASK;
  if (header > BASE || kind > DELETE_BACKWARD) {
    throw malformed(`segment type 0x${header.toString(16)} did not exist in that release`);
  }
  const { replica, sequence } = flags & CONTINUES ? idAfter(previous) : readId(reader);
  const parents = flags & HAS_PARENTS ? readParents(reader) : undefined;
  const offset = flags & HAS_OFFSET ? reader.signed() : 0;
  const count = flags & HAS_COUNT ? reader.integer(MAX_EVENTS - sequence) : 1;
  if (count === 0) throw malformed('a segment is empty');
  if (sequence === 0 && !parents) throw malformed('a first event has no list of parents');
  const text = isKeystroke ? String.fromCharCode(header) : reader.text(kind === INSERT ? count : 0);
  return { replica, sequence, kind, offset, count, text, parents };
}

function idAfter(previous: Segment | undefined): EventId {
  if (previous === undefined) throw malformed('the first segment has no id');
  return { replica: previous.replica, sequence: previous.sequence + previous.count };
}

function readId(reader: ByteReader): EventId {
  return { replica: reader.integer(MAX_REPLICA), sequence: reader.integer(MAX_EVENTS) };
}

function readParents(reader: ByteReader): EventId[] {
  return Array.from({ length: reader.integer(reader.remaining) }, () => readId(reader));
}
