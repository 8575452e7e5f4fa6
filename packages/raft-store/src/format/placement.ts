/**
 * Maps keys to shards. Keys are stored without a shard prefix, so each shard keeps them in the
 * user's order, and a change of the layout rewrites only the keys that move.
 *
 * A hash layout uses jump consistent hashing (Lamping and Veach, 2014): changing the number of
 * shards moves keys only to the added shards, or from the removed ones. A global index entry is
 * placed by the first part of its index key, so that a query for that part asks one shard.
 */
import { byteString } from '@ds/internal';
import { decodeIndexKey, encodeLeadingParts } from '@ds/shard/internal';
import type { Config, Layout } from './config.ts';
import type { Item } from './items.ts';
import {
  bytesOf,
  INDEX_PREFIX_BYTES,
  intersection,
  type Key,
  SPACE,
  type Span,
  spanOf,
} from './keys.ts';

/** The part of a span that one shard owns. */
export interface ShardSpan extends Span {
  readonly shard: number;
}

const DATA = spanOf(SPACE.data);
/** The bytes that start and end a string in the encoding of index keys (`@ds/shard`). */
const STRING_TAG = '\x60';
const STRING_END = '\0\x01';

/** The shard of a data key, of a global index entry, or of an append to the outbox. */
export function shardOf(layout: Layout, key: Key): number {
  const { shards, splitAt } = layout;
  if (shards === 1) return 0;
  if (key[0] === SPACE.append) return shardOf(layout, key.slice(1));
  if (key[0] === SPACE.globalIndex) {
    // The first part is usually a string, which can be hashed in place without decoding the key.
    const end =
      key[INDEX_PREFIX_BYTES] === STRING_TAG ? key.indexOf(STRING_END, INDEX_PREFIX_BYTES) : -1;
    if (end >= 0) return jump(hash(key, INDEX_PREFIX_BYTES, end + STRING_END.length), shards);
    const [first] = decodeIndexKey(bytesOf(key, INDEX_PREFIX_BYTES)).parts;
    return shardOfFirstPart(layout, encodeLeadingParts(first ?? null));
  }
  if (splitAt === undefined) return jump(hash(key, 1, partitionEnd(layout, key)), shards);
  let shard = 0;
  while (shard < splitAt.length && splitAt[shard]! <= key) shard += 1;
  return shard;
}

export function shardOfFirstPart({ shards }: Layout, encoded: Uint8Array): number {
  return jump(hash(byteString(encoded), 0, encoded.length), shards);
}

/** Whether `shard` serves a data key or a global index entry now. */
export function serves({ layout, previous }: Config, shard: number, key: Key): boolean {
  return shardOf(layout, key) === shard && (!previous || shardOf(previous, key) === shard);
}

/** Whether `shard` owns keys in the layout, or still hands keys over in a cutover. */
export function isInLayout({ layout, previous }: Config, shard: number): boolean {
  return shard < layout.shards || shard < (previous?.shards ?? 0);
}

/** Whether a stored item belongs to `shard`. A local index entry belongs with its record. */
export function isOwn(layout: Layout, shard: number, key: Key, item: Item): boolean {
  const placed = key[0] === SPACE.localIndex ? SPACE.data + byteString(item.value) : key;
  return shardOf(layout, placed) === shard;
}

/** The shards that may hold keys of `span`, which lies within one space. */
export function shardSpansOf(layout: Layout, span: Span): ShardSpan[] {
  const { shards, splitAt, partitionDelimiter } = layout;
  const { lower, upper } = span;
  const isData = lower[0] === SPACE.data;
  if (isData && splitAt !== undefined) {
    const starts = [DATA.lower, ...splitAt, DATA.upper];
    return Array.from({ length: shards }).flatMap((_, shard) => {
      const part = intersection(span, { lower: starts[shard]!, upper: starts[shard + 1]! });
      return part ? [{ shard, lower: part.lower, upper: part.upper }] : [];
    });
  }
  if (isData && partitionDelimiter !== undefined) {
    const partition = lower.slice(0, lower.indexOf(partitionDelimiter, 1) + 1);
    if (partition !== '' && upper <= spanOf(partition).upper) {
      return [{ shard: shardOf(layout, lower), lower, upper }];
    }
  }
  return Array.from({ length: shards }, (_, shard) => ({ shard, lower, upper }));
}

/** The end of the part of a data key that decides its shard. */
export function partitionEnd(
  { partitionDelimiter }: Pick<Layout, 'partitionDelimiter'>,
  key: Key,
): number {
  if (partitionDelimiter === undefined) return key.length;
  return key.indexOf(partitionDelimiter, 1) + 1 || key.length;
}

/** FNV-1a. It decides where data is stored, so it must never change. */
function hash(text: string, start: number, end: number): number {
  let state = 0x811c9dc5;
  for (let at = start; at < end; at += 1) {
    state = Math.imul(state ^ text.charCodeAt(at), 0x01000193);
  }
  return state;
}

/** Draws its random numbers with the 32-bit finalizer of MurmurHash3, over a Weyl sequence. */
function jump(seed: number, buckets: number): number {
  let state = seed;
  for (let bucket = 0; ;) {
    state = (state + 0x9e3779b9) | 0;
    let mixed = Math.imul(state ^ (state >>> 16), 0x85ebca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
    const random = (((mixed ^ (mixed >>> 16)) >>> 0) + 1) / 2 ** 32;
    const next = Math.floor((bucket + 1) / random);
    if (next >= buckets) return bucket;
    bucket = next;
  }
}
