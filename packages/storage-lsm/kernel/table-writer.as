/**
 * Turns sorted entries into data blocks, index entries and key hashes. It makes the same choices as
 * src/table/table-writer.ts, which gives the reasons, so both write the same bytes.
 *
 * Invariant: before each entry, every output buffer has room for the most that one entry can add.
 */
import { allocate } from './arena';
import { commonPrefix, copy, putVarint } from './bytes';
import { MAX_HEADER_BYTES } from './entry';
import { checksum, hashKey } from './hashes';
import { emit } from './host';
import { compress } from './snappy';

export const STORED: u8 = 0;
export const SNAPPY: u8 = 83;
const FILE_HEADER_BYTES: i64 = 40;
const TRAILER_BYTES: u32 = 5;
const RESTART_INTERVAL: u32 = 8;
/** An output buffer is emitted once it holds this much. */
const EMIT_BYTES: u32 = 64 * 1024;

let blockBytes: i64 = 0;
let compresses = false;

// The output that has not been emitted.
let blocks: usize = 0;
let blocksEnd: usize = 0;
let index: usize = 0;
let indexEnd: usize = 0;
let hashes: usize = 0;
let hashesEnd: usize = 0;

// The current block, and its place in the file.
let block: usize = 0;
let blockUsed: u32 = 0;
let blockEntries: u32 = 0;
let restarts: usize = 0;
let blockOffset: i64 = 0;
let blockEnd: i64 = 0;
let isAligned = false;

// The summary of the current table.
export let entries: f64 = 0;
export let tombstones: f64 = 0;
export let keyBytes: f64 = 0;
export let valueBytes: f64 = 0;
export let minSequence: u64 = 0;
export let maxSequence: u64 = 0;
export let firstKey: usize = 0;
export let firstLength: u32 = 0;
export let lastKey: usize = 0;
export let lastLength: u32 = 0;

/** No entry may have more than `maxEntryBytes` in its key, or in its key and value together. */
export function layOutWriter(maxEntryBytes: u64, targetBytes: u32, isCompressed: bool): void {
  blockBytes = targetBytes;
  compresses = isCompressed;
  // A block's limit is below 1.5 times the target, and its padding at most a sixteenth.
  const maxBlockBytes = maxEntryBytes + 2 * targetBytes + 2 * MAX_HEADER_BYTES;
  block = allocate(maxBlockBytes);
  restarts = allocate(targetBytes);
  firstKey = allocate(maxEntryBytes);
  lastKey = allocate(maxEntryBytes);
  // Snappy adds at most a sixth.
  blocks = allocate(EMIT_BYTES + 2 * maxBlockBytes);
  index = allocate(EMIT_BYTES + maxEntryBytes + MAX_HEADER_BYTES);
  hashes = allocate(EMIT_BYTES + 4);
}

export function beginTable(): void {
  blocksEnd = blocks;
  indexEnd = index;
  hashesEnd = hashes;
  entries = tombstones = keyBytes = valueBytes = 0;
  minSequence = u64.MAX_VALUE;
  maxSequence = 0;
  blockOffset = FILE_HEADER_BYTES;
  isAligned = !compresses;
  beginBlock();
}

/** The size of the table so far. */
@inline
export function tableBytes(): i64 {
  return blockOffset + blockUsed;
}

@inline
export function endsWithKey(key: usize, length: u32): bool {
  return length == lastLength && commonPrefix(key, lastKey, length) == length;
}

export function add(key: usize, length: u32, sequence: u64, tagged: u32, value: usize): void {
  if (!tryAppend(key, length, sequence, tagged, value)) {
    finishBlock(key, length);
    tryAppend(key, length, sequence, tagged, value);
  }
  copy(lastKey, key, length);
  lastLength = length;
  if (entries == 0) {
    copy(firstKey, key, length);
    firstLength = length;
  }
  store<u32>(hashesEnd, hashKey(key, length));
  hashesEnd += 4;
  entries += 1;
  tombstones += tagged & 1;
  keyBytes += length;
  valueBytes += tagged >> 2;
  minSequence = min(minSequence, sequence);
  maxSequence = max(maxSequence, sequence);
  if (max(blocksEnd - blocks, max(indexEnd - index, hashesEnd - hashes)) >= EMIT_BYTES) emitAll();
}

/** Emits the rest of a table that has entries. The summary stays valid until `beginTable`. */
export function finishTable(): void {
  finishBlock(0, 0);
  emitAll();
}

function emitAll(): void {
  emit(blocks, blocksEnd, index, indexEnd, hashes, hashesEnd);
  blocksEnd = blocks;
  indexEnd = index;
  hashesEnd = hashes;
}

function beginBlock(): void {
  blockUsed = 0;
  blockEntries = 0;
  // The first multiple of the block size that is at least half a block away.
  const multiple = (2 * blockOffset + 3 * blockBytes - 1) / (2 * blockBytes);
  blockEnd = isAligned ? multiple * blockBytes : blockOffset + blockBytes;
}

/** The size of a block with its restart points, and without padding. */
@inline
function sizeOf(used: u32, count: u32): u32 {
  return used + 4 * ((count + RESTART_INTERVAL - 1) / RESTART_INTERVAL) + 8;
}

/** Returns false if the entry does not fit. An empty block accepts any entry. */
@inline
function tryAppend(key: usize, length: u32, sequence: u64, tagged: u32, value: usize): bool {
  const isRestart = blockEntries % RESTART_INTERVAL == 0;
  const shared: u32 = isRestart ? 0 : commonPrefix(key, lastKey, min(length, lastLength));
  const unshared = length - shared;
  const lengths = putVarint(putVarint(block + blockUsed, shared), unshared);
  const suffix = putVarint(putVarint(lengths, sequence), tagged);
  const used = <u32>(suffix - block) + unshared + (tagged >> 2);
  const end = blockOffset + sizeOf(used, blockEntries + 1) + TRAILER_BYTES;
  if (blockEntries > 0 && end > blockEnd) return false;
  if (isRestart) store<u32>(restarts + 4 * (blockEntries / RESTART_INTERVAL), blockUsed);
  copy(suffix, key + shared, unshared);
  copy(suffix + unshared, value, tagged >> 2);
  blockUsed = used;
  blockEntries++;
  return true;
}

/** `next` is the first key of the next block, and has no bytes at the end of the table. */
function finishBlock(next: usize, nextLength: u32): void {
  const unpadded = sizeOf(blockUsed, blockEntries);
  const zeros: u32 = isAligned ? paddingAfter(blockOffset + unpadded + TRAILER_BYTES) : 0;
  const size = unpadded + zeros;
  const restartBytes = unpadded - blockUsed - 8;
  if (zeros > 0) memory.fill(block + blockUsed, 0, zeros);
  copy(block + blockUsed + zeros, restarts, restartBytes);
  store<u32>(block + size - 8, blockUsed);
  store<u32>(block + size - 4, restartBytes / 4);

  let length = size;
  if (compresses) length = <u32>(compress(block, size, putVarint(blocksEnd, size)) - blocksEnd);
  isAligned = 8 * <u64>length > 7 * <u64>size;
  if (isAligned) {
    length = size;
    memory.copy(blocksEnd, block, size);
  }
  store<u8>(blocksEnd + length, isAligned ? STORED : SNAPPY);
  store<u32>(blocksEnd + length, checksum(blocksEnd, length + 1, <u32>blockOffset), 1);
  blocksEnd += length + TRAILER_BYTES;
  blockOffset += length + TRAILER_BYTES;
  putSeparator(next, nextLength);
  indexEnd = putVarint(indexEnd, length);
  beginBlock();
}

function paddingAfter(end: i64): u32 {
  const gap = blockEnd - end;
  return <u32>(gap >= 0 && 16 * gap <= blockBytes ? gap : -end & 3);
}

function putSeparator(next: usize, nextLength: u32): void {
  const limit = min(lastLength, nextLength);
  const shared = commonPrefix(lastKey, next, limit);
  const canShorten =
    shared + 1 < lastLength &&
    shared < limit &&
    <u32>load<u8>(lastKey + shared) + 1 < <u32>load<u8>(next + shared);
  const length = canShorten ? shared + 1 : lastLength;
  const start = putVarint(indexEnd, length);
  copy(start, lastKey, length);
  if (canShorten) store<u8>(start + shared, load<u8>(start + shared) + 1);
  indexEnd = start + length;
}
