/**
 * Detects that an open file was unlinked. Its syncs still succeed, but its data is unreachable.
 *
 * `fstat` reveals this, but has a hidden cost. Once a file's timestamps have been queried, Linux
 * 6.13 and later give its next write a new timestamp, so the next sync may have to write the inode
 * too. On local file systems, the descriptor's link in `/proc` reveals the same without that cost.
 */
import * as fs from 'node:fs';
import { askHost, READ_PROC } from './node-permissions.ts';

/** The `statfs` types of ext4, XFS and Btrfs, where every unlink passes through this kernel. */
const LOCAL_TYPES: readonly number[] = [0xef53, 0x58465342, 0x9123683e];

/**
 * Whether the file was unlinked. Some network file systems always report 0 links, so the path is
 * checked too.
 */
export function isRemoved(descriptor: number, path: string): boolean {
  const { nlink, ino, dev } = fs.fstatSync(descriptor);
  if (nlink > 0) return false;
  const there = fs.statSync(path, { throwIfNoEntry: false });
  return there?.ino !== ino || there.dev !== dev;
}

/** Returns {@link isRemoved} for a file that is checked after each of many writes. */
export function removalCheck(descriptor: number, path: string): () => boolean {
  const link = `/proc/self/fd/${descriptor}`;
  if (!isLocalLink(link, descriptor)) return () => isRemoved(descriptor, path);
  // Linux appends " (deleted)" to the link of an unlinked file. Confirm it with `fstat`, because
  // the file may have another hard link, or a name that really ends that way.
  return () => fs.readlinkSync(link).endsWith(' (deleted)') && isRemoved(descriptor, path);
}

function isLocalLink(link: string, descriptor: number): boolean {
  if (process.platform !== 'linux') return false;
  // `/proc` may be absent or forbidden, or the file gone. `fstat` works in each case.
  const isLocal = askHost(READ_PROC, () => {
    // The descriptors of another runtime may not be the kernel's.
    const linked = fs.statSync(fs.readlinkSync(link));
    const open = fs.fstatSync(descriptor);
    const isSame = linked.ino === open.ino && linked.dev === open.dev;
    return isSame && LOCAL_TYPES.includes(fs.statfsSync(link).type);
  });
  return isLocal === true;
}
