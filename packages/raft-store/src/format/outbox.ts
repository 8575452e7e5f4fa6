/**
 * The bytes of the outbox. A commit appends *payloads*, each of which holds records for one stream
 * of the journal. The shard stores a payload as an *entry*, in a block with those of the same command.
 *
 *     block     the leader's time, and a list of payloads as fields
 *     payload   version (a byte, 1), the stream, and a list of records
 *     record    the type; a JSON object with `id` and `metadata`, or nothing if it has neither;
 *               1 if the data is bytes, else 0; the data
 */

import { pooledText } from '@ds/internal';
import type { NewRecord, StreamWrite } from '@ds/journal';
import { RESERVED_PREFIX } from '@ds/kv/internal';
import { Decoder, decode, type Encoder, encode, NOTHING, textOf } from './codec.ts';
import { bytesOf, type Key, numberText, SPACE } from './keys.ts';

export interface OutboxEntry {
  /** By the clock of the leader that applied the commit. */
  readonly timeMs: number;
  readonly payload: Uint8Array;
}

interface Block {
  readonly timeMs: number;
  readonly payloads: readonly Uint8Array[];
}

/** The outbox holds the offsets from `start` up to `end`, which is excluded. */
export interface OutboxBounds {
  start: number;
  end: number;
}

/** The first release whose replicas have an outbox. */
export const OUTBOX_RELEASE = 6;
/** Leaves room for a receipt in one append of a cluster's journal, which takes 1,000,000 bytes. */
export const MAX_PAYLOAD_BYTES = 950_000;
/** The journal takes one byte more for a binary record, and those bytes must fit in that room too. */
const MAX_PAYLOAD_RECORDS = 20_000;
/**
 * The prefix of the hidden keys that deduplicate appends. A transaction that completes a job writes
 * such a key, so a second transaction for that job finds it and fails.
 */
export const ONCE_PREFIX: Key = `${SPACE.data}${RESERVED_PREFIX}once/`;
const VERSION = 1;
const PLAIN = { id: undefined, metadata: undefined };

export function outboxKey(offset: number): Uint8Array {
  return bytesOf(SPACE.outbox + numberText(offset));
}

/** Returns one payload, or several if the records are too many or too large. A record is never split. */
export function encodePayloads({ stream, records }: StreamWrite, maxBytes: number): Uint8Array[] {
  if (records.length === 0) return [];
  const payload = encode((out) => {
    out.byte(VERSION);
    out.field(pooledText(stream));
    out.list(records, writeRecord);
  }, undefined);
  const fits = payload.length <= maxBytes && records.length <= MAX_PAYLOAD_RECORDS;
  if (fits || records.length === 1) return [payload];
  const middle = records.length >> 1;
  return [records.slice(0, middle), records.slice(middle)].flatMap((half) =>
    encodePayloads({ stream, records: half }, maxBytes),
  );
}

/** @throws {RangeError | SyntaxError} for a malformed payload */
export function decodePayload(payload: Uint8Array): StreamWrite {
  return decode(
    (input) => ({ stream: readStream(input), records: input.list(readRecord) }),
    payload,
  );
}

/** Reads no further than the name of the stream. @throws {RangeError} for a malformed payload */
export function streamOfPayload(payload: Uint8Array): string {
  return readStream(new Decoder(payload));
}

function readStream(input: Decoder): string {
  if (input.byte() !== VERSION) throw new RangeError('unknown version of an outbox payload');
  return textOf(input.field());
}

function writeRecord(out: Encoder, { type, id, metadata, data = null }: NewRecord): void {
  const isBytes = ArrayBuffer.isView(data);
  const isPlain = id === undefined && metadata === undefined;
  out.field(pooledText(type));
  out.field(isPlain ? NOTHING : pooledText(JSON.stringify({ id, metadata })));
  out.byte(Number(isBytes));
  out.field(isBytes ? (data as Uint8Array) : pooledText(JSON.stringify(data)));
}

function readRecord(input: Decoder): NewRecord {
  const type = textOf(input.field());
  const more = input.field();
  const { id, metadata } = more.length === 0 ? PLAIN : Object(JSON.parse(textOf(more)));
  const data = input.byte() === 1 ? input.field() : JSON.parse(textOf(input.field()));
  return id === undefined ? { type, metadata, data } : { type, id, metadata, data };
}

export function writeBlock(out: Encoder, { timeMs, payloads }: Block): void {
  out.integer(timeMs);
  out.list(payloads, (_, payload) => out.field(payload));
}

export function readBlock(input: Decoder): Block {
  return { timeMs: input.integer(), payloads: input.list(() => input.field()) };
}

export function writeBounds(out: Encoder, { start, end }: OutboxBounds): void {
  out.integer(start);
  out.integer(end);
}

export function readBounds(input: Decoder): OutboxBounds {
  return { start: input.integer(), end: input.integer() };
}
