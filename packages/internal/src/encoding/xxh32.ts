/** XXH32. Source: Y. Collet, "xxHash fast digest algorithm", specification 0.1.1. */

/** Shorter inputs are not worth a `DataView`, and V8 would first have to move them off its heap. */
const MIN_VIEWED_BYTES = 128;
const shortInput = /* @__PURE__ */ (() => new DataView(new ArrayBuffer(MIN_VIEWED_BYTES)))();

/**
 * Returns the unsigned hash of `bytes[start, end)`.
 * @param view a view of `bytes`, which saves creating one for a long input
 */
export function xxh32(
  bytes: Uint8Array,
  start: number,
  end: number,
  seed: number,
  view?: DataView,
): number {
  // Declared locally, because bundlers turn module constants into variables, which cost a load per
  // use.
  const PRIME_1 = 0x9e3779b1 | 0;
  const PRIME_2 = 0x85ebca77 | 0;
  const PRIME_3 = 0xc2b2ae3d | 0;
  const PRIME_4 = 0x27d4eb2f;
  const PRIME_5 = 0x165667b1;
  let at = end - ((end - start) & 15);
  let hash = (seed + PRIME_5) | 0;
  if (at - start >= MIN_VIEWED_BYTES) {
    const words = view ?? new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    hash = hashStripes(words, start, at, seed | 0);
  } else if (at > start) {
    for (let from = start; from < at; from += 4) {
      shortInput.setInt32(from - start, wordAt(bytes, from), true);
    }
    hash = hashStripes(shortInput, 0, at - start, seed | 0);
  }
  hash = (hash + end - start) | 0;
  for (; at + 4 <= end; at += 4) {
    hash = Math.imul(rotated((hash + Math.imul(wordAt(bytes, at), PRIME_3)) | 0, 17), PRIME_4);
  }
  for (; at < end; at += 1) {
    hash = Math.imul(rotated((hash + Math.imul(bytes[at]!, PRIME_5)) | 0, 11), PRIME_1);
  }
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/**
 * Accumulates whole stripes of 16 bytes in four lanes. It has no branch and one kind of input, so
 * no later call can deoptimize it.
 */
function hashStripes(words: DataView, start: number, end: number, seed: number): number {
  const PRIME_1 = 0x9e3779b1 | 0;
  const PRIME_2 = 0x85ebca77 | 0;
  let a = (seed + PRIME_1 + PRIME_2) | 0;
  let b = (seed + PRIME_2) | 0;
  let c = seed;
  let d = (seed - PRIME_1) | 0;
  for (let at = start; at < end; at += 16) {
    a = (a + Math.imul(words.getInt32(at, true), PRIME_2)) | 0;
    a = Math.imul((a << 13) | (a >>> 19), PRIME_1);
    b = (b + Math.imul(words.getInt32(at + 4, true), PRIME_2)) | 0;
    b = Math.imul((b << 13) | (b >>> 19), PRIME_1);
    c = (c + Math.imul(words.getInt32(at + 8, true), PRIME_2)) | 0;
    c = Math.imul((c << 13) | (c >>> 19), PRIME_1);
    d = (d + Math.imul(words.getInt32(at + 12, true), PRIME_2)) | 0;
    d = Math.imul((d << 13) | (d >>> 19), PRIME_1);
  }
  return (rotated(a, 1) + rotated(b, 7) + rotated(c, 12) + rotated(d, 18)) | 0;
}

function rotated(word: number, by: number): number {
  return (word << by) | (word >>> (32 - by));
}

function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}
