/**
 * Removes overwritten and deleted values from the files. They are in log segments and in pages that
 * the tree has replaced, so the segments are removed, and the pages are zeroed once they are free.
 */
import { type StoreState, waitForOldReaders } from '@ds/storage/internal';
import type { ResolvedOptions } from '../options.ts';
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
