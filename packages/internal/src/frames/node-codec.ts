/**
 * Message codec for Node.
 *
 * The casts to `Buffer` are safe: transports pass incoming frames as `Buffer`s, and outgoing ones
 * come from `allocate`. A package that bundles this file must bundle msgpackr too, with its notice.
 */
/*! Includes msgpackr: MIT License, Copyright (c) 2020 Kris Zyp; see THIRD-PARTY-NOTICES. */
import { isUtf8 } from 'node:buffer';
// The main entry reads the environment and loads a native decoder, which Deno would have to permit.
import { Packr, RESET_BUFFER_MODE, REUSE_BUFFER_MODE } from 'msgpackr/pack';
import { pooledBytes, pooledCopy } from '../encoding/byte-pool.ts';
import type { Codec, Packed } from './codec.ts';

/** Up to this length, a loop is faster than creating a view to copy from. */
const SHORT_COPY_BYTES = 64;
const MIN_VIEW_BYTES = 512;
/** A view keeps its whole buffer alive, which is at most this many times as large. */
const MAX_RETAINED_FACTOR = 8;

// Plain data needs no records, references or extensions. Without them, encoded sizes equal the
// result of `measurePlain`.
const packr = new Packr({
  useRecords: false,
  variableMapSize: true,
  structuredClone: false,
  moreTypes: false,
  useToJSON: false,
} as ConstructorParameters<typeof Packr>[0]);

export const nodeCodec: Codec = {
  // Bypasses Node's shared buffer pool, because a slab is already a pool of frames.
  allocate: (length) => Buffer.allocUnsafeSlow(length),
  // The result points into msgpackr's reusable buffer.
  pack: (message) =>
    packr.pack(message, REUSE_BUFFER_MODE | RESET_BUFFER_MODE) as unknown as Packed,
  place: (packed, target, at) =>
    (packed as unknown as Buffer).copy(target, at, packed.start, packed.end),
  text(bytes, start, end) {
    const text = (bytes as Buffer).toString('utf8', start, end);
    // `toString` substitutes U+FFFD for invalid bytes, so validate only if that character appears.
    return text.includes('\ufffd') && !isUtf8(bytes.subarray(start, end)) ? undefined : text;
  },
  copy(bytes, start, end) {
    const length = end - start;
    if (length > SHORT_COPY_BYTES) {
      return pooledCopy(new Uint8Array(bytes.buffer, bytes.byteOffset + start, length));
    }
    const copy = pooledBytes(length);
    for (let i = 0; i < length; i += 1) copy[i] = bytes[start + i]!;
    return copy;
  },
  view(bytes, start, end) {
    const length = end - start;
    const { buffer, byteOffset } = bytes;
    const isSmall = length < MIN_VIEW_BYTES || length * MAX_RETAINED_FACTOR < buffer.byteLength;
    // A small frame may lie in the runtime's pool, which a byte stream may be able to detach.
    if (isSmall || buffer.byteLength === Buffer.poolSize) return this.copy(bytes, start, end);
    return new Uint8Array(buffer, byteOffset + start, length);
  },
  float64: (bytes, at) => (bytes as Buffer).readDoubleBE(at),
  int64: (bytes, at) => (bytes as Buffer).readBigInt64BE(at),
};
