/** Shows bytes in a message. */
const MAX_SHOWN_BYTES = 32;

/** Formats printable ASCII in quotes and other bytes in hexadecimal, truncating long input. */
export function showBytes(bytes: Uint8Array): string {
  const part = bytes.subarray(0, MAX_SHOWN_BYTES);
  const rest = bytes.length > part.length ? `… (${bytes.length} bytes)` : '';
  const isPrintable = part.every((byte) => byte >= 0x20 && byte < 0x7f);
  return isPrintable ? `"${String.fromCharCode(...part)}"${rest}` : `0x${part.toHex()}${rest}`;
}
