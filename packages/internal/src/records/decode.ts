/** Decodes a file as UTF-8 or UTF-16. Invalid bytes are rejected, not replaced. */
import { containerOf } from '../input-files/signatures.ts';
import { InputError } from './input-error.ts';

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

const SIGNATURE_BYTES = 4;

/** The text of a byte stream, without its byte order mark. It can be iterated once. */
export class DecodedText implements AsyncIterable<string> {
  /** Known once the first text has been yielded. */
  encoding: Encoding = 'utf-8';
  bytesRead = 0;
  readonly #bytes: AsyncIterable<Uint8Array>;
  readonly #name: string;
  #decoder: TextDecoder | undefined;
  #line = 1;

  /** @param name Identifies the input in error messages. */
  constructor(bytes: AsyncIterable<Uint8Array>, name: string) {
    this.#bytes = bytes;
    this.#name = name;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string, void, undefined> {
    let pending = Buffer.alloc(0);
    for await (const chunk of this.#bytes) {
      this.bytesRead += chunk.length;
      pending = Buffer.concat([pending, chunk]);
      if (this.bytesRead < SIGNATURE_BYTES) continue;
      yield this.#decode(pending, true);
      pending = Buffer.alloc(0);
    }
    yield this.#decode(pending, false);
  }

  #decode(bytes: Buffer, stream: boolean): string {
    if (this.#decoder === undefined) {
      this.encoding = this.#detectEncoding(bytes);
      this.#decoder = new TextDecoder(this.encoding, { fatal: true });
    }
    try {
      const text = this.#decoder.decode(bytes, { stream });
      this.#line += countLineFeeds(text);
      return text;
    } catch {
      // The chunk may begin inside a character, which also decodes to U+FFFD here.
      const lenient = new TextDecoder(this.encoding).decode(bytes);
      const valid = /^\ufffd*[^\ufffd]*(?=\ufffd)/.exec(lenient)?.[0] ?? '';
      throw new InputError(
        `line ${this.#line + countLineFeeds(valid)} of ${this.#name} is not valid ` +
          `${this.encoding.toUpperCase()}: save it as UTF-8 text, or convert it, for example ` +
          "with 'iconv -f windows-1252 -t utf-8'",
      );
    }
  }

  /** Without a byte order mark, UTF-16 is recognised by the zero byte of an ASCII character. */
  #detectEncoding(bytes: Buffer): Encoding {
    const container = containerOf(bytes);
    if (container !== undefined) {
      const isPacked = container.words.startsWith('compressed') || container.name === 'zip';
      const remedy = isPacked ? 'decompress it, or export it as text' : 'export it as text';
      throw new InputError(`${this.#name} is ${container.words}, not text: ${remedy}`);
    }
    const signature = bytes.toString('hex', 0, SIGNATURE_BYTES);
    if (/^(fffe0000|0000feff)/.test(signature)) {
      throw new InputError(`${this.#name} is UTF-32, which is not supported: save it as UTF-8`);
    }
    if (/^(fffe|..00..00)/.test(signature)) return 'utf-16le';
    return /^(feff|00..00)/.test(signature) ? 'utf-16be' : 'utf-8';
  }
}

function countLineFeeds(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count += 1;
  return count;
}
