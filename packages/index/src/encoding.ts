/** The keys of an index, and the primitives of its records. See docs/format.md. */
import { ByteReader, ByteWriter } from '@ds/internal';
import { textOf as validTextOf } from '@ds/storage/internal';
import { corrupt } from './errors.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const float = new DataView(new ArrayBuffer(8));
const floatBytes = new Uint8Array(float.buffer);

/** The size of a number in a key. Big-endian, so that keys sort numerically. */
export const NUMBER_BYTES = 7;
export const FLOAT_BYTES = 8;
/** Below this length a loop is faster than a call to the native codec. */
const SHORT_TEXT = 32;

/**
 * The key spaces that all kinds of index share. A key space is a number in a key that says what
 * type of record it holds. The spaces that are specific to one kind of index are numbered from 16.
 */
export const SPACE = {
  header: 0,
  journal: 1,
  follower: 2,
  sourceKey: 3,
  owner: 4,
  feed: 5,
  mapping: 6,
} as const;

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

export function textOf(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  return validTextOf(bytes, start, end) ?? decoder.decode(bytes.subarray(start, end));
}

/** The number that {@link RecordWriter.float} wrote at `start`, in a record that ends at `end`. */
export function floatAt(bytes: Uint8Array, start: number, end: number): number {
  if (start + FLOAT_BYTES > end) throw corrupt('unexpected end of data');
  for (let at = 0; at < FLOAT_BYTES; at += 1) floatBytes[at] = bytes[start + at]!;
  return float.getFloat64(0);
}

export function numberAt(key: Uint8Array, start: number): number {
  let value = 0;
  for (let at = start; at < start + NUMBER_BYTES; at += 1) value = value * 256 + key[at]!;
  return value;
}

/** Orders strings by code point, which is the order of their UTF-8 bytes and so of keys. */
export function compareText(a: string, b: string): number {
  const shared = Math.min(a.length, b.length);
  for (let at = 0; at < shared; at += 1) {
    if (a.charCodeAt(at) !== b.charCodeAt(at)) return a.codePointAt(at)! - b.codePointAt(at)!;
  }
  return a.length - b.length;
}

export class RecordWriter extends ByteWriter {
  /** UTF-8 without a length. */
  characters(text: string): void {
    if (isShortAscii(text)) {
      for (let at = 0; at < text.length; at += 1) this.byte(text.charCodeAt(at));
    } else this.bytes(utf8(text));
  }

  text(text: string): void {
    if (!isShortAscii(text)) {
      this.sized(utf8(text));
      return;
    }
    this.integer(text.length);
    this.characters(text);
  }

  sized(bytes: Uint8Array): void {
    this.integer(bytes.length);
    this.bytes(bytes);
  }

  float(value: number): void {
    float.setFloat64(0, value);
    this.bytes(floatBytes);
  }
}

function isShortAscii(text: string): boolean {
  if (text.length > SHORT_TEXT) return false;
  for (let at = 0; at < text.length; at += 1) if (text.charCodeAt(at) >= 0x80) return false;
  return true;
}

/** Reports malformed input as `INDEX_CORRUPT`. */
export class RecordReader extends ByteReader {
  text(): string {
    return textOf(this.sized());
  }

  sized(): Uint8Array {
    return this.bytes(this.integer());
  }

  float(): number {
    for (let at = 0; at < 8; at += 1) floatBytes[at] = this.byte();
    return float.getFloat64(0);
  }

  protected override error(problem: string): Error {
    return corrupt(problem);
  }
}

export function encodeJson(value: unknown): Uint8Array {
  return utf8(JSON.stringify(value));
}

export function decodeJson<T extends object>(bytes: Uint8Array): T {
  let value: unknown;
  try {
    value = JSON.parse(textOf(bytes));
  } catch (cause) {
    throw corrupt('invalid JSON', cause);
  }
  if (typeof value !== 'object' || value === null) throw corrupt('expected a JSON object');
  return value as T;
}

/** Builds the keys of one index: `00 69`, its name, `00`, a key space, and the parts. */
export class Keys {
  readonly prefix: Uint8Array;
  readonly #writer = new RecordWriter(256);

  constructor(name: string) {
    this.prefix = Uint8Array.of(0x00, 0x69, ...utf8(name), 0x00);
  }

  /** The offset of the first part in every key. */
  get start(): number {
    return this.prefix.length + 1;
  }

  /**
   * Builds a key in `space` from `parts`. A string part is terminated by a zero byte, a number is
   * written with a fixed width, and bytes are copied as they are.
   */
  of(space: number, ...parts: readonly (string | number | Uint8Array)[]): Uint8Array {
    const writer = this.#writer;
    writer.bytes(this.prefix);
    writer.byte(space);
    for (const part of parts) {
      if (typeof part === 'string') {
        writer.characters(part);
        writer.byte(0);
      } else if (typeof part === 'number') {
        const high = Math.floor(part / 2 ** 32);
        for (let shift = 16; shift >= 0; shift -= 8) writer.byte(high >>> shift);
        for (let shift = 24; shift >= 0; shift -= 8) writer.byte(part >>> shift);
      } else writer.bytes(part);
    }
    return writer.take();
  }
}
