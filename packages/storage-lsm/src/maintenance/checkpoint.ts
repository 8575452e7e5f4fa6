/**
 * Creates a checkpoint: a point-in-time copy that opens as an independent store.
 *
 * Tables are immutable, so they are hard-linked. Only the write-ahead log, which is bounded by the
 * memtables' size, is copied. The set of files is chosen synchronously and pinned against removal
 * by flushes and compactions. The rest runs in slices: first the data files, then the manifest,
 * then `lsm-current`. Until then the directory does not open, and a marker keeps it from opening as
 * a new store, so an interrupted checkpoint is never mistaken for a complete one.
 *
 * Cost: one link per table, and one write and sync of the log.
 */
import type { File, FileSystem } from '@ds/storage';
import {
  assertNoForeignFiles,
  type LogSegment,
  markedAsIncomplete,
  openDirectory,
  type WriteAheadLog,
} from '@ds/storage/internal';
import { logName, STRUCTURES_NAME, tableName } from '../files/file-names.ts';
import { Manifest } from '../levels/manifest.ts';
import type { Version } from '../levels/version.ts';
import type { VersionSet } from '../levels/version-set.ts';
import { removingPartialCopy } from './partial-copy.ts';

export interface CheckpointSource {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly storeId: number;
  readonly versions: VersionSet;
  readonly log: WriteAheadLog;
  /** Flushes the log buffer and returns the last sequence in the log. */
  flushLog(): number;
}

/** Work between two yields; each takes about a millisecond. */
const COPY_BYTES = 1024 * 1024;
const LINKS_PER_SLICE = 32;

/**
 * Writes a durable checkpoint to `target`, which must be empty or absent.
 * @throws {StorageError} `STORAGE_EXISTS` if it contains a store, or any file system error
 */
export async function writeCheckpoint(source: CheckpointSource, target: string): Promise<void> {
  const { fileSystem } = source;
  const directory = await openDirectory(fileSystem, target);
  assertNoForeignFiles(fileSystem, directory, 'STORAGE_EXISTS');
  await markedAsIncomplete(fileSystem, directory, () =>
    removingPartialCopy(fileSystem, (created) => writeFiles(source, directory, created)),
  );
}

async function writeFiles(
  source: CheckpointSource,
  directory: string,
  created: string[],
): Promise<void> {
  const { fileSystem, storeId, versions } = source;
  // No other code runs until the next await. The version pins the tables and `log.hold()` pins the
  // logs, so the checkpoint omits only records appended later.
  const syncedSequence = source.flushLog();
  const base = versions.base();
  const number = versions.newFileNumber();
  const version = versions.current;
  // Older logs have been flushed to tables and are about to be removed.
  const logs = source.log.segments
    .filter((segment) => segment.number >= (base.logNumber ?? 0))
    .map((segment) => ({ segment, bytes: segment.offset }));
  version.hold();
  const releaseLogs = source.log.hold();
  try {
    await linkTables(source, version, directory, created);
    for (const { segment, bytes } of logs) {
      const path = `${directory}/${logName(segment.number)}`;
      const copy = fileSystem.open(path, { mode: 'create' });
      created.push(path);
      await copyLog(segment, bytes, copy);
    }
  } finally {
    releaseLogs();
    versions.release(version);
  }
  await fileSystem.syncDirectory(directory);
  const nextFileNumber = Math.max(base.nextFileNumber ?? 0, number + 1);
  // The log copies are durable. Recording that in the manifest ensures that corruption in them,
  // even if it predates the copy, is not mistaken for a torn tail.
  const edit = { ...base, nextFileNumber, syncedSequence };
  const manifest = await Manifest.create({ fileSystem, directory, storeId }, number, edit);
  manifest.close();
}

async function linkTables(
  { fileSystem, directory }: CheckpointSource,
  version: Version,
  target: string,
  created: string[],
): Promise<void> {
  // First, because it is not pinned.
  const structures = fileSystem.list(directory).filter((name) => name === STRUCTURES_NAME);
  const tables = version.levels.flat().map(({ facts }) => tableName(facts.number));
  for (const [i, name] of [...structures, ...tables].entries()) {
    fileSystem.link(`${directory}/${name}`, `${target}/${name}`);
    created.push(`${target}/${name}`);
    if (i % LINKS_PER_SLICE === LINKS_PER_SLICE - 1) await fileSystem.syncDirectory(target);
  }
}

/**
 * Copies and syncs the first `bytes` of a segment, and closes `copy`. Its records are valid only
 * under the same file number and offset.
 */
async function copyLog(segment: LogSegment, bytes: number, copy: File): Promise<void> {
  try {
    const buffer = new Uint8Array(Math.min(COPY_BYTES, bytes));
    for (let at = 0; at < bytes; at += buffer.length) {
      const piece = buffer.subarray(0, bytes - at);
      segment.file.read(at, piece);
      copy.write(at, piece);
      await copy.datasync();
    }
  } finally {
    copy.close();
  }
}
