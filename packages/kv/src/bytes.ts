/** Conversions between the caller's keys and values and bytes. */
import { show } from '@ds/internal';

const encoder = /* @__PURE__ */ new TextEncoder();
/** Up to this length, a loop over ASCII text is faster than a call of the native encoder. */
const SHORT_TEXT = 64;

/** Returns a private copy of a string or of bytes. */
export function toBytes(what: string, input: unknown): Uint8Array {
  if (input instanceof Uint8Array) return new Uint8Array(input);
  if (typeof input !== 'string') {
    throw new TypeError(`${what} must be a string or a Uint8Array, got ${show(input)}`);
  }
  if (input.length <= SHORT_TEXT) {
    const bytes = new Uint8Array(input.length);
    let bits = 0;
    for (let i = 0; i < input.length; i += 1) {
      const unit = input.charCodeAt(i);
      bytes[i] = unit;
      bits |= unit;
    }
    if (bits < 0x80) return bytes;
  }
  if (!input.isWellFormed()) {
    throw new TypeError(`${what} must be well-formed Unicode, got a string with a lone surrogate`);
  }
  return encoder.encode(input);
}

/** One character per byte: a map key that sorts as the bytes do. */
export function byteString(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 4096) {
    const part = bytes.length > 4096 ? bytes.subarray(at, at + 4096) : bytes;
    text += String.fromCharCode.apply(null, part as unknown as number[]);
  }
  return text;
}

/** The smallest key after `key`. */
export function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** The smallest key after all keys with `prefix`; undefined if there is none. */
export function prefixEnd(prefix: Uint8Array): Uint8Array | undefined {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length -= 1;
  if (length === 0) return undefined;
  const end = new Uint8Array(prefix.subarray(0, length));
  end[length - 1]! += 1;
  return end;
}

/** A key for an error message: quoted, escaped and truncated. */
export function showKey(key: Uint8Array): string {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(key.subarray(0, 80));
  return JSON.stringify(key.length > 80 ? `${text}...` : text);
}
