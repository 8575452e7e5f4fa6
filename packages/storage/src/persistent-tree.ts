/**
 * A persistent (copy-on-write) B+tree from bytes to values. Old versions stay readable while they
 * are referenced.
 *
 * Each node is stamped with a generation (`edition`). Nodes of the current generation are modified
 * in place, and older nodes are copied first. `freeze` returns the root and starts a new
 * generation, which gives an immutable snapshot in O(1).
 *
 * Invariants: keys ascend within a node; a branch has one more child than separators; separator `i`
 * is greater than all keys of child `i` and not greater than any key of child `i + 1`; only the
 * root can be empty; a node reachable from a frozen root never changes.
 *
 * Cost: O(log n) for get, set and delete. The first change to a path after `freeze` copies at most
 * 64 slots per level. Unreachable nodes are garbage-collected.
 *
 * Source: Driscoll, Sarnak, Sleator, Tarjan, "Making data structures persistent" (1989); generation
 * stamps as in Clojure's transients.
 */
import { compareBytes } from './bytes.ts';
import { type HalfOpen, halfOpen } from './key-range.ts';
import type { Bounds } from './key-value-store.ts';

const MAX_SLOTS = 64;
const MIN_SLOTS = 16;
/** Bulk loading leaves room, so that the first insertions split nothing. */
const LOADED_SLOTS = 48;

export interface Leaf<V = Uint8Array> {
  readonly edition: number;
  readonly keys: Uint8Array[];
  readonly values: V[];
  readonly children?: undefined;
}

export interface Branch<V = Uint8Array> {
  readonly edition: number;
  /** Separators: `keys[i]` is the least key that may be under `children[i + 1]`. */
  readonly keys: Uint8Array[];
  readonly children: Node<V>[];
}

/** The root of a tree, or of a part of one; treat as opaque. */
export type Node<V = Uint8Array> = Leaf<V> | Branch<V>;

export interface TreeEntry<V> {
  readonly key: Uint8Array;
  readonly value: V;
}

/** Entries in ascending order of their distinct keys. They must never change. */
export interface SortedEntries<V> {
  readonly length: number;
  /** The tree keeps the returned array. */
  keyAt(index: number): Uint8Array;
  valueAt(index: number): V;
}

/** Result of a node split: the new right sibling and its separator. */
interface Split<V> {
  readonly separator: Uint8Array;
  readonly right: Node<V>;
}

export class PersistentTree<V = Uint8Array> {
  #edition = 0;
  #root: Node<V> = { edition: 0, keys: [], values: [] };

  /** Bulk-loads a tree. Only the branches are built now; a leaf reads its entries on first use. */
  static fromSorted<V>(entries: SortedEntries<V>): PersistentTree<V> {
    const tree = new PersistentTree<V>();
    if (entries.length === 0) return tree;
    let level = inEvenGroups(entries.length, (start, end) => ({
      least: entries.keyAt(start),
      node: new LazyLeaf(entries, start, end) as Node<V>,
    }));
    while (level.length > 1) {
      const below = level;
      level = inEvenGroups(below.length, (start, end) => {
        const keys = below.slice(start + 1, end).map(({ least }) => least);
        const children = below.slice(start, end).map(({ node }) => node);
        return { least: below[start]!.least, node: { edition: 0, keys, children } };
      });
    }
    tree.#root = level[0]!.node;
    return tree;
  }

  /** Returns an immutable snapshot of the tree. O(1). */
  freeze(): Node<V> {
    this.#edition += 1;
    return this.#root;
  }

  /** Rolls the tree back to `frozen`. O(1). */
  restore(frozen: Node<V>): void {
    this.#edition += 1;
    this.#root = frozen;
  }

  /** The current root, valid until the next modification. */
  get root(): Node<V> {
    return this.#root;
  }

  get(key: Uint8Array): V | undefined {
    return lookUp(this.#root, key);
  }

  /** Stores `value` itself, and a copy of `key` if it is new. Returns the former value. */
  set(key: Uint8Array, value: V): V | undefined {
    const root = this.#own(this.#root);
    this.#root = root;
    const previous = { value: undefined as V | undefined };
    const split = this.#set(root, key, value, previous);
    if (split) {
      const { separator, right } = split;
      this.#root = { edition: this.#edition, keys: [separator], children: [root, right] };
    }
    return previous.value;
  }

  /** Returns the former value. */
  delete(key: Uint8Array): V | undefined {
    const value = lookUp(this.#root, key);
    // Looks for the key first, so that deleting an absent key copies nothing.
    if (value === undefined) return undefined;
    const root = this.#own(this.#root);
    this.#root = root;
    this.#delete(root, key);
    if (root.children?.length === 1) this.#root = root.children[0]!;
    return value;
  }

  /** Returns `node` if it belongs to the current generation, otherwise a copy that does. */
  #own<N extends Node<V>>(node: N): N {
    if (node.edition === this.#edition) return node;
    const copy = node.children
      ? { edition: this.#edition, keys: node.keys.slice(), children: node.children.slice() }
      : { edition: this.#edition, keys: node.keys.slice(), values: node.values.slice() };
    return copy as Node<V> as N;
  }

  #set(
    node: Node<V>,
    key: Uint8Array,
    value: V,
    previous: { value: V | undefined },
  ): Split<V> | undefined {
    if (!node.children) {
      const at = lowerBound(node.keys, key);
      if (at < node.keys.length && compareBytes(node.keys[at]!, key) === 0) {
        previous.value = node.values[at];
        node.values[at] = value;
        return undefined;
      }
      node.keys.splice(at, 0, new Uint8Array(key));
      node.values.splice(at, 0, value);
    } else {
      const at = upperBound(node.keys, key);
      const child = (node.children[at] = this.#own(node.children[at]!));
      const split = this.#set(child, key, value, previous);
      if (!split) return undefined;
      node.keys.splice(at, 0, split.separator);
      node.children.splice(at + 1, 0, split.right);
    }
    return slots(node) > MAX_SLOTS ? this.#split(node) : undefined;
  }

  /** Moves the upper half of `node` to a new right neighbour. */
  #split(node: Node<V>): Split<V> {
    const half = slots(node) >>> 1;
    if (!node.children) {
      const keys = node.keys.splice(half);
      const values = node.values.splice(half);
      return { separator: keys[0]!, right: { edition: this.#edition, keys, values } };
    }
    const children = node.children.splice(half);
    const keys = node.keys.splice(half);
    const separator = node.keys.pop()!;
    return { separator, right: { edition: this.#edition, keys, children } };
  }

  #delete(node: Node<V>, key: Uint8Array): void {
    if (!node.children) {
      const at = lowerBound(node.keys, key);
      node.keys.splice(at, 1);
      node.values.splice(at, 1);
      return;
    }
    const at = upperBound(node.keys, key);
    const child = (node.children[at] = this.#own(node.children[at]!));
    this.#delete(child, key);
    if (slots(child) < MIN_SLOTS) this.#mergeAround(node, at);
  }

  /** Merges the underfull child at `at` with a sibling, if both fit in one node. */
  #mergeAround(parent: Branch<V>, at: number): void {
    for (const left of [at - 1, at]) {
      const a = parent.children[left];
      const b = parent.children[left + 1];
      if (!a || !b || slots(a) + slots(b) > MAX_SLOTS) continue;
      const joined = this.#own(a);
      if (joined.children && b.children) {
        joined.keys.push(parent.keys[left]!, ...b.keys);
        joined.children.push(...b.children);
      } else if (!joined.children && !b.children) {
        joined.keys.push(...b.keys);
        joined.values.push(...b.values);
      }
      parent.children.splice(left, 2, joined);
      parent.keys.splice(left, 1);
      return;
    }
  }
}

/**
 * A leaf of a bulk-loaded tree, which reads its entries on first use. Its `edition` never matches
 * the tree's, so it is copied before any change, like a frozen node.
 */
class LazyLeaf<V> implements Leaf<V> {
  readonly edition = -1;
  readonly #start: number;
  readonly #end: number;
  /** Dropped once read, so that the entries are freed when no leaf needs them. */
  #entries: SortedEntries<V> | undefined;
  readonly #keys: Uint8Array[] = [];
  readonly #values: V[] = [];

  constructor(entries: SortedEntries<V>, start: number, end: number) {
    this.#entries = entries;
    this.#start = start;
    this.#end = end;
  }

  get keys(): Uint8Array[] {
    if (this.#entries !== undefined) this.#load(this.#entries);
    return this.#keys;
  }

  get values(): V[] {
    if (this.#entries !== undefined) this.#load(this.#entries);
    return this.#values;
  }

  #load(entries: SortedEntries<V>): void {
    for (let index = this.#start; index < this.#end; index += 1) {
      this.#keys.push(entries.keyAt(index));
      this.#values.push(entries.valueAt(index));
    }
    this.#entries = undefined;
  }
}

/** Splits `count` slots into groups of nearly equal size, and maps each to a node. */
function inEvenGroups<T>(count: number, nodeOf: (start: number, end: number) => T): T[] {
  const length = Math.ceil(count / LOADED_SLOTS);
  const startOf = (group: number): number => Math.floor((group * count) / length);
  return Array.from({ length }, (_, group) => nodeOf(startOf(group), startOf(group + 1)));
}

/** The value of `key` under `root`. */
export function lookUp<V>(root: Node<V>, key: Uint8Array): V | undefined {
  let node = root;
  while (node.children) node = node.children[upperBound(node.keys, key)]!;
  const at = lowerBound(node.keys, key);
  if (at === node.keys.length || compareBytes(node.keys[at]!, key) !== 0) return undefined;
  return node.values[at];
}

/** Iterates over the entries of a frozen `root` within `bounds`, without copying them. */
export function* walk<V>(root: Node<V>, bounds: Bounds): Generator<TreeEntry<V>, void, undefined> {
  let left = bounds.limit ?? Number.POSITIVE_INFINITY;
  if (left === 0) return;
  const cursor = new Cursor(root, bounds);
  for (let entry = cursor.next(); entry !== undefined; entry = cursor.next()) {
    yield entry;
    left -= 1;
    if (left === 0) return;
  }
}

/** Iterates from one bound to the other, keeping the path to the next entry on a stack. */
class Cursor<V> {
  readonly #path: Branch<V>[] = [];
  /** The child that is being walked, per branch of the path. */
  readonly #slots: number[] = [];
  readonly #step: 1 | -1;
  readonly #range: HalfOpen;
  #leaf: Leaf<V>;
  #slot: number;

  constructor(root: Node<V>, bounds: Bounds) {
    const { reverse = false } = bounds;
    this.#range = halfOpen(bounds);
    this.#step = reverse ? -1 : 1;
    // Each bound denotes the position before the first key that is not less than it.
    const from = reverse ? this.#range.upper : this.#range.lower;
    const end = reverse ? Number.POSITIVE_INFINITY : 0;
    let node = root;
    while (node.children) {
      const at = from ? upperBound(node.keys, from) : Math.min(end, node.keys.length);
      this.#path.push(node);
      this.#slots.push(at);
      node = node.children[at]!;
    }
    this.#leaf = node;
    const at = from ? lowerBound(node.keys, from) : Math.min(end, node.keys.length);
    this.#slot = at - (reverse ? 1 : 0);
  }

  next(): TreeEntry<V> | undefined {
    while (this.#slot < 0 || this.#slot >= this.#leaf.keys.length) {
      if (!this.#nextLeaf()) return undefined;
    }
    const key = this.#leaf.keys[this.#slot]!;
    const value = this.#leaf.values[this.#slot]!;
    if (this.#isBeyond(key)) return undefined;
    this.#slot += this.#step;
    return { key, value };
  }

  #isBeyond(key: Uint8Array): boolean {
    const { lower, upper } = this.#range;
    if (this.#step === 1) return upper !== undefined && compareBytes(key, upper) >= 0;
    return lower !== undefined && compareBytes(key, lower) < 0;
  }

  #nextLeaf(): boolean {
    let depth = this.#path.length - 1;
    while (depth >= 0) {
      const at = this.#slots[depth]! + this.#step;
      if (at >= 0 && at < this.#path[depth]!.children.length) {
        this.#slots[depth] = at;
        break;
      }
      depth -= 1;
    }
    if (depth < 0) return false;
    let node = this.#path[depth]!.children[this.#slots[depth]!]!;
    for (let level = depth + 1; node.children; level += 1) {
      const at = this.#step === 1 ? 0 : node.children.length - 1;
      this.#path[level] = node;
      this.#slots[level] = at;
      node = node.children[at]!;
    }
    this.#leaf = node;
    this.#slot = this.#step === 1 ? 0 : node.keys.length - 1;
    return true;
  }
}

function slots<V>(node: Node<V>): number {
  return node.children ? node.children.length : node.keys.length;
}

/** The first slot whose key is at or above `key`. */
function lowerBound(keys: readonly Uint8Array[], key: Uint8Array): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes(keys[middle]!, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first slot whose key is above `key`. */
function upperBound(keys: readonly Uint8Array[], key: Uint8Array): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes(keys[middle]!, key) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
