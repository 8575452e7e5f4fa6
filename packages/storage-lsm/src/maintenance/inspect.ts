/**
 * Describes a store's files as human-readable text, including any corruption.
 *
 * Takes no lock, modifies nothing, and continues after unreadable files. If the store is running,
 * it may see a partially written file.
 */

import { showBytes } from '@ds/internal';
import { type FileSystem, StorageError } from '@ds/storage';
import {
  type Cursor,
  decodeFileHeader,
  Memtable,
  readWholeFile,
  replayBatch,
  scanRecords,
  type TombstoneFragment,
} from '@ds/storage/internal';
import type { BlockCodec } from '../block/block-codec.ts';
import { LOG_FORMAT } from '../files/file-formats.ts';
import { CURRENT_NAME, logName, parseFileName, tableName } from '../files/file-names.ts';
import { readCurrent, readManifest } from '../levels/manifest.ts';
import { Version } from '../levels/version.ts';
import { RunCursor } from '../table/run-cursor.ts';
import { TableSet } from '../table/table-cache.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';

/** The options of {@link inspect}. */
export interface InspectOptions {
  /** The file system that holds the store. */
  readonly fileSystem: FileSystem;
  /** The store's data directory. */
  readonly directory: string;
  /** List every record and entry instead of only their counts. @default false */
  readonly entries?: boolean;
  /** Codecs for reading compressed tables. @default none */
  readonly codecs?: readonly BlockCodec[];
}

/**
 * Describes the contents of a store's files line by line and reports corruption, without locking or
 * modifying them.
 * @throws {StorageError} if the directory cannot be listed
 */
export function* inspect({
  fileSystem,
  directory,
  entries = false,
  codecs = [],
}: InspectOptions): Generator<string> {
  const context = { fileSystem, directory, entries, codecs };
  const found = fileSystem.list(directory).flatMap((name) => {
    const file = parseFileName(name);
    return file === undefined ? [] : [{ name, file }];
  });
  yield `${directory}: ${found.length} files of a store`;

  const version = yield* described(inspectManifest(context));
  for (const { file } of found) {
    if (file.kind === 'log') yield* described(inspectLog(context, file.number));
  }

  const tables = new TableSet({
    fileSystem,
    directory,
    codecs,
    compression: undefined,
    maxOpenTables: 1,
    blockCacheBytes: 0,
  });
  const named = new Set<number>();
  for (const [level, run] of (version ?? Version.empty()).levels.entries()) {
    for (const table of run) {
      named.add(table.facts.number);
      yield* described(inspectTable(table, level, tables, entries));
    }
  }
  tables.closeAll();

  for (const { name, file } of found) {
    if (file.kind !== 'table' || named.has(file.number)) continue;
    yield `${name}: not referenced by the manifest`;
  }
}

type Context = Required<InspectOptions>;

/** Yields `lines`, followed by an error line if they throw a `StorageError`. */
function* described<T>(lines: Generator<string, T>): Generator<string, T | undefined> {
  try {
    return yield* lines;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    yield `  ! ${error.code}: ${error.message}`;
    return undefined;
  }
}

function* inspectManifest({ fileSystem, directory }: Context): Generator<string, Version> {
  const { number } = readCurrent(fileSystem, directory);
  const edits = readManifest({ fileSystem, directory }, number);
  yield `${CURRENT_NAME} names manifest ${number}, which has ${edits.length} edits`;
  let version = Version.empty();
  for (const edit of edits) version = version.apply(edit);
  const last = <K extends 'logNumber' | 'flushedSequence' | 'syncedSequence'>(field: K): string =>
    String(edits.findLast((edit) => edit[field] !== undefined)?.[field] ?? 'unknown');
  const flushed = last('flushedSequence');
  yield `  oldest log ${last('logNumber')}, in tables up to sequence ${flushed}`;
  yield `  durable up to sequence ${last('syncedSequence')}`;
  for (const [level, tables] of version.levels.entries()) {
    if (tables.length === 0) continue;
    yield `  level ${level}: ${tables.length} tables, ${version.levelBytes[level]} bytes`;
  }
  return version;
}

function* inspectLog(context: Context, number: number): Generator<string, void> {
  const path = `${context.directory}/${logName(number)}`;
  const bytes = readWholeFile(context.fileSystem, path);
  yield `${logName(number)}: ${bytes.length} bytes`;
  const of = { format: LOG_FORMAT, number, path };
  const { firstSequence } = decodeFileHeader(bytes, of);

  const memtable = new Memtable(firstSequence, bytes.length);
  let records = 0;
  const scan = scanRecords(bytes, number, firstSequence, (record) => {
    records += 1;
    const payload = { start: record.payloadStart, end: record.payloadEnd, path };
    return replayBatch(bytes, payload, record.firstSequence, memtable);
  });

  const end = scan.nextSequence - 1;
  yield `  ${records} batches, sequences ${firstSequence} to ${end}, up to byte ${scan.endOffset}`;
  if (context.entries) {
    yield* entriesOf(memtable.cursor());
    yield* rangesOf(memtable.tombstones.view());
  }
  if (scan.syncedSequence > end) {
    yield `  ! corrupt at byte ${scan.endOffset}: sequence ${scan.syncedSequence} had been synced`;
  }
}

function* entriesOf(cursor: Cursor): Generator<string, void> {
  for (cursor.first(); cursor.valid; cursor.next()) {
    const key = showBytes(cursor.keyBytes.subarray(cursor.keyStart, cursor.keyEnd));
    const value = cursor.isTombstone
      ? 'deleted'
      : showBytes(cursor.valueBytes.subarray(cursor.valueStart, cursor.valueEnd));
    yield `  ${key} @${cursor.sequence} ${value}`;
  }
}

function* rangesOf(fragments: readonly TombstoneFragment[]): Generator<string, void> {
  for (const { start, end, sequences } of fragments) {
    yield `  from ${showBytes(start)} up to ${showBytes(end)} deleted @${sequences.join(', @')}`;
  }
}

function* inspectTable(
  table: TableFile,
  level: number,
  tables: TableSet,
  entries: boolean,
): Generator<string, void> {
  const { facts } = table;
  yield `${tableName(facts.number)}: level ${level}, ${factsOf(facts)}`;
  const cursor = new RunCursor([table], tables, { scan: true });
  let seen = 0;
  for (const line of entriesOf(cursor)) {
    seen += 1;
    if (entries) yield line;
  }
  if (seen !== facts.entries) yield `  ! ${seen} entries instead of ${facts.entries}`;
  yield* rangesOf(tables.reader(table).tombstones());
}

function factsOf(facts: TableFacts): string {
  const { bytes, entries, tombstones, smallest, largest, minSequence, maxSequence } = facts;
  return (
    `${bytes} bytes, ${entries} entries (${tombstones} deletions), ` +
    `keys ${showBytes(smallest)} to ${showBytes(largest)}, sequences ${minSequence} to ${maxSequence}`
  );
}
