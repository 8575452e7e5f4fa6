/** Values as the group keeps them: a byte that says what follows, then JSON or the bytes. */
import { jsonText } from '@ds/internal';

const JSON_TEXT = 0;
const BYTES = 1;
/** Of a value, and of what is appended to the journal at once. */
export const MAX_BYTES = 1_000_000;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** @throws {TypeError} for what JSON cannot hold */
export function encodeValue(value: unknown): Uint8Array {
  const isBytes = value instanceof Uint8Array;
  const content = isBytes ? value : encoder.encode(jsonText('put: the value', value));
  const bytes = new Uint8Array(1 + content.length);
  bytes[0] = isBytes ? BYTES : JSON_TEXT;
  bytes.set(content, 1);
  return bytes;
}

/**
 * A value of the caller's. The limit is below what a message between members can hold, so that each
 * of them takes what one takes.
 */
export function valueToPut(value: unknown): Uint8Array {
  const bytes = encodeValue(value);
  if (bytes.length - 1 <= MAX_BYTES) return bytes;
  const size = `it takes ${bytes.length - 1} bytes, and at most ${MAX_BYTES} fit`;
  throw new RangeError(`put: the value is too large: ${size}; split it over several keys`);
}

/** What no member of this version has written is shown as its bytes: it must not end who reads it. */
export function decodeValue(bytes: Uint8Array): unknown {
  const content = bytes.slice(1);
  if (bytes[0] === BYTES) return content;
  try {
    if (bytes[0] === JSON_TEXT) return JSON.parse(decoder.decode(content));
  } catch {
    // Written by a client that speaks the protocol in its own way.
  }
  return bytes.slice();
}

/** Keys and locks live apart, so that neither can take the other's names. */
export const keyOf = (key: string): string => `k${key}`;
export const lockOf = (name: string): string => `l${name}`;
/** Which members do not answer (current-ring.ts). */
export const AWAY = 'away';

export function nameOf(key: Uint8Array): string {
  return decoder.decode(key.subarray(1));
}
