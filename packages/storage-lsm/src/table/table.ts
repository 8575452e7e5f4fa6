/**
 * Reader of one table (SSTable). Index and Bloom filter stay in memory. Data blocks are read on
 * demand and verified on every read from the file.
 *
 * Cost: opening reads footer, index and filter. A cache miss costs one read and one checksum.
 */
import type { File } from '@ds/storage';
import {
  ByteReader,
  compareRanges,
  copyOf,
  copyOfViewed,
  corrupt,
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type LogDecisions,
  NO_FRAGMENTS,
  type TombstoneFragment,
  viewOf,
} from '@ds/storage/engine';
import type { BlockBytes, BlockCache, BlockOwner, CachedBlock } from '../block/block-cache.ts';
import {
  type BlockCodec,
  decompressed,
  decompressSnappy,
  SNAPPY,
  STORED,
} from '../block/block-codec.ts';
import { BlockCursor } from '../block/block-cursor.ts';
import type { BlockSpace } from '../block/block-space.ts';
import { inWords, type Words } from '../block/xxhash32.ts';
import { TABLE_FORMAT } from '../files/file-formats.ts';
import { filterMayContain } from './bloom.ts';
import type { ReadStatistics } from './read-statistics.ts';
import { SortedKeys } from './sorted-keys.ts';
import {
  checkTrailer,
  type Extent,
  PROPERTY_RANGES_LENGTH,
  PROPERTY_RANGES_OFFSET,
  readFooter,
  readPart,
  TRAILER_BYTES,
} from './table-format.ts';
import { decodeFragments } from './tombstone-codec.ts';

/** Reusable readahead buffer, for a reader that retains no blocks. */
export interface RunMemory {
  memory: Words | undefined;
}

/** A verified block as it is in the file, which {@link Table.contentsOf} decompresses. */
export interface StoredBlock extends BlockBytes, Words {
  readonly codec: number;
  readonly offset: number;
}

/** State shared by all tables of a store. */
export interface TableContext {
  /** If absent, tables of any store are accepted. */
  readonly storeId?: number | undefined;
  readonly cache: BlockCache;
  readonly codecs: ReadonlyMap<number, BlockCodec>;
  readonly decisions: LogDecisions;
  readonly statistics: ReadStatistics;
}

export class Table implements BlockOwner {
  readonly file: File;
  readonly blocks: (CachedBlock | undefined)[] = [];
  readonly blockCount: number;
  cachedBlocks = 0;
  /** Reference bit for the table cache's second-chance eviction. */
  used = true;
  readonly #cache: BlockCache;
  readonly #codecs: ReadonlyMap<number, BlockCodec>;
  readonly #decisions: LogDecisions;
  readonly #statistics: ReadStatistics;
  readonly #properties: Extent;
  readonly #filter: Uint8Array;
  /** One key for each block: at or after all keys of the block, and before all keys of the next. */
  readonly #separators: SortedKeys;
  /**
   * File offset of each block, followed by the end offset of the last block. Not a `Float64Array`,
   * whose values would turn every offset and length that derives from them into a boxed number.
   */
  readonly #offsets: readonly number[];
  #tombstones: readonly TombstoneFragment[] | undefined;

  constructor(
    file: File,
    facts: { number: number; bytes: number },
    { storeId, cache, codecs, decisions, statistics }: TableContext,
  ) {
    this.file = file;
    this.#cache = cache;
    this.#codecs = codecs;
    this.#statistics = statistics;
    this.#decisions = decisions;
    const size = file.size();
    if (size !== facts.bytes) {
      throw corrupt(file.path, size, `the file has ${size} bytes instead of ${facts.bytes}`);
    }
    const header = new Uint8Array(FILE_HEADER_BYTES);
    const read = file.read(0, header);
    const expected = { format: TABLE_FORMAT, number: facts.number, path: file.path, storeId };
    decodeFileHeader(header.subarray(0, read), expected, decisions);
    const footer = readFooter(file, size, decisions);
    this.#properties = footer.properties;
    this.#filter = readPart(file, footer.filter, decisions);
    const index = readPart(file, footer.index, decisions);
    const starts: number[] = [];
    const ends: number[] = [];
    const offsets: number[] = [FILE_HEADER_BYTES];
    const reader = new ByteReader(index, file.path, footer.index.offset);
    while (!reader.done) {
      const length = reader.varint();
      starts.push(reader.at);
      reader.take(length);
      ends.push(reader.at);
      offsets.push(offsets.at(-1)! + reader.varint() + TRAILER_BYTES);
    }
    if (offsets.at(-1) !== footer.filter.offset)
      throw reader.corrupt('the index does not match the data blocks');
    this.blockCount = starts.length;
    this.#separators = new SortedKeys(index, Int32Array.from(starts), Int32Array.from(ends));
    this.#offsets = offsets.slice();
  }

  mayContain(keyHash: number): boolean {
    return filterMayContain(this.#filter, keyHash);
  }

  /** The first block that can hold `key` or a later key; `blockCount` if there is none. */
  blockFor(key: Uint8Array): number {
    return this.#separators.indexFor(key);
  }

  /** The table's range tombstones, loaded on first use. */
  tombstones(): readonly TombstoneFragment[] {
    this.#tombstones ??= this.#readTombstones();
    return this.#tombstones;
  }

  blockOffset(index: number): number {
    return this.#offsets[index]!;
  }

  /**
   * Returns block `index` from the cache or the file. Valid only until the next block is requested,
   * because its buffer is reused.
   */
  block(index: number): CachedBlock {
    const cached = this.blocks[index];
    if (cached === undefined) return this.#load(index);
    this.#statistics.cacheHits += 1;
    cached.used = true;
    return cached;
  }

  /** Returns a private copy of block `index`, which stays valid. */
  sharedBlock(index: number): BlockBytes {
    const { bytes, start, length } = this.block(index);
    return { bytes: new Uint8Array(viewOf(bytes, start, start + length)), start: 0, length };
  }

  /**
   * Reads consecutive blocks from `index` in one call, bypassing the cache: at least one, and up to
   * about `maxBytes`. Overwrites the contents of `reused`.
   */
  readRun(index: number, maxBytes: number, reused?: RunMemory): StoredBlock[] {
    const offset = this.#offsets[index]!;
    let end = index + 1;
    while (end < this.blockCount && this.#offsets[end + 1]! - offset <= maxBytes) end += 1;
    const needed = this.#offsets[end]! - offset;
    let memory = reused?.memory;
    if (memory === undefined || memory.bytes.length < needed) {
      memory = inWords(new Uint8Array(needed));
      if (reused !== undefined) reused.memory = memory;
    }
    const bytes = memory.bytes.subarray(0, needed);
    this.#statistics.tableBytesRead += bytes.length;
    const read = this.file.read(offset, bytes);
    if (read < bytes.length) throw corrupt(this.file.path, offset + read, 'the file is truncated');
    const run: StoredBlock[] = [];
    for (let i = index; i < end; i += 1) {
      const extent = this.#extent(i);
      const start = extent.offset - offset;
      const codec = checkTrailer(memory, start, extent, this.file.path, this.#decisions);
      const { length } = extent;
      run.push({
        bytes: memory.bytes,
        words: memory.words,
        start,
        length,
        codec,
        offset: extent.offset,
      });
    }
    return run;
  }

  /** Returns the contents of a block of {@link readRun}. Snappy decompresses into `space`. */
  contentsOf(stored: StoredBlock, space: BlockSpace): BlockBytes {
    const { codec, start, length, offset } = stored;
    if (codec === STORED) return stored;
    const place = { path: this.file.path, offset };
    if (this.#isSnappy(codec)) return decompressSnappy(stored, start, start + length, space, place);
    const compressed = viewOf(stored.bytes, start, start + length);
    const bytes = decompressed(compressed, codec, this.#codecs, place);
    return { bytes, start: 0, length: bytes.length };
  }

  close(): void {
    this.#cache.drop(this);
    this.file.close();
  }

  #readTombstones(): readonly TombstoneFragment[] {
    const { path } = this.file;
    const bytes = readPart(this.file, this.#properties, this.#decisions);
    const reader = new ByteReader(bytes, path, this.#properties.offset);
    const properties = new Map<number, number>();
    while (!reader.done) properties.set(reader.varint(), reader.varint());
    const offset = properties.get(PROPERTY_RANGES_OFFSET);
    const length = properties.get(PROPERTY_RANGES_LENGTH);
    if (offset === undefined || length === undefined) return NO_FRAGMENTS;
    if (offset + length > this.#properties.offset)
      throw reader.corrupt('the range tombstone block is out of bounds');
    const part = readPart(this.file, { offset, length }, this.#decisions);
    return decodeFragments(part, path, offset);
  }

  #load(index: number): CachedBlock {
    const extent = this.#extent(index);
    const needed = extent.length + TRAILER_BYTES;
    this.#statistics.cacheMisses += 1;
    this.#statistics.tableBytesRead += extent.length;
    const block = this.#cache.take(needed);
    try {
      return this.#fill(block, extent, index);
    } catch (error) {
      this.#cache.giveBack(block);
      throw error;
    }
  }

  /** Reads, verifies and caches a block. Returns `block`, or its decompressed form. */
  #fill(block: CachedBlock, extent: Extent, index: number): CachedBlock {
    const { bytes, start } = block;
    const needed = extent.length + TRAILER_BYTES;
    const read = this.file.read(extent.offset, viewOf(bytes, start, start + needed));
    if (read < needed) throw corrupt(this.file.path, extent.offset + read, 'the file is truncated');
    const codec = checkTrailer(block, start, extent, this.file.path, this.#decisions);
    block.length = extent.length;
    if (codec === STORED) {
      this.#cache.add(block, this, index);
      return block;
    }
    const contents = this.#decompress(block, codec, extent.offset);
    // The next miss reads into the same frame, which thus stays in the CPU's cache.
    this.#cache.giveBack(block);
    this.#cache.add(contents, this, index);
    return contents;
  }

  #decompress(block: CachedBlock, codec: number, offset: number): CachedBlock {
    const { bytes, start } = block;
    const end = start + block.length;
    const place = { path: this.file.path, offset };
    if (this.#isSnappy(codec)) return decompressSnappy(block, start, end, this.#cache, place);
    return this.#cache.wrap(decompressed(viewOf(bytes, start, end), codec, this.#codecs, place));
  }

  #isSnappy(codec: number): boolean {
    return this.#codecs.get(codec) === SNAPPY;
  }

  #extent(index: number): { offset: number; length: number } {
    const offset = this.#offsets[index]!;
    return { offset, length: this.#offsets[index + 1]! - offset - TRAILER_BYTES };
  }
}

/** Point lookup cursor. It is reused, so a lookup allocates only its result. */
export class TableLookup extends BlockCursor {
  /** The view of `valueBytes`, if the block is in a frame of the cache. */
  #words: DataView | undefined;

  /**
   * Moves to the newest entry of `key` in `table` that is not newer than `sequence`; false when
   * there is none.
   */
  find(table: Table, key: Uint8Array, sequence: number): boolean {
    let index = table.blockFor(key);
    if (index === table.blockCount) return false;
    this.#enter(table, index);
    let found = this.blockSeek(key);
    for (;;) {
      for (; found; found = this.blockNext()) {
        if (compareRanges(this.keyBytes, 0, this.keyEnd, key, 0, key.length) !== 0) return false;
        if (this.sequence <= sequence) return true;
      }
      // The versions of one key can continue in the next block.
      index += 1;
      if (index === table.blockCount) return false;
      this.#enter(table, index);
      found = this.blockFirst();
    }
  }

  /** Returns a copy of the value found. */
  value(): Uint8Array {
    const { valueBytes, valueStart, valueEnd } = this;
    const words = this.#words;
    if (words === undefined) return copyOf(valueBytes, valueStart, valueEnd);
    return copyOfViewed(valueBytes, words, valueStart, valueEnd);
  }

  #enter(table: Table, index: number): void {
    const block = table.block(index);
    this.#words = block.slab === undefined ? undefined : block.words;
    this.enter(block, table.file.path, table.blockOffset(index));
  }
}
