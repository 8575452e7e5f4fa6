/** FNV-1a by G. Fowler, L. C. Noll and K.-P. Vo: tiny, and fast for short keys. */
import { byteLength, bytesOf, type Key } from './key.ts';
import { multiply, toBigInt } from './uint64.ts';

/**
 * The 32-bit FNV-1a hash. Seed 0 gives the standard hash; another seed is XORed into the offset
 * basis.
 * @advanced Placements hash their keys themselves.
 */
export function fnv1a(key: Key, seed = 0): number {
  const bytes = bytesOf(key, seed);
  let hash = 0x811c9dc5 ^ seed;
  // `bytes` may be a longer scratch buffer. `bytesOf` has set the imported `byteLength` to the
  // key's length. 0x01000193 is the 32-bit FNV prime.
  for (let i = 0; i < byteLength; i += 1) hash = Math.imul(hash ^ bytes[i]!, 0x01000193);
  return hash >>> 0;
}

const state = new Uint32Array(2);

/**
 * {@link fnv1a64} as `[low, high]` words, in a shared array that the next call overwrites.
 * @advanced Placements hash their keys themselves.
 */
export function fnv1a64Halves(key: Key, seed = 0): Uint32Array {
  const bytes = bytesOf(key, seed);
  state[0] = 0x84222325 ^ seed;
  state[1] = 0xcbf29ce4;
  for (let i = 0; i < byteLength; i += 1) {
    state[0]! ^= bytes[i]!;
    // The 64-bit FNV prime, 0x100_000001b3, as its low and high words.
    multiply(state, 0, 0x1b3, 0x100);
  }
  return state;
}

/**
 * The 64-bit FNV-1a hash. {@link fnv1a64Halves} avoids allocating the bigint.
 * @advanced Placements hash their keys themselves.
 */
export function fnv1a64(key: Key, seed = 0): bigint {
  return toBigInt(fnv1a64Halves(key, seed), 0);
}
