/**
 * The file system of a member, which keeps new data private to its owner.
 *
 * A member whose `log` directory is open to other users keeps creating files by the umask, because a
 * backup job under another account may depend on that. `chmod -R go= DIRECTORY` makes it private.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { FileSystem } from '@ds/storage';
import { nodeFileSystem, privateFileSystem } from '@ds/storage/node';

const OTHER_USERS = 0o077;

export function memberFileSystem(directory: string): FileSystem {
  const shared = nodeFileSystem();
  if ((modeOf(`${directory}/log`) & OTHER_USERS) !== 0) return shared;
  const fileSystem = privateFileSystem();
  const { mkdir } = fileSystem;
  const parent = dirname(shared.resolve(directory));
  // The directories above the member's belong to the application, so they follow the umask.
  fileSystem.mkdir = (path) => {
    if (!existsSync(parent)) shared.mkdir(parent, { isParent: true });
    mkdir(path);
  };
  return fileSystem;
}

function modeOf(path: string): number {
  try {
    return statSync(path).mode;
  } catch {
    // It is absent, or opening the member reports what is wrong with the path.
    return 0;
  }
}
