/**
 * The key directory: the location of every key's newest value, in memory.
 *
 * Point reads use a hash table. Ranges, snapshots and range deletions need the keys in order, so the
 * first of them builds a persistent tree, which every later change updates too.
 *
 * Invariant: once the tree exists, it holds the same keys and locations as the table.
 */
import { varintBytes } from '@ds/internal';
import { FIRST_KEY, PersistentTree, successor, type TreeNode, walk } from '@ds/storage/internal';
import type { HintVisitor } from './hints.ts';
import { KeyTable, type Location } from './key-table.ts';

/**
 * The heap memory that the sorted tree needs per key once all its leaves are loaded, not counting
 * the key's own bytes. Measured on V8.
 */
const TREE_BYTES_PER_KEY = 300;
/** Sorting costs about as much as updating the tree for this share of the keys. */
const SORT_COST_SHARE = 1 / 8;

export class KeyDirectory implements HintVisitor {
  readonly #table: KeyTable;
  #tree: PersistentTree<Location> | undefined;
  #keyBytes = 0;
  /** The size that the newest puts of all keys have in the data files. */
  liveBytes = 0;

  constructor(seed: number) {
    this.#table = new KeyTable(seed);
  }

  get size(): number {
    return this.#table.size;
  }

  get isSorted(): boolean {
    return this.#tree !== undefined;
  }

  get memoryBytes(): number {
    const treeBytes = this.isSorted ? this.size * TREE_BYTES_PER_KEY + this.#keyBytes : 0;
    return this.#table.memoryBytes + treeBytes;
  }

  get(key: Uint8Array): Location | undefined {
    return this.#table.get(key);
  }

  anyKey(): Uint8Array | undefined {
    return this.#table.anyKey();
  }

  put(key: Uint8Array, location: Location): void {
    const former = this.#table.set(key, location);
    this.#tree?.set(key, location);
    this.liveBytes += putBytes(key.length, location.length);
    if (former === undefined) this.#keyBytes += key.length;
    else this.liveBytes -= putBytes(key.length, former.length);
  }

  delete(key: Uint8Array): void {
    const former = this.#table.delete(key);
    if (former === undefined) return;
    this.#tree?.delete(key);
    this.#keyBytes -= key.length;
    this.liveBytes -= putBytes(key.length, former.length);
  }

  deleteRange(gte: Uint8Array, lt: Uint8Array): void {
    // Collect the keys first, because the tree must not change during the walk.
    const keys = Array.from(walk(this.#sorted().root, { gte, lt }), ({ key }) => key);
    for (const key of keys) this.delete(key);
  }

  /**
   * Returns a visitor that applies the operations found in recovery. A range deletion needs the
   * sorted tree, which then slows every later operation. The visitor therefore drops the tree once
   * updating it has cost as much as sorting the keys again would.
   */
  replayer(): HintVisitor {
    let changesLeft = 0;
    const onChange = (): void => {
      if (--changesLeft < 0) this.#tree = undefined;
    };
    return {
      put: (key, location) => {
        onChange();
        this.put(key, location);
      },
      delete: (key) => {
        onChange();
        this.delete(key);
      },
      deleteRange: (gte, lt) => {
        this.deleteRange(gte, lt);
        changesLeft = this.size * SORT_COST_SHARE;
      },
    };
  }

  /** The keys and locations at this moment, in order. Later changes do not affect them. */
  freeze(): TreeNode<Location> {
    return this.#sorted().freeze();
  }

  /** A key after all existing keys. */
  endOfKeys(): Uint8Array {
    const [last] = walk(this.#sorted().root, { reverse: true, limit: 1 });
    return last === undefined ? FIRST_KEY : successor(last.key);
  }

  /** Frees the memory, so that a reference to a closed store does not retain it. */
  close(): void {
    this.#table.clear();
    this.#tree = undefined;
  }

  #sorted(): PersistentTree<Location> {
    this.#tree ??= PersistentTree.fromSorted(this.#table.sorted());
    return this.#tree;
  }
}

/** The encoded size of a put in a data file. */
export function putBytes(keyLength: number, valueLength: number): number {
  return 1 + varintBytes(keyLength) + keyLength + varintBytes(valueLength) + valueLength;
}
