/** One call on a page's main thread, for a store that all tabs share. */
import type { Encoding, Key, ValueOf } from '@ds/storage';
import { connectTabStore } from '@ds/storage/internal/tabs';
import type { TabStore, TabStoreOptions } from '@ds/storage/tabs';
import { workerSource } from './worker-source.ts';

/**
 * Connects a browser's page to the B+tree `name`, and creates it if needed. All tabs of the origin
 * can use it at the same time. One of them runs the engine in a worker, and another takes over when
 * that tab closes, crashes or follows a link. It is the store that `openBtree(name)` opens in a worker.
 * @throws {StorageError} `STORAGE_UNSUPPORTED` outside a page or if it may not store data,
 *   `STORAGE_TIMEOUT` after `timeoutMs`, or as `openBtree` does
 *
 * @example
 * ```ts
 * const db = await connectBtree<{ text: string }>('notes');
 * const show = async () => console.log(await db.range({ prefix: ['note'] }));
 * db.watch({ prefix: ['note'] }, show, { merge: true });
 * await db.put(['note', 1], { text: 'hello' });
 * ```
 */
export function connectBtree<
  V = unknown,
  K extends Key = Key,
  E extends Encoding = 'json' | 'msgpack',
>(name: string, options?: TabStoreOptions<E>): Promise<TabStore<ValueOf<E, V>, K>> {
  const engine = { who: 'connectBtree', engine: '@ds/storage-btree', workerSource };
  return connectTabStore<V, K, E>(name, options, engine);
}
