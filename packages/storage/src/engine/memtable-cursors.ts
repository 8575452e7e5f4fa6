/** The cursors of a memtable. Inserts do not invalidate them, because nodes are never removed. */
import { type Cursor, NO_BYTES } from './cursor.ts';
import type { Memtable } from './memtable.ts';
import {
  KEY_LENGTH,
  KEY_START,
  LINKS,
  SECOND_WORD,
  SEQUENCE,
  VALUE_LENGTH,
  WORD,
} from './memtable-nodes.ts';

/** Versions of a key to step over linearly before seeking instead. */
const MAX_STEPS = 8;
const PREFETCH_NODES = 32;

/** Cursor over all versions of all keys, as a flush needs them. */
export class MemtableCursor implements Cursor {
  protected readonly table: Memtable;
  protected node = 0;
  /** Stored only so that the compiler keeps the reads of `#prefetch`. */
  protected touched = 0;
  #stepsToPrefetch = 1;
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
    this.moveTo(this.table.firstNode);
  }

  last(): void {
    this.moveTo(this.table.lastNode);
  }

  seek(key: Uint8Array): void {
    this.moveTo(this.table.seekNode(key));
  }

  seekBefore(key: Uint8Array): void {
    this.moveTo(this.table.nodeBefore(key));
  }

  next(): void {
    this.table.prepareRead();
    const node = this.table.nodes[this.node + LINKS]!;
    if (--this.#stepsToPrefetch === 0) this.#prefetch(node);
    this.moveTo(node);
  }

  /**
   * Entries lie in the order of their insertion, so a walk in key order misses the CPU's cache at
   * each one. Touching several in a tight loop lets those misses overlap.
   */
  #prefetch(first: number): void {
    const { nodes, data } = this.table;
    let touched = 0;
    for (let i = 0, node = first; i < PREFETCH_NODES && node !== 0; i += 1) {
      const start = nodes[node + KEY_START]!;
      const last = start + nodes[node + KEY_LENGTH]! + nodes[node + VALUE_LENGTH]! - 1;
      if (last > start) touched |= data[start]! | data[(start + last) >>> 1]! | data[last]!;
      node = nodes[node + LINKS]!;
    }
    this.touched = touched;
    this.#stepsToPrefetch = PREFETCH_NODES;
  }

  previous(): void {
    this.moveTo(this.table.previousNode(this.node));
  }

  protected moveTo(node: number): void {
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
 * Cursor over only the visible version of each key. A hot key, such as a counter, can have
 * thousands of versions, and a plain reverse scan would visit all of them, oldest first.
 */
export class SnapshotCursor extends MemtableCursor {
  /** The reader's sequence, relative to the memtable's first sequence. */
  readonly #highest: number;
  /** In reverse, the last node before all versions of the current key. */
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
    this.table.prepareRead();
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

  /** Moves to the first visible node at or after `node`. */
  #forwardFrom(node: number): void {
    const { table } = this;
    let at = node;
    for (let steps = 1; at !== 0 && table.nodes[at + SEQUENCE]! > this.#highest; steps += 1) {
      const isFar = steps % MAX_STEPS === 0;
      at = isFar ? table.seekNode(table.keyOf(at), this.#highest) : table.nodes[at + LINKS]!;
    }
    this.moveTo(at);
  }

  /**
   * One step of a reverse scan. `oldest` is the oldest version of a key. Moves to the version of
   * that key that the reader can see or, if there is none, continues with the keys before it.
   */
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
    this.moveTo(last);
  }

  #isSameKey(node: number): boolean {
    const { nodes, data } = this.table;
    if (nodes[node + WORD] !== nodes[this.node + WORD]) return false;
    if (nodes[node + SECOND_WORD] !== nodes[this.node + SECOND_WORD]) return false;
    const { keyStart, keyEnd } = this;
    if (nodes[node + KEY_LENGTH] !== keyEnd - keyStart) return false;
    // Compare from the end, where neighbouring keys usually differ.
    const start = nodes[node + KEY_START]!;
    for (let i = keyEnd - keyStart - 1; i >= 0; i -= 1) {
      if (data[start + i] !== data[keyStart + i]) return false;
    }
    return true;
  }
}
