/**
 * The loop of a flush or compaction: merges the sources' blocks, applies the rules of
 * src/compaction/retention.ts for an input without range tombstones, and writes the rest.
 *
 * Invariant: no block has more than `maxBlockBytes` after decompression. A key is made of bytes of
 * its block, so that bounds every key and entry too, even in a forged block.
 */
import { allocate, arenaEnd, resetArena } from './arena';
import { commonPrefix, copy } from './bytes';
import { lengthAndKind, readHeader, sequence, shared, suffix, unshared } from './entry';
import { mayDropTombstone, nextBlock, rejectBlock } from './host';
import { beginBlock, finish, outputEnd } from './snappy';
import { add, beginTable, endsWithKey, entries, layOutWriter, SNAPPY, tableBytes } from './table-writer';

/** A cursor over a sorted run. Its key and its block follow it in memory. */
@unmanaged
class Source {
  sequence: u64;
  id: u32;
  key: usize;
  keyLength: u32;
  value: usize;
  lengthAndKind: u32;
  block: usize;
  nextEntry: usize;
  entriesEnd: usize;
}
const SOURCE_BYTES: u32 = 64;

/** Where the host puts a block. */
export let inbox: usize = 0;
/** Where the host puts the sequences of the snapshots, ascending, as f64. */
export let snapshots: usize = 0;
let snapshotCount: u32 = 0;

let sources: usize = 0;
let sourceCount: u32 = 0;
/** The size of a source's key buffer, and of its block buffer. */
let bufferBytes: u32 = 0;
/** A binary heap of the sources that are at an entry. */
let heap: usize = 0;
export let liveSources: u32 = 0;

// The key and the stripe of the entry that was read last.
let seenKey: usize = 0;
let seenLength: u32 = 0;
let seenStripe: u32 = 0;

export let entriesRead: f64 = 0;
export let entriesDropped: f64 = 0;

/** Places the buffers without touching them, and returns the size of memory that they need. */
export function layOut(
  runs: u32,
  maxBlockBytes: u32,
  openSnapshots: u32,
  blockBytes: u32,
  isCompressed: bool,
): f64 {
  resetArena();
  sourceCount = runs;
  snapshotCount = openSnapshots;
  inbox = allocate(<u64>maxBlockBytes + 1);
  seenKey = allocate(maxBlockBytes);
  bufferBytes = <u32>(arenaEnd - seenKey);
  sources = allocate(<u64>runs * (SOURCE_BYTES + 2 * <u64>bufferBytes));
  heap = allocate(4 * <u64>runs);
  snapshots = allocate(8 * <u64>openSnapshots);
  layOutWriter(maxBlockBytes, blockBytes, isCompressed);
  return <f64>arenaEnd;
}

/** Moves every source to its first entry. */
export function start(): void {
  liveSources = 0;
  entriesRead = entriesDropped = 0;
  seenLength = u32.MAX_VALUE;
  for (let id: u32 = 0; id < sourceCount; id++) {
    const address = sources + id * (SOURCE_BYTES + 2 * bufferBytes);
    const source = changetype<Source>(address);
    source.id = id;
    source.key = address + SOURCE_BYTES;
    source.block = source.key + bufferBytes;
    source.nextEntry = source.entriesEnd = 0;
    if (advance(source)) store<Source>(heap + 4 * liveSources++, source);
  }
  for (let place = liveSources >> 1; place > 0; place--) siftDown(place - 1);
  beginTable();
}

/**
 * Reads about `sliceBytes` of entries. Stops earlier, and returns true, at the first new key after
 * the table has reached `fullBytes`.
 */
export function run(sliceBytes: i32, fullBytes: f64): bool {
  for (let left = sliceBytes; left > 0 && liveSources > 0; ) {
    const top = load<Source>(heap);
    const isFull = <f64>tableBytes() >= fullBytes && entries > 0;
    if (isFull && !endsWithKey(top.key, top.keyLength)) return true;
    left -= top.keyLength + (top.lengthAndKind >> 2) + 16;
    if (keeps(top)) add(top.key, top.keyLength, top.sequence, top.lengthAndKind, top.value);
    else entriesDropped += 1;
    entriesRead += 1;
    if (!advance(top)) store<Source>(heap, load<Source>(heap + 4 * --liveSources));
    if (liveSources > 1) siftDown(0);
  }
  return false;
}

@inline
function keeps(entry: Source): bool {
  const length = entry.keyLength;
  const stripe = stripeOf(entry.sequence);
  if (length != seenLength || commonPrefix(entry.key, seenKey, length) < length) {
    copy(seenKey, entry.key, length);
    seenLength = length;
  } else if (stripe == seenStripe) return false;
  seenStripe = stripe;
  return (entry.lengthAndKind & 1) == 0 || !mayDropTombstone(entry.key, length, stripe == 0);
}

/** The number of snapshots too old to see `written`. */
@inline
function stripeOf(written: u64): u32 {
  let low: u32 = 0;
  let high = snapshotCount;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (load<f64>(snapshots + 8 * middle) < <f64>written) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Moves to the next entry, and returns false if there is none. */
function advance(source: Source): bool {
  if (source.nextEntry >= source.entriesEnd && !enterNextBlock(source)) return false;
  const end = readHeader(source.nextEntry, source.entriesEnd, source.keyLength);
  if (end == 0) reject(source);
  copy(source.key + shared, suffix, unshared);
  source.keyLength = shared + unshared;
  source.sequence = sequence;
  source.lengthAndKind = lengthAndKind;
  source.value = suffix + unshared;
  source.nextEntry = end;
  return true;
}

function enterNextBlock(source: Source): bool {
  const storedBytes = nextBlock(source.id);
  if (storedBytes < 0) return false;
  const block = source.block;
  let size = <u32>storedBytes;
  if (load<u8>(inbox + size) == SNAPPY) {
    if (!beginBlock(inbox, size, block) || !finish()) reject(source);
    size = <u32>(outputEnd - block);
  } else memory.copy(block, inbox, size);
  const restartCount: u32 = size < 8 ? 0 : load<u32>(block + size - 4);
  if (restartCount == 0 || restartCount > (size - 8) / 4) reject(source);
  const restartsAt: u32 = size - 8 - 4 * restartCount;
  const entriesEnd = load<u32>(block + size - 8);
  const firstEntry = load<u32>(block + restartsAt);
  if (entriesEnd > restartsAt || firstEntry >= entriesEnd) reject(source);
  source.nextEntry = block + firstEntry;
  source.entriesEnd = block + entriesEnd;
  source.keyLength = 0;
  return true;
}

function reject(source: Source): void {
  rejectBlock(source.id);
  unreachable();
}

/** By key, and then newest first. */
@inline
function precedes(a: Source, b: Source): bool {
  const limit = min(a.keyLength, b.keyLength);
  const equal = commonPrefix(a.key, b.key, limit);
  if (equal < limit) return load<u8>(a.key + equal) < load<u8>(b.key + equal);
  return a.keyLength == b.keyLength ? a.sequence > b.sequence : a.keyLength < b.keyLength;
}

function siftDown(from: u32): void {
  const moving = load<Source>(heap + 4 * from);
  let place = from;
  for (let child: u32 = 2 * place + 1; child < liveSources; child = 2 * place + 1) {
    const left = heap + 4 * child;
    if (child + 1 < liveSources && precedes(load<Source>(left, 4), load<Source>(left))) child++;
    const first = load<Source>(heap + 4 * child);
    if (!precedes(first, moving)) break;
    store<Source>(heap + 4 * place, first);
    place = child;
  }
  store<Source>(heap + 4 * place, moving);
}
