/**
 * The block cache: a ring of segments, to which verified blocks are appended, most of them still
 * compressed. When the budget is spent, the oldest segment is evicted as a whole and reused.
 *
 * A hit reads one entry of its table's array and changes nothing. A hot block is therefore evicted
 * once per lap of the ring, and soon cached again. A full cache admits only one in four new blocks,
 * so that random reads over a large store turn the ring slowly, and mostly skip the copy.
 *
 * Segments are allocated on demand, and freed with the last table that has a block in them.
 *
 * Invariant: the segments never exceed the budget.
 */
import { sharedByCopies } from '@ds/internal';
import { NO_BYTES } from '@ds/storage/internal';
import { inWords, NO_WORDS, rangeOf, type Words } from './xxhash32.ts';

const MIB = 1024 * 1024;
const SEGMENT_BYTES = 256 * 1024;
/** Each hit reads the objects of its segment. Fewer of them stay in the CPU's cache more easily. */
const LARGE_SEGMENT_BYTES = MIB;
const LARGE_FROM_BUDGET_BYTES = 256 * MIB;
/** An eviction removes at most this share of the budget, unless a large block needs more. */
const MAX_SEGMENT_SHARE = 1 / 16;
/** A block above this share of a segment gets a segment of its own, so that little is wasted. */
const MAX_BLOCK_SHARE = 1 / 4;
const ADMIT_EVERY = 4;

/** `bytes[start, start + length)`. */
export interface BlockBytes {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly length: number;
}

/** A reusable view of a verified block. */
export class CachedBlock implements BlockBytes, Words {
  bytes: Uint8Array = NO_BYTES;
  words: DataView = NO_WORDS;
  start = 0;
  length = 0;
  /** Whether it is in Snappy's form. */
  isCompressed = false;

  set({ bytes, words }: Words, start: number, length: number, isCompressed: boolean): void {
    this.bytes = bytes;
    this.words = words;
    this.start = start;
    this.length = length;
    this.isCompressed = isCompressed;
  }
}

/** The fields of a block in {@link BlockOwner.places}. `SLOT` is 0 if the block is not cached. */
const SLOT = 0;
const START = 1;
/** Twice the length, plus one if the block is compressed. */
const SIZE = 2;
const FIELDS = 3;
const NO_PLACES: Uint32Array = /* @__PURE__ */ new Uint32Array(0);

/** The cached blocks of one open table. */
export class BlockOwner {
  readonly blockCount: number;
  /** Empty while no block is cached, so that an idle table takes no memory for each block. */
  places: Uint32Array = NO_PLACES;
  cachedBlocks = 0;
  bytes = 0;

  constructor(blockCount: number) {
    this.blockCount = blockCount;
  }

  has(index: number): boolean {
    return this.cachedBlocks > 0 && this.places[index * FIELDS + SLOT] !== 0;
  }
}

interface Segment extends Words {
  /** Its index in `#slots`. */
  readonly slot: number;
  usedBytes: number;
  /** The blocks that still belong to an open table. */
  liveBlocks: number;
  /** The owner and index of each block that was appended. */
  readonly owners: BlockOwner[];
  readonly indexes: number[];
}

export class BlockCache {
  readonly #budgetBytes: number;
  readonly #segmentBytes: number;
  /** Oldest first. */
  readonly #ring = new Set<Segment>();
  /** Slot 0 stays empty. */
  readonly #slots: (Segment | undefined)[] = [undefined];
  readonly #freeSlots: number[] = [];
  /** The segment that receives small blocks. */
  #head: Segment | undefined;
  readonly #found = new CachedBlock();
  #liveBytes = 0;
  #offers = 0;
  /** The size of all segments. */
  bytes = 0;

  constructor(budgetBytes: number) {
    this.#budgetBytes = budgetBytes;
    const usualBytes = budgetBytes < LARGE_FROM_BUDGET_BYTES ? SEGMENT_BYTES : LARGE_SEGMENT_BYTES;
    this.#segmentBytes = Math.min(usualBytes, Math.floor(budgetBytes * MAX_SEGMENT_SHARE));
  }

  /** The result is valid until the next call of this cache. */
  get(owner: BlockOwner, index: number): CachedBlock | undefined {
    if (!owner.has(index)) return undefined;
    const { places } = owner;
    const at = index * FIELDS;
    const size = places[at + SIZE]!;
    const segment = this.#slots[places[at + SLOT]!]!;
    this.#found.set(segment, places[at + START]!, size >>> 1, (size & 1) === 1);
    return this.#found;
  }

  /** Whether `bytes` more can be cached without an eviction for lack of budget. */
  hasRoomFor(bytes: number): boolean {
    return this.bytes + Math.max(bytes, this.#segmentBytes) <= this.#budgetBytes;
  }

  /** May cache a copy of `block`, which must not be cached yet, as block `index` of `owner`. */
  offer(owner: BlockOwner, index: number, block: CachedBlock): void {
    const { start, length } = block;
    if (length === 0 || length > this.#budgetBytes) return;
    if (!this.hasRoomFor(length)) {
      this.#offers = (this.#offers + 1) % ADMIT_EVERY;
      if (this.#offers !== 0) return;
    }
    const segment = this.#segmentFor(length);
    segment.bytes.set(rangeOf(block, start, start + length), segment.usedBytes);
    if (owner.cachedBlocks === 0) owner.places = new Uint32Array(owner.blockCount * FIELDS);
    const at = index * FIELDS;
    owner.places[at + SLOT] = segment.slot;
    owner.places[at + START] = segment.usedBytes;
    owner.places[at + SIZE] = 2 * length + Number(block.isCompressed);
    owner.cachedBlocks += 1;
    owner.bytes += length;
    segment.usedBytes += length;
    segment.liveBlocks += 1;
    segment.owners.push(owner);
    segment.indexes.push(index);
    this.#liveBytes += length;
  }

  /** Evicts all blocks of a closed table. */
  drop(owner: BlockOwner): void {
    for (let index = 0; owner.cachedBlocks > 0; index += 1) {
      if (owner.has(index)) this.#evictBlock(owner, index);
    }
  }

  #segmentFor(length: number): Segment {
    if (length > this.#segmentBytes * MAX_BLOCK_SHARE) return this.#addSegment(length);
    if (this.#head === undefined || this.#head.usedBytes + length > this.#segmentBytes) {
      this.#head = this.#addSegment(this.#segmentBytes);
    }
    return this.#head;
  }

  #addSegment(size: number): Segment {
    // Blocks of closed tables may be mixed with live ones. The ring stops growing while they are the
    // majority, or a small store that compacts often would take the whole budget.
    const isWasteful = this.bytes > 2 * this.#liveBytes + 4 * this.#segmentBytes;
    let evicted = isWasteful ? this.#evictOldest() : undefined;
    while (this.bytes + size > this.#budgetBytes) evicted = this.#evictOldest();
    const { bytes, words } =
      evicted?.bytes.length === size ? evicted : inWords(new Uint8Array(size));
    const slot = this.#freeSlots.pop() ?? this.#slots.length;
    const segment = { bytes, words, slot, usedBytes: 0, liveBlocks: 0, owners: [], indexes: [] };
    this.#slots[slot] = segment;
    this.#ring.add(segment);
    this.bytes += size;
    return segment;
  }

  #evictOldest(): Segment {
    const segment: Segment = this.#ring.values().next().value!;
    const { owners, indexes, slot } = segment;
    for (let i = 0; segment.liveBlocks > 0; i += 1) {
      const owner = owners[i]!;
      const index = indexes[i]!;
      const isLive = owner.has(index) && owner.places[index * FIELDS + SLOT] === slot;
      if (isLive) this.#evictBlock(owner, index);
    }
    return segment;
  }

  /** Also removes the segment, if this was its last block. */
  #evictBlock(owner: BlockOwner, index: number): void {
    const at = index * FIELDS;
    const segment = this.#slots[owner.places[at + SLOT]!]!;
    const length = owner.places[at + SIZE]! >>> 1;
    owner.places[at + SLOT] = 0;
    owner.bytes -= length;
    owner.cachedBlocks -= 1;
    if (owner.cachedBlocks === 0) owner.places = NO_PLACES;
    this.#liveBytes -= length;
    segment.liveBlocks -= 1;
    if (segment.liveBlocks > 0) return;
    this.#ring.delete(segment);
    this.#slots[segment.slot] = undefined;
    this.#freeSlots.push(segment.slot);
    if (segment === this.#head) this.#head = undefined;
    this.bytes -= segment.bytes.length;
  }
}

/** The one cache of all stores with `sharedCache`. The first of them sets its budget. */
export function sharedBlockCache(memoryBytes: number): BlockCache {
  const budgetBytes = Math.min(Math.max(32 * MIB, Math.floor(memoryBytes / 8)), 1024 * MIB);
  return sharedByCopies('storage-lsm/block-cache', () => new BlockCache(budgetBytes));
}
