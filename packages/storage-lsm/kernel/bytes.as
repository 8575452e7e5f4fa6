/**
 * Copies, comparisons and varints on the kernel's memory.
 *
 * They move 16 bytes at a time, and so may touch up to `OVERRUN` bytes after the end of a range.
 * The host leaves that much room after every buffer.
 */
export const OVERRUN: u32 = 64;

@inline
function copy16(to: usize, from: usize): void {
  v128.store(to, v128.load(from));
}

/** Copies forwards. The ranges may overlap if they begin at least 16 bytes apart. */
@inline
export function copy(to: usize, from: usize, length: u32): void {
  copy16(to, from);
  if (length <= 16) return;
  // Most ranges end within these steps, which saves a branch that is hard to predict.
  copy16(to + 16, from + 16);
  copy16(to + 32, from + 32);
  copy16(to + 48, from + 48);
  for (let done: u32 = 64; done < length; done += 16) copy16(to + done, from + done);
}

/** The length of the common prefix of `a` and `b`, up to `limit`. */
@inline
export function commonPrefix(a: usize, b: usize, limit: u32): u32 {
  let length: u32 = 0;
  while (length < limit) {
    const differences = i8x16.bitmask(i8x16.ne(v128.load(a + length), v128.load(b + length)));
    if (differences != 0) {
      length += ctz(differences);
      break;
    }
    length += 16;
  }
  return min(length, limit);
}

/** Returns the address after the varint. */
@inline
export function putVarint(start: usize, value: u64): usize {
  let at = start;
  let rest = value;
  for (; rest >= 0x80; rest >>= 7) store<u8>(at++, <u8>rest | 0x80);
  store<u8>(at, <u8>rest);
  return at + 1;
}

/** Every valid varint is below this. */
export const VARINT_LIMIT: u64 = 1 << 53;

/** The address after the varint that `getVarint` has read. */
export let varintEnd: usize = 0;

/** Reads at most eight bytes. A longer varint gives `VARINT_LIMIT`. */
@inline
export function getVarint(start: usize): u64 {
  let at = start;
  let byte = <u64>load<u8>(at++);
  let value = byte & 0x7f;
  for (let shift: u64 = 7; byte >= 0x80; shift += 7) {
    if (shift == 56) {
      value = VARINT_LIMIT;
      break;
    }
    byte = <u64>load<u8>(at++);
    value |= (byte & 0x7f) << shift;
  }
  varintEnd = at;
  return value;
}
