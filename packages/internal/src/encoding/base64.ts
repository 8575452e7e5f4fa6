/** Bytes as text: base64, through Node's `Buffer` where there is one, and binary strings. */

interface NodeBuffer {
  from(data: Uint8Array | string, as?: 'base64'): Uint8Array & { toString(as: 'base64'): string };
}

const host = globalThis as unknown as { readonly Buffer?: NodeBuffer };

/** One character per byte: a map key that sorts as the bytes do. */
export function byteString(bytes: Uint8Array): string {
  let text = '';
  // In slices, because the number of arguments is limited.
  for (let at = 0; at < bytes.length; at += 4096) {
    const part = bytes.length > 4096 ? bytes.subarray(at, at + 4096) : bytes;
    // A spread would use an iterator and be five times slower.
    text += String.fromCharCode.apply(null, part as unknown as number[]);
  }
  return text;
}

export function toBase64(bytes: Uint8Array): string {
  return host.Buffer ? host.Buffer.from(bytes).toString('base64') : btoa(byteString(bytes));
}

/** The URL-safe alphabet, without padding. */
export function toBase64Url(bytes: Uint8Array): string {
  return toBase64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/**
 * Accepts both alphabets, and line breaks. Other characters are skipped or throw, so the caller must
 * validate untrusted text or its result. The result shares no memory with others.
 */
export function fromBase64(text: string): Uint8Array {
  // On Node 26, `Uint8Array.fromBase64` takes three times as long.
  if (host.Buffer) return new Uint8Array(host.Buffer.from(text, 'base64'));
  const binary = atob(text.replaceAll('-', '+').replaceAll('_', '/'));
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}
