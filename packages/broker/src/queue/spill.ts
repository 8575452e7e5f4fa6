/**
 * Collections that keep a bounded part on the heap and spill the rest to a `KeyValueStore`.
 *
 * A queue whose workers keep up never writes to the store. Nothing here is durable.
 */
import type { Clock } from '@ds/clock';
import { pooledText, sharedByCopies, TimeSlice } from '@ds/internal';
import { type KeyValueStore, WriteSet } from '@ds/storage';
import { prefixBounds } from '@ds/storage/internal';
import { PackedStore } from './packed-store.ts';

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });
const EMPTY = /* @__PURE__ */ new Uint8Array(0);
const scratch = /* @__PURE__ */ new DataView(new ArrayBuffer(8));

/** Writes a number as 8 bytes that sort like the number. */
function writeNumber(key: Uint8Array, at: number, value: number): void {
  scratch.setFloat64(0, value + 0);
  const mask = value < 0 ? 0xff : 0;
  for (let i = 0; i < 8; i += 1) key[at + i] = scratch.getUint8(i) ^ (i === 0 ? mask | 0x80 : mask);
}

function readNumber(key: Uint8Array, at: number): number {
  const mask = (key[at] as number) < 0x80 ? 0xff : 0;
  for (let i = 0; i < 8; i += 1) {
    scratch.setUint8(i, (key[at + i] as number) ^ (i === 0 ? mask | 0x80 : mask));
  }
  return scratch.getFloat64(0);
}

function keyOf(prefix: Uint8Array, first: number, second?: number): Uint8Array {
  const key = new Uint8Array(prefix.length + (second === undefined ? 8 : 16));
  key.set(prefix);
  writeNumber(key, prefix.length, first);
  if (second !== undefined) writeNumber(key, prefix.length + 8, second);
  return key;
}

/** The prefixes in use, so that brokers that share a store do not share an index. */
const claimed = /* @__PURE__ */ sharedByCopies(
  'broker/spill-areas',
  () => new WeakMap<object, Set<string>>(),
);

/** A flush of this many keys is a step of bulk work, such as a replay. */
const BULK_WRITES = 64;
const SLICE_MS = 4;

/** The key range of one index, with buffered writes. */
export class SpillArea {
  pending: WriteSet;
  /** The approximate heap limit of each map. */
  readonly cacheBytes: number;
  readonly #store: KeyValueStore | PackedStore;
  readonly #prefix: string;
  readonly #slice: TimeSlice;

  /** @param shared without it, the area has a `PackedStore` of its own */
  constructor(shared: KeyValueStore | undefined, name: string, cacheBytes: number, clock: Clock) {
    const store = shared ?? new PackedStore();
    this.cacheBytes = cacheBytes;
    this.#slice = new TimeSlice(clock, SLICE_MS);
    const prefixes = claimed.get(store) ?? new Set();
    let slot = 0;
    while (prefixes.has(`\0q${name}\0${slot}\0`)) slot += 1;
    this.#prefix = `\0q${name}\0${slot}\0`;
    claimed.set(store, prefixes.add(this.#prefix));
    this.#store = store;
    this.pending = new WriteSet(store, (bytes) => bytes);
  }

  prefix(suffix: string): Uint8Array {
    return encoder.encode(this.#prefix + suffix);
  }

  /** Every pass over a large backlog flushes after each step, so this is where it yields. */
  async flush(): Promise<void> {
    const { size } = this.pending;
    if (size === 0) return;
    await this.#store.write(this.pending.operations());
    this.pending = new WriteSet(this.#store, (bytes) => bytes);
    const turn = size >= BULK_WRITES ? this.due() : undefined;
    if (turn) await turn;
  }

  /** Returns a promise to await if a pass over a large backlog must yield. */
  due(): Promise<void> | undefined {
    return this.#slice.due();
  }

  async clear(): Promise<void> {
    this.pending = new WriteSet(this.#store, (bytes) => bytes);
    const prefix = this.prefix('');
    const store = this.#store;
    const [first] = this.pending.range({ prefix, limit: 1 });
    if (first === undefined) return;
    if (store instanceof PackedStore) await store.clear();
    else await store.write([{ type: 'deleteRange', prefix }]);
  }

  release(): void {
    this.#slice.end();
    claimed.get(this.#store)?.delete(this.#prefix);
  }
}

/** How far an eviction goes below the limit, so that not every new entry causes a write. */
const EVICTION_SLACK_BYTES = 2 ** 16;

/** A map of JSON values with a write-back cache. A value may be mutated until the next `evict`. */
export class SpillMap<Key extends string | number, Value> {
  readonly #area: SpillArea;
  readonly #tag: string;
  readonly #prefix: Uint8Array;
  readonly #sizeOf: (value: Value) => number;
  /** Each entry is either here or in the store. */
  readonly #cache = new Map<Key, Value>();
  #cachedSize = 0;
  #spilled = 0;

  constructor(area: SpillArea, tag: string, sizeOf: (value: Value) => number = () => 256) {
    this.#area = area;
    this.#tag = tag;
    this.#prefix = area.prefix(tag);
    this.#sizeOf = sizeOf;
  }

  get size(): number {
    return this.#cache.size + this.#spilled;
  }

  get(key: Key): Value | undefined {
    const cached = this.#cache.get(key);
    if (cached !== undefined || this.#spilled === 0) return cached;
    const storeKey = this.#encode(key);
    const bytes = this.#area.pending.get(storeKey);
    if (bytes === undefined) return undefined;
    const value = JSON.parse(decoder.decode(bytes)) as Value;
    this.#area.pending.delete(storeKey);
    this.#spilled -= 1;
    this.add(key, value);
    return value;
  }

  /** The key must be absent. */
  add(key: Key, value: Value): void {
    this.#cache.set(key, value);
    this.#cachedSize += this.#sizeOf(value);
  }

  delete(key: Key): void {
    const value = this.get(key);
    if (value === undefined) return;
    this.#cache.delete(key);
    this.#cachedSize -= this.#sizeOf(value);
  }

  /** Accounts for a cached value that has grown in place. */
  resize(growth: number): void {
    this.#cachedSize += growth;
  }

  /**
   * Spills the oldest entries if the cache is over its limit. The work depends on how much was added
   * since the last call, and not on the size of the cache.
   */
  evict(): void {
    const { cacheBytes, pending } = this.#area;
    if (this.#cachedSize <= cacheBytes) return;
    for (const [key, value] of this.#cache) {
      pending.put(this.#encode(key), pooledText(JSON.stringify(value)));
      this.#cache.delete(key);
      this.#cachedSize -= this.#sizeOf(value);
      this.#spilled += 1;
      if (this.#cachedSize <= cacheBytes - EVICTION_SLACK_BYTES) return;
    }
  }

  #encode(key: Key): Uint8Array {
    return typeof key === 'number' ? keyOf(this.#prefix, key) : this.#area.prefix(this.#tag + key);
  }
}

export interface Ranked {
  readonly rank: number;
  readonly sequence: number;
}

const precedes = (rank: number, sequence: number, other: Ranked): boolean =>
  rank < other.rank || (rank === other.rank && sequence < other.sequence);

/** With the default cache, a set keeps 1,024 to 2,048 items on the heap. */
const CACHE_BYTES_PER_ITEM = 2048;

/**
 * Sequence numbers, ordered by rank and then by value. The smallest items are on the heap; those
 * from `#boundary` on are in the store. Refills scan from the boundary, so they do not pass over
 * the tombstones of consumed items.
 */
export class SpillSet {
  size = 0;
  readonly #area: SpillArea;
  readonly #prefix: Uint8Array;
  readonly #head: Ranked[] = [];
  readonly #headItems: number;
  #boundary: Ranked | undefined;

  constructor(area: SpillArea, tag: string) {
    this.#area = area;
    this.#headItems = Math.ceil(area.cacheBytes / CACHE_BYTES_PER_ITEM);
    this.#prefix = area.prefix(tag);
  }

  /** The item must be absent. */
  add(rank: number, sequence: number): void {
    this.size += 1;
    if (this.#boundary && !precedes(rank, sequence, this.#boundary)) {
      this.#area.pending.put(keyOf(this.#prefix, rank, sequence), EMPTY);
      return;
    }
    const at = this.#indexAfter(rank, sequence);
    if (at === this.#head.length) this.#head.push({ rank, sequence });
    else this.#head.splice(at, 0, { rank, sequence });
    if (this.#head.length <= 2 * this.#headItems) return;
    const spilled = this.#head.splice(this.#headItems);
    this.#boundary = spilled[0];
    for (const item of spilled) {
      this.#area.pending.put(keyOf(this.#prefix, item.rank, item.sequence), EMPTY);
    }
  }

  /** The item must be present. */
  delete(rank: number, sequence: number): void {
    this.size -= 1;
    if (this.#boundary && !precedes(rank, sequence, this.#boundary)) {
      this.#area.pending.delete(keyOf(this.#prefix, rank, sequence));
      return;
    }
    const at = this.#indexAfter(rank, sequence) - 1;
    if (at === 0) this.#head.shift();
    else this.#head.splice(at, 1);
  }

  /** Returns the smallest `count` items. */
  first(count: number): Ranked[] {
    if (this.#head.length < count && this.#boundary) {
      const limit = Math.max(count, this.#headItems);
      const items = this.#scan(this.#boundary, limit + 1);
      this.#boundary = items[limit];
      for (const item of items.slice(0, limit)) {
        this.#area.pending.delete(keyOf(this.#prefix, item.rank, item.sequence));
        this.#head.push(item);
      }
    }
    return this.#head.slice(0, count);
  }

  /** Returns the smallest `count` items, without those ranked above `rank`. */
  upTo(rank: number, count: number): Ranked[] {
    if (this.size === 0 || this.first(1)[0]!.rank > rank) return [];
    return this.first(count).filter((item) => item.rank <= rank);
  }

  /** Returns up to `count` items that follow the given one. */
  after(rank: number, sequence: number, count: number): Ranked[] {
    const at = this.#indexAfter(rank, sequence);
    const items = this.#head.slice(at, at + count);
    if (!this.#boundary) return items;
    return items.concat(this.#scan({ rank, sequence: sequence + 1 }, count - items.length));
  }

  #scan(from: Ranked, limit: number): Ranked[] {
    const prefix = this.#prefix;
    const bounds = { ...prefixBounds(prefix), gte: keyOf(prefix, from.rank, from.sequence), limit };
    return Array.from(this.#area.pending.range(bounds), ({ key }) => ({
      rank: readNumber(key, prefix.length),
      sequence: readNumber(key, prefix.length + 8),
    }));
  }

  #indexAfter(rank: number, sequence: number): number {
    let low = 0;
    let high = this.#head.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (precedes(rank, sequence, this.#head[middle] as Ranked)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
