/**
 * Blocked Bloom filters, with a false positive rate of about 1% at 10 bits per key.
 *
 * All bits of a key are in one 64-byte block, so a query touches one or two cache lines instead of
 * one per probe. At 10 bits per key this raises the false positive rate by a tenth.
 *
 * ```
 * blocks of 64 bytes, bit p of a block being bit p % 8 of its byte p >> 3 · u8 probes k
 * ```
 * The block is `floor(h * blocks / 2^32)`, where `h` is the key's hash. Probe i is the top 9 bits
 * of `h * 0x9e3779b9^(i + 1) mod 2^32`. Cost: at most k multiplications, no division, no
 * allocation.
 *
 * Source: Bloom (1970); Putze, Sanders and Singler, "Cache-, Hash- and Space-Efficient Bloom
 * Filters" (2007); block selection from Lemire, "Fast Random Integer Generation" (2019); the hash
 * is Appleby's MurmurHash3 (2011).
 */
export { hashKey } from '@ds/storage/internal';

const BLOCK_BYTES = 64;
const BLOCK_BITS = BLOCK_BYTES * 8;
const TWO_TO_32 = 0x1_0000_0000;
/** 2^32 divided by the golden ratio (Fibonacci hashing). */
const SPREAD = 0x9e3779b9 | 0;

/** Keys inserted between two yields: about a millisecond of work. */
const KEYS_PER_SLICE = 32_768;

/** Builds the filter of `count` hashes, in slices; empty when filters are turned off. */
export function* buildFilter(
  hashes: Uint32Array,
  count: number,
  bitsPerKey: number,
): Generator<void, Uint8Array> {
  if (bitsPerKey === 0) return new Uint8Array(0);
  const blocks = Math.max(1, Math.ceil((count * bitsPerKey) / BLOCK_BITS));
  const probes = Math.max(1, Math.min(30, Math.round(bitsPerKey * Math.LN2)));
  const filter = new Uint8Array(blocks * BLOCK_BYTES + 1);
  filter[blocks * BLOCK_BYTES] = probes;
  for (let start = 0; start < count; start += KEYS_PER_SLICE) {
    if (start > 0) yield;
    putAll(filter, hashes.subarray(start, Math.min(count, start + KEYS_PER_SLICE)));
  }
  return filter;
}

function putAll(filter: Uint8Array, hashes: Uint32Array): void {
  const last = filter.length - 1;
  const probes = filter[last]!;
  for (let i = 0; i < hashes.length; i += 1) {
    const block = (((hashes[i]! * (last >>> 6)) / TWO_TO_32) | 0) * BLOCK_BYTES;
    let hash = hashes[i]! | 0;
    for (let probe = 0; probe < probes; probe += 1) {
      hash = Math.imul(hash, SPREAD);
      filter[block + (hash >>> 26)]! |= 1 << ((hash >>> 23) & 7);
    }
  }
}

/** Returns `false` only if no key with this hash was inserted. */
export function filterMayContain(filter: Uint8Array, keyHash: number): boolean {
  const last = filter.length - 1;
  if (last < BLOCK_BYTES) return true;
  const block = (((keyHash * (last >>> 6)) / TWO_TO_32) | 0) * BLOCK_BYTES;
  let hash = keyHash | 0;
  let probes = filter[last]!;
  if (probes % 2 === 1) {
    hash = Math.imul(hash, SPREAD);
    if ((bitOf(filter, block, hash) & 1) === 0) return false;
    probes -= 1;
  }
  // Test two probes per branch. Each bit is nearly random, so this halves branch mispredictions.
  for (; probes > 0; probes -= 2) {
    const first = Math.imul(hash, SPREAD);
    hash = Math.imul(first, SPREAD);
    if ((bitOf(filter, block, first) & bitOf(filter, block, hash) & 1) === 0) return false;
  }
  return true;
}

/** Returns a number whose lowest bit is the filter bit that `hash` selects in `block`. */
function bitOf(filter: Uint8Array, block: number, hash: number): number {
  return filter[block + (hash >>> 26)]! >>> ((hash >>> 23) & 7);
}
