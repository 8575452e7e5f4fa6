/** Opening a store: its directory, its lock, its recovery. */

import { openDirectory } from '@ds/storage';
import { readWhileWriterActive, takeLock } from '@ds/storage/engine';
import type { Compactor } from './compaction/compactor.ts';
import { LOCK_NAME } from './files/file-names.ts';
import { type LsmStoreOptions, type ReadOnlyLsmStoreOptions, resolveOptions } from './options.ts';
import { openToRead, type ReadOnlyLsmStore } from './read-only-store.ts';
import { findStoreId, recover } from './recovery.ts';
import { SAFE_DECISIONS, type SafetyDecisions } from './safety-rules.ts';
import { LsmStore } from './store.ts';

/**
 * Opens the store in `directory`, or begins one, and recovers what a crash left.
 * @throws {StorageError} `STORAGE_LOCKED`, `STORAGE_CORRUPT`, `STORAGE_FORMAT`,
 *   `STORAGE_NOT_A_DIRECTORY`, and what the file system throws; with `readOnly`,
 *   `STORAGE_NOT_FOUND` where there is no store
 */
export async function openLsmStore(options: ReadOnlyLsmStoreOptions): Promise<ReadOnlyLsmStore>;
export async function openLsmStore(options: LsmStoreOptions): Promise<LsmStore>;
export async function openLsmStore(
  options: LsmStoreOptions | ReadOnlyLsmStoreOptions,
): Promise<LsmStore | ReadOnlyLsmStore> {
  return options?.readOnly === true
    ? openToRead(resolveOptions(options))
    : openWithDecisions(options, SAFE_DECISIONS);
}

/** A compactor reports to one store, which closes it. So no two stores may share one. */
const compactorsInUse = new WeakSet<Compactor>();

/** @internal For tests that plant a mistake in one decision. */
export async function openWithDecisions(
  options: LsmStoreOptions,
  decisions: SafetyDecisions,
): Promise<LsmStore> {
  const settings = resolveOptions(options, decisions);
  const { fileSystem, compactor } = settings;
  if (compactor !== undefined && compactorsInUse.has(compactor)) {
    throw new TypeError('openLsmStore: compactor belongs to another store; make one for each');
  }
  const directory = await openDirectory(fileSystem, settings.directory);
  // Checked before the lock, which leaves files in the directory, and it may be somebody else's.
  // Checked again under the lock.
  readWhileWriterActive(directory, () => findStoreId(fileSystem, directory, decisions));
  const lock = takeLock(fileSystem, `${directory}/${LOCK_NAME}`);
  try {
    const storeId = findStoreId(fileSystem, directory, decisions) ?? lock.id;
    const resolved = { ...settings, directory, storeId };
    const recovered = await recover(resolved);
    if (compactor !== undefined) compactorsInUse.add(compactor);
    return new LsmStore(resolved, recovered, lock);
  } catch (error) {
    lock.release();
    throw error;
  }
}
