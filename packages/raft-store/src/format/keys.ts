/**
 * The keys of a shard's state machine. A key is a string with one code unit per byte, so it can
 * index a `Map`, and `<` orders keys as the engine does. Its first byte names its space.
 */
import { byteString } from '@ds/internal';

export type Key = string;

/** The keys from `lower` up to `upper`, which is excluded. */
export interface Span {
  readonly lower: Key;
  readonly upper: Key;
}

export const SPACE = {
  /** Followed by an offset: the change log. */
  change: 'c',
  /** Followed by the user's key. */
  data: 'd',
  /**
   * Followed by a data key, which decides the shard. Nothing is stored under it: it is the key that
   * a commit locks when it appends to the outbox.
   */
  append: 'e',
  /** The whole key: the shard's configuration. */
  config: 'f',
  /** Followed by an index id and a position: an entry on the shard of its index key. */
  globalIndex: 'g',
  /** The same for an entry on the shard of its record. */
  localIndex: 'i',
  /** The whole key: the counters. */
  counters: 'm',
  /** The whole key: the first and the next offset of the outbox. */
  outboxBounds: 'n',
  /** Followed by an offset: an entry of the outbox. */
  outbox: 'o',
  /** Followed by a transaction id and a part number. */
  transaction: 't',
  /** Followed by a time and the key that expires then. */
  expiry: 'x',
} as const;

/** The length of the prefix of an index entry: one byte for the space, and two for the index id. */
export const INDEX_PREFIX_BYTES = 3;
export const MAX_USER_KEY_BYTES = 1_024;
export const MAX_INDEX_KEY_BYTES = 512;
/**
 * Large enough for the key of an index entry, which contains an index key and a user's key, and
 * below the B+tree's limit on keys.
 */
export const MAX_KEY_BYTES = 1_600;
/** The length of the numbers in keys, which are big-endian so that they sort. */
export const NUMBER_BYTES = 6;

export function dataKey(userKey: Uint8Array): Key {
  return SPACE.data + byteString(userKey);
}

/** The bytes of `key` from offset `start` on. */
export function bytesOf(key: Key, start = 0): Uint8Array {
  const bytes = new Uint8Array(key.length - start);
  for (let at = start; at < key.length; at += 1) bytes[at - start] = key.charCodeAt(at);
  return bytes;
}

export function userKeyOf(key: Key): Uint8Array {
  return bytesOf(key, 1);
}

export function numberText(number: number, length: number = NUMBER_BYTES): Key {
  let text = '';
  for (let rest = number; text.length < length; rest = Math.floor(rest / 256)) {
    text = String.fromCharCode(rest % 256) + text;
  }
  return text;
}

export function numberAt(key: Key, start: number, length: number = NUMBER_BYTES): number {
  let number = 0;
  for (let at = start; at < start + length; at += 1) number = number * 256 + key.charCodeAt(at);
  return number;
}

/** All keys that begin with `prefix`, whose first byte is a space. */
export function spanOf(prefix: Key): Span {
  const kept = prefix.replace(/\xff+$/, '');
  const next = String.fromCharCode(kept.charCodeAt(kept.length - 1) + 1);
  return { lower: prefix, upper: kept.slice(0, -1) + next };
}

export function after(key: Key): Key {
  return `${key}\0`;
}

export function contains({ lower, upper }: Span, key: Key): boolean {
  return key >= lower && key < upper;
}

export function lowest(a: Key, b: Key): Key {
  if (a < b) return a;
  return b;
}

export function highest(a: Key, b: Key): Key {
  if (a > b) return a;
  return b;
}

/** The keys of `span` from `from` on. It may be empty. */
export function restOf({ lower, upper }: Span, from: Key): Span {
  return { lower: highest(lower, from), upper };
}

export function intersection(a: Span, b: Span): Span | undefined {
  const lower = highest(a.lower, b.lower);
  const upper = lowest(a.upper, b.upper);
  return lower < upper ? { lower, upper } : undefined;
}
