/**
 * Converts keys to bytes, without allocating for byte keys or strings of typical length.
 *
 * A string is hashed as its UTF-8 bytes, so both forms have the same owner. A lone surrogate
 * becomes U+FFFD, as in `TextEncoder`.
 */
import { argument, type Validator, validator } from '@ds/internal';

/** What is placed or hashed. A string and its UTF-8 bytes are the same key. */
export type Key = string | Uint8Array;

const KEY: Validator<Key> = /* @__PURE__ */ validator(
  'a string or a Uint8Array',
  (value) => value instanceof Uint8Array,
);
export const SEED: Validator<number> = /* @__PURE__ */ validator(
  'an integer below 2**32',
  (value) => Number.isSafeInteger(value) && (value as number) >>> 0 === value,
  'number',
);

const encoder = /* @__PURE__ */ new TextEncoder();
/** Scratch buffer for strings of up to 1,024 code units. Longer strings allocate. */
const usual = /* @__PURE__ */ new Uint8Array(3_072);

/** The length of the key in the buffer that {@link bytesOf} last returned. */
export let byteLength = 0;

/**
 * Returns a buffer whose first {@link byteLength} bytes are the key, valid until the next call.
 * @throws {TypeError} for an invalid key, {RangeError} for a seed out of range
 */
export function bytesOf(key: Key, seed: number): Uint8Array {
  // `argument` calls the validators of every caller, so V8 cannot inline it.
  if (!SEED.accepts(seed)) argument('the seed', seed, SEED);
  if (typeof key !== 'string') {
    byteLength = argument('the key', key, KEY).length;
    return key;
  }
  if (key.length > 1_024) return bytesOf(encoder.encode(key), seed);
  // ASCII fast path: calling the encoder would cost more than the rest of a lookup.
  for (let i = 0; i < key.length; i += 1) {
    const unit = key.charCodeAt(i);
    if (unit > 0x7f) {
      byteLength = encoder.encodeInto(key, usual).written;
      return usual;
    }
    usual[i] = unit;
  }
  byteLength = key.length;
  return usual;
}

/** Compares the first `length` bytes of `a` with `b`. Negative if `a` sorts first. */
export function compareBytes(a: Uint8Array, b: Uint8Array, length: number = a.length): number {
  const shorter = Math.min(length, b.length);
  for (let i = 0; i < shorter; i += 1) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return length - b.length;
}
