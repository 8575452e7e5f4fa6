/**
 * Encodes record batches. Records of one commit share a store value of about 8 KiB. For a hundred
 * records, that is ten times cheaper to write and read than one value each.
 *
 *     recordedAt u48 · count u8 · namesEnd u32 · then 17 bytes per record:
 *         offset u8      its position minus that of the batch's first record
 *         names u8       index of its (stream, type) pair
 *         kind u8        see encode-record.ts
 *         version u48    within its stream
 *         textEnd u32, dataEnd u32
 *     names: (stream, type) pairs · a comma · comma-separated texts · binary data, concatenated
 *
 * Integers are little-endian. End offsets are relative to the start of the names, texts and data
 * sections. Names and texts are fragments of JSON arrays. Consecutive records with the same stream
 * and type share one pair.
 */
import { pooledBytes } from '@ds/internal';
import { setU32 } from '@ds/storage/internal';
import type { EncodedRecord } from './encode-record.ts';

export const HEAD_BYTES = 11;
export const ENTRY_BYTES = 17;
export const MAX_OFFSET = 255;

export const USUAL_BATCH_BYTES: number = 8 * 1024;
/** Maximum UTF-8 bytes per UTF-16 code unit, unescaped and JSON-escaped. */
const MAX_UNIT_BYTES = 3;
const MAX_ESCAPED_BYTES = 6;
/** The quotes and commas of two names, and the comma after a text. */
const PUNCTUATION_BYTES = 7;
const TWO_TO_32 = 0x1_0000_0000;

const encoder = new TextEncoder();
/** The names of the previous batch, which a lone writer usually repeats. */
let last: { readonly names: readonly string[]; readonly text: string } = { names: [], text: '' };

/** Accumulates the size of a stream's records. */
export interface ByteCount {
  bytes: number;
}

export interface BatchEntry {
  readonly stream: string;
  readonly record: EncodedRecord;
  readonly offset: number;
  readonly version: number;
  /** Incremented by the record's encoded size. */
  readonly count: ByteCount | undefined;
}

/** Collects records of one commit into a batch. */
export class BatchBuilder {
  readonly first: number;
  readonly #maxBytes: number;
  readonly #entries: BatchEntry[] = [];
  #length = 0;
  #most = HEAD_BYTES;

  /**
   * @param first the position of the first record
   * @param maxBytes the store's value size limit
   */
  constructor(first: number, maxBytes: number) {
    this.first = first;
    this.#maxBytes = maxBytes;
  }

  /** Returns false if the batch is full. The first record always fits. */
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

/** The size of a batch with only this record, or 0 if it certainly fits in `maxBytes`. */
export function sizeIfLong(stream: string, record: EncodedRecord, maxBytes: number): number {
  if (HEAD_BYTES + mostBytes(stream, record) <= maxBytes) return 0;
  return encodeBatch([{ stream, record, offset: 0, version: 1, count: undefined }], 0).length;
}

/** An upper bound of the record's encoded size, computed from string lengths alone. */
function mostBytes(stream: string, { type, text, data }: EncodedRecord): number {
  const names = (stream.length + type.length) * MAX_ESCAPED_BYTES;
  return ENTRY_BYTES + PUNCTUATION_BYTES + names + text.length * MAX_UNIT_BYTES + lengthOf(data);
}

export function encodeBatch(entries: readonly BatchEntry[], recordedAt: number): Uint8Array {
  const names = namesOf(entries);
  let text = names;
  let dataLength = 0;
  for (const { record } of entries) {
    text += `,${record.text}`;
    dataLength += lengthOf(record.data);
  }
  const head = HEAD_BYTES + entries.length * ENTRY_BYTES;
  let value = pooledBytes(head + text.length + dataLength);
  const { read } = encoder.encodeInto(text, value.subarray(head, head + text.length));
  // Fast path: for ASCII text, the byte length equals the string length.
  let measure = (part: string): number => part.length;
  if (read < text.length) {
    measure = (part) => encoder.encode(part).length;
    const bytes = encoder.encode(text);
    value = pooledBytes(head + bytes.length + dataLength);
    value.set(bytes, head);
  }
  setU48(value, 0, recordedAt);
  value[6] = entries.length;
  setU32(value, 7, measure(names));
  encodeEntries(value, entries, measure, value.length - dataLength);
  return value;
}

/** The stream and type of each record that differs in them from its predecessor. */
function namesOf(entries: readonly BatchEntry[]): string {
  const names: string[] = [];
  for (let index = 0; index < entries.length; index += 1) {
    const { stream, record } = entries[index]!;
    if (index === 0 || !sharesNames(entries, index)) names.push(stream, record.type);
  }
  const isRepeated =
    names.length === last.names.length && names.every((name, at) => name === last.names[at]);
  if (!isRepeated) last = { names, text: JSON.stringify(names).slice(1, -1) };
  return last.text;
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
  dataAt: number,
): void {
  let at = HEAD_BYTES;
  let names = 0;
  let textEnd = -1;
  let dataEnd = 0;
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
