/** A transaction that spans the trees of a forest; see `Transaction`. */
import type { DeleteRange, Operation, WriteOptions } from '@ds/storage';
import { ForwardingReader } from '../read/forwarding-reader.ts';
import type { BtreeReader } from '../read/view-reader.ts';
import type { BtreeStore } from '../store.ts';
import type { Savepoint, Transaction } from '../transactions/transaction.ts';
import { type NamedTree, treeOf } from './named-tree.ts';

/** A transaction's reads and writes on one tree; see `Transaction`. */
export class TreeInTransaction extends ForwardingReader {
  protected readonly reader: BtreeReader;
  readonly #transaction: Transaction;
  readonly #tree: NamedTree;

  /** @internal Use `tree` of the transaction. */
  constructor(transaction: Transaction, tree: NamedTree) {
    super();
    this.reader = tree.readerOf(transaction);
    this.#transaction = transaction;
    this.#tree = tree;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#apply({ type: 'put', key, value });
  }

  delete(key: Uint8Array): void {
    this.#apply({ type: 'delete', key });
  }

  deleteRange(range: Omit<DeleteRange, 'type'>): void {
    this.#apply({ ...range, type: 'deleteRange' });
  }

  #apply(operation: Operation): void {
    const transaction = this.#transaction;
    for (const each of this.#tree.prefixed([operation])) {
      if (each.type === 'put') transaction.put(each.key, each.value);
      else if (each.type === 'delete') transaction.delete(each.key);
      else transaction.deleteRange({ gte: each.gte, lt: each.lt });
    }
  }
}

export class ForestTransaction implements Disposable {
  readonly #transaction: Transaction;
  readonly #store: BtreeStore;

  /** @internal Use `begin` of the forest. */
  constructor(transaction: Transaction, store: BtreeStore) {
    this.#transaction = transaction;
    this.#store = store;
  }

  /** Returns a handle for reading and writing `tree` within this transaction. */
  tree(tree: NamedTree): TreeInTransaction {
    return new TreeInTransaction(this.#transaction, treeOf(this.#store, tree));
  }

  savepoint(): Savepoint {
    return this.#transaction.savepoint();
  }

  rollbackTo(savepoint: Savepoint): void {
    this.#transaction.rollbackTo(savepoint);
  }

  commit(options?: WriteOptions): Promise<void> {
    return this.#transaction.commit(options);
  }

  rollback(): void {
    this.#transaction.rollback();
  }

  [Symbol.dispose](): void {
    this.rollback();
  }
}
