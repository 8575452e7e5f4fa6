/** Reads and writes text lines without losing or garbling any. */

import { isUtf8 } from 'node:buffer';
import { getHeapStatistics } from 'node:v8';
import { containerOf } from '@ds/internal';
import { syncOutput, writeAll } from '@ds/internal/command';

export interface Line {
  readonly number: number;
  readonly text: string;
}

const [LF, CR] = [0x0a, 0x0d];
/**
 * The limit fits the largest record as base64. It is lower on a small heap, because parsing a line
 * takes several times its size.
 */
const MAX_LINE_BYTES = Math.min(2 ** 27, Math.floor(getHeapStatistics().heap_size_limit / 16));
const OUTPUT_CHUNK_LENGTH = 2 ** 16;

/** Yields the non-blank lines of UTF-8 text, or of UTF-16 text that has a byte order mark. */
export async function* readLines(input: AsyncIterable<Buffer>): AsyncGenerator<Line> {
  let parts: Buffer[] = [];
  let [number, length, previous] = [1, 0, 0];
  const add = (part: Buffer): void => {
    parts.push(part);
    length += part.length;
    if (length <= MAX_LINE_BYTES) return;
    throw new Error(
      `line ${number}: too long for a record, more than ${MAX_LINE_BYTES} bytes; put one record on each line, or raise --max-old-space-size if it is one record`,
    );
  };
  const take = (): Line => {
    const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
    [parts, length] = [[], 0];
    if (!isUtf8(bytes) || bytes.includes(0)) {
      throw new Error(`line ${number}: not valid UTF-8; save the file as UTF-8`);
    }
    // `trim` also removes a byte order mark.
    return { number: number++, text: bytes.toString().trim() };
  };
  for await (const chunk of asUtf8(input)) {
    let start = 0;
    for (let at = 0; at < chunk.length; at += 1) {
      const byte = chunk[at]!;
      if (byte === LF && previous === CR) start = at + 1;
      else if (byte === LF || byte === CR) {
        add(chunk.subarray(start, at));
        start = at + 1;
        const line = take();
        if (line.text !== '') yield line;
      }
      previous = byte;
    }
    add(chunk.subarray(start));
  }
  const last = take();
  if (last.text !== '') yield last;
}

/**
 * Converts UTF-16 input to UTF-8, because Windows PowerShell writes redirected output as UTF-16.
 * The first byte tells them apart: neither byte of a UTF-16 byte order mark occurs in UTF-8.
 */
async function* asUtf8(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let decoder: InstanceType<typeof TextDecoder> | null | undefined;
  for await (const chunk of input) {
    if (decoder === undefined) {
      const container = containerOf(chunk);
      if (container) throw new Error(`the input is ${container.words}, not text; unpack it first`);
      const encoding = { 255: 'utf-16le', 254: 'utf-16be' }[chunk[0]!];
      decoder = encoding === undefined ? null : new TextDecoder(encoding, { fatal: true });
    }
    yield decoder ? Buffer.from(decoder.decode(chunk, { stream: true })) : chunk;
  }
  decoder?.decode();
}

/**
 * Writes lines to standard output, and resolves when all have been accepted. A file is synced.
 * @param isLive writes each line immediately
 */
export async function writeLines(lines: AsyncIterable<string>, isLive: boolean): Promise<void> {
  let text = '';
  for await (const line of lines) {
    text += `${line}\n`;
    if (!isLive && text.length < OUTPUT_CHUNK_LENGTH) continue;
    await writeAll(text);
    text = '';
  }

  if (text !== '') await writeAll(text);
  syncOutput();
}
