/**
 * Reads an LSM tree of format 1. `CURRENT` names the manifest, whose edits list the live tables and
 * the position of the write-ahead log.
 *
 * ```
 * CURRENT: magic · u32 version · u64 manifest number · u32 CRC-32 of bytes 0 to 19
 * edit:    fields, each a varint tag and its varints or length-prefixed keys
 * ```
 * Memory: the log, the range tombstones, and one index and block per sorted run.
 */

import type { Entry, FileSystem } from '@ds/storage';
import {
  ByteReader,
  compareBytes,
  crc32,
  getU32,
  getU64,
  readWholeFile,
} from '@ds/storage/internal';
import { corrupt } from '../errors.ts';
import { isVersionOne, padded, readHeader } from './file-header.ts';
import { type CodecLookup, type TableFile, tableTombstones, tableVersions } from './lsm-table.ts';
import { liveEntries, type Version } from './merge.ts';
import { highestSynced, readRecords } from './record-log.ts';
import { replayLog } from './write-ahead-log.ts';

const LOG_NUMBER = 1;
const FLUSHED_SEQUENCE = 2;
const NEXT_FILE_NUMBER = 3;
const SYNCED_SEQUENCE = 4;
const TABLE_REMOVED = 5;
const TABLE_ADDED = 6;
const TABLE_WITH_TOMBSTONES_ADDED = 7;

interface LiveTable extends TableFile {
  readonly level: number;
  readonly smallest: Uint8Array;
  readonly hasTombstones: boolean;
}

interface Manifest {
  logNumber: number;
  flushedSequence: number;
  syncedSequence: number;
  readonly tables: Map<number, LiveTable>;
}

/** The live entries of the store in `directory`, in key order. */
export function* lsmEntries(
  fileSystem: FileSystem,
  directory: string,
  codecOf: CodecLookup,
): Generator<Entry> {
  const manifest = readManifest(fileSystem, directory);
  const tables = [...manifest.tables.values()].sort((a, b) => compareBytes(a.smallest, b.smallest));
  const present = new Set(fileSystem.list(directory).map((name) => `${directory}/${name}`));
  const missing = tables.find(({ path }) => !present.has(path));
  if (missing) throw corrupt(missing.path, 'the file is missing');

  const log = replayLog(fileSystem, directory, 'DSLSMLOG', manifest);
  const tombstones = tables.flatMap((table) =>
    table.hasTombstones ? tableTombstones(fileSystem, table) : [],
  );
  const runs = sortedRuns(tables).map(function* (run): Generator<Version> {
    for (const table of run) yield* tableVersions(fileSystem, table, codecOf);
  });
  yield* liveEntries([log.versions, ...runs], [...log.tombstones, ...tombstones]);
}

/**
 * Groups the tables into runs, each a list of tables whose keys do not overlap. Tables of level 0
 * may overlap, so each is its own run. Every deeper level is one run.
 */
function sortedRuns(tables: readonly LiveTable[]): LiveTable[][] {
  const levels = new Set(tables.map(({ level }) => level));
  return [...levels].flatMap((level) => {
    const inLevel = tables.filter((table) => table.level === level);
    return level === 0 ? inLevel.map((table) => [table]) : [inLevel];
  });
}

function readManifest(fileSystem: FileSystem, directory: string): Manifest {
  const number = readCurrent(fileSystem, `${directory}/CURRENT`);
  const name = `MANIFEST-${padded(number)}`;
  const path = `${directory}/${name}`;
  if (!fileSystem.list(directory).includes(name)) throw corrupt(path, 'the file is missing');
  const bytes = readWholeFile(fileSystem, path);
  if (readHeader(bytes, 'DSLSMMAN', number) === undefined) {
    throw corrupt(path, 'the header is invalid');
  }
  const manifest = { logNumber: 0, flushedSequence: 0, syncedSequence: 0, tables: new Map() };
  const next = readRecords(bytes, number, 1, (edit) => {
    applyEdit(new ByteReader(edit, path), manifest, directory);
    return 1;
  });
  if (next === 1 || highestSynced(bytes, number) >= next) {
    throw corrupt(path, `edit ${next} was synced and is unreadable`);
  }
  return manifest;
}

function readCurrent(fileSystem: FileSystem, path: string): number {
  const bytes = readWholeFile(fileSystem, path);
  const isValid =
    bytes.length === 24 &&
    isVersionOne(bytes, 'DSLSMCUR') &&
    getU32(bytes, 20) === crc32(bytes, 0, 20);
  if (!isValid) throw corrupt(path, 'wrong length or checksum');
  return getU64(bytes, 12);
}

/** An edit lists removals before additions, so a table can move to another level. */
function applyEdit(reader: ByteReader, manifest: Manifest, directory: string): void {
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === LOG_NUMBER) manifest.logNumber = reader.varint();
    else if (tag === FLUSHED_SEQUENCE) manifest.flushedSequence = reader.varint();
    else if (tag === SYNCED_SEQUENCE) manifest.syncedSequence = reader.varint();
    else if (tag === NEXT_FILE_NUMBER) reader.varint();
    else if (tag === TABLE_REMOVED) {
      const [_level, number] = [reader.varint(), reader.varint()];
      manifest.tables.delete(number);
    } else if (tag === TABLE_ADDED || tag === TABLE_WITH_TOMBSTONES_ADDED) {
      const table = readTable(reader, tag === TABLE_WITH_TOMBSTONES_ADDED, directory);
      manifest.tables.set(table.number, table);
    } else throw reader.corrupt(`unknown manifest field ${tag}`);
  }
}

function readTable(reader: ByteReader, hasTombstones: boolean, directory: string): LiveTable {
  const [level, number, bytes] = [reader.varint(), reader.varint(), reader.varint()];
  // Skips the counts of entries and deletions, and the lowest and highest sequence number.
  for (let field = 0; field < 4; field += 1) reader.varint();
  const [smallest, _largest] = [reader.prefixed(), reader.prefixed()];
  if (hasTombstones) {
    // Skips the tombstone count and the open-end flag.
    reader.varint();
    reader.u8();
  }
  const path = `${directory}/${padded(number)}.table`;
  return { path, number, bytes, level, smallest, hasTombstones };
}
