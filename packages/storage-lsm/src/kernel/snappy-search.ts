/**
 * Searches a Snappy block from its first entry; see block/block-builder.ts for the layout.
 *
 * The search needs nothing from the block's end, so that kernel/search.ts can stop decompressing at
 * the entry that it finds. The entries are followed by zeros, of the padding or of the first restart
 * point, and these read as an entry with an empty key, which no real entry has.
 *
 * Only damage up to the entry at which the search ends is reported, here as in the kernel.
 */

import type { BlockBytes } from '../block/block-cache.ts';
import { decodeElements, MAX_EXPANSION } from '../block/snappy.ts';
import { inWords, type Words } from '../block/xxhash32.ts';
import { ABSENT, DAMAGED, EXHAUSTED, FOUND, type Match, type SearchResult } from './kernel.ts';

/** Every valid varint is below this. */
const VARINT_LIMIT = 2 ** 53;

let plain: Words | undefined;
/** The read position of {@link varint}. */
let at = 0;

/** See `Kernel.search`. */
export function searchSnappy(
  block: BlockBytes & Words,
  key: Uint8Array,
  newest: number,
  match: Match,
): SearchResult {
  const storedEnd = block.start + block.length;
  at = block.start;
  const size = varint(block.bytes, storedEnd);
  if (size > (storedEnd - at) * MAX_EXPANSION) return DAMAGED;
  if (plain === undefined || plain.bytes.length < size) plain = inWords(new Uint8Array(2 * size));
  const decoded = decodeElements(block, at, storedEnd, plain, 0, size);
  const end = decoded < 0 ? ~decoded : decoded;
  const { bytes } = plain;
  /** The length of the prefix that the previous key has in common with `key`. */
  let matched = 0;
  let previousLength = 0;
  for (at = 0; ;) {
    const shared = varint(bytes, end);
    const unshared = varint(bytes, end);
    const sequence = varint(bytes, end);
    const lengthAndKind = varint(bytes, end);
    const kind = lengthAndKind % 4;
    const suffix = at;
    const entryEnd = suffix + unshared + (lengthAndKind - kind) / 4;
    if (shared > previousLength || entryEnd > end) return DAMAGED;
    if (sequence >= VARINT_LIMIT || kind > 1) return DAMAGED;
    at = entryEnd;
    previousLength = shared + unshared;
    if (previousLength === 0) return EXHAUSTED;
    // It repeats the byte at which the previous key was smaller than `key`.
    if (shared > matched) continue;
    const limit = Math.min(previousLength, key.length);
    const origin = suffix - shared;
    for (matched = shared; matched < limit && bytes[origin + matched] === key[matched];) {
      matched += 1;
    }
    if (matched < previousLength) {
      if (matched === key.length || bytes[origin + matched]! > key[matched]!) return ABSENT;
    } else if (matched === key.length && sequence <= newest) {
      match.sequence = sequence;
      match.isTombstone = kind === 1;
      match.valueBytes = bytes;
      match.valueWords = plain.words;
      match.valueStart = suffix + unshared;
      match.valueEnd = entryEnd;
      return FOUND;
    }
  }
}

/** Returns {@link VARINT_LIMIT} for a varint that reaches `end`, or has more than eight bytes. */
function varint(bytes: Uint8Array, end: number): number {
  let value = 0;
  for (let scale = 1; at < end && scale <= 2 ** 49; scale *= 128) {
    const byte = bytes[at++]!;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
  return VARINT_LIMIT;
}
