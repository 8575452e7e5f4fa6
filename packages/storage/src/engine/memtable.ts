/**
 * The newest entries, sorted, in memory: a skip list whose nodes are runs of one Int32Array and
 * whose keys and values are runs of one Uint8Array, so that the garbage collector sees two objects
 * however many entries there are.
 *
 * Each node caches the four key bytes behind the prefix that all keys here share: most comparisons
 * are then of two integers that lie next to the links. A key that shortens the shared prefix has
 * the words computed anew, which can happen only as often as a key has bytes. A key after all
 * others, as in a sequential load, is linked without a search.
 *
 * Invariants: nodes are never changed but for their links, and never removed, so a cursor stays
 * where it is while others insert; sequences rise from insert to insert; of one key the newest
 * version comes first.
 * Cost: O(log n) expected per insert and search, however many versions a key has.
 * Source: Pugh, "Skip Lists" (1990).
 */
import { compareBytes, successor } from '../bytes.ts';
import { type Cursor, compareRanges, NO_BYTES } from './cursor.ts';
import { RangeTombstones } from './range-tombstones.ts';
import { copyOf, viewOf } from './slab-copy.ts';

/** Where in a memtable's node, a run of whole numbers, each of its fields lies. */
const KEY_START = 0;
const KEY_LENGTH = 1;
/** The value lies behind the key; -1 marks a tombstone. */
const VALUE_LENGTH = 2;
/** Relative to the table's first sequence. */
const SEQUENCE = 3;
const WORD = 4;
const LINKS = 5;

const MAX_HEIGHT = 12;
/** What the first entries get, in bytes: many stores hold a few, and are closed again. */
const SMALL_BYTES = 32 * 1024;
/** What is taken when that is full; larger memtables double from there. */
const MAX_START_BYTES = 16 * 1024 * 1024;
/** What a range tombstone takes beyond its keys, roughly. */
const RANGE_BYTES = 128;
/** The node before the first; offset 0 in a link means that there is no next node. */
const HEAD = 0;

/** As `highest`: no version of a key is newer. */
const NEWEST = Number.MAX_SAFE_INTEGER;

/** What a lookup found other than a node: nothing, or a range tombstone. */
export const ABSENT = -1;
const DELETED = -2;

/** The memory that a memtable's entries lie in. */
export interface MemtableMemory {
  readonly data: Uint8Array;
  readonly nodes: Int32Array;
}

export class Memtable implements MemtableMemory {
  readonly firstSequence: number;
  data: Uint8Array;
  nodes: Int32Array;
  /** How many ranges read it: as long as there are any, its memory is not to be used again. */
  readers = 0;
  entries = 0;
  lastSequence: number;
  readonly tombstones: RangeTombstones = new RangeTombstones();
  /** Taken at once, since growing leaves garbage behind. */
  readonly #startBytes: number;
  #tombstoneBytes = 0;
  #dataEnd = 0;
  #nodesEnd = LINKS + MAX_HEIGHT;
  #prefixLength = 0;
  #height = 1;
  #randomState = 0x2545f491;
  /** The last node on each level. */
  readonly #tails = new Int32Array(MAX_HEIGHT);
  readonly #before = new Int32Array(MAX_HEIGHT);

  /** `memory` is that of a memtable that nobody needs any more; without, it grows as needed. */
  constructor(firstSequence: number, capacityBytes: number, memory?: MemtableMemory) {
    this.firstSequence = firstSequence;
    this.lastSequence = firstSequence - 1;
    this.#startBytes = Math.min(capacityBytes, MAX_START_BYTES);
    this.data = memory?.data ?? NO_BYTES;
    this.nodes = memory?.nodes ?? new Int32Array(LINKS + MAX_HEIGHT);
    this.nodes.fill(0, 0, LINKS + MAX_HEIGHT);
  }

  get isEmpty(): boolean {
    return this.entries === 0 && this.tombstones.isEmpty;
  }

  /** The memory that its entries take, in bytes. */
  get bytes(): number {
    return this.#dataEnd + (this.#nodesEnd - LINKS - MAX_HEIGHT) * 4 + this.#tombstoneBytes;
  }

  /** Adds an entry; without a value, a tombstone. `sequence` is higher than any here. */
  insert(sequence: number, key: Uint8Array, value: Uint8Array | undefined): void {
    const keyStart = this.#store(key, value);
    const word = this.#wordForInsert(key, keyStart);
    const height = this.#randomHeight();
    const before = this.#before;
    const last = this.#tails[0]!;
    if (last === HEAD || this.#orderOf(last, word, key) < 0) before.set(this.#tails);
    else this.#findBefore(word, key, NEWEST, before);
    const node = this.#newNode(height);
    const { nodes } = this;
    nodes[node + KEY_START] = keyStart;
    nodes[node + KEY_LENGTH] = key.length;
    nodes[node + VALUE_LENGTH] = value === undefined ? -1 : value.length;
    nodes[node + SEQUENCE] = sequence - this.firstSequence;
    nodes[node + WORD] = word;
    for (let level = 0; level < height; level += 1) {
      const link = before[level]! + LINKS + level;
      const next = nodes[link]!;
      nodes[node + LINKS + level] = next;
      nodes[link] = node;
      if (next === 0) this.#tails[level] = node;
    }
    if (height > this.#height) this.#height = height;
    this.entries += 1;
    this.lastSequence = sequence;
  }

  /**
   * Deletes the keys from `start` up to but not including `end`. `newestSnapshot` is the highest
   * sequence that a snapshot holds, 0 for none.
   */
  deleteRange(sequence: number, start: Uint8Array, end: Uint8Array, newestSnapshot: number): void {
    this.lastSequence = sequence;
    if (compareBytes(start, end) >= 0) return;
    this.#tombstoneBytes += start.length + end.length + RANGE_BYTES;
    // Not `slice`: that of a Node `Buffer` shares the caller's memory.
    const [from, to] = [new Uint8Array(start), new Uint8Array(end)];
    this.tombstones.add(from, to, sequence, newestSnapshot);
  }

  sequenceOf(node: number): number {
    return this.firstSequence + this.nodes[node + SEQUENCE]!;
  }

  /**
   * What was last done to `key` up to `sequence`: a node to ask for its value, or {@link ABSENT}.
   */
  find(key: Uint8Array, sequence: number): number {
    const node = this.#findEntry(key, sequence);
    if (this.tombstones.isEmpty) return node;
    const deleted = this.tombstones.coveringSequence(key, sequence);
    if (deleted === 0) return node;
    return node === ABSENT || this.sequenceOf(node) < deleted ? DELETED : node;
  }

  #findEntry(key: Uint8Array, sequence: number): number {
    const { nodes, data } = this;
    const node = this.seekNode(key, sequence - this.firstSequence);
    if (node === 0) return ABSENT;
    const start = nodes[node + KEY_START]!;
    const end = start + nodes[node + KEY_LENGTH]!;
    return compareRanges(data, start, end, key, 0, key.length) === 0 ? node : ABSENT;
  }

  isTombstone(node: number): boolean {
    return node === DELETED || this.nodes[node + VALUE_LENGTH]! < 0;
  }

  valueOf(node: number): Uint8Array {
    const start = this.nodes[node + KEY_START]! + this.nodes[node + KEY_LENGTH]!;
    return copyOf(this.data, start, start + this.nodes[node + VALUE_LENGTH]!);
  }

  /**
   * The first node at or after `key`; 0 when there is none. Passes over versions of `key` that are
   * newer than `highest`, which is relative to the table's first sequence.
   */
  seekNode(key: Uint8Array, highest: number = NEWEST): number {
    return this.nodes[this.#nodeBefore(key, highest) + LINKS]!;
  }

  /** The last node whose key is before `key`; 0 when there is none. */
  nodeBefore(key: Uint8Array): number {
    return this.#nodeBefore(key, NEWEST);
  }

  get firstNode(): number {
    return this.nodes[HEAD + LINKS]!;
  }

  get lastNode(): number {
    return this.#tails[0]!;
  }

  /** The last key of an entry. */
  lastKey(): Uint8Array | undefined {
    return this.lastNode === 0 ? undefined : this.keyOf(this.lastNode).slice();
  }

  /** Over all versions of all keys. */
  cursor(): Cursor {
    return new MemtableCursor(this);
  }

  /** Over the newest version of each key up to `sequence`. Other versions do not slow it down. */
  cursorAt(sequence: number): Cursor {
    return new MemtableReader(this, sequence);
  }

  /** The key of a node, as it lies here. */
  keyOf(node: number): Uint8Array {
    const start = this.nodes[node + KEY_START]!;
    return viewOf(this.data, start, start + this.nodes[node + KEY_LENGTH]!);
  }

  /** The first node of the key that follows that of `node`; 0 when there is none. */
  nodeAfter(node: number): number {
    return this.seekNode(successor(this.keyOf(node)));
  }

  /** The node just before `target`, itself a node; 0 when `target` is the first. */
  previousNode(target: number): number {
    const { nodes } = this;
    let node = this.#nodeBefore(this.keyOf(target), NEWEST);
    // Versions of one key lie side by side, the newest first.
    for (let next = nodes[node + LINKS]!; next !== target; next = nodes[node + LINKS]!) node = next;
    return node;
  }

  #store(key: Uint8Array, value: Uint8Array | undefined): number {
    const start = this.#dataEnd;
    const end = start + key.length + (value === undefined ? 0 : value.length);
    if (end > this.data.length) {
      const grown = new Uint8Array(Math.max(end, grownLength(this.data.length, this.#startBytes)));
      grown.set(this.data.subarray(0, start));
      this.data = grown;
    }
    const { data } = this;
    if (key.length <= 48) for (let i = 0; i < key.length; i += 1) data[start + i] = key[i]!;
    else data.set(key, start);
    if (value !== undefined) data.set(value, start + key.length);
    this.#dataEnd = end;
    return start;
  }

  /** The cached word of a key to be inserted, after shortening the shared prefix where needed. */
  #wordForInsert(key: Uint8Array, keyStart: number): number {
    if (this.entries === 0) this.#prefixLength = key.length;
    else {
      const shared = this.#sharedWithPrefix(key);
      if (shared < this.#prefixLength) this.#shortenPrefix(shared);
    }
    return wordAt(this.data, keyStart, key.length, this.#prefixLength);
  }

  #shortenPrefix(length: number): void {
    this.#prefixLength = length;
    const { nodes, data } = this;
    for (let node = nodes[HEAD + LINKS]!; node !== 0; node = nodes[node + LINKS]!) {
      nodes[node + WORD] = wordAt(
        data,
        nodes[node + KEY_START]!,
        nodes[node + KEY_LENGTH]!,
        length,
      );
    }
  }

  /** How many bytes of the shared prefix `key` starts with. The first key stored begins with it. */
  #sharedWithPrefix(key: Uint8Array): number {
    const { data } = this;
    const limit = Math.min(this.#prefixLength, key.length);
    let shared = 0;
    while (shared < limit && data[shared] === key[shared]) shared += 1;
    return shared;
  }

  /** The last node before the versions of `key` up to `highest`; {@link HEAD} without any. */
  #nodeBefore(key: Uint8Array, highest: number): number {
    if (this.entries === 0) return HEAD;
    const prefixLength = this.#prefixLength;
    const shared = this.#sharedWithPrefix(key);
    if (shared < prefixLength) {
      // Outside the shared prefix the key is before every entry or after every one.
      const isBefore = shared === key.length || key[shared]! < this.data[shared]!;
      return isBefore ? HEAD : this.#tails[0]!;
    }
    const word = wordAt(key, 0, key.length, prefixLength);
    return this.#findBefore(word, key, highest, undefined);
  }

  /** The same in the list; fills `before` with the last such node of each level. */
  #findBefore(
    word: number,
    key: Uint8Array,
    highest: number,
    before: Int32Array | undefined,
  ): number {
    const { nodes } = this;
    let node = HEAD;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      for (;;) {
        const next = nodes[node + LINKS + level]!;
        if (next === 0) break;
        const nextWord = nodes[next + WORD]!;
        if (nextWord > word) break;
        if (nextWord === word) {
          const order = this.#compareTail(next, key);
          if (order > 0 || (order === 0 && nodes[next + SEQUENCE]! <= highest)) break;
        }
        node = next;
      }
      if (before !== undefined) before[level] = node;
    }
    if (before !== undefined) before.fill(HEAD, this.#height);
    return node;
  }

  /** Compares the node's key with `key`, both starting with the shared prefix. */
  #compareTail(node: number, key: Uint8Array): number {
    const { nodes, data } = this;
    const start = nodes[node + KEY_START]!;
    const length = nodes[node + KEY_LENGTH]!;
    const shared = Math.min(length, key.length);
    for (let i = this.#prefixLength; i < shared; i += 1) {
      const difference = data[start + i]! - key[i]!;
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  #orderOf(node: number, word: number, key: Uint8Array): number {
    const nodeWord = this.nodes[node + WORD]!;
    return nodeWord === word ? this.#compareTail(node, key) : nodeWord - word;
  }

  #newNode(height: number): number {
    const node = this.#nodesEnd;
    const end = node + LINKS + height;
    if (end > this.nodes.length) {
      const words = grownLength(this.nodes.length * 16, this.#startBytes) >> 4;
      const grown = new Int32Array(Math.max(end, words));
      grown.set(this.nodes.subarray(0, node));
      this.nodes = grown;
    }
    this.#nodesEnd = end;
    return node;
  }

  /** Height h with a chance of 1 in 4^(h-1). Its quality matters little, so a xorshift will do. */
  #randomHeight(): number {
    let x = this.#randomState;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#randomState = x;
    let height = 1;
    for (let bits = x >>> 0; height < MAX_HEIGHT && (bits & 3) === 0; bits >>>= 2) height += 1;
    return height;
  }
}

/** How long an array becomes that is full: a little at first, then `start`, then twice as much. */
function grownLength(length: number, start: number): number {
  return Math.max(length * 2, length < SMALL_BYTES ? Math.min(start, SMALL_BYTES) : start);
}

/** Four bytes from `skip` on, zeros where the key ends, ordered as signed integers. */
function wordAt(bytes: Uint8Array, start: number, length: number, skip: number): number {
  const at = start + skip;
  const left = length - skip;
  const first = left > 0 ? bytes[at]! << 24 : 0;
  const second = left > 1 ? bytes[at + 1]! << 16 : 0;
  const third = left > 2 ? bytes[at + 2]! << 8 : 0;
  const fourth = left > 3 ? bytes[at + 3]! : 0;
  return (first | second | third | fourth) ^ 0x8000_0000;
}

/** Steps over this many versions of a key. If there are more, searches for the next key. */
const MAX_STEPS = 8;

class MemtableCursor implements Cursor {
  protected readonly table: Memtable;
  protected node = 0;
  valid = false;
  keyBytes: Uint8Array = NO_BYTES;
  keyStart = 0;
  keyEnd = 0;
  sequence = 0;
  isTombstone = false;
  valueBytes: Uint8Array = NO_BYTES;
  valueStart = 0;
  valueEnd = 0;

  constructor(table: Memtable) {
    this.table = table;
  }

  get newest(): number {
    return this.table.lastSequence;
  }

  first(): void {
    this.at(this.table.firstNode);
  }

  last(): void {
    this.at(this.table.lastNode);
  }

  seek(key: Uint8Array): void {
    this.at(this.table.seekNode(key));
  }

  seekBefore(key: Uint8Array): void {
    this.at(this.table.nodeBefore(key));
  }

  next(): void {
    this.at(this.table.nodes[this.node + LINKS]!);
  }

  previous(): void {
    this.at(this.table.previousNode(this.node));
  }

  protected at(node: number): void {
    this.node = node;
    this.valid = node !== 0;
    if (node === 0) return;
    const { nodes, data, firstSequence } = this.table;
    const start = nodes[node + KEY_START]!;
    const end = start + nodes[node + KEY_LENGTH]!;
    const valueLength = nodes[node + VALUE_LENGTH]!;
    this.keyBytes = data;
    this.keyStart = start;
    this.keyEnd = end;
    this.sequence = firstSequence + nodes[node + SEQUENCE]!;
    this.isTombstone = valueLength < 0;
    this.valueBytes = data;
    this.valueStart = end;
    this.valueEnd = end + Math.max(valueLength, 0);
  }
}

/**
 * A counter that is written a thousand times a second has thousands of versions here. A reader
 * needs only one of them, and when it goes backwards it would meet the oldest first.
 */
class MemtableReader extends MemtableCursor {
  /** The newest sequence that it sees, relative to the table's first. */
  readonly #highest: number;
  /** The last node before all versions of the present key, when going back. */
  #before = 0;

  constructor(table: Memtable, sequence: number) {
    super(table);
    this.#highest = sequence - table.firstSequence;
  }

  override first(): void {
    this.#forwardFrom(this.table.firstNode);
  }

  override last(): void {
    this.#backFrom(this.table.lastNode);
  }

  override seek(key: Uint8Array): void {
    this.#forwardFrom(this.table.seekNode(key));
  }

  override seekBefore(key: Uint8Array): void {
    this.#backFrom(this.table.nodeBefore(key));
  }

  override next(): void {
    const { nodes } = this.table;
    let node = nodes[this.node + LINKS]!;
    for (let steps = 0; node !== 0 && this.#isSameKey(node); steps += 1) {
      if (steps === MAX_STEPS) {
        node = this.table.nodeAfter(this.node);
        break;
      }
      node = nodes[node + LINKS]!;
    }
    this.#forwardFrom(node);
  }

  override previous(): void {
    this.#backFrom(this.#before);
  }

  /** To the first node from `node` on that the reader sees; of a key the newest comes first. */
  #forwardFrom(node: number): void {
    const { table } = this;
    let at = node;
    for (let steps = 1; at !== 0 && table.nodes[at + SEQUENCE]! > this.#highest; steps += 1) {
      const isFar = steps % MAX_STEPS === 0;
      at = isFar ? table.seekNode(table.keyOf(at), this.#highest) : table.nodes[at + LINKS]!;
    }
    this.at(at);
  }

  /** To what the reader sees of the key of `oldest`, its last version, or of one before. */
  #backFrom(oldest: number): void {
    const { table } = this;
    let last = oldest;
    for (; last !== 0; last = this.#before) {
      const key = table.keyOf(last);
      this.#before = table.nodeBefore(key);
      if (table.nodes[last + SEQUENCE]! > this.#highest) continue;
      last = table.nodes[this.#before + LINKS]!;
      if (table.nodes[last + SEQUENCE]! > this.#highest) last = table.seekNode(key, this.#highest);
      break;
    }
    this.at(last);
  }

  #isSameKey(node: number): boolean {
    const { nodes, data } = this.table;
    if (nodes[node + WORD] !== nodes[this.node + WORD]) return false;
    const start = nodes[node + KEY_START]!;
    const end = start + nodes[node + KEY_LENGTH]!;
    return compareRanges(data, start, end, data, this.keyStart, this.keyEnd) === 0;
  }
}
