/**
 * Cache of data blocks with a byte budget and CLOCK eviction (second chance, Corbató 1968).
 *
 * Once the cache is full, most new blocks are on probation: the next miss replaces them unless they
 * have been read again (bimodal insertion, Qureshi et al. 2007). Random reads over a large store
 * then reuse one frame that is in the CPU's cache, and displace fewer hot blocks.
 *
 * Each table references its cached blocks from its own array, so a hit costs one array access and
 * setting one flag.
 *
 * Blocks of normal size are stored in fixed-size frames, carved from slabs of up to 1 MiB and
 * reused, which minimizes garbage collection. (With one array per block, a 64 MiB cache used 35 MB
 * more.) Oversized blocks, and those that a codec other than Snappy returns, are allocated
 * individually.
 *
 * Invariant: slabs plus individually allocated blocks never exceed the budget. Entire slabs are
 * freed to make space for individually allocated blocks.
 */
import { inWords, type Words } from './xxhash32.ts';

/** `bytes[start, start + length)`. */
export interface BlockBytes {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly length: number;
}

export class CachedBlock implements BlockBytes, Words {
  readonly bytes: Uint8Array;
  readonly words: DataView;
  readonly start: number;
  /** The maximum block length that fits here. */
  readonly capacity: number;
  readonly slab: Slab | undefined;
  length: number;
  /** CLOCK reference bit, set on every read. */
  used = false;
  owner: BlockOwner | undefined;
  index = 0;
  /** Index in the CLOCK ring. */
  place = 0;

  constructor({ bytes, words }: Words, start: number, capacity: number, slab?: Slab) {
    this.bytes = bytes;
    this.words = words;
    this.start = start;
    this.capacity = capacity;
    this.length = capacity;
    this.slab = slab;
  }
}

/** The open table that a block belongs to. */
export interface BlockOwner {
  /** Empty while no block is cached, so that an idle table takes no heap for each of its blocks. */
  readonly blocks: (CachedBlock | undefined)[];
  readonly blockCount: number;
  cachedBlocks: number;
}

/** One allocation, divided into frames. */
interface Slab {
  readonly frames: CachedBlock[];
}

/** Approximate per-block memory overhead. */
const OVERHEAD_BYTES = 112;
const MAX_SLAB_BYTES = 1024 * 1024;
/** Maximum share of the budget for one slab; a slab always has at least one frame. */
const MAX_SLAB_SHARE = 1 / 16;
/** The buffer of an uncached block is reused for the next one, up to this size. */
const MAX_SCRATCH_BYTES = 64 * 1024;
/** One in this many new blocks skips probation. */
const ADMIT_EVERY = 4;
const NO_WORDS = new DataView(new ArrayBuffer(0));

export class BlockCache {
  readonly #budgetBytes: number;
  readonly #frameBytes: number;
  readonly #framesPerSlab: number;
  readonly #clock: CachedBlock[] = [];
  #hand = 0;
  #probation: CachedBlock | undefined;
  #addedSinceAdmission = 0;
  readonly #slabs: Slab[] = [];
  /** Unused frames. */
  #free: CachedBlock[] = [];
  #scratch: CachedBlock | undefined;
  /** Memory used by slabs and individually allocated blocks. */
  bytes = 0;

  /** `frameBytes` should be large enough for most blocks. */
  constructor(budgetBytes: number, frameBytes: number) {
    this.#budgetBytes = budgetBytes;
    this.#frameBytes = Math.ceil(frameBytes / 4) * 4;
    const slabBytes = Math.min(MAX_SLAB_BYTES, budgetBytes * MAX_SLAB_SHARE);
    this.#framesPerSlab = Math.max(1, Math.floor(slabBytes / costOf(this.#frameBytes)));
  }

  /** Allocates a buffer for a block of `length` bytes. Fill it, then call `add` or `giveBack`. */
  take(length: number): CachedBlock {
    const frame = length <= this.#frameBytes ? this.#takeFrame() : undefined;
    const block = frame ?? this.#takeOther(length);
    block.length = length;
    return block;
  }

  /** Returns a buffer from `take` that is no longer in use. */
  giveBack(block: CachedBlock): void {
    if (block.slab !== undefined) this.#free.push(block);
    else if (block.words !== NO_WORDS && block.capacity <= MAX_SCRATCH_BYTES) {
      this.#scratch = block;
    }
  }

  /** Wraps separately allocated bytes as a block. */
  wrap(bytes: Uint8Array): CachedBlock {
    return new CachedBlock({ bytes, words: NO_WORDS }, 0, bytes.length);
  }

  /** Caches `block` as block `index` of `owner`, unless it exceeds the entire budget. */
  add(block: CachedBlock, owner: BlockOwner, index: number): void {
    if (block.slab === undefined) {
      const cost = costOf(block.capacity);
      if (cost > this.#budgetBytes) {
        this.giveBack(block);
        return;
      }
      this.#makeRoom(cost);
      this.bytes += cost;
    }
    block.owner = owner;
    block.index = index;
    block.used = false;
    block.place = this.#clock.length;
    if (owner.cachedBlocks === 0) owner.blocks.length = owner.blockCount;
    owner.cachedBlocks += 1;
    owner.blocks[index] = block;
    this.#clock.push(block);
    this.#addedSinceAdmission = (this.#addedSinceAdmission + 1) % ADMIT_EVERY;
    this.#probation = this.#addedSinceAdmission === 0 ? undefined : block;
  }

  /** Evicts all blocks of a closed table. */
  drop(owner: BlockOwner): void {
    for (const block of owner.blocks) if (block !== undefined) this.#remove(block);
    owner.blocks.length = 0;
    owner.cachedBlocks = 0;
  }

  /** Frees all memory. All tables must have been dropped. */
  close(): void {
    this.#slabs.length = 0;
    this.#free = [];
    this.#scratch = undefined;
    this.bytes = 0;
  }

  /** Returns `undefined` if the budget is too small for a slab. */
  #takeFrame(): CachedBlock | undefined {
    const cost = this.#framesPerSlab * costOf(this.#frameBytes);
    if (cost > this.#budgetBytes) return undefined;
    for (;;) {
      const frame = this.#free.pop();
      if (frame !== undefined) return frame;
      if (this.bytes + cost <= this.#budgetBytes) this.#addSlab(cost);
      else if (this.#evictNext() === undefined) return undefined;
    }
  }

  #takeOther(length: number): CachedBlock {
    const scratch = this.#scratch;
    this.#scratch = undefined;
    if (scratch !== undefined && scratch.capacity >= length) return scratch;
    const capacity = Math.max(this.#frameBytes, Math.ceil(length / 4) * 4);
    return new CachedBlock(inWords(new Uint8Array(capacity)), 0, capacity);
  }

  #addSlab(cost: number): void {
    const frameBytes = this.#frameBytes;
    const memory = inWords(new Uint8Array(this.#framesPerSlab * frameBytes));
    const slab: Slab = { frames: [] };
    for (let start = 0; start < memory.bytes.length; start += frameBytes) {
      slab.frames.push(new CachedBlock(memory, start, frameBytes, slab));
    }
    this.#slabs.push(slab);
    this.#free.push(...slab.frames);
    this.bytes += cost;
  }

  /** Evicts until `cost` bytes fit outside the slabs. */
  #makeRoom(cost: number): void {
    while (this.bytes + cost > this.#budgetBytes) {
      const slab =
        this.#evictNext()?.slab ?? (this.#clock.length === 0 ? this.#slabs[0] : undefined);
      if (slab !== undefined) this.#removeSlab(slab);
    }
  }

  #removeSlab(slab: Slab): void {
    for (const frame of slab.frames) if (frame.owner !== undefined) this.#evict(frame);
    this.#free = this.#free.filter((frame) => frame.slab !== slab);
    this.#slabs.splice(this.#slabs.indexOf(slab), 1);
    this.bytes -= slab.frames.length * costOf(this.#frameBytes);
  }

  /** Evicts the block that the clock hand selects; returns `undefined` if the cache is empty. */
  #evictNext(): CachedBlock | undefined {
    const newest = this.#probation;
    if (newest !== undefined && !newest.used) {
      this.#evict(newest);
      return newest;
    }
    const clock = this.#clock;
    while (clock.length > 0) {
      if (this.#hand >= clock.length) this.#hand = 0;
      const block = clock[this.#hand]!;
      this.#hand += 1;
      if (!block.used) {
        this.#evict(block);
        return block;
      }
      block.used = false;
    }
    return undefined;
  }

  #evict(block: CachedBlock): void {
    const owner = block.owner!;
    owner.blocks[block.index] = undefined;
    owner.cachedBlocks -= 1;
    if (owner.cachedBlocks === 0) owner.blocks.length = 0;
    this.#remove(block);
  }

  /**
   * Swap-removes `block`: the newest block takes its slot in the ring, usually just behind the
   * hand.
   */
  #remove(block: CachedBlock): void {
    const newest = this.#clock.pop()!;
    if (newest !== block) {
      this.#clock[block.place] = newest;
      newest.place = block.place;
    }
    block.owner = undefined;
    if (block === this.#probation) this.#probation = undefined;
    if (block.slab === undefined) this.bytes -= costOf(block.capacity);
    else this.#free.push(block);
  }
}

function costOf(capacity: number): number {
  return capacity + OVERHEAD_BYTES;
}
