/** Opens a store of ordinary keys and values in one call. */
import type { Encoding, Key, OpenerOptions, ValueOf } from '@ds/storage';
import { openTyped, TypedStore } from '@ds/storage/engine';
import { openPlatformFileSystem } from '@ds/storage/platform';
import { openLsmStore } from './open.ts';
import { FIELDS, type LsmStoreOptions } from './options.ts';
import type { LsmStore } from './store.ts';

/** The options of {@link openLsm}. */
export interface LsmOptions<E extends Encoding = Encoding>
  extends OpenerOptions<E>,
    Omit<LsmStoreOptions, 'directory' | 'fileSystem' | 'readOnly' | 'compactorPatienceMs'> {}

/**
 * Opens or creates the store in `directory`, with keys of type `K` and JSON values of type `V`.
 * A write that has resolved survives a crash of the process. With `durable: true`, it also survives
 * a power loss.
 * @throws {StorageError} `STORAGE_WRONG_ENCODING`, or as {@link openLsmStore} does
 *
 * @example
 * ```ts
 * const db = await openLsm<{ name: string }>('data');
 * await db.put(['user', 7], { name: 'Ada' });
 * db.get(['user', 7])?.name;
 * await db.close();
 * ```
 */
export function openLsm<V = unknown, K extends Key = Key, E extends Encoding = 'json'>(
  directory: string,
  options?: LsmOptions<E>,
): Promise<TypedStore<ValueOf<E, V>, K, LsmStore>> {
  return openTyped(directory, options, {
    who: 'openLsm',
    fields: FIELDS,
    openPlatformFileSystem,
    open: (given: LsmStoreOptions) => openLsmStore(given),
    View: TypedStore<ValueOf<E, V>, K, LsmStore>,
  });
}
