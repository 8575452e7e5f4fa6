/** Encodes short text into the byte pool, because `TextEncoder.encode` allocates a buffer per call. */
import { privateBytes } from './byte-pool.ts';

/** Up to this length, a loop is faster than a call of the platform's encoder. */
const LOOP_LENGTH = 32;
const POOLED_LENGTH = 500;

const encoder = /* @__PURE__ */ new TextEncoder();

/** Returns `headroom` zero bytes, followed by `text` in UTF-8, under the rules of `privateBytes`. */
export function pooledText(text: string, headroom = 0): Uint8Array {
  if (text.length <= POOLED_LENGTH) {
    // Assumes ASCII, which has one byte per code unit.
    const bytes = privateBytes(headroom + text.length);
    if (copyAscii(text, bytes, headroom)) return bytes;
  }
  const encoded = encoder.encode(text);
  if (headroom === 0) return encoded;
  const bytes = new Uint8Array(headroom + encoded.length);
  bytes.set(encoded, headroom);
  return bytes;
}

/** Returns false if `text` is not ASCII. */
function copyAscii(text: string, target: Uint8Array, start: number): boolean {
  if (text.length > LOOP_LENGTH) {
    const rest = start === 0 ? target : target.subarray(start);
    return encoder.encodeInto(text, rest).read === text.length;
  }
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) return false;
    target[start + i] = unit;
  }
  return true;
}
