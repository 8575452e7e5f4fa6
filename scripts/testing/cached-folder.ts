// Folders that many test files need, and that only the first of them creates.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const CACHE = fileURLToPath(new URL('../../node_modules/.cache/ds-folders', import.meta.url));

/**
 * Returns a folder that `fill` has written, in this process or in another. Do not change its files.
 * @param inputs everything that its content depends on, as JSON
 */
export function cachedFolder(inputs: unknown, fill: (folder: string) => void): string {
  const folder = join(CACHE, createHash('sha256').update(JSON.stringify(inputs)).digest('hex'));
  if (existsSync(folder)) return folder;
  mkdirSync(CACHE, { recursive: true });
  // Renamed into place, so that another process never reads half a folder.
  const partial = mkdtempSync(join(CACHE, 'partial-'));
  try {
    fill(partial);
    renameSync(partial, folder);
  } catch (error) {
    rmSync(partial, { recursive: true, force: true });
    // Another process may have been first.
    if (!existsSync(folder)) throw error;
  }
  return folder;
}
