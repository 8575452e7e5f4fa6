/** Random tables add, look up and drop blocks of many sizes under one budget. */
import { drawInteger, seededRandom } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  BlockCache,
  BlockOwner,
  CachedBlock,
  sharedBlockCache,
} from '../../src/block/block-cache.ts';
import { inWords } from '../../src/block/xxhash32.ts';
import { type LsmStore, type LsmStoreOptions, openLsmStore } from '../../src/index.ts';
import { text } from '../text.ts';
import { keyText } from './filled.ts';

const TABLES = 4;
const BLOCKS = 40;

function blockOf(length: number, stamp: number): CachedBlock {
  const block = new CachedBlock();
  block.set(inWords(new Uint8Array(length + 3).fill(stamp, 3)), 3, length, stamp % 2 === 1);
  return block;
}

/** Runs random operations, and returns the first violation or `undefined`. */
function walk(
  seed: number,
  cacheOf: (budgetBytes: number) => BlockCache,
): 'over its budget' | 'another block' | undefined {
  const random = seededRandom(seed);
  const budgetBytes = drawInteger(random, 0, 2) * drawInteger(random, 0, 20_000);
  const cache = cacheOf(budgetBytes);
  const tables = Array.from({ length: TABLES }, () => new BlockOwner(BLOCKS));
  const largest = random() < 0.5 ? 256 : 1536;
  for (let step = 0; step < 600; step += 1) {
    const table = drawInteger(random, 0, TABLES - 1);
    const index = drawInteger(random, 0, BLOCKS - 1);
    const owner = tables[table]!;
    const offered = blockOf(drawInteger(random, 1, largest), table * BLOCKS + index);
    if (!owner.has(index)) cache.offer(owner, index, offered);
    if (random() < 0.01) cache.drop(owner);
    let held = 0;
    for (let stamp = 0; stamp < TABLES * BLOCKS; stamp += 1) {
      const block = cache.get(tables[Math.floor(stamp / BLOCKS)]!, stamp % BLOCKS);
      if (block === undefined) continue;
      const { bytes, start, length, isCompressed } = block;
      held += length;
      const isWhole = bytes[start] === stamp && bytes[start + length - 1] === stamp;
      if (!isWhole || isCompressed !== (stamp % 2 === 1)) return 'another block';
    }
    if (held > cache.bytes || cache.bytes > budgetBytes) return 'over its budget';
  }
  for (const owner of tables) cache.drop(owner);
  return cache.bytes === 0 ? undefined : 'over its budget';
}

/** Mutant that forgets an eviction, and so reads from a segment that has been reused. */
class Forgetful extends BlockCache {
  readonly #seen = new Map<BlockOwner, CachedBlock[]>();

  override get(owner: BlockOwner, index: number): CachedBlock | undefined {
    const seen = this.#seen.get(owner) ?? [];
    this.#seen.set(owner, seen);
    const block = super.get(owner, index);
    if (block !== undefined) seen[index] = Object.assign(new CachedBlock(), block);
    return seen[index];
  }
}

const SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

describe('a block cache', () => {
  it('keeps blocks intact and stays within its budget', () => {
    for (const seed of SEEDS) {
      expect([seed, walk(seed, (budget) => new BlockCache(budget))]).toEqual([seed, undefined]);
    }
  });

  it('is noticed when it shares memory or takes too much (planted)', () => {
    const stale = SEEDS.map((seed) => walk(seed, (budget) => new Forgetful(budget)));
    expect(stale).toContain('another block');
    const greedy = SEEDS.map((seed) => walk(seed, (budget) => new BlockCache(budget * 1.1)));
    expect(greedy).toContain('over its budget');
  });

  it('keeps the blocks that fit, and then evicts the oldest', () => {
    const cache = new BlockCache(16 * 1024);
    const [first, second] = [new BlockOwner(4), new BlockOwner(64)];
    for (let index = 0; index < 4; index += 1) cache.offer(first, index, blockOf(256, 1));
    for (let index = 0; index < 56; index += 1) cache.offer(second, index, blockOf(256, 2));
    expect([first.cachedBlocks, second.cachedBlocks]).toEqual([4, 56]);
    for (let index = 56; index < 64; index += 1) {
      // A full cache declines most offers.
      while (!second.has(index)) cache.offer(second, index, blockOf(256, 2));
    }
    expect([first.cachedBlocks, first.places.length, second.cachedBlocks]).toEqual([0, 0, 64]);
  });

  it('does not grow with the blocks of closed tables', () => {
    const cache = new BlockCache(2 ** 30);
    const lasting = new BlockOwner(200);
    for (let round = 0; round < 200; round += 1) {
      const passing = new BlockOwner(32);
      cache.offer(lasting, round, blockOf(100, 1));
      for (let index = 0; index < 32; index += 1) cache.offer(passing, index, blockOf(4096, 2));
      cache.drop(passing);
    }
    expect(cache.bytes).toBeLessThan(5 * 2 ** 20);
  });
});

describe('a store', () => {
  const KEYS = 3000;

  async function reopened(changed: Partial<LsmStoreOptions>): Promise<LsmStore> {
    const fileSystem = Object.assign(new MemoryFileSystem(), { memoryBytes: 2 ** 33 });
    const options = { directory: 'd', fileSystem, blockBytes: 512, ...changed };
    const store = await openLsmStore(options);
    const value = new Uint8Array(40);
    await store.write(
      Array.from({ length: KEYS }, (_, i) => ({ type: 'put', key: text(keyText(i)), value })),
    );
    await store.close();
    return openLsmStore(options);
  }

  function readAll(store: LsmStore): number {
    for (let i = 0; i < KEYS; i += 1) store.get(text(keyText((i * 1237) % KEYS)));
    return store.status().cacheMisses;
  }

  it('reads ahead once many lookups have missed, but not into a full cache', async () => {
    await using roomy = await reopened({});
    await using full = await reopened({ blockCacheBytes: 16_384 });
    expect(readAll(roomy)).toBeLessThan(40);
    expect(readAll(full) * 512).toBeGreaterThan(full.status().tableBytesRead / 1.1);
  });

  it('takes from the shared budget only if it asks for it, and until it closes', async () => {
    const shared = sharedBlockCache(2 ** 33);
    const before = shared.bytes;
    await using sized = await reopened({ sharedCache: true, blockCacheBytes: 2 ** 20 });
    await using usual = await reopened({});
    for (const store of [sized, usual]) readAll(store);
    expect(shared.bytes).toBe(before);
    const sharing = [await reopened({ sharedCache: true }), await reopened({ sharedCache: true })];
    for (const store of sharing) readAll(store);
    expect(shared.bytes).toBeGreaterThan(before);
    expect(sharing[0]!.status().cachedBytes).toBe(usual.status().cachedBytes);
    for (const store of sharing) await store.close();
    expect(shared.bytes).toBe(before);
  });
});
