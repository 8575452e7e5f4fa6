/** The worker's side of `connectBtree`. */
import { serveTabStore } from '@ds/storage/internal/tabs';
import { openBtree } from '../open-btree.ts';

/**
 * Makes the calling worker serve `connectBtree`. Only a page that passes the option `worker` needs
 * it.
 * @throws {StorageError} `STORAGE_UNSUPPORTED` outside a dedicated worker
 */
export function serveBtree(): void {
  serveTabStore('@ds/storage-btree', (name, options) => openBtree(name, options));
}
