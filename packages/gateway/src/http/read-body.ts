/** Buffers a stream, and throws a 413 problem if it exceeds `maxBytes`. */
import type { Readable } from 'node:stream';
import { Problem } from './problem.ts';

export async function readBody(stream: Buffer | Readable, maxBytes: number): Promise<Buffer> {
  if (Buffer.isBuffer(stream)) return stream;
  const parts: Buffer[] = [];
  let bytes = 0;
  // Do not destroy an oversized request, or the client would never receive the 413.
  for await (const part of stream.iterator({ destroyOnReturn: false })) {
    parts.push(part as Buffer);
    bytes += (part as Buffer).length;
    if (bytes > maxBytes) throw new Problem(413, `the body exceeds ${maxBytes} bytes`);
  }
  return Buffer.concat(parts);
}
