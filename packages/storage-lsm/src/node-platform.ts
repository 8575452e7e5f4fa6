/** `@ds/storage-lsm/platform` on Node, Deno and Bun. */
import type { BasicFileSystem } from '@ds/storage';
import { hostAccessOf } from '@ds/storage/node';
import type { Compactor } from './compaction/compactor.ts';
import { workerCompactor } from './compaction/worker-compactor.ts';

/** @private */
export function defaultCompactor(fileSystem: BasicFileSystem): Compactor | undefined {
  return hostAccessOf(fileSystem) && workerCompactor();
}
