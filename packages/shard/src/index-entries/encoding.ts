/**
 * The order-preserving encoding of index keys: comparing two encodings byte by byte gives the order
 * of the keys. docs/format.md draws the bytes.
 *
 * Invariants: no encoded part is a prefix of another, and a key ends with a byte below every type
 * tag. So a key sorts before its extensions, and any bytes may follow it without changing the order.
 */
import { ByteReader, ByteWriter, isDate, show } from '@ds/internal';

/**
 * One part of an index key. Types sort in this order:
 *
 * - `null`, then `false` and `true`;
 * - numbers, where -0 equals 0 and `NaN` is rejected;
 * - bigints of up to 255 bytes, where `1n` does not equal `1`;
 * - valid dates;
 * - strings, by code point, without locale or normalization;
 * - bytes.
 */
export type IndexPart = null | boolean | number | bigint | string | Date | Uint8Array;
/** One part, or a composite key that sorts part by part. `x` and `[x]` are the same key. */
export type IndexKey = IndexPart | readonly IndexPart[];

const END = 0x00;
const NULL = 0x10;
const FALSE = 0x20;
const TRUE = 0x21;
const NUMBER = 0x30;
const NEGATIVE_BIGINT = 0x40;
const BIGINT = 0x41;
const DATE = 0x50;
const STRING = 0x60;
const BYTES = 0x70;
const MAX_BIGINT_BYTES = 255;
const PLAIN = /^[ -~]*$/;

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/**
 * Encodes a whole key.
 *
 * @throws {TypeError | RangeError} for a part that has no place in the order, such as NaN
 * @private
 */
export function encodeIndexKey(key: IndexKey): Uint8Array {
  const out = writeParts(key);
  out.byte(END);
  return out.take();
}

/**
 * The bytes that begin the encoding of `key`, and of each key with these leading parts.
 *
 * @private
 */
export function encodeLeadingParts(key: IndexKey): Uint8Array {
  return writeParts(key).take();
}

/**
 * Decodes the key at offset `start`, and returns the bytes after it as `rest`.
 *
 * @private
 */
export function decodeIndexKey(
  bytes: Uint8Array,
  start = 0,
): { parts: IndexPart[]; rest: Uint8Array } {
  const reader = new ByteReader(bytes, start);
  const parts: IndexPart[] = [];
  for (let tag = reader.byte(); tag !== END; tag = reader.byte()) parts.push(readPart(tag, reader));
  return { parts, rest: reader.bytes(reader.remaining) };
}

function writeParts(key: IndexKey): ByteWriter {
  const out = new ByteWriter();
  for (const part of Array.isArray(key) ? key : [key]) writePart(out, part);
  return out;
}

function writePart(out: ByteWriter, part: unknown): void {
  if (part === null) out.byte(NULL);
  else if (typeof part === 'boolean') out.byte(part ? TRUE : FALSE);
  else if (typeof part === 'number') writeFloat(out, NUMBER, part);
  else if (typeof part === 'bigint') writeBigint(out, part);
  else if (isDate(part)) writeFloat(out, DATE, part.getTime());
  else if (part instanceof Uint8Array) writeEscaped(out, BYTES, part);
  else if (typeof part !== 'string') {
    throw new TypeError(
      `a part of an index key must be null, a boolean, number, bigint, string, Date or Uint8Array, got ${show(part)}`,
    );
  } else if (PLAIN.test(part)) writePlain(out, part);
  else if (part.isWellFormed()) writeEscaped(out, STRING, encoder.encode(part));
  else throw new TypeError('an index key must be well-formed Unicode, got a lone surrogate');
}

function readPart(tag: number, reader: ByteReader): IndexPart {
  if (tag === NULL) return null;
  if (tag === FALSE || tag === TRUE) return tag === TRUE;
  if (tag === NUMBER) return readFloat(reader);
  if (tag === NEGATIVE_BIGINT || tag === BIGINT) return readBigint(reader, tag !== BIGINT);
  if (tag === DATE) return new Date(readFloat(reader));
  if (tag === STRING) return decoder.decode(readEscaped(reader));
  if (tag === BYTES) return readEscaped(reader);
  throw new RangeError(`unknown type tag ${tag} in an index key`);
}

/** IEEE 754, big-endian: a negative number with all bits inverted, any other with its sign bit set. */
function writeFloat(out: ByteWriter, tag: number, value: number): void {
  if (Number.isNaN(value)) throw new RangeError('an index key must not be NaN or an invalid Date');
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, Math.abs(value));
  bytes[0]! |= 0x80;
  out.byte(tag);
  for (const byte of bytes) out.byte(value < 0 ? byte ^ 0xff : byte);
}

function readFloat(reader: ByteReader): number {
  const stored = reader.bytes(8);
  const isNegative = stored[0]! < 0x80;
  const bytes = Uint8Array.from(stored, (byte) => (isNegative ? byte ^ 0xff : byte));
  bytes[0]! &= 0x7f;
  return new DataView(bytes.buffer).getFloat64(0) * (isNegative ? -1 : 1);
}

/** The length and the big-endian magnitude, both inverted for a negative value. */
function writeBigint(out: ByteWriter, value: bigint): void {
  const mask = value < 0n ? 0xff : 0;
  const bytes: number[] = [];
  for (let rest = mask ? -value : value; rest > 0n; rest >>= 8n) {
    if (bytes.push(Number(rest & 0xffn)) <= MAX_BIGINT_BYTES) continue;
    throw new RangeError(`a bigint in an index key must fit ${MAX_BIGINT_BYTES} bytes`);
  }
  out.byte(mask ? NEGATIVE_BIGINT : BIGINT);
  out.byte(bytes.length ^ mask);
  for (const byte of bytes.reverse()) out.byte(byte ^ mask);
}

function readBigint(reader: ByteReader, isNegative: boolean): bigint {
  const mask = isNegative ? 0xff : 0;
  let value = 0n;
  for (const byte of reader.bytes(reader.byte() ^ mask))
    value = (value << 8n) | BigInt(byte ^ mask);
  return isNegative ? -value : value;
}

/** 0x00 is escaped as 0x00 0xff, and 0x00 0x01 ends the part. */
function writeEscaped(out: ByteWriter, tag: number, bytes: Uint8Array): void {
  out.byte(tag);
  for (const byte of bytes) {
    out.byte(byte);
    if (byte === 0) out.byte(0xff);
  }
  out.byte(0);
  out.byte(1);
}

/** The same for a string that needs neither UTF-8 nor escapes. */
function writePlain(out: ByteWriter, text: string): void {
  out.byte(STRING);
  for (let at = 0; at < text.length; at += 1) out.byte(text.charCodeAt(at));
  out.byte(0);
  out.byte(1);
}

function readEscaped(reader: ByteReader): Uint8Array {
  const out = new ByteWriter();
  for (;;) {
    const byte = reader.byte();
    if (byte === 0 && reader.byte() !== 0xff) return out.take();
    out.byte(byte);
  }
}
