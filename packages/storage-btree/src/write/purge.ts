/**
 * Removes overwritten and deleted values from the files. They are in log segments and in pages that
 * the tree has replaced, so the segments are removed, and the pages are zeroed once they are free.
 * Some may also be behind a large value, if that was stored without padding its last page.
 */
import { type StoreState, waitForOldReaders } from '@ds/storage/internal';
import type { ResolvedOptions } from '../options.ts';
import { padOverflow } from '../pages/overflow.ts';
import { OVERFLOW, Page } from '../pages/page.ts';
import type { Pager } from '../pages/pager.ts';
import type { TreeReference } from '../pages/tree-reference.ts';
import type { Recovered } from '../persistence/recovery.ts';

/** Pages zeroed between two syncs, during which other work runs. */
const SLICE_PAGES = 256;

export async function purgeFiles(
  options: ResolvedOptions,
  { data, log }: Recovered,
  state: StoreState,
  checkpoint: () => Promise<void>,
): Promise<void> {
  const { writer, pager, checkpoints } = data;
  const { space } = writer;
  const sync = async (): Promise<void> => {
    state.checkWritable();
    await checkpoints.settle().catch((cause: unknown) => {
      throw state.fail(cause);
    });
    state.checkWritable();
  };

  const areLogsGone = log.discardFiles();
  await checkpoint();
  const arePagesFree = space.watchFreedPages();
  await waitForOldReaders(options, async () => {
    // Makes the second meta page durable, and frees the pages that no reader needs.
    await sync();
    return arePagesFree() && areLogsGone();
  });

  // A page that is allocated meanwhile is overwritten by its new contents.
  const zeros = new Uint8Array(writer.pageBytes);
  for (let id = 1, zeroed = 0; id < space.end; id += 1) {
    if (!space.isFree(id)) continue;
    state.guard(() => pager.file.write(id, zeros));
    zeroed += 1;
    if (zeroed % SLICE_PAGES === 0) await sync();
  }
  state.guard(() => checkpoints.cutEnd());
  await sync();
  await options.fileSystem.syncDirectory(options.directory);
}

/** Pads every large value of `tree`, which the caller must hold. Yields between two reads. */
export function* padLargeValues(
  tree: TreeReference,
  pager: Pager,
  state: StoreState,
): Generator<void, void> {
  if (!tree.hasOverflow) return;
  state.checkWritable();
  const page = new Page(pager.read(tree.page, tree.checksum));
  for (let index = 0; index < page.count; index += 1) {
    if (page.level > 0) {
      yield* padLargeValues(page.child(index), pager, state);
      continue;
    }
    page.readCell(index);
    if (page.tag !== OVERFLOW) continue;
    state.checkWritable();
    state.guard(() => padOverflow(page.bytes, page.valueStart, pager));
    yield;
  }
}
