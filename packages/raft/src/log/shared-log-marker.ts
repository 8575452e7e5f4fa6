/**
 * The marker by which a group's log says that its last entries may be only in its node's shared log.
 *
 * Without it, a log that lacks those entries would look complete. The marker is an empty file in the
 * log's directory, so every copy, link and mount of that directory has it too. Its name identifies
 * the shared log, and an entry that was durable there. Neither another shared log nor a copy that was
 * made before that entry can therefore stand in for the right one.
 */
import type { FileSystem } from '@ds/storage';
import { RaftError } from '../errors.ts';

/** A shared log, and the last entry that is durable in it. */
export interface SharedLogEnd {
  readonly logId: number;
  readonly index: number;
}

const MARKER = /^needs-shared-log-([0-9a-z]{1,10})-(\d{1,16})$/;

/** Resolves when the log in `directory` has a durable marker. */
export async function markLog(
  fileSystem: FileSystem,
  directory: string,
  { logId, index }: SharedLogEnd,
): Promise<void> {
  // An earlier attempt may have failed in its sync.
  if (findMarker(fileSystem, directory) === undefined) {
    const path = `${directory}/needs-shared-log-${logId.toString(36)}-${index}`;
    fileSystem.open(path, { mode: 'create' }).close();
  }
  await fileSystem.syncDirectory(directory);
}

/**
 * Removes the marker if it names `shared`, whose writes for this log must be durable in the log's own
 * files. A marker that names another shared log, or a later entry, stays.
 */
export async function unmarkLog(
  fileSystem: FileSystem,
  directory: string,
  shared: SharedLogEnd,
): Promise<void> {
  const marker = findMarker(fileSystem, directory);
  if (marker?.logId !== shared.logId || marker.index > shared.index) return;
  fileSystem.remove(marker.path);
  await fileSystem.syncDirectory(directory);
}

/** @throws {RaftError} `RAFT_CORRUPT` if the log in `directory` has a marker */
export function checkUnmarked(fileSystem: FileSystem, directory: string): void {
  const marker = findMarker(fileSystem, directory);
  if (marker === undefined) return;
  const text =
    `${directory} belongs to a group that was not closed, so its last entries may be only in its ` +
    "node's shared log; open and close the group with createRaftGroups, in the node's whole " +
    "directory. If that shared log is lost, read 'Shared syncs' in docs/groups.md of @ds/raft";
  throw new RaftError('RAFT_CORRUPT', text, { path: marker.path });
}

function findMarker(
  fileSystem: FileSystem,
  directory: string,
): (SharedLogEnd & { readonly path: string }) | undefined {
  for (const name of fileSystem.list(directory)) {
    const [, id, index] = MARKER.exec(name) ?? [];
    if (id === undefined) continue;
    return { path: `${directory}/${name}`, logId: Number.parseInt(id, 36), index: Number(index) };
  }
  return undefined;
}
