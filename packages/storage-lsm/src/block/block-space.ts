/** The memory into which a scan decompresses its blocks. */
import type { BlockBytes } from './block-cache.ts';
import { inWords, type Words } from './xxhash32.ts';

const MAX_CHUNK_BYTES = 64 * 1024;
/** Enough for the cursors of a scan over all levels. */
const MAX_SPARE_CHUNKS = 16;

/** The chunks of ended scans. Allocating one takes longer than a short scan spends in its block. */
const spareChunks: Words[] = [];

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
    this.#chunk ??= spareChunks.pop();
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

  /** Gives the memory to a later scan. No block of this space may be read afterwards. */
  recycle(): void {
    const chunk = this.#chunk;
    this.#chunk = undefined;
    this.#used = 0;
    if (chunk === undefined || chunk.bytes.length > MAX_CHUNK_BYTES) return;
    if (spareChunks.length < MAX_SPARE_CHUNKS) spareChunks.push(chunk);
  }
}
