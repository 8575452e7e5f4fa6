import { rm } from 'node:fs/promises';

/** Deletes a local file, or a directory with its contents. */
export function removeTree(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true });
}
