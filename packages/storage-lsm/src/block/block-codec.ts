/**
 * Block compression: the codec interface and the on-disk format of a compressed block.
 *
 * ```
 * codec 0: the raw block      any other: varint uncompressed length · compressed bytes
 * ```
 *
 * A block that does not shrink is stored raw. Lengths are validated before allocation, so a few
 * forged bytes cannot allocate gigabytes.
 */
import { StorageError } from '@ds/storage';
import { ByteReader, type ByteWriter, corrupt } from '@ds/storage/internal';
import type { Kernel } from '../kernel/kernel.ts';
import type { BlockBytes } from './block-cache.ts';
import type { BlockSpace } from './block-space.ts';
import { compressInto, decompressInto, MAX_EXPANSION, maxCompressedBytes } from './snappy.ts';
import { inWords, type Words } from './xxhash32.ts';

/** Codec id of an uncompressed block. */
export const STORED = 0;
const MAX_VARINT_BYTES = 8;
/** Upper bound on a valid block: a maximum-size key and value plus overhead. */
const MAX_BLOCK_BYTES = 1024 * 1024 * 1024;

/** Compresses blocks of a few kilobytes independently. Must be synchronous and stateless. */
export interface BlockCodec {
  /**
   * Id stored in files, from 1 to 255. 1 is raw deflate (RFC 1951) and 83 is Snappy; use 128 and
   * above for custom codecs.
   */
  readonly id: number;
  /** Upper bound on the ratio of uncompressed to compressed length. */
  readonly maxExpansion: number;
  /** Returns the compressed bytes. A block that does not shrink is stored uncompressed. */
  compress(block: Uint8Array): Uint8Array;
  /** Returns exactly `length` bytes, or throws. Must not modify or retain `compressed`. */
  decompress(compressed: Uint8Array, length: number): Uint8Array;
}

/**
 * Tables call {@link appendSnappy} and {@link decompressSnappy} instead of these methods, which
 * allocate.
 */
export const SNAPPY: BlockCodec = {
  // 'S', far from the small ids that a custom codec might have taken in spite of the reservation.
  id: 83,
  maxExpansion: MAX_EXPANSION,
  compress(block) {
    const output = inWords(new Uint8Array(maxCompressedBytes(block.length)));
    return output.bytes.subarray(0, compressInto(inWords(block), block.length, output, 0));
  },
  decompress(compressed, length) {
    const output = inWords(new Uint8Array(length));
    if (decompressInto(inWords(compressed), 0, compressed.length, output, 0, length)) {
      return output.bytes;
    }
    throw new RangeError(`the data is not a Snappy block of ${length} bytes`);
  },
};

/**
 * Codec 83: Snappy, for the `compression` option. It is much faster than deflate, suits the default
 * block size, and needs no entry in `codecs`: every store and compactor can read it.
 */
export function snappyCodec(): BlockCodec {
  return SNAPPY;
}

/** A block that Snappy shrinks by less than this share is not worth decompressing on each read. */
const MIN_SAVING = 1 / 8;

/**
 * Appends the first `length` bytes of `block` compressed, and returns true; or appends nothing if
 * that saves too little. `memory` must return the views of the current buffer of `out`.
 */
export function appendSnappy(
  out: ByteWriter,
  memory: () => Words,
  block: Words,
  length: number,
  kernel: Kernel,
): boolean {
  const start = out.length;
  out.varint(length);
  out.reserve(maxCompressedBytes(length));
  const end = kernel.compress(block, length, memory(), out.length);
  const isWorthIt = end - start <= length * (1 - MIN_SAVING);
  out.length = isWorthIt ? end : start;
  return isWorthIt;
}

/** Where a block is in its file, for error messages. */
interface Place {
  readonly path: string;
  readonly offset: number;
}

/** Decompresses `stored[start, end)` into memory that `space` provides. */
export function decompressSnappy(
  stored: BlockBytes & Words,
  space: BlockSpace,
  { path, offset }: Place,
  kernel: Kernel,
): BlockBytes & Words {
  const { bytes, start } = stored;
  const end = start + stored.length;
  const reader = new ByteReader(bytes, path, offset - start, start, end);
  const length = reader.varint();
  if (reader.at - start > MAX_VARINT_BYTES) throw reader.corrupt('a number is too large');
  checkLength(reader, length, end - reader.at, SNAPPY);
  const block = space.take(length);
  if (kernel.decompress(stored, reader.at, end, block, block.start, block.start + length)) {
    return block;
  }
  throw corrupt(path, offset, 'a block cannot be decompressed');
}

function checkLength(reader: ByteReader, length: number, stored: number, codec: BlockCodec): void {
  if (length > MAX_BLOCK_BYTES || length > stored * codec.maxExpansion) {
    throw reader.corrupt(`${stored} compressed bytes cannot expand to ${length}`);
  }
}

/** Appends `block`, compressed if that makes it shorter, and returns the id of the codec used. */
export function appendCompressed(
  out: ByteWriter,
  block: Uint8Array,
  codec: BlockCodec | undefined,
): number {
  if (codec !== undefined) {
    const compressed = codec.compress(block);
    // The length prefix takes at most 4 bytes.
    if (compressed.length + 4 < block.length) {
      out.varint(block.length);
      out.append(compressed);
      return codec.id;
    }
  }
  out.append(block);
  return STORED;
}

/**
 * Decompresses `stored` with codec `id`. `path` and `offset` locate the block for error messages.
 */
export function decompressed(
  stored: Uint8Array,
  id: number,
  codecs: ReadonlyMap<number, BlockCodec>,
  { path, offset }: Place,
): Uint8Array {
  const codec = codecs.get(id);
  if (codec === undefined) throw unknownCodec(id, { path, offset });
  const reader = new ByteReader(stored, path, offset);
  const length = reader.varint();
  const compressed = reader.take(stored.length - reader.at);
  checkLength(reader, length, compressed.length, codec);
  let block: Uint8Array;
  try {
    block = codec.decompress(compressed, length);
  } catch (cause) {
    throw corrupt(path, offset, 'a block cannot be decompressed', cause);
  }
  if (block.length !== length) {
    throw corrupt(path, offset, 'a decompressed block has the wrong length');
  }
  return block;
}

export function unknownCodec(id: number, { path, offset }: Place): StorageError {
  const message = `${path} has a block compressed with unknown codec ${id}; add that codec to the codecs option`;
  return new StorageError('STORAGE_FORMAT', message, { path, offset });
}

/**
 * Indexes codecs by id, and adds Snappy.
 * @throws {RangeError} for an out-of-range or duplicate id
 */
export function codecsByNumber(codecs: readonly BlockCodec[]): ReadonlyMap<number, BlockCodec> {
  const byNumber = new Map<number, BlockCodec>();
  for (const codec of codecs) {
    if (!(Number.isInteger(codec.id) && codec.id >= 1 && codec.id <= 255)) {
      throw new RangeError(`a codec's id must be an integer from 1 to 255, got ${codec.id}`);
    }
    const other = byNumber.get(codec.id);
    if (other !== undefined && other !== codec) {
      throw new RangeError(`two codecs have the id ${codec.id}`);
    }
    byNumber.set(codec.id, codec);
  }
  if (!byNumber.has(SNAPPY.id)) byNumber.set(SNAPPY.id, SNAPPY);
  return byNumber;
}
