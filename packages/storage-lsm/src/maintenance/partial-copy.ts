/**
 * Removes a checkpoint or salvaged store that did not fit on the disk. Its files would block a
 * retry, and its hard links would keep the space of tables that the store has since removed.
 */
import type { FileSystem } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';

/**
 * Runs `write`, which adds the path of each file that it has created to `created`. Resources can
 * run out only before the copy has its `lsm-current`, so a complete copy is never removed.
 */
export async function removingPartialCopy<T>(
  fileSystem: FileSystem,
  write: (created: string[]) => Promise<T>,
): Promise<T> {
  const created: string[] = [];
  try {
    return await write(created);
  } catch (error) {
    if (isResourceExhausted(error)) for (const path of created) fileSystem.remove(path);
    throw error;
  }
}
