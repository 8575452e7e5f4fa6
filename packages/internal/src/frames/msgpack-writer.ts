/**
 * Small MessagePack encoder for portable-codec.ts. Its output has exactly the size that
 * `measurePlain` reports, and `MsgpackReader` decodes it.
 *
 * The message must already be validated as plain data; it is not checked again.
 *
 * Cost: one O(size) pass. The buffer is reused and doubles as needed. A buffer larger than
 * `KEPT_BYTES` is released on the next call.
 *
 * Source: https://github.com/msgpack/msgpack/blob/master/spec.md
 */
import type { Packed } from './codec.ts';

const FIRST_BYTES = 1_024;
const KEPT_BYTES = 65_536;
/** A string up to this length has a header of one byte. */
const SHORT_STRING_BYTES = 0x1f;

export class MsgpackWriter {
  readonly #encoder: TextEncoder = new TextEncoder();
  #bytes: Uint8Array<ArrayBuffer> = new Uint8Array(FIRST_BYTES);
  /** A view of `#bytes`, which is replaced with it. */
  #numbers: DataView = new DataView(this.#bytes.buffer);
  #at = 0;

  /** Encodes `message`. The result is valid until the next call. */
  write(message: unknown): Packed {
    if (this.#bytes.length > KEPT_BYTES) this.#use(new Uint8Array(FIRST_BYTES));
    this.#at = 0;
    this.#value(message);
    return Object.assign(this.#bytes, { start: 0, end: this.#at });
  }

  #value(value: unknown): void {
    switch (typeof value) {
      case 'string':
        this.#string(value);
        break;
      case 'number':
        this.#number(value);
        break;
      case 'boolean':
        this.#head(value ? 0xc3 : 0xc2);
        break;
      case 'bigint':
        this.#view(0xd3, 8).setBigInt64(this.#at - 8, value);
        break;
      default:
        if (value === null) this.#head(0xc0);
        else this.#container(value as object);
    }
  }

  #container(value: object): void {
    if (value instanceof Uint8Array) {
      this.#length(value.length, { short: 0, inShort: -1, one: 0xc4, two: 0xc5 });
      this.#reserve(value.length);
      this.#bytes.set(value, this.#at);
      this.#at += value.length;
    } else if (Array.isArray(value)) {
      this.#length(value.length, { short: 0x90, inShort: 0x0f, one: 0, two: 0xdc });
      for (const element of value) this.#value(element);
    } else {
      let fields = 0;
      // `for...in` enumerates the same keys as `measurePlain`.
      for (const _ in value) fields += 1;
      this.#length(fields, { short: 0x80, inShort: 0x0f, one: 0, two: 0xde });
      for (const key in value) {
        this.#string(key);
        this.#value((value as Record<string, unknown>)[key]);
      }
    }
  }

  #string(value: string): void {
    // At most three bytes per UTF-16 code unit, plus five for the header.
    this.#reserve(value.length * 3 + 5);
    if (value.length <= SHORT_STRING_BYTES && this.#shortAscii(value)) return;
    // Encode after the longest possible header, then shift the text if the header is shorter.
    const guess = this.#at + 5;
    const { written } = this.#encoder.encodeInto(value, this.#bytes.subarray(guess));
    this.#length(written, { short: 0xa0, inShort: 0x1f, one: 0xd9, two: 0xda });
    this.#bytes.copyWithin(this.#at, guess, guess + written);
    this.#at += written;
  }

  /** A loop is faster than a call of the platform's encoder. Returns false unless all is ASCII. */
  #shortAscii(value: string): boolean {
    const bytes = this.#bytes;
    const at = this.#at + 1;
    for (let i = 0; i < value.length; i += 1) {
      const unit = value.charCodeAt(i);
      if (unit >= 0x80) return false;
      bytes[at + i] = unit;
    }
    bytes[at - 1] = 0xa0 | value.length;
    this.#at = at + value.length;
    return true;
  }

  #number(value: number): void {
    if (Number.isInteger(value) && value >= -(2 ** 31) && value < 2 ** 32) {
      if (value >= -0x20 && value < 0x80) this.#head(value & 0xff);
      else if (value >= 0) this.#unsigned(value, 0xcc, 0xcd, 0xce);
      else if (value >= -0x80) this.#view(0xd0, 1).setInt8(this.#at - 1, value);
      else if (value >= -0x8000) this.#view(0xd1, 2).setInt16(this.#at - 2, value);
      else this.#view(0xd2, 4).setInt32(this.#at - 4, value);
    } else {
      this.#view(0xcb, 8).setFloat64(this.#at - 8, value);
    }
  }

  /**
   * Writes the type and length of a value, in the shortest MessagePack format. A length up to
   * `inShort` is packed into the type byte. A greater one follows the type byte `one` as 8 bits, or
   * the type byte `two` as 16 bits. `one` is 0 for a type that has no 8-bit format.
   */
  #length(
    length: number,
    { short, inShort, one, two }: { short: number; inShort: number; one: number; two: number },
  ): void {
    if (length <= inShort) this.#head(short | length);
    else this.#unsigned(length, one, two, two + 1);
  }

  #unsigned(value: number, one: number, two: number, four: number): void {
    if (one > 0 && value < 0x100) this.#view(one, 1).setUint8(this.#at - 1, value);
    else if (value < 0x10000) this.#view(two, 2).setUint16(this.#at - 2, value);
    else this.#view(four, 4).setUint32(this.#at - 4, value);
  }

  #head(byte: number): void {
    this.#reserve(1);
    this.#bytes[this.#at] = byte;
    this.#at += 1;
  }

  /** Writes the type byte and reserves `length` more bytes, which end at `#at` of the view. */
  #view(head: number, length: number): DataView {
    this.#head(head);
    this.#reserve(length);
    this.#at += length;
    return this.#numbers;
  }

  #reserve(length: number): void {
    const needed = this.#at + length;
    if (needed <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    larger.set(this.#bytes);
    this.#use(larger);
  }

  #use(bytes: Uint8Array<ArrayBuffer>): void {
    this.#bytes = bytes;
    this.#numbers = new DataView(bytes.buffer);
  }
}
