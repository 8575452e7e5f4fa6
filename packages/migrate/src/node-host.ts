/** The host for real files. */
import * as fs from 'node:fs';
import { sep } from 'node:path';
import { nodeFileSystem } from '@ds/storage/node';
import { type Host, portHost } from './host.ts';
import { acquireOldLock } from './old-lock.ts';

export function nodeHost(): Host {
  const port = portHost(nodeFileSystem());
  return {
    fileSystem: port.fileSystem,
    resolve: (path) => fs.realpathSync(path).replaceAll(sep, '/'),
    list(directory) {
      const entries = fs.readdirSync(directory, { withFileTypes: true });
      const names = (matches: (entry: fs.Dirent) => boolean): string[] =>
        entries.flatMap((entry) => (matches(entry) ? [entry.name] : [])).sort();
      return {
        files: names((entry) => entry.isFile()),
        directories: names((entry) => entry.isDirectory()),
        links: names((entry) => entry.isSymbolicLink()),
      };
    },
    removeTree: (directory) => fs.rmSync(directory, { recursive: true, force: true }),
    copyAccess(from, to) {
      const { uid, gid, mode } = fs.statSync(from);
      // Give the new file the original's owner, which only root may do. Otherwise a migration under
      // sudo would leave files that the service's own user cannot open.
      if (process.getuid?.() === 0) fs.chownSync(to, uid, gid);
      fs.chmodSync(to, mode & 0o777);
    },
    // Since release 0.2.0 a lock is a directory.
    lock: (path) => (isDirectory(path) ? port.lock(path) : acquireOldLock(path)),
  };
}

/** False also for a dangling or circular link. */
function isDirectory(path: string): boolean {
  return fs.existsSync(path) && fs.statSync(path).isDirectory();
}
