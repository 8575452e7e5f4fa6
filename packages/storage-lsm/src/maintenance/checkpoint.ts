/**
 * A checkpoint: a second directory that opens as a store with what this one holds now.
 *
 * Tables never change, so a second name for each is enough; only the log, at most as much as the
 * memtables hold, is copied. The files to link and copy are fixed in one call, and held: merges and
 * flushes do not remove them before the end. The rest goes on in slices that let others run: first
 * the files, then a manifest that names them, then `lsm-current`, which names the manifest. Without
 * it the directory does not open, so a checkpoint that was cut short is never taken for a whole
 * one.
 *
 * Cost: one link per table, and writing and syncing the log once.
 */
import { type FileSystem, openDirectory } from '@ds/storage';
import { assertNoForeignFiles, type LogSegment, type WriteAheadLog } from '@ds/storage/engine';
import { logName, tableName } from '../files/file-names.ts';
import { Manifest } from '../levels/manifest.ts';
import type { Version } from '../levels/version.ts';
import type { VersionSet } from '../levels/version-set.ts';

export interface CheckpointSource {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly storeId: number;
  readonly versions: VersionSet;
  readonly log: WriteAheadLog;
  /** Hands all of the log to its file; returns the last sequence in it. */
  flushLog(): number;
}

/** The work done without a pause: about a millisecond each. */
const COPY_BYTES = 1024 * 1024;
const LINKS_AT_ONCE = 32;

/**
 * Makes `target`, which has to be empty or absent, a durable copy.
 * @throws {StorageError} `STORAGE_EXISTS` when it holds a store, and what the file system throws
 */
export async function writeCheckpoint(source: CheckpointSource, target: string): Promise<void> {
  const { fileSystem, storeId, versions } = source;
  const directory = await openDirectory(fileSystem, target);
  assertNoForeignFiles(fileSystem, directory, 'STORAGE_EXISTS');
  // From here to the first await nothing else runs. All files named here stay: the tables with the
  // version, the logs because they are held. Only records that are appended later are left out.
  const syncedSequence = source.flushLog();
  const base = versions.base();
  const number = versions.newFileNumber();
  const version = versions.current;
  // Older logs are in tables, and about to be removed.
  const logs = source.log.segments
    .filter((segment) => segment.number >= (base.logNumber ?? 0))
    .map((segment) => ({ segment, bytes: segment.offset }));
  version.hold();
  const letGo = source.log.hold();
  try {
    await linkTables(source, version, directory);
    for (const { segment, bytes } of logs) await copyLog(fileSystem, segment, bytes, directory);
  } finally {
    letGo();
    versions.release(version);
  }
  await fileSystem.syncDirectory(directory);
  const nextFileNumber = Math.max(base.nextFileNumber ?? 0, number + 1);
  // The copies are durable now. Because the manifest says so, damage in them, even from before the
  // copying, is not taken for the end that a crash leaves.
  const edit = { ...base, nextFileNumber, syncedSequence };
  const manifest = await Manifest.create({ fileSystem, directory, storeId }, number, edit);
  manifest.close();
}

async function linkTables(
  { fileSystem, directory }: CheckpointSource,
  version: Version,
  target: string,
): Promise<void> {
  for (const [i, { facts }] of version.levels.flat().entries()) {
    const name = tableName(facts.number);
    fileSystem.link(`${directory}/${name}`, `${target}/${name}`);
    if (i % LINKS_AT_ONCE === LINKS_AT_ONCE - 1) await fileSystem.syncDirectory(target);
  }
}

/** Copies the first `bytes` of a segment, durably; its records are bound to number and offset. */
async function copyLog(
  fileSystem: FileSystem,
  segment: LogSegment,
  bytes: number,
  target: string,
): Promise<void> {
  const copy = fileSystem.open(`${target}/${logName(segment.number)}`, { mode: 'create' });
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
