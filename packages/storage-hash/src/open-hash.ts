/** Opens a store of ordinary keys and values in one call. */
import type { Encoding, Key, OpenerOptions, ValueOf } from '@ds/storage';
import { openTyped, TypedStore } from '@ds/storage/internal';
import { openPlatformFileSystem } from '@ds/storage/internal/platform';
import { openHashStore } from './open.ts';
import { FIELDS, type HashStoreOptions } from './options.ts';
import type { HashStore } from './store.ts';

/** The options of {@link openHash}. */
export interface HashOptions<E extends Encoding = Encoding>
  extends OpenerOptions<E>,
    Omit<HashStoreOptions, 'directory' | 'fileSystem'> {}

/**
 * Opens or creates the store in `directory`, with keys of type `K` and JSON values of type `V`.
 * A write that has resolved survives a crash of the process and a power loss, unless `durable` is
 * `false`.
 * @throws {StorageError} `STORAGE_WRONG_ENCODING`, or as {@link openHashStore} does
 *
 * @example
 * ```ts
 * const db = await openHash<{ name: string }>('data');
 * await db.put(['user', 7], { name: 'Ada' });
 * db.get(['user', 7])?.name;
 * await db.close();
 * ```
 */
export function openHash<V = unknown, K extends Key = Key, E extends Encoding = 'json' | 'msgpack'>(
  directory: string,
  options?: HashOptions<E>,
): Promise<TypedStore<ValueOf<E, V>, K, HashStore>> {
  return openTyped(directory, options, {
    who: 'openHash',
    fields: FIELDS,
    openPlatformFileSystem,
    open: (given: HashStoreOptions) => openHashStore(given),
    View: TypedStore<ValueOf<E, V>, K, HashStore>,
  });
}
