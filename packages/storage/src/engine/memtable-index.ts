/**
 * A hash table from each key of a memtable to its newest node. A search of the skip list misses the
 * CPU's cache about ten times, and a lookup here once or twice.
 *
 * It uses linear probing, and is at most half full. A slot holds a node and six bits of its key's
 * hash, so that most other keys are told apart without reading them.
 */
import { hashKey } from './key-hash.ts';

const NODE_BITS = 26;
const NODE_MASK = (1 << NODE_BITS) - 1;

/** The keys of a memtable's nodes. */
export interface IndexedKeys {
  hasKey(node: number, bytes: Uint8Array, start: number, end: number): boolean;
}

export class MemtableIndex {
  readonly #slots: Int32Array;
  readonly #keys: IndexedKeys;
  #room: number;

  /** It has room for at least half as many keys again as `entries`. */
  constructor(entries: number, keys: IndexedKeys) {
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(3 * entries)));
    this.#keys = keys;
    this.#room = this.#slots.length / 2;
  }

  /** Returns the newest node of `key`, or 0. */
  find(key: Uint8Array): number {
    const hash = hashKey(key) | 0;
    return this.#slots[this.#slotOf(hash, key, 0, key.length)]! & NODE_MASK;
  }

  /** Adds a node whose key is `bytes[start, end)`. Returns false if it does not fit. */
  add(node: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#room === 0 || node > NODE_MASK) return false;
    const hash = hashKey(bytes, start, end) | 0;
    const slot = this.#slotOf(hash, bytes, start, end);
    const present = this.#slots[slot]! & NODE_MASK;
    if (present === 0) this.#room -= 1;
    // Nodes are allocated in the order of their sequences.
    if (node > present) this.#slots[slot] = (hash & ~NODE_MASK) | node;
    return true;
  }

  /** The slot that holds the key, or else the empty one where it belongs. */
  #slotOf(hash: number, bytes: Uint8Array, start: number, end: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const held = slots[slot]!;
      if (held === 0) return slot;
      const isAlike = ((held ^ hash) & ~NODE_MASK) === 0;
      if (isAlike && this.#keys.hasKey(held & NODE_MASK, bytes, start, end)) return slot;
    }
  }
}
