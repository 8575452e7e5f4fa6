/** Opening a store: its directory, its lock, its recovery. */

import { openDirectory } from '@ds/storage';
import { readBesideWriter, takeLock } from '@ds/storage/engine';
import { SAFE_DECISIONS, type SafetyDecisions } from './decisions.ts';
import { checkDirectory } from './durable/data-file.ts';
import { recover } from './durable/recovery.ts';
import { LOCK_NAME } from './file-names.ts';
import {
  type BtreeStoreOptions,
  type ReadOnlyBtreeStoreOptions,
  resolveOptions,
} from './options.ts';
import { openToRead, type ReadOnlyBtreeStore } from './read-only-store.ts';
import { BtreeStore } from './store.ts';

/**
 * Opens the store in `directory`, or begins one, and recovers what a crash left.
 * @throws {StorageError} `STORAGE_LOCKED`, `STORAGE_CORRUPT`, `STORAGE_FORMAT`,
 *   `STORAGE_NOT_A_DIRECTORY`, and what the file system throws; with `readOnly`,
 *   `STORAGE_NOT_FOUND` where there is no store
 */
export async function openBtreeStore(
  options: ReadOnlyBtreeStoreOptions,
): Promise<ReadOnlyBtreeStore>;
export async function openBtreeStore(options: BtreeStoreOptions): Promise<BtreeStore>;
export async function openBtreeStore(
  options: BtreeStoreOptions | ReadOnlyBtreeStoreOptions,
): Promise<BtreeStore | ReadOnlyBtreeStore> {
  return options?.readOnly === true
    ? openToRead(resolveOptions(options))
    : openWithDecisions(options, SAFE_DECISIONS);
}

/** @internal For forests, and for tests that plant a mistake in one decision. */
export async function openWithDecisions(
  options: BtreeStoreOptions,
  decisions: SafetyDecisions,
  isForest = false,
): Promise<BtreeStore> {
  const settings = resolveOptions(options, decisions, isForest);
  const { fileSystem } = settings;
  const directory = await openDirectory(fileSystem, settings.directory);
  const resolved = { ...settings, directory };
  // Checked before the lock, which leaves files in the directory, and it may be somebody else's.
  // Checked again under the lock.
  readBesideWriter(directory, () => checkDirectory(resolved));
  const lock = takeLock(fileSystem, `${directory}/${LOCK_NAME}`);
  try {
    return new BtreeStore(resolved, await recover(resolved, lock.id), lock);
  } catch (error) {
    lock.release();
    throw error;
  }
}
