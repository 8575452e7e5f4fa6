/**
 * Buffers the blocks of a table file, appends a checksum trailer to each, and writes them in chunks
 * of about 256 KiB.
 */
import type { File } from '@ds/storage';
import { ByteWriter } from '@ds/storage/internal';
import { appendCompressed, appendSnappy, type BlockCodec, SNAPPY } from '../block/block-codec.ts';
import { inWords, type Words } from '../block/xxhash32.ts';
import { JAVASCRIPT_KERNEL } from '../kernel/javascript-kernel.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { checksumOf, type Extent } from './table-format.ts';

const WRITE_BYTES = 256 * 1024;

export class BlockWriter {
  /** A small table needs little. Five doublings give room for a chunk and its last block. */
  readonly #out = new ByteWriter((WRITE_BYTES + 8192) / 32);
  #memory = inWords(this.#out.bytes);
  /** File offset of the start of `#out`. */
  #origin = 0;
  /** The views of the buffer that the last compressed block came from. */
  #source: Words | undefined;
  #kernel = JAVASCRIPT_KERNEL;
  /** The id of the codec of the last block. */
  lastCodec = 0;

  /** Buffer capacity in bytes. */
  get bytes(): number {
    return this.#out.bytes.length;
  }

  /** Resets the writer for a new file. */
  clear(kernel: Kernel): void {
    this.#kernel = kernel;
    this.#out.clear();
    this.#origin = 0;
  }

  /** File offset of the next byte. */
  get offset(): number {
    return this.#origin + this.#out.length;
  }

  /** Appends bytes as they are: the file header or footer, or blocks that have their trailers. */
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
    const id = codec === SNAPPY ? this.#appendSnappy(part) : appendCompressed(out, part, codec);
    this.lastCodec = id;
    const length = out.length - start;
    out.u8(id);
    out.reserve(4);
    out.u32(checksumOf(this.#views(), start, { offset, length }, this.#kernel));
    return { offset, length };
  }

  /** `part` must start at the beginning of its buffer. */
  #appendSnappy(part: Uint8Array): number {
    if (this.#source?.bytes.buffer !== part.buffer) {
      this.#source = inWords(new Uint8Array(part.buffer));
    }
    if (appendSnappy(this.#out, this.#views, this.#source!, part.length, this.#kernel)) {
      return SNAPPY.id;
    }
    return appendCompressed(this.#out, part, undefined);
  }

  readonly #views = (): Words => {
    if (this.#memory.bytes !== this.#out.bytes) this.#memory = inWords(this.#out.bytes);
    return this.#memory;
  };

  /** Writes the buffer to `file` if it is full or `all` is set. */
  flush(file: File, all: boolean): void {
    if (!all && this.#out.length < WRITE_BYTES) return;
    file.write(this.#origin, this.#out.view());
    this.#origin += this.#out.length;
    this.#out.clear();
  }
}
