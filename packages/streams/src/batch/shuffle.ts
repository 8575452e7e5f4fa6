/**
 * The shuffle: an external sort that brings the rows of a key together (Dean and Ghemawat,
 * "MapReduce", 2004, sections 3.1 and 4.3).
 *
 * 1. A task groups its rows by key in memory. For `reduceByKey` it combines them as they arrive.
 * 2. When the groups exceed the memory budget, it spills one sorted run per partition.
 * 3. The task that reads a partition merges the runs of all writers.
 *
 * Invariant: the values of a key keep their order: by writing task, and then by position in that
 * task. A recomputed task therefore reproduces its output, whichever worker runs it.
 */
import { checkJson, isPlainObject, show } from '@ds/internal';
import { compareKeys, hashKey, type Key, type KeyEntry, KeyTable } from './keys.ts';
import { type Order, type Shuffle, type Side, selectKey } from './plan.ts';

/** Some values of one key. A key with many values has many groups. */
export type Group = [key: Key, side: Side, values: unknown[]];
/** Groups in batches, which saves a promise per group. No batch is empty. */
export type Pages = AsyncIterable<Group[]>;
/**
 * A key with so many values that they fill a page of shuffle data by themselves. They are already
 * encoded as JSON.
 */
export interface EncodedGroup {
  readonly key: Key;
  readonly json: string;
}
/** Stores the pages of one run before it returns. */
export type WriteRun = (partition: number, pages: Iterable<Group[] | EncodedGroup>) => void;

/** The heap size of a page. A merge holds one page of each run. */
const PAGE_BYTES = 96 * 1024;
/** A table entry, its slot in the index and its array of values. */
const ENTRY_BYTES = 160;
const MAX_DEPTH = 100;
/**
 * Whenever a key has collected this many values, they are encoded as JSON text. The objects can
 * then be collected while young, instead of being copied and marked by the garbage collector until
 * the next spill.
 */
const ENCODED_VALUES = 64;
/** Text of this length is about a page when it is parsed. */
const ENCODED_PAGE_LENGTH = PAGE_BYTES / 4;

type Keyed = Pick<KeyEntry<unknown>, 'key' | 'hash'>;

const COMPARATORS: Readonly<Record<Order, (a: Keyed, b: Keyed) => number>> = {
  ascending: (a, b) => compareKeys(a.key, b.key),
  descending: (a, b) => compareKeys(b.key, a.key),
  hashed: (a, b) => a.hash - b.hash || compareKeys(a.key, b.key),
};

/**
 * Estimates the heap size of JSON data.
 * @throws {TypeError} for a value that JSON would silently change, such as `NaN` or a `Date`
 */
export function sizeOf(value: unknown): number {
  const bytes = estimate(value, 0);
  if (Number.isNaN(bytes)) checkJson('a row', value);
  return bytes;
}

/** Returns NaN for what `checkJson` rejects. */
function estimate(value: unknown, depth: number): number {
  if (typeof value === 'string') return 24 + 2 * value.length;
  if (typeof value === 'number') return Number.isFinite(value) ? 16 : Number.NaN;
  if (value === null || typeof value === 'boolean') return 8;
  if (depth === MAX_DEPTH) return Number.NaN;
  let bytes = 56;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && bytes > 0; at += 1)
      bytes += estimate(value[at], depth + 1);
    return bytes;
  }
  if (!isPlainObject(value)) return Number.NaN;
  for (const name in value) {
    if (value[name] !== undefined && bytes > 0) bytes += estimate(value[name], depth + 1);
  }
  return bytes;
}

export class ShuffleBuffer {
  /** How often the memory budget forced a spill. */
  spills = 0;
  readonly #shuffle: Shuffle;
  readonly #key: Shuffle['key'];
  readonly #reduce: Shuffle['reduce'];
  readonly #partitions: number;
  readonly #memoryBytes: number;
  readonly #writeRun: WriteRun;
  /** Holds the combined value of each key if the shuffle reduces, and otherwise an array. */
  #table = new KeyTable<unknown>();
  /** The values that precede those in the table, as JSON arrays without their brackets. */
  #encoded = new Map<KeyEntry<unknown>, string[]>();
  #bytes = 0;
  /**
   * The total size of the values that a reducer has combined into accumulators. The accumulators
   * may have grown by up to this much, or not at all.
   */
  #foldedBytes = 0;

  constructor(shuffle: Shuffle, partitions: number, memoryBytes: number, writeRun: WriteRun) {
    this.#shuffle = shuffle;
    this.#partitions = shuffle.isPartitioned ? partitions : 1;
    this.#memoryBytes = memoryBytes;
    this.#writeRun = writeRun;
    this.#key = shuffle.key;
    this.#reduce = shuffle.reduce;
  }

  /** Takes a row of the stage. */
  addRow(row: unknown): void {
    if (this.#key === undefined) this.#combine(row);
    else this.add(selectKey(this.#key, row), row);
  }

  add(key: Key, value: unknown): void {
    const hash = hashKey(key);
    const entry = this.#table.find(key, hash);
    this.#bytes += sizeOf(value);
    if (entry === undefined) this.#insert(key, hash, [value]);
    else if ((entry.value as unknown[]).push(value) === ENCODED_VALUES) this.#encode(entry);
    if (this.#bytes > this.#memoryBytes) this.#spill();
  }

  /** Writes the remaining groups. */
  flush(): void {
    const { order } = this.#shuffle;
    const runs = partitioned(this.#table.entries, this.#partitions);
    this.#table = new KeyTable();
    this.#bytes = 0;
    this.#foldedBytes = 0;
    for (const [partition, run] of runs.entries()) {
      if (run.length > 0) this.#writeRun(partition, this.#pagesOf(sorted(run, order)));
    }
    this.#encoded.clear();
  }

  #encode(entry: KeyEntry<unknown>): void {
    const json = JSON.stringify(entry.value);
    // Large values are few for their size, and must be divided among pages.
    if (json.length > ENCODED_PAGE_LENGTH) return;
    const texts = this.#encoded.get(entry) ?? [];
    if (texts.push(json.slice(1, -1)) === 1) this.#encoded.set(entry, texts);
    entry.value = [];
  }

  #combine(row: unknown): void {
    if (!Array.isArray(row) || row.length !== 2) {
      throw new TypeError(`reduceByKey takes [key, value] rows, got ${show(row)}: map them first`);
    }
    const key = row[0] as Key;
    const value: unknown = row[1];
    const hash = hashKey(key);
    const entry = this.#table.find(key, hash);
    const bytes = sizeOf(value);
    if (entry === undefined) {
      this.#insert(key, hash, value);
      this.#bytes += bytes;
    } else {
      entry.value = this.#reduce!(entry.value, value);
      if (typeof entry.value === 'number') return;
      if (entry.value === undefined) throw new TypeError('the reducer returned undefined');
      this.#foldedBytes += bytes;
    }
    if (this.#bytes + this.#foldedBytes <= this.#memoryBytes) return;
    // Measuring is linear, but the next one is at least half a budget away.
    if (this.#foldedBytes > 0 && this.#bytes <= this.#memoryBytes / 2) this.#measure();
    if (this.#bytes > this.#memoryBytes / 2) this.#spill();
  }

  #insert(key: Key, hash: number, value: unknown): void {
    this.#table.insert(key, hash, value);
    this.#bytes += ENTRY_BYTES + sizeOf(key);
  }

  #measure(): void {
    this.#bytes = 0;
    this.#foldedBytes = 0;
    for (const { key, value } of this.#table.entries) {
      this.#bytes += ENTRY_BYTES + sizeOf(key) + sizeOf(value);
    }
  }

  #spill(): void {
    this.spills += 1;
    this.flush();
  }

  *#pagesOf(run: readonly KeyEntry<unknown>[]): Generator<Group[] | EncodedGroup> {
    const { side, reduce } = this.#shuffle;
    let page: Group[] = [];
    let bytes = 0;
    for (const entry of run) {
      const { key, value } = entry;
      const texts = this.#encoded.size === 0 ? undefined : this.#encoded.get(entry);
      if (texts !== undefined) {
        if (page.length > 0) yield page;
        page = [];
        bytes = 0;
        yield* encodedGroups(key, side, texts);
      }
      const values = reduce ? [value] : (value as unknown[]);
      for (let start = 0, end = 0; start < values.length; start = end) {
        bytes += ENTRY_BYTES + sizeOf(key);
        do bytes += sizeOf(values[end++]);
        while (end < values.length && bytes < PAGE_BYTES);
        page.push([key, side, end - start === values.length ? values : values.slice(start, end)]);
        if (bytes < PAGE_BYTES) continue;
        yield page;
        page = [];
        bytes = 0;
      }
    }
    if (page.length > 0) yield page;
  }
}

function* encodedGroups(key: Key, side: Side, texts: readonly string[]): Generator<EncodedGroup> {
  for (let start = 0, end = 0; start < texts.length; start = end) {
    let length = texts[end++]!.length;
    while (end < texts.length && (length += texts[end]!.length) <= ENCODED_PAGE_LENGTH) end += 1;
    yield { key, json: `[${JSON.stringify(key)},${side},[${texts.slice(start, end).join(',')}]]` };
  }
}

function partitioned(entries: KeyEntry<unknown>[], partitions: number): KeyEntry<unknown>[][] {
  if (partitions === 1) return [entries];
  const runs = Array.from({ length: partitions }, (): KeyEntry<unknown>[] => []);
  for (const entry of entries) runs[entry.hash % partitions]!.push(entry);
  return runs;
}

/** A hash has 30 bits, which leaves these of a double for an index. */
const INDEXES = 2 ** 23;

function sorted(run: KeyEntry<unknown>[], order: Order | 'none'): KeyEntry<unknown>[] {
  if (order === 'none') return run;
  if (order !== 'hashed' || run.length > INDEXES) return run.sort(COMPARATORS[order]);
  // A typed array sorts without calling a comparator.
  const packed = new Float64Array(run.length);
  for (let at = 0; at < run.length; at += 1) packed[at] = run[at]!.hash * INDEXES + at;
  packed.sort();
  const result: KeyEntry<unknown>[] = [];
  let hasCollision = false;
  for (let at = 0, previous = -1; at < packed.length; at += 1) {
    const hash = Math.floor(packed[at]! / INDEXES);
    result.push(run[packed[at]! - hash * INDEXES]!);
    hasCollision ||= hash === previous;
    previous = hash;
  }
  return hasCollision ? result.sort(COMPARATORS.hashed) : result;
}

/** A run, and its next group. */
interface Cursor {
  readonly rank: number;
  readonly pages: AsyncIterator<Group[]>;
  page: Group[];
  at: number;
  key: Key;
  /** 0 unless the order is `'hashed'`. */
  hash: number;
}

/** Merges sorted runs with a binary heap. Groups of equal keys keep the order of their runs. */
export async function* mergeRuns(runs: readonly Pages[], order: Order): Pages {
  const opened = runs.map(async (run, rank): Promise<Cursor[]> => {
    const pages = run[Symbol.asyncIterator]();
    const { done, value: page } = await pages.next();
    if (done) return [];
    const [key] = page[0]!;
    return [{ rank, pages, page, at: 0, key, hash: order === 'hashed' ? hashKey(key) : 0 }];
  });
  // A sorted array is a heap.
  const heap = (await Promise.all(opened)).flat().sort((a, b) => compareCursors(a, b, order));
  while (heap.length > 0) {
    // Yielding before each load bounds the merged page by the pages in memory.
    yield mergeLoaded(heap, order);
    const cursor = heap[0]!;
    const next = await cursor.pages.next();
    if (next.done) {
      heap[0] = heap.at(-1)!;
      heap.pop();
    } else {
      cursor.page = next.value;
      cursor.at = 0;
    }
  }
}

/**
 * Merges the pages that are in memory. `heap` has one cursor per sorted run, and its root may be
 * out of place at first. Stops when the cursor at the root has used up its page and must load the
 * next.
 *
 * This is a top-level function and not a closure, so that V8 compiles it once and not again for
 * each task.
 */
function mergeLoaded(heap: Cursor[], order: Order): Group[] {
  const merged: Group[] = [];
  for (;;) {
    const cursor = siftRoot(heap, order);
    merged.push(cursor.page[cursor.at++]!);
    if (cursor.at === cursor.page.length) return merged;
  }
}

/** Moves the root to the place of its next group, and returns the new root. */
function siftRoot(heap: Cursor[], order: Order): Cursor {
  const cursor = heap[0]!;
  cursor.key = cursor.page[cursor.at]![0];
  if (order === 'hashed') cursor.hash = hashKey(cursor.key);
  let at = 0;
  for (let child = 1; child < heap.length; child = 2 * at + 1) {
    const right = child + 1;
    if (right < heap.length && compareCursors(heap[right]!, heap[child]!, order) < 0) child = right;
    if (compareCursors(cursor, heap[child]!, order) < 0) break;
    heap[at] = heap[child]!;
    at = child;
  }
  heap[at] = cursor;
  return heap[0]!;
}

function compareCursors(a: Cursor, b: Cursor, order: Order): number {
  const byKey = a.hash - b.hash || compareKeys(a.key, b.key);
  if (byKey === 0) return a.rank - b.rank;
  return order === 'descending' ? -byKey : byKey;
}
