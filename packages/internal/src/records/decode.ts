import { type DecodingOptions, encodingOf, FileDecoder } from '../input-files/text-file.ts';

/** The text of a byte stream. It can be iterated once. */
export class DecodedText implements AsyncIterable<string> {
  readonly encoding: string;
  bytesRead = 0;
  readonly #bytes: AsyncIterable<Uint8Array>;
  readonly #decoder: FileDecoder;

  constructor(bytes: AsyncIterable<Uint8Array>, options: DecodingOptions) {
    this.encoding = encodingOf(options.encoding);
    this.#bytes = bytes;
    this.#decoder = new FileDecoder(options);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string, void, undefined> {
    for await (const chunk of this.#bytes) {
      this.bytesRead += chunk.length;
      yield this.#decoder.write(chunk);
    }
    yield this.#decoder.end();
  }
}
