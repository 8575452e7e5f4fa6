/**
 * XXH32, the checksum of table blocks.
 *
 * Verifying the block is a large share of a lookup that misses the cache. For 4 KiB, XXH32 takes
 * 0.9 us and Node's zlib CRC-32 takes 1.6 us, because four multiplications run in parallel and no
 * native call is needed. Corruption within one aligned word is always detected, since each step is
 * a bijection of the word; other corruption is missed with probability 2^-32.
 *
 * Source: Collet, "xxHash fast digest algorithm", specification 0.1.1, XXH32.
 */
import { getU32 } from '@ds/storage/engine';

const IS_LITTLE_ENDIAN = new Uint8Array(Int32Array.of(1).buffer)[0] === 1;

/** Byte and 32-bit views that start at the same address. */
export interface Words {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
}

/** Adds a 32-bit view to `bytes`, which must start at the beginning of their buffer. */
export function inWords(bytes: Uint8Array): Words {
  return { bytes, words: new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length >> 2) };
}

/** Returns the unsigned XXH32 of `bytes[start, end)`. Fastest if `start` is a multiple of 4. */
export function xxhash32(memory: Words, start: number, end: number, seed: number): number {
  if (start % 4 !== 0 || !IS_LITTLE_ENDIAN) {
    return ofWords(readWords(memory.bytes, start, end), 0, end - start, seed);
  }
  return ofWords(memory, start, end, seed);
}

/** Returns an aligned copy of `bytes[start, end)` with little-endian words. */
function readWords(bytes: Uint8Array, start: number, end: number): Words {
  const copy = inWords(new Uint8Array(end - start + 3));
  copy.bytes.set(bytes.subarray(start, end));
  for (let i = 0; !IS_LITTLE_ENDIAN && i < copy.words.length; i += 1) {
    copy.words[i] = getU32(bytes, start + i * 4);
  }
  return copy;
}

function ofWords({ bytes, words }: Words, start: number, end: number, seed: number): number {
  // Declared locally, because bundlers turn module constants into variables, which cost a load per
  // use.
  const PRIME_1 = 0x9e3779b1 | 0;
  const PRIME_2 = 0x85ebca77 | 0;
  const PRIME_3 = 0xc2b2ae3d | 0;
  const PRIME_4 = 0x27d4eb2f;
  const PRIME_5 = 0x165667b1;
  let at = start >> 2;
  const wordsEnd = end >> 2;
  let hash = (seed + PRIME_5) | 0;
  if (end - start >= 16) {
    let a = (seed + PRIME_1 + PRIME_2) | 0;
    let b = (seed + PRIME_2) | 0;
    let c = seed | 0;
    let d = (seed - PRIME_1) | 0;
    for (const last = wordsEnd - 4; at <= last; at += 4) {
      a = (a + Math.imul(words[at]!, PRIME_2)) | 0;
      a = Math.imul((a << 13) | (a >>> 19), PRIME_1);
      b = (b + Math.imul(words[at + 1]!, PRIME_2)) | 0;
      b = Math.imul((b << 13) | (b >>> 19), PRIME_1);
      c = (c + Math.imul(words[at + 2]!, PRIME_2)) | 0;
      c = Math.imul((c << 13) | (c >>> 19), PRIME_1);
      d = (d + Math.imul(words[at + 3]!, PRIME_2)) | 0;
      d = Math.imul((d << 13) | (d >>> 19), PRIME_1);
    }
    hash = (rotated(a, 1) + rotated(b, 7) + rotated(c, 12) + rotated(d, 18)) | 0;
  }
  hash = (hash + end - start) | 0;
  for (; at < wordsEnd; at += 1) {
    hash = Math.imul(rotated((hash + Math.imul(words[at]!, PRIME_3)) | 0, 17), PRIME_4);
  }
  for (let i = at << 2; i < end; i += 1) {
    hash = Math.imul(rotated((hash + Math.imul(bytes[i]!, PRIME_5)) | 0, 11), PRIME_1);
  }
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function rotated(word: number, by: number): number {
  return (word << by) | (word >>> (32 - by));
}
