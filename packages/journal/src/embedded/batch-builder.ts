/**
 * Records lie in the store in batches: those that were committed together, about 8 KiB of them in
 * one value. For a hundred records that costs a tenth of what a hundred values would, in writing as
 * in reading.
 *
 *     recordedAt u48 · how many u8 · namesEnd u32 · then for each record 17 bytes:
 *         offset u8      its position less that of the batch's first one
 *         names u8       which pair of names it has
 *         kind u8        see record-text.ts
 *         version u48    within its stream
 *         textEnd u32, dataEnd u32
 *     names: stream and type, stream and type · a comma · texts, with a comma between two
 *     · data that are bytes, one behind the other
 *
 * Numbers have their lowest byte first. Ends are counted from the first name, the first text and
 * the first data. Names and texts are pieces of JSON lists. A record whose names are those of the
 * one before shares them.
 */
import { setU32 } from '@ds/storage/engine';
import type { EncodedRecord } from './encode-record.ts';

export const HEAD_BYTES = 11;
export const ENTRY_BYTES = 17;
export const MAX_OFFSET = 255;

export const USUAL_BATCH_BYTES: number = 8 * 1024;
/** No character takes more for each of its units; in JSON some are escaped. */
const MAX_UNIT_BYTES = 3;
const MAX_ESCAPED_BYTES = 6;
/** Quotes and commas of two names, and the comma behind a text. */
const PUNCTUATION_BYTES = 7;
const TWO_TO_32 = 0x1_0000_0000;

const encoder = new TextEncoder();

/** Counts what the records of a stream take. */
export interface ByteCount {
  bytes: number;
}

export interface BatchEntry {
  readonly stream: string;
  readonly record: EncodedRecord;
  readonly offset: number;
  readonly version: number;
  /** Grows by what the record takes. */
  readonly count: ByteCount | undefined;
}

/** Gathers records that are committed together. */
export class BatchBuilder {
  readonly first: number;
  readonly #maxBytes: number;
  readonly #entries: BatchEntry[] = [];
  #length = 0;
  #most = HEAD_BYTES;

  /**
   * @param first the position of its first record
   * @param maxBytes the longest value that the store takes
   */
  constructor(first: number, maxBytes: number) {
    this.first = first;
    this.#maxBytes = maxBytes;
  }

  /** False when there is no room for it. The first record always has room. */
  add(stream: string, record: EncodedRecord, version: number, count?: ByteCount): boolean {
    const offset = this.#entries.length;
    const length = this.#length + ENTRY_BYTES + record.text.length + lengthOf(record.data);
    const most = this.#most + mostBytes(stream, record);
    const isFull = length > USUAL_BATCH_BYTES || most > this.#maxBytes || offset === MAX_OFFSET;
    if (offset > 0 && isFull) return false;
    this.#length = length;
    this.#most = most;
    this.#entries.push({ stream, record, offset, version, count });
    return true;
  }

  encode(recordedAt: number): Uint8Array {
    return encodeBatch(this.#entries, recordedAt);
  }
}

/** What a batch with this record alone takes, where that may be more than `maxBytes`; else 0. */
export function sizeIfLong(stream: string, record: EncodedRecord, maxBytes: number): number {
  if (HEAD_BYTES + mostBytes(stream, record) <= maxBytes) return 0;
  return encodeBatch([{ stream, record, offset: 0, version: 1, count: undefined }], 0).length;
}

/** The most that a record can take in a batch, without a look at its characters. */
function mostBytes(stream: string, { type, text, data }: EncodedRecord): number {
  const names = (stream.length + type.length) * MAX_ESCAPED_BYTES;
  return ENTRY_BYTES + PUNCTUATION_BYTES + names + text.length * MAX_UNIT_BYTES + lengthOf(data);
}

export function encodeBatch(entries: readonly BatchEntry[], recordedAt: number): Uint8Array {
  const names = namesOf(entries);
  let text = JSON.stringify(names).slice(1, -1);
  const namesLength = text.length;
  let dataLength = 0;
  for (const { record } of entries) {
    text += `,${record.text}`;
    dataLength += lengthOf(record.data);
  }
  const head = HEAD_BYTES + entries.length * ENTRY_BYTES;
  let value = new Uint8Array(head + text.length + dataLength);
  const { read } = encoder.encodeInto(text, value.subarray(head, head + text.length));
  // Most texts have only characters of one byte, and need not be measured.
  let measure = (part: string): number => part.length;
  if (read < text.length) {
    measure = (part) => encoder.encode(part).length;
    const bytes = encoder.encode(text);
    value = new Uint8Array(head + bytes.length + dataLength);
    value.set(bytes, head);
  }
  setU48(value, 0, recordedAt);
  value[6] = entries.length;
  setU32(value, 7, measure(text.slice(0, namesLength)));
  encodeEntries(value, entries, measure);
  return value;
}

/** Stream and type of each record that does not share them with the one before. */
function namesOf(entries: readonly BatchEntry[]): string[] {
  const names: string[] = [];
  for (let index = 0; index < entries.length; index += 1) {
    const { stream, record } = entries[index]!;
    if (index === 0 || !sharesNames(entries, index)) names.push(stream, record.type);
  }
  return names;
}

function sharesNames(entries: readonly BatchEntry[], index: number): boolean {
  const { stream, record } = entries[index]!;
  const before = entries[index - 1]!;
  return stream === before.stream && record.type === before.record.type;
}

function encodeEntries(
  value: Uint8Array,
  entries: readonly BatchEntry[],
  measure: (part: string) => number,
): void {
  let at = HEAD_BYTES;
  let [names, textEnd, dataEnd] = [0, -1, 0];
  const dataAt = value.length - entries.reduce((sum, { record }) => sum + lengthOf(record.data), 0);
  for (let index = 0; index < entries.length; index += 1) {
    const { record, offset, version, count } = entries[index]!;
    const { text, data } = record;
    if (index > 0 && !sharesNames(entries, index)) names += 1;
    const textLength = measure(text);
    textEnd += textLength + 1;
    if (data !== undefined) {
      value.set(data, dataAt + dataEnd);
      dataEnd += data.length;
    }
    value[at] = offset;
    value[at + 1] = names;
    value[at + 2] = record.kind;
    setU48(value, at + 3, version);
    setU32(value, at + 9, textEnd);
    setU32(value, at + 13, dataEnd);
    at += ENTRY_BYTES;
    if (count !== undefined) count.bytes += ENTRY_BYTES + textLength + lengthOf(data);
  }
}

function lengthOf(data: Uint8Array | undefined): number {
  return data === undefined ? 0 : data.length;
}

function setU48(bytes: Uint8Array, at: number, value: number): void {
  setU32(bytes, at, value);
  const high = Math.floor(value / TWO_TO_32);
  bytes[at + 4] = high;
  bytes[at + 5] = high >>> 8;
}
