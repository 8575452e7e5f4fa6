/** Reads the shared log's entries back, and redoes their writes in the groups' segments. */
import type { File, FileSystem } from '@ds/storage';
import type { RaftLog } from '../log/raft-log.ts';
import { decodeWrites, type NamedWrite } from './shared-writes.ts';

/** The directory of all groups. */
export interface GroupsLocation {
  readonly fileSystem: FileSystem;
  readonly directory: string;
}

const READ_BYTES = 2 ** 20;

/** The writes of the entries that `log` holds now, in batches. `path` names it in errors. */
export function* writesIn(log: RaftLog, path: string): Generator<NamedWrite[]> {
  const { base, lastIndex } = log.recovered();
  for (let next = base.index + 1; next <= lastIndex;) {
    const entries = log.read(next, lastIndex, READ_BYTES);
    next += entries.length;
    yield entries.flatMap(({ command }) => decodeWrites(command, path));
  }
}

/**
 * Makes the writes durable in the segments that still exist.
 * @returns the error of each segment that failed, by name
 */
export async function redoWrites(
  location: GroupsLocation,
  batches: Iterable<readonly NamedWrite[]>,
  isWanted: (name: string) => boolean,
): Promise<Map<string, unknown>> {
  const files = new Map<string, File | undefined>();
  const failures = new Map<string, unknown>();

  const redo = ({ name, position, bytes }: NamedWrite): void => {
    if (!isWanted(name) || failures.has(name)) return;
    try {
      if (!files.has(name)) files.set(name, openExisting(location, name));
      files.get(name)?.write(position, bytes);
    } catch (error) {
      failures.set(name, error);
    }
  };

  const sync = async (name: string, file: File | undefined): Promise<void> => {
    try {
      await (file?.datasync() ?? syncRemoval(location, name));
    } catch (error) {
      failures.set(name, error);
    }
  };

  try {
    for (const batch of batches) for (const write of batch) redo(write);
    await Promise.all([...files].map(([name, file]) => sync(name, file)));
  } finally {
    for (const file of files.values()) file?.close();
  }
  return failures;
}

/** Otherwise a power loss could bring a removed segment back, without its last writes. */
export async function syncRemoval(location: GroupsLocation, name: string): Promise<void> {
  const { fileSystem } = location;
  const directory = `${location.directory}/${name.slice(0, name.lastIndexOf('/'))}`;
  if (directoryExists(fileSystem, directory)) await fileSystem.syncDirectory(directory);
}

export function directoryExists(fileSystem: FileSystem, directory: string): boolean {
  return unlessMissing(() => fileSystem.list(directory)) !== undefined;
}

function openExisting({ fileSystem, directory }: GroupsLocation, name: string): File | undefined {
  const path = `${directory}/${name}`;
  const existing = unlessMissing(() => fileSystem.open(path, { mode: 'read' }));
  existing?.close();
  return existing && fileSystem.open(path, { mode: 'write' });
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (Object(error).code === 'STORAGE_NOT_FOUND') return undefined;
    throw error;
  }
}
