/**
 * Adapts a batch loader to the single-key loader interface.
 *
 * Keys requested in the same microtask go into one call. The call is aborted once none of its keys
 * has a waiting caller.
 */
import type { Loader } from './loader.ts';

/** Loads several keys with one request, for {@link Cache.fetchMany}. */
export type BatchLoader<K, V> = (
  keys: readonly K[],
  signal: AbortSignal,
) => Promise<ReadonlyMap<K, V>>;

/** A key that is absent from the batch result loads as `undefined`. */
export function batched<K, V>(load: BatchLoader<K, V>): Loader<K, V | undefined> {
  /** The batch that is still accepting keys. */
  let open: Batch<K, V> | undefined;
  const begin = (): Batch<K, V> => {
    const keys: K[] = [];
    const controller = new AbortController();
    const run = async (): Promise<ReadonlyMap<K, V>> => {
      // Yield one microtask, so that all keys of this batch have been requested.
      await undefined;
      open = undefined;
      const values = await load(keys, controller.signal);
      if (typeof values?.get !== 'function') {
        throw new TypeError('Cache.fetchMany: load must return a Map from keys to values');
      }
      for (const key of keys) assertSameKeyType(key, values);
      return values;
    };
    return { keys, controller, waiting: 0, values: run() };
  };

  return async (key, { signal }) => {
    open ??= begin();
    const batch = open;
    batch.keys.push(key);
    batch.waiting += 1;
    const leave = (): void => {
      batch.waiting -= 1;
      if (batch.waiting === 0) batch.controller.abort(signal.reason);
    };
    signal.addEventListener('abort', leave, { once: true });
    return (await batch.values).get(key);
  };
}

interface Batch<K, V> {
  readonly keys: K[];
  readonly controller: AbortController;
  waiting: number;
  readonly values: Promise<ReadonlyMap<K, V>>;
}

/**
 * Detects ids that are strings in the request and numbers in the result, or the reverse. Every
 * lookup would miss.
 */
function assertSameKeyType<K, V>(key: K, values: ReadonlyMap<K, V>): void {
  const isId = typeof key === 'number' || (typeof key === 'string' && key !== '');
  if (!isId || values.get(key) !== undefined) return;
  const other = typeof key === 'string' ? Number(key) : String(key);
  if (values.get(other as K) === undefined) return;
  const asked = typeof key;
  const got = typeof other;
  throw new TypeError(
    `Cache.fetchMany: load was called with the ${asked} ${key}, but returned the ${got} ${key}`,
  );
}
