/** Base64 for the stores on external servers. It needs Node, so the main entry does not use it. */
import { Buffer } from 'node:buffer';

export function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');
}

/** Ignores the line breaks of PostgreSQL's `encode`. The result shares no memory with others. */
export function fromBase64(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, 'base64'));
}
