/**
 * Reads and writes all 64 bits of a long, which is a zig-zag varint. avsc computes that form,
 * `2 * magnitude + sign`, in floating point, which loses the sign of a number below -2^52.
 */
import { show } from '@ds/internal';

/**
 * avsc's position in a buffer. A write past the end of the buffer still advances `pos`, which is
 * how avsc learns the size that a value needs.
 */
export interface Tap {
  readonly buf: Uint8Array;
  pos: number;
}

export function isLong(value: unknown): value is number | bigint {
  return typeof value === 'bigint'
    ? BigInt.asIntN(64, value) === value
    : Number.isSafeInteger(value);
}

export function writeLong(tap: Tap, value: unknown): void {
  if (!isLong(value)) {
    throw new Error(`a long must be a safe integer or a bigint of 64 bits, got ${show(value)}`);
  }
  if (typeof value === 'bigint') {
    let rest = (value << 1n) ^ (value >> 63n);
    for (; rest >= 0x80n; rest >>= 7n) tap.buf[tap.pos++] = Number(rest & 0x7fn) | 0x80;
    tap.buf[tap.pos++] = Number(rest);
    return;
  }
  const magnitude = value < 0 ? -value - 1 : value;
  let rest = Math.floor(magnitude / 64);
  let byte = 2 * (magnitude - 64 * rest) + (value < 0 ? 1 : 0);
  while (rest > 0) {
    tap.buf[tap.pos++] = byte | 0x80;
    const higher = Math.floor(rest / 128);
    byte = rest - 128 * higher;
    rest = higher;
  }
  tap.buf[tap.pos++] = byte;
}

/** Returns a number if that is a safe integer, and otherwise a bigint. */
export function readLong(tap: Tap): number | bigint {
  const start = tap.pos;
  const first = tap.buf[tap.pos++]!;
  let magnitude = (first & 0x7f) >> 1;
  for (let byte = first, scale = 64; byte >= 0x80; scale *= 128) {
    byte = tap.buf[tap.pos++]!;
    magnitude += (byte & 0x7f) * scale;
  }
  const value = first & 1 ? -magnitude - 1 : magnitude;
  if (Number.isSafeInteger(value)) return value;
  let zigZag = 0n;
  for (let at = tap.pos - 1; at >= start; at -= 1)
    zigZag = (zigZag << 7n) | BigInt(tap.buf[at]! & 0x7f);
  if (zigZag >> 64n !== 0n) throw new Error('a long has more than 64 bits');
  return (zigZag >> 1n) ^ -(zigZag & 1n);
}
