/**
 * The encoding of journal commands in the replicated log.
 *
 *     append:    0, now varint, write count varint, then for each write:
 *                  stream, expected version varint (0 any, 1 'exists', else version + 2),
 *                  record count varint, then for each record: type, kind varint, text, data
 *     any other: 1, now varint, a JSON array with the operation's name and arguments
 *
 * `now` is the proposer's wall-clock time, so members need no synchronized clocks. Strings and data
 * are length-prefixed; see encode-record.ts. A result is JSON: an array of numbers, or a conflict.
 *
 * Commands from authenticated clients are still untrusted. One malformed record would make the
 * journal unreadable, so decoding validates everything again.
 */
import {
  argument,
  assertArgument,
  bytes,
  checkJson,
  integer,
  isPlainObject,
  pooledText,
} from '@ds/internal';
import { ByteReader, ByteWriter } from '@ds/storage/internal';
import { type EncodedRecord, KIND } from '../embedded/encode-record.ts';
import { type PreparedWrite, prepare } from '../embedded/prepared-write.ts';
import { JournalError } from '../errors.ts';
import type { CheckpointUpdate, Retention, StreamWrite } from '../journal.ts';
import {
  checkCheckpointUpdate,
  checkRetention,
  checkWrites,
  shortWord,
  streamName,
} from '../validate.ts';

export type Operation =
  | readonly ['delete', stream: string, throughPosition?: number]
  /** One step of purging deleted streams and expiring tombstones. */
  | readonly ['clear', from: number]
  | readonly ['retain', stream: string, retention: Retention]
  | readonly ['move', consumer: string, update: CheckpointUpdate];

export type Command = { readonly now: number } & (
  | { readonly writes: readonly PreparedWrite[] }
  | { readonly operation: Operation }
);

const APPEND = 0;
const OTHER = 1;
/** Timestamps are stored in 6 bytes. */
const MAX_TIME = 2 ** 48;
const NOTHING = new Uint8Array(0);
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function encodeAppend(writes: readonly StreamWrite[], now: number): Uint8Array {
  checkWrites(writes);
  const writer = new ByteWriter();
  writer.u8(APPEND);
  writer.varint(now);
  writer.varint(writes.length);
  for (const write of writes) {
    const { stream, expectedVersion, records } = prepare(write, Number.POSITIVE_INFINITY);
    writer.prefixed(encoder.encode(stream));
    // No stream reaches the clamped versions, so they conflict all the same.
    if (typeof expectedVersion === 'number')
      writer.varint(Math.min(expectedVersion + 2, Number.MAX_SAFE_INTEGER));
    else writer.varint(expectedVersion === 'exists' ? 1 : 0);
    writer.varint(records.length);
    for (const { type, kind, text, data = NOTHING } of records) {
      writer.prefixed(pooledText(type));
      writer.varint(kind);
      writer.prefixed(pooledText(text));
      writer.prefixed(data);
    }
  }
  return writer.copy();
}

export function encodeOperation(operation: Operation, now: number): Uint8Array {
  const writer = new ByteWriter();
  writer.u8(OTHER);
  writer.varint(now);
  writer.append(encoder.encode(JSON.stringify(operation)));
  return writer.copy();
}

/** The time and the unchecked JSON of a command. Undefined for an append. */
export function splitOperation(command: Uint8Array): { now: number; json: unknown } | undefined {
  if (command[0] !== OTHER) return undefined;
  const reader = new ByteReader(command.subarray(1), 'a command of a journal');
  const now = reader.varint();
  return { now, json: JSON.parse(decoder.decode(reader.take(reader.end - reader.at))) };
}

/** Whether a command is a step of retention or of a purge, which rewrites up to a thousand records. */
export function isMaintenanceCommand(command: Uint8Array): boolean {
  if (argument('isMaintenanceCommand: the command', command, bytes)[0] !== OTHER) return false;
  // The kind and the time take at most 8 bytes.
  return /\["(retain|clear)"/.test(decoder.decode(command.subarray(0, 17)));
}

/** @throws {TypeError} among others, for a malformed command, which then has no effect */
export function decodeCommand(command: Uint8Array): Command {
  const reader = new ByteReader(command, 'a command of a journal');
  const kind = reader.u8();
  const now = reader.varint();
  assertArgument(kind <= OTHER && now < MAX_TIME, 'a command must have a valid kind and time');
  if (kind === OTHER) return { now, operation: checkOperation(splitOperation(command)!.json) };
  const writes = listOf(reader, decodeWrite);
  const streams = new Set(writes.map(({ stream }) => stream));
  assertArgument(
    reader.done && streams.size === writes.length,
    'an append must name each stream once and have no trailing bytes',
  );
  return { now, writes };
}

/**
 * Returns `command`, which must be valid, with its timestamp lowered to `maxNow` if it is later. A
 * server uses this for a client whose clock it does not trust.
 */
export function notLaterThan(command: Uint8Array, maxNow: number): Uint8Array {
  const reader = new ByteReader(command, 'a command of a journal');
  const kind = reader.u8();
  if (reader.varint() <= maxNow) return command;
  const writer = new ByteWriter();
  writer.u8(kind);
  writer.varint(maxNow);
  writer.append(reader.take(reader.end - reader.at));
  return writer.copy();
}

function checkOperation(given: unknown): Operation {
  assertArgument(Array.isArray(given), 'an operation must be an array');
  const [name, first, second] = given as unknown[];
  switch (name) {
    case 'clear':
      return [name, argument('clear: from', first, integer(0))];
    case 'delete': {
      const stream = argument('delete: the stream', first, streamName);
      // A null suspends the position that follows it (deletion-condition.ts).
      if (second === undefined || second === null) return [name, stream];
      return [name, stream, argument('delete: the position', second, integer(0))];
    }
    case 'retain': {
      const retention = checkRetention(second as Retention);
      return [name, argument('retain: the stream', first, streamName), retention];
    }
    case 'move': {
      const update = checkCheckpointUpdate(second as CheckpointUpdate);
      return [name, argument('move: the consumer', first, shortWord), update];
    }
    default:
      throw new TypeError('unknown journal operation');
  }
}

/**
 * Decodes a count, followed by that many items. The array is not allocated in advance, because the
 * count is untrusted. With a false count, decoding fails when the input runs out.
 */
function listOf<T>(reader: ByteReader, decode: (reader: ByteReader) => T): T[] {
  const items: T[] = [];
  for (let left = reader.varint(); left > 0; left -= 1) items.push(decode(reader));
  return items;
}

function decodeWrite(reader: ByteReader): PreparedWrite {
  const stream = argument('a stream', decoder.decode(reader.prefixed()), streamName);
  const expected = reader.varint();
  return {
    stream,
    expectedVersion: expected > 1 ? expected - 2 : [undefined, 'exists' as const][expected],
    records: listOf(reader, decodeRecord),
  };
}

function decodeRecord(reader: ByteReader): EncodedRecord {
  const type = argument('a type', decoder.decode(reader.prefixed()), shortWord);
  const [kind, text] = [reader.varint(), decoder.decode(reader.prefixed())];
  const [isBytes, hasId] = [(kind & KIND.isBytes) !== 0, (kind & KIND.hasId) !== 0];
  const hasMetadata = (kind & KIND.hasMetadata) !== 0;
  const [data, ...more] = JSON.parse(`[${text}]`) as unknown[];
  const id = hasId ? argument('an id', more.shift(), shortWord) : undefined;
  const metadata = hasMetadata ? more.shift() : {};
  const isRight =
    !type.startsWith('$') &&
    kind <= (KIND.isBytes | KIND.hasId | KIND.hasMetadata) &&
    data !== undefined &&
    isPlainObject(metadata) &&
    more.length === 0;
  assertArgument(isRight, 'malformed journal record');
  // Valid JSON text can be nested too deeply to be sent to any reader.
  checkJson('data', data);
  if (hasMetadata) checkJson('metadata', metadata);
  const binary = reader.prefixed();
  return { type, id, kind, text, data: isBytes ? binary : undefined };
}

export function encodeNumbers(numbers: readonly number[]): Uint8Array {
  return encoder.encode(JSON.stringify(numbers));
}

/** Encodes the result of a command that conflicted and changed nothing. */
export function encodeConflict({ message, stream, version }: JournalError): Uint8Array {
  return encoder.encode(JSON.stringify({ message, stream, version }));
}

/** @throws {JournalError} `JOURNAL_CONFLICT` */
export function decodeNumbers(answer: Uint8Array): readonly number[] {
  const plain = JSON.parse(decoder.decode(answer)) as readonly number[] | JournalError;
  if (Array.isArray(plain)) return plain;
  const { message, stream, version } = plain as JournalError;
  throw new JournalError('JOURNAL_CONFLICT', message, { stream, version });
}
