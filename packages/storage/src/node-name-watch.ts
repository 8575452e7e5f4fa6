/**
 * `FileSystem.watchNames` on Node: compares the directory's change time, which costs a fraction of a
 * listing.
 *
 * Two changes within one tick of the file system's clock get the same time. So, as in Git's index,
 * a time proves nothing until that tick has passed. Only Linux's local file systems are trusted to
 * update it at all.
 */
import { statSync } from 'node:fs';
import { isSharedByHosts } from './directory-lock/owner.ts';

/** Well above a tick of the kernel's coarse clock, and above the two seconds of FAT. */
const FINE_TICK_MS = 50;
const COARSE_TICK_MS = 2_100;

export function watchNames(directory: string): () => boolean {
  if (process.platform !== 'linux' || isSharedByHosts(directory) !== false) return () => true;
  let settledAtMs: number | undefined;
  return () => {
    // Read first, because the process may be paused after the `stat`.
    const nowMs = Date.now();
    const changedAtMs = statSync(directory, { throwIfNoEntry: false })?.ctimeMs;
    if (changedAtMs === undefined) return true;
    if (changedAtMs === settledAtMs) return false;
    const tickMs = Number.isInteger(changedAtMs) ? COARSE_TICK_MS : FINE_TICK_MS;
    settledAtMs = nowMs - changedAtMs > tickMs ? changedAtMs : undefined;
    return true;
  };
}
