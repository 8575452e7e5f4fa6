/** A stream as one piece, as long as it is not too large. */
import type { Readable } from 'node:stream';
import { Problem } from './problem.ts';

export async function wholeOf(stream: Readable, maxBytes: number): Promise<Buffer> {
  const parts: Buffer[] = [];
  let bytes = 0;
  // A request that is too large stays open, or its sender would not see the answer.
  for await (const part of stream.iterator({ destroyOnReturn: false })) {
    parts.push(part as Buffer);
    bytes += (part as Buffer).length;
    if (bytes > maxBytes) throw new Problem(413, `more than ${maxBytes} bytes are too many`);
  }
  return Buffer.concat(parts);
}
