/** The memory into which a scan decompresses its blocks. */
import type { BlockBytes } from './block-cache.ts';
import { inWords, type Words } from './xxhash32.ts';

const MAX_CHUNK_BYTES = 64 * 1024;

export class BlockSpace {
  readonly #keepsBlocks: boolean;
  #chunk: Words | undefined;
  #used = 0;

  /**
   * Without `keepsBlocks`, each block overwrites the previous one. With it, blocks are cut from
   * chunks of growing size, because an allocation takes longer than decompressing a block.
   */
  constructor(keepsBlocks: boolean) {
    this.#keepsBlocks = keepsBlocks;
  }

  take(length: number): BlockBytes & Words {
    const capacity = this.#chunk?.bytes.length ?? 0;
    if (this.#chunk === undefined || this.#used + length > capacity) {
      const grown = Math.min(2 * capacity, MAX_CHUNK_BYTES);
      this.#chunk = inWords(new Uint8Array(Math.max(length, grown)));
      this.#used = 0;
    }
    const start = this.#used;
    if (this.#keepsBlocks) this.#used += length;
    return { bytes: this.#chunk.bytes, words: this.#chunk.words, start, length };
  }
}
