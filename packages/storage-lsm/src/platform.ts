/** The compactor that `openLsm` uses by default. Node has its own version of this entry. */
import type { BasicFileSystem } from '@ds/storage';
import type { Compactor } from './compaction/compactor.ts';

/** @private */
export function defaultCompactor(_fileSystem: BasicFileSystem): Compactor | undefined {
  return undefined;
}
