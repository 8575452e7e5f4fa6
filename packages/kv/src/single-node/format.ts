/** The keys and records of a single-node store. See docs/format.md. */
import { byteString, crc32, prefixedKey, privateBytes } from '@ds/internal';
import { showKey } from '../bytes.ts';
import { KvError } from '../errors.ts';
import type { Entry, Version } from '../kv.ts';

export const HEADER_KEY: Uint8Array = Uint8Array.of(0x00, 0x6b, 0x76);
export const EPOCH_PREFIX: Uint8Array = Uint8Array.of(0x00, 0x65);
export const DATA_END: Uint8Array = Uint8Array.of(0x02);
/** A stamp is a sequence number and an incarnation, of 6 bytes each. */
export const STAMP_BYTES = 12;

const DATA = 0x01;
const MAGIC = 'DSKV';
const FORMAT_VERSION = 1;
const HEADER_BYTES = 21;

export interface Header {
  /** A random 48-bit number that identifies the store in bookmarks. */
  readonly id: number;
  /** The sequence number of the last write. */
  readonly sequence: number;
}

export function encodeHeader({ id, sequence }: Header): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES);
  for (let i = 0; i < MAGIC.length; i += 1) bytes[i] = MAGIC.charCodeAt(i);
  bytes[4] = FORMAT_VERSION;
  setUint48(bytes, 5, id);
  setUint48(bytes, 11, sequence);
  setUint32(bytes, 17, crc32(bytes.subarray(0, 17)));
  return bytes;
}

export function decodeHeader(bytes: Uint8Array): Header {
  if (byteString(bytes.subarray(0, 4)) !== MAGIC) throw foreignData();
  const end = bytes.length - 4;
  const isIntact = end > 4 && getUint32(bytes, end) === crc32(bytes.subarray(0, end)) >>> 0;
  if (isIntact && bytes[4] !== FORMAT_VERSION) {
    const message = `the store has format version ${bytes[4]}, expected ${FORMAT_VERSION}; upgrade @ds/kv`;
    throw new KvError('KV_REJECTED', message);
  }
  if (!isIntact || bytes.length !== HEADER_BYTES) {
    throw new KvError('KV_CORRUPT', 'the header of the store is corrupt; restore a backup');
  }
  return { id: getUint48(bytes, 5), sequence: getUint48(bytes, 11) };
}

export interface Epoch {
  /** The sequence number of its first write. */
  readonly first: number;
  readonly epoch: number;
}

export function encodeEpoch({ first, epoch }: Epoch): { key: Uint8Array; value: Uint8Array } {
  const [key, value] = [new Uint8Array(EPOCH_PREFIX.length + 6), new Uint8Array(8)];
  key.set(EPOCH_PREFIX);
  setUint48(key, EPOCH_PREFIX.length, first);
  setUint32(value, 0, Math.floor(epoch / 2 ** 32));
  setUint32(value, 4, epoch);
  return { key, value };
}

export function decodeEpoch({ key, value }: { key: Uint8Array; value: Uint8Array }): Epoch {
  const epoch = getUint32(value, 0) * 2 ** 32 + getUint32(value, 4);
  if (
    key.length !== EPOCH_PREFIX.length + 6 ||
    value.length !== 8 ||
    !Number.isSafeInteger(epoch)
  ) {
    throw new KvError('KV_CORRUPT', 'an epoch record of the store is corrupt; restore a backup');
  }
  return { first: getUint48(key, EPOCH_PREFIX.length), epoch };
}

export function foreignData(): KvError {
  const message =
    'the engine holds data that openKv did not write; use an empty engine or directory, ' +
    'and to share it with an index, call openKv before creating the index';
  return new KvError('KV_REJECTED', message);
}

export function dataKey(key: Uint8Array): Uint8Array {
  return prefixedKey(DATA, key);
}

export function versionOf(sequence: number, incarnation: number): Version {
  return `${sequence}-${incarnation}`;
}

export function encodeRecord(sequence: number, incarnation: number, value: Uint8Array): Uint8Array {
  const bytes = privateBytes(STAMP_BYTES + value.length);
  setUint48(bytes, 0, sequence);
  setUint48(bytes, 6, incarnation);
  bytes.set(value, STAMP_BYTES);
  return bytes;
}

/** The entry's value is a view of `record`. */
export function decodeRecord(key: Uint8Array, record: Uint8Array): Entry {
  if (record.length < STAMP_BYTES) {
    const message = `the record of key ${showKey(key)} is truncated; restore a backup`;
    throw new KvError('KV_CORRUPT', message, { key });
  }
  const version = versionOf(getUint48(record, 0), getUint48(record, 6));
  return { key, value: tail(record, STAMP_BYTES), version };
}

/** A plain `Uint8Array`, even if the engine returned a `Buffer`. */
export function tail(bytes: Uint8Array, from: number): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset + from, bytes.length - from);
}

function setUint32(bytes: Uint8Array, at: number, value: number): void {
  for (let i = 0; i < 4; i += 1) bytes[at + i] = value >>> (24 - 8 * i);
}

function getUint32(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0
  );
}

function setUint48(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / 2 ** 32);
  bytes[at] = high >>> 8;
  bytes[at + 1] = high;
  setUint32(bytes, at + 2, value);
}

function getUint48(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 8) | bytes[at + 1]!) * 2 ** 32 + getUint32(bytes, at + 2);
}
