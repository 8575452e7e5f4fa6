/** Decodes the header of a block's entry; src/block/block-builder.ts has the layout. */
import { getVarint, VARINT_LIMIT, varintEnd } from './bytes';

/** Four varints. */
export const MAX_HEADER_BYTES: u32 = 32;

// The header that `readHeader` has read.
export let shared: u32 = 0;
export let unshared: u32 = 0;
export let sequence: u64 = 0;
/** The value's length times four, plus one for a deletion. */
export let lengthAndKind: u32 = 0;
/** The address of the unshared key bytes, which the value follows. */
export let suffix: usize = 0;

/**
 * Returns the address after the entry at `start`, or 0 if the entry is malformed, extends past
 * `end`, or shares more than the `previousLength` bytes of the key before it.
 */
@inline
export function readHeader(start: usize, end: usize, previousLength: u32): usize {
  const sharedBytes = getVarint(start);
  const unsharedBytes = getVarint(varintEnd);
  sequence = getVarint(varintEnd);
  const tagged = getVarint(varintEnd);
  // In 64 bits, where the sum cannot overflow.
  const entryEnd = <u64>varintEnd + unsharedBytes + (tagged >> 2);
  if (sharedBytes > previousLength || entryEnd > end) return 0;
  if (sequence >= VARINT_LIMIT || (tagged & 3) > 1) return 0;
  shared = <u32>sharedBytes;
  unshared = <u32>unsharedBytes;
  lengthAndKind = <u32>tagged;
  suffix = varintEnd;
  return <usize>entryEnd;
}
