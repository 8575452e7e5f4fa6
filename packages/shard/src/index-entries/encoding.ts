/** Index keys, in the order-preserving encoding that docs/format.md draws. */
import { decodeOrderedKey, encodeKeyParts, encodeOrderedKey } from '@ds/internal';

/**
 * One part of an index key. Types sort in this order:
 *
 * - `null`, then `false` and `true`;
 * - numbers, where -0 equals 0 and `NaN` is rejected;
 * - bigints of up to 255 bytes, where `1n` does not equal `1`;
 * - valid dates;
 * - strings, by code point, without locale or normalization;
 * - bytes.
 */
export type IndexPart = null | boolean | number | bigint | string | Date | Uint8Array;
/** One part, or a composite key that sorts part by part. `x` and `[x]` are the same key. */
export type IndexKey = IndexPart | readonly IndexPart[];

/**
 * Encodes a whole key.
 *
 * @throws {TypeError | RangeError} for a part that has no place in the order, such as NaN
 */
export const encodeIndexKey: (key: IndexKey) => Uint8Array = encodeOrderedKey;

/** The bytes that begin the encoding of `key`, and of each key with these leading parts. */
export const encodeLeadingParts: (key: IndexKey) => Uint8Array = encodeKeyParts;

/** Decodes the key at offset `start`, and returns the bytes after it as `rest`. */
export const decodeIndexKey: (
  bytes: Uint8Array,
  start?: number,
) => { parts: IndexPart[]; rest: Uint8Array } = decodeOrderedKey;
