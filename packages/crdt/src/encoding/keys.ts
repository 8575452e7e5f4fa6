/**
 * Encodes the scalars that serve as set elements and map keys. Integers have variable length, and
 * equal values have one encoding.
 */

import { malformed } from '../errors.ts';
import type { ByteReader, ByteWriter } from './bytes.ts';

/** A set element or map key. Compared by value. */
export type Key = string | number | boolean | null;

const NULL = 0;
const FALSE = 1;
const TRUE = 2;
const INTEGER = 3;
const FLOAT = 4;
/** A string of up to 238 bytes is tagged with this plus its length, and a longer one with 255. */
const STRING = 16;
const LONG_STRING = 255;
/** Integers of greater magnitude are encoded as floats. */
const MAX_INTEGER = 2 ** 51;

const UTF_8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const floatBytes = new Uint8Array(8);
const float = new DataView(floatBytes.buffer);

export function writeKey(writer: ByteWriter, key: Key): void {
  if (typeof key === 'string') writeString(writer, key);
  else if (typeof key === 'number') writeNumber(writer, key);
  else if (key === null) writer.byte(NULL);
  else if (typeof key === 'boolean') writer.byte(key ? TRUE : FALSE);
  else throw new TypeError(`${typeof key} is not plain data`);
}

export function readKey(reader: ByteReader): Key {
  return readScalar(reader, reader.byte());
}

/** Reads a scalar whose tag byte `head` has already been read. */
export function readScalar(reader: ByteReader, head: number): Key {
  if (head >= STRING) return readString(reader, head);
  if (head === INTEGER) return reader.signed();
  if (head === FLOAT) {
    floatBytes.set(reader.bytes(8));
    const value = float.getFloat64(0);
    if (isShort(value) || !Number.isFinite(value)) throw malformed('invalid value');
    return value;
  }
  if (head > TRUE) throw malformed('invalid value');
  return head === NULL ? null : head === TRUE;
}

/**
 * Throws for a key that an encoded map lists twice, unless it contains U+FFFD. Stored data may have
 * keys that differed only in lone surrogates, each of which was encoded as U+FFFD. The caller
 * must merge the entries of such a key.
 */
export function checkLegacyDuplicate(key: Key): void {
  if (!`${key}`.includes('\ufffd')) throw malformed('duplicate key');
}

/** A total order on keys of mixed types, which makes encodings canonical. */
export function compareKeys(a: Key, b: Key): number {
  if (typeof a === typeof b && a !== null && b !== null) return a < b ? -1 : a > b ? 1 : 0;
  return compareKeys(a === null ? 'null' : typeof a, b === null ? 'null' : typeof b);
}

function writeNumber(writer: ByteWriter, value: number): void {
  if (!Number.isFinite(value)) throw new RangeError(`${value} is not plain data`);
  if (isShort(value)) {
    writer.byte(INTEGER);
    // The encoding has no -0.
    writer.signed(value + 0);
    return;
  }
  float.setFloat64(0, value);
  writer.byte(FLOAT);
  writer.bytes(floatBytes);
}

function isShort(value: number): boolean {
  return Number.isInteger(value) && Math.abs(value) <= MAX_INTEGER;
}

export function writeString(writer: ByteWriter, value: string): void {
  const bytes = new TextEncoder().encode(value);
  const short = bytes.length < LONG_STRING - STRING;
  writer.byte(short ? STRING + bytes.length : LONG_STRING);
  if (!short) writer.integer(bytes.length);
  writer.bytes(bytes);
}

export function readString(reader: ByteReader, head: number): string {
  if (head < STRING) throw malformed('invalid value');
  const bytes = reader.bytes(head === LONG_STRING ? reader.integer() : head - STRING);
  try {
    return UTF_8.decode(bytes);
  } catch {
    throw malformed('invalid UTF-8');
  }
}
