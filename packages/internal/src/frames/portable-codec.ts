/**
 * Message codec built on standard APIs, for browsers and for transports that have no dependencies.
 *
 * msgpackr is not used here: it would be two thirds of the bundle, and its reader calls `new
 * Function`, which a strict Content-Security-Policy forbids.
 */
import type { Codec, Packed } from './codec.ts';
import { MsgpackWriter } from './msgpack-writer.ts';

// `ignoreBOM` preserves a leading byte order mark instead of stripping it.
const strict = /* @__PURE__ */ new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const writer = /* @__PURE__ */ new MsgpackWriter();

export const portableCodec: Codec = {
  allocate: (length) => new Uint8Array(length),
  pack: (message) => writer.write(message),
  place(packed: Packed, target, at) {
    target.set(packed.subarray(packed.start, packed.end), at);
    return packed.end - packed.start;
  },
  text(bytes, start, end) {
    try {
      return strict.decode(bytes.subarray(start, end));
    } catch {
      return undefined;
    }
  },
  copy: (bytes, start, end) => bytes.slice(start, end),
  float64: (bytes, at) => view(bytes, at).getFloat64(0),
  int64: (bytes, at) => view(bytes, at).getBigInt64(0),
};

function view({ buffer, byteOffset }: Uint8Array, at: number): DataView {
  return new DataView(buffer, byteOffset + at, 8);
}
