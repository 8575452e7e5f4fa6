/** Searches a Snappy block as src/kernel/snappy-search.ts does, but decompresses only what it reads. */
import { commonPrefix } from './bytes';
import {
  lengthAndKind,
  MAX_HEADER_BYTES,
  readHeader,
  sequence,
  shared,
  suffix,
  unshared,
} from './entry';
import { beginBlock, filled, fillTo, outputEnd } from './snappy';

const FOUND = 0;
const ABSENT = 1;
const EXHAUSTED = 2;
const DAMAGED = 3;

/** Decompressing a little more than needed saves calls. It does not change any result. */
const AHEAD_BYTES: u32 = 192;

/** The entry found: f64 sequence · u32 address of the value · u32 its length and kind. */
export const MATCH: usize = memory.data(16, 16);

@inline
function hasBytesTo(end: usize): bool {
  if (filled < end) fillTo(end + AHEAD_BYTES);
  return filled >= end;
}

/** `plain` receives the block; see `beginBlock`. */
export function search(
  stored: usize,
  storedBytes: u32,
  plain: usize,
  key: usize,
  keyLength: u32,
  newest: f64,
): i32 {
  if (!beginBlock(stored, storedBytes, plain)) return DAMAGED;
  let matched: u32 = 0;
  let previousLength: u32 = 0;
  let at = plain;
  while (true) {
    // Near the end of the block there are fewer bytes, so the check follows the header.
    hasBytesTo(at + MAX_HEADER_BYTES);
    at = readHeader(at, outputEnd, previousLength);
    if (at == 0 || !hasBytesTo(at)) return DAMAGED;
    previousLength = shared + unshared;
    if (previousLength == 0) return EXHAUSTED;
    if (shared > matched) continue;
    const equal = commonPrefix(suffix, key + shared, min(unshared, keyLength - shared));
    matched = shared + equal;
    if (equal < unshared) {
      if (matched == keyLength || load<u8>(suffix + equal) > load<u8>(key + matched)) return ABSENT;
    } else if (matched == keyLength && <f64>sequence <= newest) {
      store<f64>(MATCH, <f64>sequence);
      store<u32>(MATCH, suffix + unshared, 8);
      store<u32>(MATCH, lengthAndKind, 12);
      return FOUND;
    }
  }
}
