/**
 * The Snappy block format: LZ77 without entropy coding.
 *
 * The data is a sequence of elements. The low two bits of an element's tag byte give its kind:
 * ```
 * 0 literal  length - 1 in the upper six bits, or from 60 on in the next 1 to 4 bytes · the bytes
 * 1 copy     length - 4 in three bits, and three high bits of the offset · u8 offset
 * 2 copy     length - 1 in the upper six bits · u16 offset
 * 3 copy     the same · u32 offset (read, but never written)
 * ```
 * A copy repeats the output from `offset` bytes back, and may overlap itself.
 *
 * Elements are about 50 bytes long, so a native call for each would cost more than its bytes. They
 * are copied 16 bytes at a time instead, up to {@link OVERRUN} bytes past their end where there is
 * room, and the next element overwrites the excess. Input and output are the caller's buffers.
 *
 * kernel/snappy.as must make the same choices, so that both write the same bytes.
 *
 * Source: format_description.txt of google/snappy.
 */
import { viewOf } from '@ds/storage/internal';
import type { Words } from './xxhash32.ts';

const LITERAL = 0;
const NEAR_COPY = 1;
const COPY = 2;
const MIN_MATCH = 4;
const MAX_COPY = 64;
const MAX_OFFSET = 0xffff;
/** A literal up to this length has its length in the tag. */
const MAX_SHORT_LITERAL = 60;
const OVERRUN = 16;
/** Above this length, a native copy is faster than a loop. */
const MAX_LOOP_BYTES = 256;

/** A copy of three bytes yields at most 64. */
export const MAX_EXPANSION = 22;

const MAX_HASH_BITS = 13;
/**
 * For each hash of five bytes, the position at which they were last seen in the current block.
 * Hashing four finds more matches but shorter ones, which save no space and take longer to decode.
 */
const lastSeen = /* @__PURE__ */ new Int32Array(2 ** MAX_HASH_BITS);

/** The room that {@link compressInto} needs for `length` bytes. */
export function maxCompressedBytes(length: number): number {
  return length + Math.ceil(length / 6) + 2 * OVERRUN;
}

/** Compresses the first `length` bytes of `input` to `output` at `start`, and returns the end. */
export function compressInto(input: Words, length: number, output: Words, start: number): number {
  const { bytes, words } = input;
  // About one entry for each byte. Clearing it makes the output depend on the input alone.
  const shift = 32 - Math.max(4, Math.min(MAX_HASH_BITS, 32 - Math.clz32(length - 1)));
  const table = lastSeen.fill(0, 0, 1 << (32 - shift));
  const lastProbe = length - OVERRUN;
  let to = start;
  let literalStart = 0;
  let misses = 0;
  for (let at = 1; at < lastProbe;) {
    const word = words.getInt32(at, true);
    const slot = (Math.imul(word, 0x9e3779b1) + Math.imul(bytes[at + 4]!, 0x85ebca77)) >>> shift;
    const earlier = table[slot]!;
    table[slot] = at;
    const offset = at - earlier;
    if (words.getInt32(earlier, true) !== word || offset > MAX_OFFSET) {
      // The stride grows with the bytes that did not match, so incompressible data costs little.
      const stride = 1 + (misses >> 5);
      at += stride;
      misses += stride;
      continue;
    }
    const end = matchEnd(input, at + MIN_MATCH, offset, length);
    // A stride may have stepped over the start of the match.
    while (at > literalStart && at > offset && bytes[at - 1] === bytes[at - 1 - offset]) at -= 1;
    if (at > literalStart) to = putLiteral(input, literalStart, at - literalStart, output, to);
    to = putCopy(output.bytes, to, offset, end - at);
    at = end;
    literalStart = end;
    misses = 0;
  }
  if (literalStart === length) return to;
  return putLiteral(input, literalStart, length - literalStart, output, to);
}

/** The first position from `start` on whose byte differs from the one `offset` bytes earlier. */
function matchEnd({ bytes, words }: Words, start: number, offset: number, length: number): number {
  let at = start;
  for (; at + 4 <= length; at += 4) {
    // Big-endian, so that the leading zeros of the difference count the equal bytes.
    const difference = words.getInt32(at) ^ words.getInt32(at - offset);
    if (difference !== 0) return at + (Math.clz32(difference) >> 3);
  }
  while (at < length && bytes[at] === bytes[at - offset]) at += 1;
  return at;
}

function putLiteral(input: Words, from: number, length: number, output: Words, at: number): number {
  const { bytes } = output;
  let to = at + 1;
  if (length <= MAX_SHORT_LITERAL) bytes[at] = ((length - 1) << 2) | LITERAL;
  else {
    for (let rest = length - 1; rest > 0; rest >>>= 8) bytes[to++] = rest;
    bytes[at] = ((MAX_SHORT_LITERAL - 1 + (to - at - 1)) << 2) | LITERAL;
  }
  copyLiteral(input, from, length, output, to, bytes.length);
  return to + length;
}

function putCopy(bytes: Uint8Array, at: number, offset: number, length: number): number {
  if (length < 12 && offset < 2048) {
    bytes[at] = ((offset >> 8) << 5) | ((length - MIN_MATCH) << 2) | NEAR_COPY;
    bytes[at + 1] = offset;
    return at + 2;
  }
  let to = at;
  for (let rest = length; rest > 0; rest -= MAX_COPY, to += 3) {
    bytes[to] = ((Math.min(rest, MAX_COPY) - 1) << 2) | COPY;
    bytes[to + 1] = offset;
    bytes[to + 2] = offset >> 8;
  }
  return to;
}

/**
 * Decompresses `input[inputStart, inputEnd)` to `output[start, end)`, and writes nothing outside
 * of that. Returns false if the data is invalid or has another length.
 */
export function decompressInto(
  input: Words,
  inputStart: number,
  inputEnd: number,
  output: Words,
  start: number,
  end: number,
): boolean {
  return decodeElements(input, inputStart, inputEnd, output, start, end) === end;
}

/**
 * Like {@link decompressInto}, but returns the end of the output. If it stops at an invalid
 * element, it returns the complement (`~`) of the end of the output before that element.
 */
export function decodeElements(
  input: Words,
  inputStart: number,
  inputEnd: number,
  output: Words,
  start: number,
  end: number,
): number {
  const { bytes } = input;
  let from = inputStart;
  let to = start;

  while (from < inputEnd) {
    const tag = bytes[from]!;
    const kind = tag & 3;
    let length = (tag >> 2) + 1;
    from += 1;

    if (kind === LITERAL) {
      if (length > MAX_SHORT_LITERAL) {
        const count = length - MAX_SHORT_LITERAL;
        if (from + count > inputEnd) return ~to;
        length = littleEndian(bytes, from, count) + 1;
        from += count;
      }

      if (length > inputEnd - from || length > end - to) return ~to;
      copyLiteral(input, from, length, output, to, end);
      from += length;
    } else {
      const count = kind === 3 ? 4 : kind;
      if (from + count > inputEnd) return ~to;
      let offset: number;
      if (kind === COPY) offset = bytes[from]! | (bytes[from + 1]! << 8);
      else if (kind === NEAR_COPY) {
        offset = bytes[from]! | ((tag >> 5) << 8);
        length = ((tag >> 2) & 7) + MIN_MATCH;
      } else offset = littleEndian(bytes, from, count);

      if (offset === 0 || offset > to - start || length > end - to) return ~to;
      repeat(output, to, offset, length, end);
      from += count;
    }
    to += length;
  }

  return to;
}

function littleEndian(bytes: Uint8Array, at: number, count: number): number {
  let value = 0;
  for (let i = count - 1; i >= 0; i -= 1) value = value * 256 + bytes[at + i]!;
  return value;
}

/** Copies `length` bytes, and may overwrite the output after them up to `limit`. */
function copyLiteral(
  input: Words,
  from: number,
  length: number,
  output: Words,
  to: number,
  limit: number,
): void {
  const source = input.bytes;
  if (length > MAX_LOOP_BYTES) output.bytes.set(viewOf(source, from, from + length), to);
  else if (to + length + OVERRUN <= limit && from + length + OVERRUN <= source.length) {
    copyChunks(input.words, from, output.words, to, length);
  } else for (let i = 0; i < length; i += 1) output.bytes[to + i] = source[from + i]!;
}

/** Repeats the output from `offset` bytes before `to`, and may overwrite it up to `limit`. */
function repeat(output: Words, to: number, offset: number, length: number, limit: number): void {
  const { bytes, words } = output;
  if (to + length + OVERRUN > limit || offset === 2 || offset === 3) {
    for (let i = to; i < to + length; i += 1) bytes[i] = bytes[i - offset]!;
  } else if (offset >= OVERRUN) copyChunks(words, to - offset, words, to, length);
  else if (offset > 1) copyWords(words, to - offset, words, to, length);
  else {
    const word = Math.imul(bytes[to - 1]!, 0x01010101);
    for (let i = 0; i < length; i += 4) words.setInt32(to + i, word, true);
  }
}

/**
 * Copies `length` bytes, rounded up to {@link OVERRUN}, as doubles: the widest numbers that need no
 * allocation. Every double keeps its bits except NaN, which an engine may replace with another.
 */
function copyChunks(
  source: DataView,
  start: number,
  target: DataView,
  at: number,
  length: number,
): void {
  const end = (start + length) | 0;
  for (let from = start, to = at; from < end; from = (from + 16) | 0, to = (to + 16) | 0) {
    const low = source.getFloat64(from, true);
    const high = source.getFloat64((from + 8) | 0, true);
    if (Number.isNaN(low) || Number.isNaN(high)) copyWords(source, from, target, to, 16);
    else {
      target.setFloat64(to, low, true);
      target.setFloat64((to + 8) | 0, high, true);
    }
  }
}

/** Copies `length` bytes, rounded up to four. The ranges may overlap if they are that far apart. */
function copyWords(
  source: DataView,
  from: number,
  target: DataView,
  to: number,
  length: number,
): void {
  for (let i = 0; i < length; i += 4)
    target.setInt32(to + i, source.getInt32(from + i, true), true);
}
