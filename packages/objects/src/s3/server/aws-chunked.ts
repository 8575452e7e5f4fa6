/**
 * Decodes the `aws-chunked` encoding, in which SDKs stream a body and append its checksum:
 *
 * ```
 * SIZE[;chunk-signature=HEX] CRLF DATA CRLF ... 0[;chunk-signature=HEX] CRLF [NAME:VALUE CRLF ...] CRLF
 * ```
 *
 * Data is yielded before its signature is checked. That is safe, because a store publishes nothing
 * until the body has ended without an error. Memory does not depend on the size of a chunk.
 */
import { createHash } from 'node:crypto';
import { S3Error } from './s3-error.ts';
import { type Authenticated, sha256 } from './signature.ts';

const MAX_LINE_BYTES = 512;
const MAX_TRAILER_LINES = 8;
const LINE_FEED = 10;

/** Yields the data, and fills `trailers`. With `verifyNext`, every chunk must be signed. */
export async function* decodeAwsChunked(
  source: AsyncIterable<Uint8Array>,
  trailers: Map<string, string>,
  verifyNext?: Authenticated['verifyNext'],
): AsyncGenerator<Uint8Array> {
  const input = new Input(source[Symbol.asyncIterator]());
  try {
    for (let size = -1; size !== 0;) {
      const header = /^([0-9a-f]{1,12})(?:;chunk-signature=(\w+))?$/i.exec(
        (await input.line()) ?? '',
      );
      if (header === null) throw malformed('a chunk header is missing or invalid');
      size = Number.parseInt(header[1]!, 16);
      const hash = verifyNext && createHash('sha256');
      for (let left = size; left > 0;) {
        const piece = await input.take(left);
        if (piece === undefined) throw malformed('it ends inside a chunk');
        hash?.update(piece);
        left -= piece.length;
        yield piece;
      }
      verifyNext?.('PAYLOAD', hash!.digest('hex'), header[2] ?? '');
      if (size > 0 && (await input.line()) !== '') throw malformed('a chunk has a wrong size');
    }
    await readTrailers(input, trailers, verifyNext);
  } finally {
    await input.close();
  }
}

async function readTrailers(
  input: Input,
  trailers: Map<string, string>,
  verifyNext: Authenticated['verifyNext'] | undefined,
): Promise<void> {
  let signature = '';
  for (let count = 0, line = await input.line(); line !== undefined; line = await input.line()) {
    if (++count > MAX_TRAILER_LINES) throw malformed('it has too many trailers');
    if (line === '') continue;
    const [, name, value = ''] = /^([\w-]+):(.*)$/.exec(line) ?? [];
    if (name === undefined) throw malformed('a trailer is invalid');
    if (name.toLowerCase() === 'x-amz-trailer-signature') signature = value.trim();
    else trailers.set(name.toLowerCase(), value.trim());
  }
  if (trailers.size === 0) return;
  const signed = [...trailers].map(([name, value]) => `${name}:${value}\n`).join('');
  verifyNext?.('TRAILER', sha256(signed), signature);
}

class Input {
  readonly #pieces: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(pieces: AsyncIterator<Uint8Array>) {
    this.#pieces = pieces;
  }

  /** Returns from 1 to `most` bytes, or `undefined` at the end. */
  async take(most: number): Promise<Uint8Array | undefined> {
    if (!(await this.#fill())) return undefined;
    const taken = this.#rest.subarray(0, most);
    this.#rest = this.#rest.subarray(taken.length);
    return taken;
  }

  /** Returns a line without its end, or `undefined` at the end of the input. */
  async line(): Promise<string | undefined> {
    let line = '';
    while (await this.#fill()) {
      const end = this.#rest.indexOf(LINE_FEED);
      const length = end < 0 ? this.#rest.length : end + 1;
      if (line.length + length > MAX_LINE_BYTES) throw malformed('a line is too long');
      line += String.fromCharCode(...(await this.take(length))!);
      if (end >= 0) return line.replace(/\r?\n$/, '');
    }
    if (line !== '') throw malformed('it ends inside a line');
    return undefined;
  }

  async close(): Promise<void> {
    await this.#pieces.return?.();
  }

  async #fill(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const piece = await this.#pieces.next();
      if (piece.done) return false;
      this.#rest = piece.value;
    }
    return true;
  }
}

function malformed(fault: string): S3Error {
  return new S3Error('IncompleteBody', `the aws-chunked body is malformed: ${fault}`);
}
