/**
 * The interface of the hot loops. One implementation is in WebAssembly, and one in JavaScript for
 * hosts that forbid it. Both give the same results for any input, valid or not, so nothing else in
 * the engine depends on the choice.
 */
import type { BlockBytes } from '../block/block-cache.ts';
import type { Words } from '../block/xxhash32.ts';

export interface Kernel {
  /** The unsigned XXH32 of `bytes[start, end)`. */
  checksum(memory: Words, start: number, end: number, seed: number): number;
  /** As `compressInto` of snappy.ts. */
  compress(input: Words, length: number, output: Words, start: number): number;
  /** As `decompressInto` of snappy.ts. */
  decompress(
    input: Words,
    inputStart: number,
    inputEnd: number,
    output: Words,
    start: number,
    end: number,
  ): boolean;
  /**
   * Finds the newest entry of `key` up to the sequence `newest`, in a Snappy block of at most
   * {@link MAX_SEARCHED_BYTES}. With {@link FOUND}, it describes the entry in `match`.
   */
  search(block: BlockBytes & Words, key: Uint8Array, newest: number, match: Match): SearchResult;
  /** A flush or compaction of fewer bytes is not worth a {@link TableLoop}. */
  readonly minLoopBytes: number;
  /** Returns `undefined` if the job does not fit, and must be written entry by entry. */
  tableLoop(job: LoopJob): TableLoop | undefined;
}

export const MAX_SEARCHED_BYTES: number = 8 * 1024;

export const FOUND = 0;
/** The block has a later key, so the table has no such entry. */
export const ABSENT = 1;
/** The block ended first, so the entry may be in the next one. */
export const EXHAUSTED = 2;
export const DAMAGED = 3;
export type SearchResult = typeof FOUND | typeof ABSENT | typeof EXHAUSTED | typeof DAMAGED;

/** An entry that a search has found. Its value is valid until the next call of the kernel. */
export interface Match {
  sequence: number;
  isTombstone: boolean;
  valueBytes: Uint8Array;
  valueWords: DataView;
  valueStart: number;
  valueEnd: number;
}

/** The blocks of one sorted run. */
export interface BlockSource {
  /**
   * Writes the next block to `target` at `start`, followed by the id of its codec, which must be
   * none or Snappy. Returns the block's length, or -1 at the end.
   */
  next(target: Uint8Array, start: number): number;
  /** The error for a block that cannot be decoded, which is the one returned last. */
  corruption(): Error;
}

/** A flush or compaction without range tombstones. */
export interface LoopJob {
  readonly sources: readonly BlockSource[];
  /** The most that a block of the sources can expand to, whatever it contains. */
  readonly maxBlockBytes: number;
  /** Sequence numbers of the open snapshots, ascending. */
  readonly snapshots: readonly number[];
  /** The target size of the new blocks, and whether Snappy compresses them. */
  readonly blockBytes: number;
  readonly compresses: boolean;
  mayDropTombstone(key: Uint8Array, seenByAllSnapshots: boolean): boolean;
}

/** The next part of a table. The views are valid only during the call that receives them. */
export interface EncodedBlocks {
  /** Data blocks with their trailers. */
  readonly blocks: Uint8Array;
  readonly index: Uint8Array;
  /** The Bloom filter's hash of each entry. */
  readonly hashes: Uint32Array;
}

export interface EntrySummary {
  readonly smallest: Uint8Array;
  readonly largest: Uint8Array;
  readonly tombstones: number;
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly minSequence: number;
  readonly maxSequence: number;
}

/** Merges the sources of a {@link LoopJob} into the data blocks of consecutive tables. */
export interface TableLoop {
  readonly isDone: boolean;
  readonly entriesRead: number;
  readonly entriesDropped: number;
  /**
   * Reads about `sliceBytes` of entries. Stops earlier, and returns true, at the first new key after
   * the table has reached `fullBytes`.
   */
  run(sliceBytes: number, fullBytes: number, add: (encoded: EncodedBlocks) => void): boolean;
  /** Completes the table and begins the next. Returns `undefined` if it has no entries. */
  finishTable(add: (encoded: EncodedBlocks) => void): EntrySummary | undefined;
  /** Ends the use of the loop, so that another can have its memory. */
  release(): void;
}
