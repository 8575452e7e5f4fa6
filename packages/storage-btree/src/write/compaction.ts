/**
 * Shrinks the file by moving pages from its end into lower free pages.
 *
 * It runs in rounds until one makes no progress, for example because readers hold the pages. Each
 * round is committed, and its old pages are reclaimed, before the next begins.
 */
import type { OpenedData } from '../persistence/data-file.ts';
import { relocate } from './relocation.ts';
import type { WorkingTree } from './working-tree.ts';

export interface CompactionContext {
  readonly data: OpenedData;
  readonly working: WorkingTree;
  checkpoint(): Promise<void>;
  /** Throws if the compaction is aborted or the store is no longer writable. */
  check(): void;
}

/** Pages moved per round before yielding. */
const SLICE_PAGES = 1024;

export async function compactFile(context: CompactionContext): Promise<void> {
  const { data, working, checkpoint, check } = context;
  const { writer, checkpoints } = data;
  const { space } = writer;
  for (let above = Number.POSITIVE_INFINITY; ;) {
    // The second checkpoint reclaims the pages freed by the first, and truncates the file.
    await checkpoint();
    await checkpoint();
    check();
    // A file without free pages would end here.
    const limit = space.usedPages;
    const stillAbove = space.usedAbove(limit);
    if (stillAbove === 0 || stillAbove >= above) return;
    above = stillAbove;
    checkpoints.moveChunksAbove(limit);
    working.replace((tree) => relocate(tree, limit, SLICE_PAGES, data.pager, writer));
  }
}
