/** The two hash functions of the table format. */

const PRIME_1: u32 = 0x9e3779b1;
const PRIME_2: u32 = 0x85ebca77;
const PRIME_3: u32 = 0xc2b2ae3d;
const PRIME_4: u32 = 0x27d4eb2f;
const PRIME_5: u32 = 0x165667b1;

@inline
function round(lane: u32, word: u32): u32 {
  return rotl(lane + word * PRIME_2, 13) * PRIME_1;
}

/** XXH32, the checksum of a block. */
export function checksum(start: usize, length: u32, seed: u32): u32 {
  const end = start + length;
  let at = start;
  let hash = seed + PRIME_5;
  if (length >= 16) {
    let first = seed + PRIME_1 + PRIME_2;
    let second = seed + PRIME_2;
    let third = seed;
    let fourth = seed - PRIME_1;
    for (; at + 16 <= end; at += 16) {
      first = round(first, load<u32>(at));
      second = round(second, load<u32>(at, 4));
      third = round(third, load<u32>(at, 8));
      fourth = round(fourth, load<u32>(at, 12));
    }
    hash = rotl(first, 1) + rotl(second, 7) + rotl(third, 12) + rotl(fourth, 18);
  }
  hash += length;
  for (; at + 4 <= end; at += 4) hash = rotl(hash + load<u32>(at) * PRIME_3, 17) * PRIME_4;
  for (; at < end; at++) hash = rotl(hash + <u32>load<u8>(at) * PRIME_5, 11) * PRIME_1;
  hash = (hash ^ (hash >> 15)) * PRIME_2;
  hash = (hash ^ (hash >> 13)) * PRIME_3;
  return hash ^ (hash >> 16);
}

@inline
function scramble(word: u32): u32 {
  return rotl(word * 0xcc9e2d51, 15) * 0x1b873593;
}

/** MurmurHash3_x86_32 with seed 0, the hash of a key in the Bloom filter. */
@inline
export function hashKey(key: usize, length: u32): u32 {
  const tail = key + (length & ~3);
  let hash: u32 = 0;
  for (let at = key; at < tail; at += 4) {
    hash = rotl(hash ^ scramble(load<u32>(at)), 13) * 5 + 0xe6546b64;
  }
  const tailMask: u32 = (1 << (8 * (length & 3))) - 1;
  hash ^= scramble(load<u32>(tail) & tailMask) ^ length;
  hash = (hash ^ (hash >> 16)) * 0x85ebca6b;
  hash = (hash ^ (hash >> 13)) * 0xc2b2ae35;
  return hash ^ (hash >> 16);
}
