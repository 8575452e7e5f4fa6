import type { WithTypedView } from '@ds/storage';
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
 *
 * @throws {TxnError} `TXN_FOREIGN_WRITE` if the store already has open transactions
 * @example
 * ```ts
 * await using db = await openTransactions({ store: new MemoryStore(), encoding: 'json' });
 * await db.run(async (tx) => {
 *   await tx.put('visits', ((await tx.get('visits')) ?? 0) + 1);
 * });
 * ```
 */
export function openTransactions<E extends Encoding = 'bytes'>(
  options: WithTypedView<LocalOptions<E>>,
): Promise<LocalTransactions<E>>;
/**
 * Opens transactions across the shards of a `Kv`.
 *
 * @throws {TxnError} `TXN_UNSUPPORTED` if its guarantees are too weak
 * @example
 * ```ts
 * await using db = await openTransactions({ kv: sharded, encoding: 'text' });
 * await db.run((tx) => Promise.all([tx.put('alice', 'out'), tx.put('zoe', 'in')]));
 * ```
 */
export function openTransactions<E extends Encoding = 'bytes'>(
  options: DistributedOptions<E>,
): Promise<DistributedTransactions<E>>;
export async function openTransactions<E extends Encoding>(
  options: WithTypedView<LocalOptions<E>> | DistributedOptions<E>,
): Promise<LocalTransactions<E> | DistributedTransactions<E>> {
  const { store, kv } = (options ?? {}) as Partial<LocalOptions<E> & DistributedOptions<E>>;
  if (kv === undefined) return openLocal(options as LocalOptions<E>);
  if (store !== undefined) throw new TypeError('openTransactions takes store or kv, got both');
  return openDistributed(options as DistributedOptions<E>);
}
