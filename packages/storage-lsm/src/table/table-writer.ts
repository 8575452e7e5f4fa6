/**
 * Writes a table (SSTable) from sorted entries. Keeps only the write buffer, the index and the key
 * hashes in memory.
 *
 * The entries come either one by one, or as blocks that the kernel has encoded. kernel/table-writer.as
 * must make the same choices as this file, so that both write the same bytes.
 *
 * The table is durable only after `file.datasync()` and a sync of the directory.
 */
import type { File } from '@ds/storage';
import {
  ByteWriter,
  type Cursor,
  compareRanges,
  encodeFileHeader,
  type TombstoneFragment,
} from '@ds/storage/internal';
import { BlockBuilder } from '../block/block-builder.ts';
import { type BlockCodec, STORED } from '../block/block-codec.ts';
import { TABLE_FORMAT } from '../files/file-formats.ts';
import type { EncodedBlocks, EntrySummary, Kernel } from '../kernel/kernel.ts';
import { BlockWriter } from './block-writer.ts';
import { buildFilter, hashKey } from './bloom.ts';
import { extentOf, type KeyExtent } from './key-range.ts';
import type { TableFacts } from './table-file.ts';
import {
  type Extent,
  encodeFooter,
  PROPERTY_ENTRIES,
  PROPERTY_KEY_BYTES,
  PROPERTY_RANGES_LENGTH,
  PROPERTY_RANGES_OFFSET,
  PROPERTY_TOMBSTONES,
  PROPERTY_VALUE_BYTES,
  TRAILER_BYTES,
} from './table-format.ts';
import { encodeFragments } from './tombstone-codec.ts';

/** Maximum padding used to align a block's end to a page, as a share of `blockBytes`. */
const MAX_ZEROS_SHARE = 1 / 16;
const MAX_KEPT_BYTES = 4 * 1024 * 1024;
/** Blocks are word-aligned, because checksums are computed word by word. */
const WORD_BYTES = 4;

export interface TableShape {
  /** Id of the owning store. */
  readonly storeId: number;
  readonly blockBytes: number;
  readonly bloomBitsPerKey: number;
  readonly compression?: BlockCodec | undefined;
  readonly kernel: Kernel;
}

/** Buffers reused across tables, because the garbage collector is slow to free large arrays. */
export class TableScratch {
  readonly parts: BlockWriter = new BlockWriter();
  readonly block: BlockBuilder = new BlockBuilder();
  readonly index: ByteWriter = new ByteWriter(1024);
  hashes: Uint32Array = new Uint32Array(1024);

  /** Whether a large value or table has grown the buffers too much to keep them. */
  get isLarge(): boolean {
    const { parts, block, index, hashes } = this;
    const bytes = parts.bytes + block.out.bytes.length + index.bytes.length + hashes.byteLength;
    return bytes > MAX_KEPT_BYTES;
  }

  clear(kernel: Kernel): void {
    this.parts.clear(kernel);
    this.block.reset();
    this.index.clear();
  }
}

export class TableWriter {
  readonly file: File;
  readonly number: number;
  readonly #shape: TableShape;
  readonly #scratch: TableScratch;
  readonly #parts: BlockWriter;
  readonly #block: BlockBuilder;
  readonly #index: ByteWriter;
  /** Target file offset of the current block's end, including its trailer. */
  #blockEnd: number;
  /** Whether the current block is expected to be stored uncompressed, as the last one was. */
  #isAligned: boolean;
  #smallest: Uint8Array | undefined;
  /** Set once the last entry is known. */
  #largest: Uint8Array | undefined;
  /** Length of the last finished block. */
  #blockBytes = 0;
  #entries = 0;
  #tombstones = 0;
  #keyBytes = 0;
  #valueBytes = 0;
  #minSequence = Number.MAX_SAFE_INTEGER;
  #maxSequence = 0;

  /** The writer has exclusive use of `scratch` until `finish` completes. */
  constructor(file: File, number: number, shape: TableShape, scratch: TableScratch) {
    this.file = file;
    this.number = number;
    this.#shape = shape;
    scratch.clear(shape.kernel);
    this.#scratch = scratch;
    this.#parts = scratch.parts;
    this.#block = scratch.block;
    this.#index = scratch.index;
    const header = { format: TABLE_FORMAT, number, firstSequence: 0, storeId: shape.storeId };
    this.#parts.appendPlain(encodeFileHeader(header));
    this.#isAligned = shape.compression === undefined;
    this.#blockEnd = this.#nextBlockEnd();
  }

  /** Size so far, including buffered bytes. */
  get bytes(): number {
    return this.#parts.offset + this.#block.out.length;
  }

  get entries(): number {
    return this.#entries;
  }

  /** Whether the cursor's key is the last one added. */
  endsWithKeyOf({ keyBytes, keyStart, keyEnd }: Cursor): boolean {
    if (this.#entries === 0) return false;
    const last = this.#block.lastKey();
    return compareRanges(last, 0, last.length, keyBytes, keyStart, keyEnd) === 0;
  }

  add(entry: Cursor): void {
    const { keyBytes, keyStart, keyEnd, sequence } = entry;
    // A full block is indexed only when the next entry arrives, because its separator falls between
    // the two keys.
    if (!this.#block.add(entry, this.#room())) {
      this.#finishBlock();
      this.#indexBlock(keyBytes, keyStart, keyEnd);
      this.#block.add(entry, this.#room());
    }
    this.#reserveHashes(1)[this.#entries] = hashKey(keyBytes, keyStart, keyEnd);
    this.#smallest ??= keyBytes.slice(keyStart, keyEnd);
    this.#entries += 1;
    if (entry.isTombstone) this.#tombstones += 1;
    this.#keyBytes += keyEnd - keyStart;
    this.#valueBytes += entry.valueEnd - entry.valueStart;
    if (sequence < this.#minSequence) this.#minSequence = sequence;
    if (sequence > this.#maxSequence) this.#maxSequence = sequence;
  }

  /** Appends encoded blocks, in place of calls of `add`. */
  addEncoded({ blocks, index, hashes }: EncodedBlocks): void {
    this.#parts.appendPlain(blocks);
    this.#parts.flush(this.file, false);
    this.#index.append(index);
    this.#reserveHashes(hashes.length).set(hashes, this.#entries);
    this.#entries += hashes.length;
  }

  /** Describes the entries of all encoded blocks. Call it before `finish`. */
  summarize(summary: EntrySummary): void {
    this.#smallest = summary.smallest;
    this.#largest = summary.largest;
    this.#tombstones = summary.tombstones;
    this.#keyBytes = summary.keyBytes;
    this.#valueBytes = summary.valueBytes;
    this.#minSequence = summary.minSequence;
    this.#maxSequence = summary.maxSequence;
  }

  /**
   * Writes the remaining data, the range tombstone `fragments` and the metadata. The table must
   * have at least one entry or fragment. Yields while it builds the Bloom filter.
   */
  *finish(fragments: readonly TombstoneFragment[]): Generator<void, TableFacts> {
    if (!this.#block.empty) {
      this.#finishBlock();
      this.#indexBlock(undefined, 0, 0);
      this.#largest = this.#block.lastKey();
    }
    this.#block.releaseSource();

    const parts = this.#parts;
    const bits = this.#shape.bloomBitsPerKey;
    const filter = yield* buildFilter(this.#scratch.hashes, this.#entries, bits);
    const footer = {
      filter: parts.append(filter),
      index: parts.append(this.#index.view()),
      properties: parts.append(this.#properties(this.#ranges(fragments))),
    };
    parts.appendPlain(encodeFooter(footer, parts.offset));
    parts.flush(this.file, true);

    return {
      number: this.number,
      bytes: parts.offset,
      entries: this.#entries,
      tombstones: this.#tombstones,
      rangeTombstones: fragments.length,
      ...this.#extent(fragments),
      minSequence: this.#minSequence,
      maxSequence: this.#maxSequence,
    };
  }

  #finishBlock(): void {
    const { compression } = this.#shape;
    const block = this.#block.finish(this.#isAligned ? this.#zeros() : 0);
    this.#blockBytes = this.#parts.append(block, compression).length;
    this.#isAligned = this.#parts.lastCodec === STORED;
    this.#block.reset();
    this.#parts.flush(this.file, false);
    this.#blockEnd = this.#nextBlockEnd();
  }

  /**
   * Blocks end at file offsets that are multiples of `blockBytes`, so a read touches one page
   * instead of two. After an oversized block, picks a multiple that leaves at least half a block.
   * The end of a compressed block is not known in advance, so that one fills a frame of the cache.
   */
  #nextBlockEnd(): number {
    const { blockBytes } = this.#shape;
    const { offset } = this.#parts;
    if (!this.#isAligned) return offset + blockBytes;
    return Math.ceil((offset + blockBytes / 2) / blockBytes) * blockBytes;
  }

  /** Maximum size of the current block. */
  #room(): number {
    return this.#blockEnd - this.#parts.offset - TRAILER_BYTES;
  }

  /**
   * Padding for the current block: up to its target end if that is near, otherwise to the next
   * word.
   */
  #zeros(): number {
    const end = this.#parts.offset + this.#block.bytes + TRAILER_BYTES;
    const zeros = this.#blockEnd - end;
    const isNear = zeros >= 0 && zeros <= this.#shape.blockBytes * MAX_ZEROS_SHARE;
    return isNear ? zeros : (WORD_BYTES - (end % WORD_BYTES)) % WORD_BYTES;
  }

  /**
   * Adds the finished block to the index, under a short separator between its last key and `next`.
   */
  #indexBlock(next: Uint8Array | undefined, nextStart: number, nextEnd: number): void {
    const last = this.#block.lastKey();
    const length = separatorBytes(last, next, nextStart, nextEnd);
    this.#index.varint(length);
    this.#index.append(last, 0, length);
    // A shortened separator has its last byte incremented, so that it sorts after the last key.
    if (length < last.length) this.#index.bytes[this.#index.length - 1]! += 1;
    this.#index.varint(this.#blockBytes);
  }

  /** Writes the range tombstone block, if there are any fragments. */
  #ranges(fragments: readonly TombstoneFragment[]): Extent | undefined {
    if (fragments.length === 0) return undefined;
    for (const { sequences } of fragments) {
      this.#maxSequence = Math.max(this.#maxSequence, sequences[0]!);
      this.#minSequence = Math.min(this.#minSequence, sequences.at(-1)!);
    }
    const part = new ByteWriter(1024);
    encodeFragments(part, fragments);
    return this.#parts.append(part.view());
  }

  #extent(fragments: readonly TombstoneFragment[]): KeyExtent {
    const extents: KeyExtent[] = [];
    if (this.#smallest !== undefined) {
      extents.push({ smallest: this.#smallest, largest: this.#largest!, openEnd: false });
    }
    const end = fragments.at(-1)?.end;
    if (end !== undefined) {
      extents.push({ smallest: fragments[0]!.start, largest: end, openEnd: true });
    }
    const { smallest, largest, openEnd } = extentOf(extents);
    return { smallest: smallest.slice(), largest: largest.slice(), openEnd };
  }

  #properties(ranges: Extent | undefined): Uint8Array {
    const out = new ByteWriter(32);
    for (const [tag, value] of [
      [PROPERTY_ENTRIES, this.#entries],
      [PROPERTY_TOMBSTONES, this.#tombstones],
      [PROPERTY_KEY_BYTES, this.#keyBytes],
      [PROPERTY_VALUE_BYTES, this.#valueBytes],
      [PROPERTY_RANGES_OFFSET, ranges?.offset],
      [PROPERTY_RANGES_LENGTH, ranges?.length],
    ] as const) {
      if (value === undefined) continue;
      out.varint(tag);
      out.varint(value);
    }
    return out.copy();
  }

  /** Returns the array of key hashes, with room for `count` more. */
  #reserveHashes(count: number): Uint32Array {
    const scratch = this.#scratch;
    const needed = this.#entries + count;
    if (needed > scratch.hashes.length) {
      const grown = new Uint32Array(Math.max(needed, scratch.hashes.length * 2));
      grown.set(scratch.hashes);
      scratch.hashes = grown;
    }
    return scratch.hashes;
  }
}

/**
 * Length of the separator: the shortest prefix of `last` that, with its final byte incremented,
 * sorts between `last` and `next`; or the full length if there is none.
 */
function separatorBytes(
  last: Uint8Array,
  next: Uint8Array | undefined,
  nextStart: number,
  nextEnd: number,
): number {
  if (next === undefined) return last.length;
  const limit = Math.min(last.length, nextEnd - nextStart);
  let shared = 0;
  while (shared < limit && last[shared] === next[nextStart + shared]) shared += 1;
  if (shared + 1 >= last.length || shared >= limit) return last.length;
  return last[shared]! + 1 < next[nextStart + shared]! ? shared + 1 : last.length;
}
