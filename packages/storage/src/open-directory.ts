/**
 * Making a directory so that it survives a crash: a name is durable when its parent is synced.
 *
 * A directory that exists may still vanish in a power cut: the process that made it may have died
 * before it synced the parent. So levels are made one at a time, each synced before anything is put
 * into it, and of those found only the last can be in doubt: its parent is synced at every opening.
 */
import { argument, object } from '@ds/internal';
import { StorageError } from './errors.ts';
import type { BasicFileSystem } from './file-system.ts';

const FILE_SYSTEM = object<BasicFileSystem>('a FileSystem', 'list', 'mkdir', 'syncDirectory');

/**
 * Makes `directory` and those above it, durably. Resolves with a path that keeps leading there. For
 * engines: call it first, at every opening.
 * @throws {StorageError} `STORAGE_NOT_A_DIRECTORY` when a file stands in the way.
 */
export async function openDirectory(
  fileSystem: BasicFileSystem,
  directory: string,
): Promise<string> {
  // Resolved before the first wait, because the process may change its working directory meanwhile.
  const resolved =
    argument('openDirectory', fileSystem, FILE_SYSTEM).resolve?.(directory) ?? directory;
  const missing: string[] = [];
  let path = resolved;
  while (!isRoot(path) && !exists(fileSystem, path)) {
    missing.push(path);
    path = parentOf(path);
  }
  if (!isRoot(path)) await syncName(fileSystem, path);
  for (const level of missing.reverse()) {
    fileSystem.mkdir(level);
    await syncName(fileSystem, level);
  }
  return resolved;
}

/**
 * Makes the name of a directory durable. Its parent can be synced only by those who may read it,
 * which is not so below a home directory of mode 0711. Then the directory itself is synced, as the
 * next best thing.
 */
async function syncName(fileSystem: BasicFileSystem, directory: string): Promise<void> {
  try {
    await fileSystem.syncDirectory(parentOf(directory));
  } catch (error) {
    const cause = (error as { cause?: { code?: unknown } }).cause;
    if (cause?.code !== 'EACCES') throw error;
    await fileSystem.syncDirectory(directory);
  }
}

function isRoot(path: string): boolean {
  return path === '/' || path === '.';
}

function exists(fileSystem: BasicFileSystem, directory: string): boolean {
  try {
    refuseUnfinishedMigration(directory, fileSystem.list(directory));
    return true;
  } catch (error) {
    if (error instanceof StorageError && error.code === 'STORAGE_NOT_FOUND') return false;
    throw error;
  }
}

/** `ds-migrate` keeps this file in a directory while old and new files are mixed there. */
function refuseUnfinishedMigration(path: string, names: readonly string[]): void {
  if (!names.includes('.ds-migrate.json')) return;
  const message = `the migration of ${path} is unfinished. Run "ds-migrate ${path}" to complete it`;
  throw new StorageError('STORAGE_FORMAT', message, { path });
}

function parentOf(path: string): string {
  const slash = path.replace(/\/+$/, '').lastIndexOf('/');
  return slash < 0 ? '.' : slash === 0 ? '/' : path.slice(0, slash);
}
