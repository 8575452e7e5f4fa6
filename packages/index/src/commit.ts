/**
 * Serializes the read-modify-write cycles of all indexes in one store, and of its journal's `with`.
 *
 * Invariant: a cycle reads only after the previous one's batch is visible. The sync happens outside
 * the lock, so concurrent commits share it.
 */
import {
  argument,
  byteStore,
  callable,
  checkOptions,
  flag,
  keyValueStore,
  requireSync,
  type Validator,
} from '@ds/internal';
import { type KeyValueStore, type Transaction, type TypedView, WriteSet } from '@ds/storage';
import { writeLockOf } from '@ds/storage/internal';

/** The options of {@link commit} and of an index's own writes. */
export interface CommitOptions {
  /** Resolve only when the batch would survive a power loss. @default true */
  readonly durable?: boolean | undefined;
}

export const STORE: Validator = keyValueStore('sync');

/** Knows whether its batch only removes data, which must succeed on a full disk. */
class Batch extends WriteSet {
  addsData = false;

  override put(key: Uint8Array, value: Uint8Array): void {
    this.addsData = true;
    super.put(key, value);
  }
}

/** Removing an entry also rewrites records, which the engine would otherwise take for growth. */
export function asRemoval(tx: Transaction, remove: () => void): void {
  const addedData = tx instanceof Batch && tx.addsData;
  remove();
  if (tx instanceof Batch) tx.addsData = addedData;
}

/** Runs `task` after all earlier tasks and journal commits of the store have settled. */
export async function inTurn<T>(store: KeyValueStore, task: () => Promise<T>): Promise<T> {
  const lock = writeLockOf(store);
  await lock.acquire();
  try {
    return await task();
  } finally {
    lock.release();
  }
}

/**
 * Writes everything that `change` does to its transaction as one atomic batch: the caller's own
 * keys, and the `update` of any indexes in the store. If `change` throws, nothing is written.
 *
 * @example
 * ```ts
 * await commit(store, (tx) => {
 *   tx.put(key, bytes);
 *   text.update(tx, [{ type: 'put', id: 'note/1', value: note }]);
 * });
 * ```
 */
export async function commit(
  store: KeyValueStore | TypedView,
  change: (tx: Transaction) => void,
  options?: CommitOptions,
): Promise<void> {
  argument('commit: the store', store, STORE);
  argument('commit: the change', change, callable);
  const { durable = true } = checkOptions('commit', options, { durable: flag });
  await commitWrites(byteStore(store), durable, (writes) => {
    requireSync('commit: the change', change(writes), 'await its inputs before the commit');
  });
}

/** @param copy `borrow` if the change never modifies a buffer that it has passed or received */
export async function commitWrites(
  store: KeyValueStore,
  durable: boolean,
  change: (tx: Transaction) => void,
  copy?: (bytes: Uint8Array) => Uint8Array,
): Promise<void> {
  await inTurn(store, async () => {
    const writes = new Batch(store, copy);
    change(writes);
    if (writes.size > 0) await store.write(writes.operations(), { useReserve: !writes.addsData });
  });
  if (durable) await store.sync();
}

export const borrow = (bytes: Uint8Array): Uint8Array => bytes;
