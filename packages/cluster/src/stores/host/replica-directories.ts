/**
 * The directories of a member's replicas: `<store>.<id>/<since>/<shard>`.
 *
 * Invariant: data is deleted only if its store was dropped, its shard was emptied and removed, or its
 * replica has written the flag `retired` after handing everything over. Any other unused directory
 * is set aside for an operator.
 */

import type { StoreRecord } from '../catalog-records.ts';
import { listIfPresent } from '../control-plane/catalog-file.ts';
import type { HostParts } from '../lazy-stores.ts';

export type Flag = 'filled' | 'retired';

export function parentOf({ directory }: HostParts, store: StoreRecord, since: number): string {
  return `${directory}/${store.name}.${store.id}/${since}`;
}

export function hasFlag({ fileSystem }: HostParts, directory: string, flag: Flag): boolean {
  return listIfPresent(fileSystem, directory).includes(flag);
}

export async function setFlag(parts: HostParts, directory: string, flag: Flag): Promise<void> {
  const { fileSystem } = parts;
  fileSystem.mkdir(directory);
  fileSystem.open(`${directory}/${flag}`, { mode: 'write' }).close();
  await fileSystem.syncDirectory(directory);
}

/** Deletes the unused directories that may be deleted, and returns the other unused ones. */
export async function sweep(
  parts: HostParts,
  dropped: ReadonlySet<string>,
  isInUse: (directory: string) => boolean,
  isRemoved: (id: string, shard: number, since: number) => boolean,
): Promise<string[]> {
  const children = (directory: string): string[] =>
    listIfPresent(parts.fileSystem, directory).map((name) => `${directory}/${name}`);
  const setAside: string[] = [];
  for (const store of children(parts.directory)) {
    const id = store.slice(store.lastIndexOf('.') + 1);
    const isDropped = dropped.has(id);
    const replicas = children(store).flatMap(children).filter(isReplica);
    if (isDropped && !replicas.some(isInUse)) {
      await remove(parts, store);
      continue;
    }
    for (const replica of replicas) {
      if (isDropped || isInUse(replica) || !hasFiles(parts, replica)) continue;
      const [since, shard] = replica.split('/').slice(-2).map(Number) as [number, number];
      if (!hasFlag(parts, replica, 'retired') && !isRemoved(id, shard, since)) {
        setAside.push(replica);
        continue;
      }
      // The flag goes last, so that an interrupted deletion is resumed.
      const data = children(replica).filter((path) => !path.endsWith('/retired'));
      for (const path of [...data, replica]) await remove(parts, path);
    }
    for (const parent of children(store)) {
      const isNeeded = (replica: string): boolean => isInUse(replica) || hasFiles(parts, replica);
      if (!children(parent).filter(isReplica).some(isNeeded) && !isInUse(parent)) {
        await remove(parts, parent);
      }
    }
  }
  return setAside;
}

/** Beside its replicas, a parent holds the log that its Raft groups share, and that they need. */
function isReplica(directory: string): boolean {
  return /[/]\d+$/.test(directory);
}

/** The files at or below `path`. */
function filesIn(parts: HostParts, path: string): string[] {
  try {
    return parts.fileSystem.list(path).flatMap((name) => filesIn(parts, `${path}/${name}`));
  } catch (error) {
    if ((error as { code?: unknown }).code === 'STORAGE_NOT_A_DIRECTORY') return [path];
    throw error;
  }
}

export function hasFiles(parts: HostParts, directory: string): boolean {
  const names = listIfPresent(parts.fileSystem, directory);
  return names.some((name) => filesIn(parts, `${directory}/${name}`).length > 0);
}

/** The file system port cannot remove a directory, so by itself it leaves empty ones. */
async function remove(parts: HostParts, path: string): Promise<void> {
  if (parts.removeTree) return parts.removeTree(path);
  for (const file of filesIn(parts, path)) parts.fileSystem.remove(file);
}
