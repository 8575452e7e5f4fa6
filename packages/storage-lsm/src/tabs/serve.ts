/** The worker's side of `connectLsm`. */
import { serveTabStore } from '@ds/storage/internal/tabs';
import { openLsm } from '../open-lsm.ts';

/**
 * Makes the calling worker serve `connectLsm`. Only a page that passes the option `worker` needs
 * it.
 * @throws {StorageError} `STORAGE_UNSUPPORTED` outside a dedicated worker
 */
export function serveLsm(): void {
  serveTabStore('@ds/storage-lsm', (name, options) => openLsm(name, options));
}
