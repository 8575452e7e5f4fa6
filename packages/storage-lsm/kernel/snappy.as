/**
 * Snappy. It makes the same choices as src/block/snappy.ts, which describes the format, so both
 * write the same bytes. The decoder checks every element against both of its buffers.
 */
import { commonPrefix, copy, getVarint, varintEnd } from './bytes';

const LITERAL: u32 = 0;
const NEAR_COPY: u32 = 1;
const COPY: u32 = 2;
const MIN_MATCH: u32 = 4;
const MAX_COPY: u32 = 64;
const MAX_OFFSET: u32 = 0xffff;
const MAX_SHORT_LITERAL: u32 = 60;
/** No match starts within this many bytes of the end. */
const TAIL_BYTES: u32 = 16;
const MAX_EXPANSION: u64 = 22;
const MAX_HASH_BITS = 13;

/**
 * For each hash of five bytes, the position at which they were last seen. It follows the static
 * data, which would store its zeros in the module.
 */
const lastSeen: usize = (__heap_base + 63) & ~63;
/** The address from which all memory is free. */
export const FREE_MEMORY: usize = lastSeen + (4 << MAX_HASH_BITS);

/** Compresses `length` bytes to `output`, and returns the address after them. */
export function compress(input: usize, length: u32, output: usize): usize {
  const hashBits = max(4, min(MAX_HASH_BITS, 32 - <i32>clz(length - 1)));
  memory.fill(lastSeen, 0, 4 << hashBits);
  let to = output;
  let literalStart: u32 = 0;
  let misses: u32 = 0;
  for (let at: u32 = 1; at + TAIL_BYTES < length; ) {
    const word = load<u32>(input + at);
    const hash = word * 0x9e3779b1 + <u32>load<u8>(input + at, 4) * 0x85ebca77;
    const slot = lastSeen + ((hash >> (32 - hashBits)) << 2);
    const earlier = load<u32>(slot);
    store<u32>(slot, at);
    const offset = at - earlier;
    if (load<u32>(input + earlier) != word || offset > MAX_OFFSET) {
      const stride = 1 + (misses >> 5);
      at += stride;
      misses += stride;
      continue;
    }
    const known = at + MIN_MATCH;
    const end = known + commonPrefix(input + known, input + known - offset, length - known);
    while (at > literalStart && at > offset) {
      if (load<u8>(input + at - 1) != load<u8>(input + at - 1 - offset)) break;
      at--;
    }
    if (at > literalStart) to = putLiteral(to, input + literalStart, at - literalStart);
    to = putCopy(to, offset, end - at);
    at = end;
    literalStart = end;
    misses = 0;
  }
  return literalStart == length ? to : putLiteral(to, input + literalStart, length - literalStart);
}

@inline
function putLiteral(tag: usize, from: usize, length: u32): usize {
  let to = tag + 1;
  if (length <= MAX_SHORT_LITERAL) store<u8>(tag, ((length - 1) << 2) | LITERAL);
  else {
    const lengthBytes = 4 - (clz(length - 1) >> 3);
    store<u8>(tag, ((MAX_SHORT_LITERAL - 1 + lengthBytes) << 2) | LITERAL);
    store<u32>(to, length - 1);
    to += lengthBytes;
  }
  copy(to, from, length);
  return to + length;
}

@inline
function putCopy(start: usize, offset: u32, length: u32): usize {
  let to = start;
  if (length < 12 && offset < 2048) {
    store<u8>(to, ((offset >> 8) << 5) | ((length - MIN_MATCH) << 2) | NEAR_COPY);
    store<u8>(to, offset, 1);
    return to + 2;
  }
  for (let done: u32 = 0; done < length; done += MAX_COPY) {
    store<u32>(to, (offset << 8) | ((min(length - done, MAX_COPY) - 1) << 2) | COPY);
    to += 3;
  }
  return to;
}

// The decompression in progress.
let inputAt: usize = 0;
let inputEnd: usize = 0;
let outputStart: usize = 0;
export let outputEnd: usize = 0;
/** The output before this address is complete. */
export let filled: usize = 0;

@inline
function begin(input: usize, end: usize, output: usize, length: u32): void {
  inputAt = input;
  inputEnd = end;
  outputStart = output;
  outputEnd = output + length;
  filled = output;
}

/**
 * Prepares to decompress a block that begins with its length. `output` must have room for
 * `MAX_EXPANSION` times `storedBytes`. Returns false if the block claims more.
 */
export function beginBlock(stored: usize, storedBytes: u32, output: usize): bool {
  const end = stored + storedBytes;
  const length = getVarint(stored);
  if (varintEnd > end || length > <u64>(end - varintEnd) * MAX_EXPANSION) return false;
  begin(varintEnd, end, output, <u32>length);
  return true;
}

/** Decodes elements until `filled` reaches `goal`, the input ends, or an element is invalid. */
export function fillTo(goal: usize): void {
  const fromEnd = inputEnd;
  const start = outputStart;
  const end = outputEnd;
  let from = inputAt;
  let to = filled;
  while (to < goal && from < fromEnd) {
    const tag = <u32>load<u8>(from);
    const kind = tag & 3;
    const operand = load<u32>(from, 1);
    let length = (tag >> 2) + 1;
    if (kind == LITERAL) {
      let bytes = from + 1;
      if (length > MAX_SHORT_LITERAL) {
        const lengthBytes = length - MAX_SHORT_LITERAL;
        bytes += lengthBytes;
        // The cap prevents an overflow, and is longer than any input.
        length = min<u32>(operand & (u32.MAX_VALUE >> (32 - 8 * lengthBytes)), 1 << 30) + 1;
      }
      if (bytes + length > fromEnd || to + length > end) break;
      copy(to, bytes, length);
      from = bytes + length;
    } else {
      const isNear = kind == NEAR_COPY;
      const farOffset = select<u32>(operand & 0xffff, operand, kind == COPY);
      const offset = select<u32>(((tag >> 5) << 8) | (operand & 0xff), farOffset, isNear);
      length = select<u32>(((tag >> 2) & 7) + MIN_MATCH, length, isNear);
      const next = from + 1 + (1 << (kind - 1));
      // An offset of 0 wraps around, and so fails too.
      if (next > fromEnd || offset - 1 >= <u32>(to - start) || to + length > end) break;
      if (offset >= 16) copy(to, to - offset, length);
      else for (let i: u32 = 0; i < length; i++) store<u8>(to + i, load<u8>(to + i - offset));
      from = next;
    }
    to += length;
  }
  inputAt = from;
  filled = to;
}

/** Decodes the rest, and returns whether the input and the output end together. */
export function finish(): bool {
  fillTo(outputEnd);
  return filled == outputEnd && inputAt == inputEnd;
}

/** Returns false if the input is invalid, or does not expand to exactly `length` bytes. */
export function decompress(input: usize, inputBytes: u32, output: usize, length: u32): bool {
  begin(input, input + inputBytes, output, length);
  return finish();
}
