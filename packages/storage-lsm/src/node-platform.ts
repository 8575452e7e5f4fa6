/** `@ds/storage-lsm/platform` on Node, Deno and Bun. */
import type { BasicFileSystem } from '@ds/storage';
import { hostAccessOf } from '@ds/storage/node';
import type { Compactor } from './compaction/compactor.ts';
import { ownProgram, workerCompactor } from './compaction/worker-compactor.ts';
import type { Flusher } from './write/flush.ts';
import { threadFlusher } from './write/thread-flusher.ts';

/** @private */
export function defaultCompactor(fileSystem: BasicFileSystem): Compactor | undefined {
  return hostAccessOf(fileSystem) && workerCompactor();
}

/** @private */
export function defaultFlusher(fileSystem: BasicFileSystem): Flusher | undefined {
  const access = hostAccessOf(fileSystem);
  const program = ownProgram();
  return access && program && threadFlusher({ access, program });
}
