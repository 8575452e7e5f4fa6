/** The typed view of `@ds/storage`, with what only the B+tree has: transactions and counts. */
import { argument, callable } from '@ds/internal';
import type { Encoding, Key, TypedBounds, TypedDeleteRange, WriteOptions } from '@ds/storage';
import { encodeBounds, encodeDeleteRange, TypedStore, TypedTransaction } from '@ds/storage/engine';
import type { BtreeStore } from './store.ts';
import type { Savepoint, Transaction } from './transactions/transaction.ts';

/** A serializable transaction on ordinary keys and values. It reads its own writes. */
export class TypedBtreeTransaction<V = unknown, K extends Key = Key> extends TypedTransaction<
  V,
  K
> {
  readonly #transaction: Transaction;

  /** @internal Use `transact` of the store. */
  constructor(transaction: Transaction, encoding: Encoding) {
    super(transaction, encoding);
    this.#transaction = transaction;
  }

  /** Deletes the keys within `range`. */
  deleteRange(range: TypedDeleteRange): void {
    this.#transaction.deleteRange(encodeDeleteRange(range));
  }

  /** Counts the entries within `bounds`, including the transaction's own writes. */
  countRange(bounds?: TypedBounds): number {
    return this.#transaction.countRange(encodeBounds(bounds));
  }

  /** Marks the current point, to which `rollbackTo` can return. */
  savepoint(): Savepoint {
    return this.#transaction.savepoint();
  }

  /** Undoes all writes made since the savepoint. */
  rollbackTo(savepoint: Savepoint): void {
    this.#transaction.rollbackTo(savepoint);
  }
}

/** A B+tree of ordinary keys and values, as `openBtree` returns it. */
export class TypedBtree<V = unknown, K extends Key = Key> extends TypedStore<V, K, BtreeStore> {
  /** Counts the entries within `bounds` in logarithmic time. */
  countRange(bounds?: TypedBounds): number {
    return this.store.countRange(encodeBounds(bounds));
  }

  /**
   * Runs `work` in a transaction. Commits if it returns, and rolls back if it throws. Other writers
   * wait until then, so `work` must write through the transaction and not through the store.
   *
   * @example
   * ```ts
   * await db.transact((tx) => tx.put('visits', (tx.get('visits') ?? 0) + 1), { durable: true });
   * ```
   */
  async transact<T>(
    work: (transaction: TypedBtreeTransaction<V, K>) => T | Promise<T>,
    options?: WriteOptions,
  ): Promise<T> {
    argument('transact: the work', work, callable);
    return await this.store.transact(
      (bytes) => work(new TypedBtreeTransaction(bytes, this.encoding)),
      options,
    );
  }
}
