/** Copies and deletes the directory of a stopped member. */
import type { FileSystem } from '@ds/storage';

export async function removeDirectory(fileSystem: FileSystem, directory: string): Promise<void> {
  for (const path of filesIn(fileSystem, directory)) fileSystem.remove(path);
  await syncAll(fileSystem, directory);
}

export async function copyDirectory(
  fileSystem: FileSystem,
  from: string,
  to: string,
): Promise<void> {
  await removeDirectory(fileSystem, to);
  for (const path of filesIn(fileSystem, from)) {
    const target = `${to}${path.slice(from.length)}`;
    fileSystem.mkdir(target.slice(0, target.lastIndexOf('/')));
    const [source, copy] = [
      fileSystem.open(path, { mode: 'read' }),
      fileSystem.open(target, { mode: 'create' }),
    ];
    const bytes = new Uint8Array(source.size());
    source.read(0, bytes);
    copy.write(0, bytes);
    await copy.datasync();
    for (const file of [source, copy]) file.close();
  }
  await syncAll(fileSystem, to);
}

function filesIn(fileSystem: FileSystem, directory: string): string[] {
  return namesIn(fileSystem, directory).flatMap((name) => {
    const path = `${directory}/${name}`;
    return isDirectory(fileSystem, path) ? filesIn(fileSystem, path) : [path];
  });
}

async function syncAll(fileSystem: FileSystem, directory: string): Promise<void> {
  for (const name of namesIn(fileSystem, directory)) {
    const path = `${directory}/${name}`;
    if (isDirectory(fileSystem, path)) await syncAll(fileSystem, path);
  }
  if (isDirectory(fileSystem, directory)) await fileSystem.syncDirectory(directory);
}

function namesIn(fileSystem: FileSystem, directory: string): string[] {
  return isDirectory(fileSystem, directory) ? fileSystem.list(directory) : [];
}

function isDirectory(fileSystem: FileSystem, path: string): boolean {
  try {
    fileSystem.list(path);
    return true;
  } catch {
    return false;
  }
}
