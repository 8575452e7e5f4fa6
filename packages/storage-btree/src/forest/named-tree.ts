/** Presents one tree of a forest as a `KeyValueStore`. */
import { markCopyingWrite, show } from '@ds/internal';
import {
  type Batch,
  checkKey,
  type KeyValueStore,
  type Limits,
  type Operation,
  StorageError,
  type StoreStatus,
  type WriteOptions,
} from '@ds/storage';
import { checkBatch } from '@ds/storage/internal';
import { ForwardingReader } from '../read/forwarding-reader.ts';
import { type BtreeSnapshot, HeldReader } from '../read/snapshot.ts';
import type { BtreeReader } from '../read/view-reader.ts';
import type { BtreeStore } from '../store.ts';
import { type Prefix, PrefixedReader } from './prefixed.ts';

/**
 * Checks that `tree` belongs to the forest backed by `store`. A tree id from another forest would
 * address the wrong tree.
 */
export function treeOf(store: BtreeStore, tree: NamedTree): NamedTree {
  if (tree instanceof NamedTree && tree.isIn(store)) return tree;
  const found = tree instanceof NamedTree ? `'${tree.name}' of another forest` : show(tree);
  const message = `tree must be a result of \`await forest.tree(name)\`, got ${found}`;
  throw new StorageError('STORAGE_INVALID_ARGUMENT', message);
}

/** One tree of a {@link BtreeForest}, which behaves like a separate store. */
export class NamedTree extends ForwardingReader implements KeyValueStore {
  /** The name under which the forest lists it. */
  readonly name: string;
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  readonly #store: BtreeStore;
  readonly #prefix: Prefix;
  readonly #limits: Limits;
  protected readonly reader: PrefixedReader;
  #snapshots = new Set<BtreeSnapshot>();
  #onClose: (synced: Promise<void>) => void = () => {};
  #isClosed = false;

  /** @internal Use `tree` of the forest. */
  constructor(name: string, store: BtreeStore, prefix: Prefix, limits: Limits) {
    super();
    markCopyingWrite(NamedTree.prototype.write);
    this.name = name;
    this.maxKeyBytes = limits.maxKeyBytes;
    this.maxValueBytes = limits.maxValueBytes;
    this.#store = store;
    this.#prefix = prefix;
    this.#limits = limits;
    this.reader = new PrefixedReader(store, prefix, limits, () => this.#check());
  }

  /** @internal Calls `listener` once, when the handle is closed. Its writes end with `synced`. */
  onClose(listener: (synced: Promise<void>) => void): void {
    this.#onClose = listener;
  }

  /** @internal */
  isIn(store: BtreeStore): boolean {
    return this.#store === store;
  }

  /** @internal Validates `batch` and adds this tree's prefix to its keys. */
  prefixed(batch: Batch): Operation[] {
    this.#check();
    checkBatch(batch, this.#limits);
    return this.#prefix.batch(batch);
  }

  /** @internal Restricts a reader of the underlying store to this tree. */
  readerOf(reader: BtreeReader): PrefixedReader {
    this.#check();
    return new PrefixedReader(reader, this.#prefix, this.#limits, () => this.#check());
  }

  write(batch: Batch, options?: WriteOptions): Promise<void> {
    try {
      return this.#store.write(this.prefixed(batch), options);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  snapshot(): BtreeSnapshot {
    this.#check();
    const whole = this.#store.snapshot();
    this.#snapshots.add(whole);
    return new HeldReader({
      readerWith: () => this.readerOf(whole),
      onRelease: () => {
        this.#snapshots.delete(whole);
        whole.release();
      },
    });
  }

  /** `bytes` is the size of the whole forest. */
  status(): StoreStatus {
    const { state, bytes, freeBytes } = this.#store.status();
    const snapshots = this.#snapshots.size;
    return { state: this.#isClosed ? 'closed' : state, bytes, freeBytes, snapshots };
  }

  sync(): Promise<void> {
    return this.write([], { durable: true });
  }

  /** See `BtreeStore.purge`, which covers the whole forest. */
  async purge(key: Uint8Array): Promise<void> {
    this.#check();
    checkKey(key, this.#limits);
    await this.#store.purge(key);
  }

  /** Closes this handle and its snapshots. The tree stays in its forest. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const snapshot of this.#snapshots) snapshot.release();
    this.#snapshots.clear();
    const synced = this.#store.status().state === 'open' ? this.#store.sync() : Promise.resolve();
    this.#onClose(synced);
    await synced;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #check(): void {
    if (!this.#isClosed) return;
    throw new StorageError('STORAGE_CLOSED', `the tree '${this.name}' is closed`);
  }
}

/**
 * A handle that was opened while an earlier one of its tree was still closing. The pending writes of
 * that one may add MessagePack structures that this one cannot read yet. Its own `write` lacks the
 * mark of an engine, so a typed view adds no structures under the same numbers.
 */
export class OverlappingTree extends NamedTree {
  override write(batch: Batch, options?: WriteOptions): Promise<void> {
    return super.write(batch, options);
  }
}
