/**
 * Binary encoder with a growable buffer. Writes little-endian fixed-width integers, and varints
 * (LEB128) up to 2^53.
 *
 * Cost: amortised O(1) per byte. The buffer is reused after `clear`.
 */
import { grow, writeVarint } from '@ds/internal';
import { viewOf } from './slab-copy.ts';

export class ByteWriter {
  bytes: Uint8Array;
  length = 0;

  constructor(capacity = 256) {
    this.bytes = new Uint8Array(capacity);
  }

  clear(): void {
    this.length = 0;
  }

  /** Ensures capacity for `count` more bytes, so that they can be written in place. */
  reserve(count: number): void {
    const needed = this.length + count;
    if (needed > this.bytes.length) this.bytes = grow(this.bytes, needed);
  }

  u8(value: number): void {
    this.reserve(1);
    this.bytes[this.length++] = value;
  }

  u32(value: number): void {
    this.reserve(4);
    setU32(this.bytes, this.length, value);
    this.length += 4;
  }

  u64(value: number): void {
    this.reserve(8);
    setU64(this.bytes, this.length, value);
    this.length += 8;
  }

  varint(value: number): void {
    this.reserve(8);
    this.length = writeVarint(this.bytes, this.length, value);
  }

  /** Appends `source[start, end)`. */
  append(source: Uint8Array, start = 0, end: number = source.length): void {
    const count = end - start;
    this.reserve(count);
    const { bytes, length } = this;
    // For short inputs such as keys, a loop is faster than creating a view for the native copy.
    if (count <= 48) for (let i = 0; i < count; i += 1) bytes[length + i] = source[start + i]!;
    else bytes.set(count === source.length ? source : viewOf(source, start, end), length);
    this.length = length + count;
  }

  /** Appends a length-prefixed byte string. */
  prefixed(source: Uint8Array): void {
    this.varint(source.length);
    this.append(source);
  }

  /** The bytes so far, not copied: valid until the next change. */
  view(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  /** The bytes so far, copied. */
  copy(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }
}

export function setU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function getU32(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
  );
}

const TWO_TO_32 = 0x1_0000_0000;

/** `value` must be a non-negative integer below 2^53. */
export function setU64(bytes: Uint8Array, at: number, value: number): void {
  setU32(bytes, at, value % TWO_TO_32);
  setU32(bytes, at + 4, Math.floor(value / TWO_TO_32));
}

/** Exact for values below 2^53, the limit of `setU64`. */
export function getU64(bytes: Uint8Array, at: number): number {
  const low = getU32(bytes, at);
  const high = getU32(bytes, at + 4);
  // A product would be a boxed number, also for a small value.
  return high === 0 ? low : low + high * TWO_TO_32;
}

/**
 * Writes `value` as a varint at offset `at`, using up to 8 bytes, and returns the offset after it.
 */
export function setVarint(bytes: Uint8Array, at: number, value: number): number {
  return writeVarint(bytes, at, value);
}
