/**
 * The layout of a memtable's nodes, and access to their keys. A *node* is the index in `nodes` of six
 * fields, which are followed by one link to the next node for each level of its height.
 */
import { compareRanges } from './cursor.ts';
import { type Keys, wordAt } from './key-sort.ts';
import type { IndexedKeys } from './memtable-index.ts';

/** Where the key starts in `data`. */
export const KEY_START = 0;
export const KEY_LENGTH = 1;
/** The value is stored directly after the key. -1 marks a tombstone. */
export const VALUE_LENGTH = 2;
/** Relative to the table's first sequence. */
export const SEQUENCE = 3;
/** The four key bytes after the prefix that all keys share, and the four after those. */
export const WORD = 4;
export const SECOND_WORD = 5;
export const LINKS = 6;
/** A pending node keeps its height in place of its first link. */
export const PENDING_HEIGHT: number = LINKS;

/** The buffers that hold a memtable's entries. */
export interface MemtableMemory {
  /** The bytes of the keys and values. */
  readonly data: Uint8Array;
  /** The nodes of the skip list. */
  readonly nodes: Int32Array;
}

export function hasKey(
  { nodes, data }: MemtableMemory,
  node: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  if (nodes[node + KEY_LENGTH] !== end - start) return false;
  const keyStart = nodes[node + KEY_START]!;
  return compareRanges(data, keyStart, keyStart + end - start, bytes, start, end) === 0;
}

/** Lets the hash index compare a key with that of a node. */
export class NodeMatcher implements IndexedKeys {
  /** The memtable itself, because it replaces its buffers as it grows. */
  readonly #memory: MemtableMemory;

  constructor(memory: MemtableMemory) {
    this.#memory = memory;
  }

  hasKey(node: number, bytes: Uint8Array, start: number, end: number): boolean {
    return hasKey(this.#memory, node, bytes, start, end);
  }
}

/** The keys of a memtable's nodes. The first two words come from the nodes, which lie closer together. */
export class NodeKeys implements Keys {
  readonly #nodes: Int32Array;
  readonly #data: Uint8Array;
  readonly #prefixLength: number;

  constructor({ nodes, data }: MemtableMemory, prefixLength: number) {
    this.#nodes = nodes;
    this.#data = data;
    this.#prefixLength = prefixLength;
  }

  lengthOf(node: number): number {
    return this.#nodes[node + KEY_LENGTH]!;
  }

  wordOf(node: number, depth: number): number {
    const index = (depth - this.#prefixLength) >> 2;
    if (index < 2) return this.#nodes[node + WORD + index]!;
    return wordAt(this.#data, this.#nodes[node + KEY_START]!, this.lengthOf(node), depth);
  }
}
