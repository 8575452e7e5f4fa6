import { openDistributed } from './distributed/open.ts';
import { openLocal } from './local/open.ts';
import type {
  DistributedOptions,
  DistributedTransactions,
  Encoding,
  LocalOptions,
  LocalTransactions,
} from './transactions.ts';

/**
 * Opens transactions on one store, and becomes its only writer until `close`.
 * @throws {TxnError} `TXN_FOREIGN_WRITE` if the store already has open transactions
 */
export function openTransactions<E extends Encoding = 'bytes'>(
  options: LocalOptions<E>,
): Promise<LocalTransactions<E>>;
/**
 * Opens transactions across the shards of a `Kv`.
 * @throws {TxnError} `TXN_UNSUPPORTED` if its guarantees are too weak
 */
export function openTransactions<E extends Encoding = 'bytes'>(
  options: DistributedOptions<E>,
): Promise<DistributedTransactions<E>>;
export async function openTransactions<E extends Encoding>(
  options: LocalOptions<E> | DistributedOptions<E>,
): Promise<LocalTransactions<E> | DistributedTransactions<E>> {
  const { store, kv } = (options ?? {}) as Partial<LocalOptions<E> & DistributedOptions<E>>;
  if (kv === undefined) return openLocal(options as LocalOptions<E>);
  if (store !== undefined) throw new TypeError('openTransactions takes store or kv, got both');
  return openDistributed(options as DistributedOptions<E>);
}
