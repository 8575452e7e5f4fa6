/**
 * Random tables add, look up and drop blocks under one budget: blocks in frames, oversized blocks
 * and separately allocated ones.
 */
import { drawInteger, seededRandom } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { BlockCache, type BlockOwner, CachedBlock } from '../../src/block/block-cache.ts';

const FRAME_BYTES = 256;
const TABLES = 4;
const BLOCKS = 40;

const newOwner = (blockCount: number): BlockOwner => ({ blocks: [], blockCount, cachedBlocks: 0 });

/** Runs random operations, and returns the first violation or `undefined`. */
function walk(
  seed: number,
  cacheOf: (budgetBytes: number) => BlockCache,
): 'over its budget' | 'another block' | undefined {
  const random = seededRandom(seed);
  const budgetBytes = drawInteger(random, 0, 2) * drawInteger(random, 0, 20_000);
  const cache = cacheOf(budgetBytes);
  const tables = Array.from({ length: TABLES }, () => newOwner(BLOCKS));
  // A fill value that is unique to each block.
  const stampOf = (table: number, index: number): number => table * BLOCKS + index;
  const largest = random() < 0.5 ? FRAME_BYTES : 6 * FRAME_BYTES;
  for (let step = 0; step < 2000; step += 1) {
    const table = drawInteger(random, 0, TABLES - 1);
    const index = drawInteger(random, 0, BLOCKS - 1);
    const owner = tables[table]!;
    const cached = owner.blocks[index];
    if (cached !== undefined) {
      cached.used = true;
    } else if (random() < 0.1) {
      cache.add(cache.wrap(new Uint8Array(largest).fill(stampOf(table, index))), owner, index);
    } else {
      const block = cache.take(drawInteger(random, 1, largest));
      block.bytes.fill(stampOf(table, index), block.start, block.start + block.capacity);
      if (random() < 0.1) cache.giveBack(block);
      else cache.add(block, owner, index);
    }
    if (random() < 0.005) cache.drop(owner);
    let held = 0;
    for (const [ofTable, { blocks }] of tables.entries()) {
      for (const [ofIndex, block] of blocks.entries()) {
        if (block === undefined) continue;
        held += block.capacity;
        const stamp = stampOf(ofTable, ofIndex);
        const end = block.start + block.capacity;
        const isWhole = block.bytes[block.start] === stamp && block.bytes[end - 1] === stamp;
        if (!isWhole) return 'another block';
      }
    }
    if (held > cache.bytes || cache.bytes > budgetBytes) return 'over its budget';
  }
  return undefined;
}

/** Mutant that occasionally hands out a buffer that is in use. */
class Sharing extends BlockCache {
  #last: CachedBlock | undefined;

  override take(length: number): CachedBlock {
    const last = this.#last;
    this.#last = undefined;
    if (last !== undefined && length <= last.capacity) {
      return new CachedBlock(last, last.start, last.capacity);
    }
    this.#last = super.take(length);
    return this.#last;
  }
}

/** Mutant that exceeds its budget by a tenth. */
class Greedy extends BlockCache {
  constructor(budgetBytes: number, frameBytes: number) {
    super(budgetBytes * 1.1, frameBytes);
  }
}

const SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

describe('a block cache', () => {
  for (const seed of SEEDS) {
    it(`keeps blocks intact and stays within its budget (seed ${seed})`, () => {
      expect(walk(seed, (budget) => new BlockCache(budget, FRAME_BYTES))).toBe(undefined);
    });
  }

  it('is noticed when it shares memory or takes too much (planted)', () => {
    const found = SEEDS.map((seed) => walk(seed, (budget) => new Sharing(budget, FRAME_BYTES)));
    expect(found).toContain('another block');
    const greedy = SEEDS.map((seed) => walk(seed, (budget) => new Greedy(budget, FRAME_BYTES)));
    expect(greedy).toContain('over its budget');
  });

  it('keeps the blocks that fit, and evicts unreferenced ones first', () => {
    const cache = new BlockCache(64 * (FRAME_BYTES + 112), FRAME_BYTES);
    const owner = newOwner(65);
    for (let index = 0; index < 64; index += 1) cache.add(cache.take(200), owner, index);
    expect(owner.blocks.filter((block) => block !== undefined)).toHaveLength(64);
    for (let index = 0; index < 63; index += 1) owner.blocks[index]!.used = true;
    cache.add(cache.take(200), owner, 64);
    expect(owner.blocks[63]).toBe(undefined);
  });

  it("releases a table's array with its last cached block", () => {
    const cache = new BlockCache(4 * (FRAME_BYTES + 112), FRAME_BYTES);
    const owners = Array.from({ length: 20 }, () => newOwner(BLOCKS));
    for (const owner of owners) cache.add(cache.take(200), owner, 7);
    expect(owners.filter(({ blocks }) => blocks.length > 0)).toHaveLength(4);
  });
});
