/**
 * Reads a shared log that another process has locked, to learn whether a group still depends on it.
 *
 * The holder may be running groups, or may still be replaying the log after a crash. Either way it
 * discards a group's writes only once they are durable in that group's own files.
 */
import { type FileSystem, StorageError } from '@ds/storage';
import { readWhileWriterActive, readWholeFile } from '@ds/storage/internal';
import { RaftError } from '../errors.ts';
import { scanSegments } from '../log/log-recovery.ts';
import { findLogId } from '../log/open-log.ts';
import { decodeRecord, HEADER_BYTES, recordEnd } from '../log/segment-format.ts';
import { decodeWrites } from './shared-writes.ts';

interface SharedLogLocation {
  readonly fileSystem: FileSystem;
  /** The shared log's own directory. */
  readonly directory: string;
  readonly clusterId: string;
  readonly self: string;
}

export function hasPendingWrites(location: SharedLogLocation, group: string): boolean {
  return readWhileWriterActive(location.directory, () => {
    try {
      return findWrites(location, group);
    } catch (cause) {
      if (!(cause instanceof RaftError)) throw cause;
      // A read that overlaps the holder's writes can look like corruption, and is repeated.
      const text = `${location.directory} is in use, and could not be read; try again`;
      throw new StorageError('STORAGE_LOCKED', text, { path: location.directory, cause });
    }
  });
}

function findWrites(location: SharedLogLocation, group: string): boolean {
  const { fileSystem, directory, clusterId, self } = location;
  const logId = findLogId(fileSystem, directory);
  if (logId === undefined) return false;
  const log = scanSegments({ fileSystem, directory, identity: { clusterId, self, logId } });

  for (const { path, start, end } of log?.locations ?? []) {
    const bytes = readWholeFile(fileSystem, path);
    for (let at = HEADER_BYTES; start + at - HEADER_BYTES < end;) {
      const next = recordEnd(bytes, at, start + at - HEADER_BYTES);
      if (next === 0) return true;
      const record = decodeRecord(bytes, at);
      at = next;
      if (record?.kind !== 'entry' || record.entry.index <= log!.index.base.index) continue;
      const writes = decodeWrites(record.entry.command, path);
      if (writes.some(({ name }) => name.startsWith(`${group}/`))) return true;
    }
  }
  return false;
}
