/**
 * The internal form of keys: a string with one code unit per byte. Such strings can index a `Map`,
 * `<` orders them as the store orders bytes, and an ASCII key needs no conversion.
 */
import { TxnError, type TxnErrorCode } from './errors.ts';

export type Key = string;

/** The keys in `[lower, upper)`. `''` is below every key, and an undefined `upper` above. */
export interface Span {
  readonly lower: Key;
  readonly upper: Key | undefined;
}

export const ALL_KEYS: Span = { lower: '', upper: undefined };

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const NOT_ASCII = /[\u0080-\uffff]/;
const KEYS_IN_MESSAGE = 5;

export function inSpan(key: Key, { lower, upper }: Span): boolean {
  return key >= lower && (upper === undefined || key < upper);
}

export function keyOfBytes(bytes: Uint8Array): Key {
  if (bytes.length <= 12) {
    // Faster than `apply`, and V8 keeps a concatenation this short flat.
    let key = '';
    let i = 0;
    for (; i + 4 <= bytes.length; i += 4) {
      key += String.fromCharCode(bytes[i]!, bytes[i + 1]!, bytes[i + 2]!, bytes[i + 3]!);
    }
    for (; i < bytes.length; i += 1) key += String.fromCharCode(bytes[i]!);
    return key;
  }
  // `apply` passes its arguments on the stack, so long keys are converted in pieces.
  if (bytes.length <= 4096) return String.fromCharCode.apply(null, bytes as unknown as number[]);
  return keyOfBytes(bytes.subarray(0, 4096)) + keyOfBytes(bytes.subarray(4096));
}

export function bytesOfKey(key: Key): Uint8Array {
  const bytes = new Uint8Array(key.length);
  for (let i = 0; i < key.length; i += 1) bytes[i] = key.charCodeAt(i);
  return bytes;
}

/** @throws {TypeError} for a lone surrogate, which UTF-8 would replace */
export function bytesOfText(text: string): Uint8Array {
  // For short strings the loop is several times faster than the native encoder.
  if (text.length <= 64 && !NOT_ASCII.test(text)) return bytesOfKey(text);
  if (text.isWellFormed()) return encoder.encode(text);
  throw new TypeError('a string must be well-formed, got a lone surrogate; pass bytes instead');
}

export function keyOfText(text: string): Key {
  return NOT_ASCII.test(text) ? keyOfBytes(bytesOfText(text)) : text;
}

/** Returns `undefined` unless the bytes are valid UTF-8. */
export function textOfBytes(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}

/** The key as text if it is valid UTF-8, otherwise as bytes. */
export function publicKey(key: Key): string | Uint8Array {
  if (!NOT_ASCII.test(key)) return key;
  const bytes = bytesOfKey(key);
  return textOfBytes(bytes) ?? bytes;
}

/** A span as the bounds of a store's or a `Kv`'s range. */
export function boundsOf({ lower, upper }: Span): { gte?: Uint8Array; lt?: Uint8Array } {
  return {
    ...(lower !== '' && { gte: bytesOfKey(lower) }),
    ...(upper !== undefined && { lt: bytesOfKey(upper) }),
  };
}

/** An error about keys, with the message `<cause> on "a", "b"; <remedy>`. */
export function keyError(
  code: TxnErrorCode,
  cause: string,
  keys: Iterable<Key>,
  remedy = 'retry the transaction, or raise maxAttempts',
): TxnError {
  const named = [...new Set(keys)].map(publicKey);
  const shown = named
    .slice(0, KEYS_IN_MESSAGE)
    .map((key) =>
      typeof key === 'string' ? JSON.stringify(key.slice(0, 80)) : `[${key.slice(0, 32).join()}]`,
    );
  if (named.length > shown.length) shown.push(`${named.length - shown.length} more`);
  const where = shown.length > 0 ? ` on ${shown.join(', ')}` : '';
  return new TxnError(code, `${cause}${where}; ${remedy}`, { keys: named });
}
