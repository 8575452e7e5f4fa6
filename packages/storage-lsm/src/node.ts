/** Node-specific store options: a zlib block codec and a worker-thread compactor. */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { BlockCodec } from './block/block-codec.ts';

export { type WorkerCompactorOptions, workerCompactor } from './compaction/worker-compactor.ts';

/**
 * Codec 1: raw deflate (RFC 1951) at zlib's fastest level. Each call has a fixed overhead of about
 * 20 us, so set `blockBytes` to 16 KiB.
 */
export function deflateCodec(): BlockCodec {
  return {
    id: 1,
    // Deflate expands at most two bits to 258 bytes.
    maxExpansion: 1040,
    compress: (block) => deflateRawSync(block, { level: 1 }),
    decompress: (compressed, length) => inflateRawSync(compressed, { maxOutputLength: length }),
  };
}
