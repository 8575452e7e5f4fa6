/**
 * Buffers the blocks of a table file, appends a checksum trailer to each, and writes them in chunks
 * of about 256 KiB.
 */
import type { File } from '@ds/storage';
import { ByteWriter } from '@ds/storage/engine';
import { appendCompressed, type BlockCodec } from '../block/block-codec.ts';
import { inWords } from '../block/xxhash32.ts';
import { checksumOf, type Extent } from './table-format.ts';

const WRITE_BYTES = 256 * 1024;

export class BlockWriter {
  readonly #out = new ByteWriter(WRITE_BYTES + 8192);
  #memory = inWords(this.#out.bytes);
  /** File offset of the start of `#out`. */
  #origin = 0;

  /** Buffer capacity in bytes. */
  get bytes(): number {
    return this.#out.bytes.length;
  }

  /** Resets the writer for a new file. */
  clear(): void {
    this.#out.clear();
    this.#origin = 0;
  }

  /** File offset of the next byte. */
  get offset(): number {
    return this.#origin + this.#out.length;
  }

  /** Appends bytes without a trailer: the file header or footer. */
  appendPlain(bytes: Uint8Array): void {
    this.#out.append(bytes);
  }

  /**
   * Appends a block and its trailer. With a codec, the block is compressed if that makes it
   * shorter.
   */
  append(part: Uint8Array, codec?: BlockCodec): Extent {
    const out = this.#out;
    const { offset } = this;
    const start = out.length;
    const id = appendCompressed(out, part, codec);
    const length = out.length - start;
    out.u8(id);
    out.reserve(4);
    if (this.#memory.bytes !== out.bytes) this.#memory = inWords(out.bytes);
    out.u32(checksumOf(this.#memory, start, { offset, length }));
    return { offset, length };
  }

  /** Writes the buffer to `file` if it is full or `all` is set. */
  flush(file: File, all: boolean): void {
    if (!all && this.#out.length < WRITE_BYTES) return;
    file.write(this.#origin, this.#out.view());
    this.#origin += this.#out.length;
    this.#out.clear();
  }
}
