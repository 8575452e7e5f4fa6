/** Writes a file so that its path holds either the previous content or all of the new one. */
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { retryWhileBusy } from '../busy-files.ts';

/** The directory is write-only, or its file system cannot sync directories. */
const CANNOT_SYNC: readonly unknown[] = ['EACCES', 'EINVAL', 'ENOTSUP'];

/**
 * Replaces `path` atomically and durably with a file that only its owner can read. A symbolic link
 * is replaced, not followed.
 *
 * @param verify reads the new file back, and throws to keep the previous one
 */
export async function replaceFile(
  path: string,
  chunks: AsyncIterable<string | Uint8Array>,
  verify?: (partialPath: string) => Promise<void>,
): Promise<void> {
  const partialPath = `${path}.${process.pid}.partial`;
  const file = await open(partialPath, 'w', 0o600);
  try {
    try {
      await writeFile(file, chunks);
      await file.sync();
    } finally {
      await file.close();
    }
    await verify?.(partialPath);
    await retryWhileBusy(() => rename(partialPath, path));
  } finally {
    await rm(partialPath, { force: true });
  }

  await syncDirectory(dirname(path));
}

/** Makes a rename durable, where the system allows that. Windows cannot open a directory. */
async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  try {
    const directory = await open(path, 'r');
    await directory.sync().finally(() => directory.close());
  } catch (error) {
    if (!CANNOT_SYNC.includes((error as NodeJS.ErrnoException).code)) throw error;
  }
}
