/** What a merge needs from JavaScript; see src/kernel/wasm-table-loop.ts. */

/**
 * Puts the next block of a source into the inbox, followed by its codec, and returns its length.
 * Returns -1 at the end of the source.
 */
export declare function nextBlock(source: u32): i32;

/** Throws the error for the current block of a source. */
export declare function rejectBlock(source: u32): void;

export declare function mayDropTombstone(key: usize, length: u32, seenByAllSnapshots: bool): bool;

/** Takes finished blocks, their index entries and the hashes of keys, each as start and end. */
export declare function emit(
  blocks: usize,
  blocksEnd: usize,
  index: usize,
  indexEnd: usize,
  hashes: usize,
  hashesEnd: usize,
): void;
