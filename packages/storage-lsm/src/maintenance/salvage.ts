/**
 * Copies what is readable of a damaged store into a new one, and reports what is not.
 *
 * 1. Read the manifest, which names the live tables and logs. Without it, take every file.
 * 2. Merge their intact blocks and records by sequence number, which needs no levels.
 * 3. Write the result as one sorted run, then an empty log, and last the manifest, so that an
 *    interrupted salvage leaves no store that opens.
 *
 * Invariant: a key outside all reported ranges has the value that it had in the damaged store.
 * Cost: one read of the store, one write of its live data, and memory for its logs.
 */
import { arrayOf, checkOptions, type Fields, name, object, required, signal } from '@ds/internal';
import { type BasicFileSystem, openDirectory } from '@ds/storage';
import {
  assertNoForeignFiles,
  encodeFileHeader,
  MergeCursor,
  mergeFragments,
  takeLock,
} from '@ds/storage/engine';
import type { BlockCodec } from '../block/block-codec.ts';
import { levelCapacityBytes } from '../compaction/leveled.ts';
import { Retention } from '../compaction/retention.ts';
import { TableOutput } from '../compaction/table-output.ts';
import { LOG_FORMAT } from '../files/file-formats.ts';
import { LOCK_NAME, logName } from '../files/file-names.ts';
import { Manifest } from '../levels/manifest.ts';
import { LEVELS } from '../levels/version.ts';
import { type ResolvedOptions, resolveOptions } from '../options.ts';
import { TableSet } from '../table/table-cache.ts';
import type { TableFacts } from '../table/table-file.ts';
import { type LostRange, type Remains, readRemains } from './remains.ts';

/** The options of {@link salvageLsmStore}. */
export interface SalvageOptions {
  /** The directory of the damaged store, which no process may be writing. It is only read. */
  readonly directory: string;
  /** The directory of the new store, which must be empty or absent. */
  readonly target: string;
  /** The file system of both directories. */
  readonly fileSystem: BasicFileSystem;
  /** The codec of the new store's blocks. @default none */
  readonly compression?: BlockCodec | undefined;
  /** Codecs other than Snappy that the damaged store uses. @default none */
  readonly codecs?: readonly BlockCodec[];
  /** Aborts the salvage, which leaves no data in `target`. */
  readonly signal?: AbortSignal | undefined;
}

/** The result of {@link salvageLsmStore}. */
export interface SalvageReport {
  /** The number of keys in the new store. */
  readonly entries: number;
  /** One range for each damaged part. Ranges may overlap. Empty if nothing was lost. */
  readonly lost: readonly LostRange[];
}

const CODEC = object<BlockCodec>('a codec', 'compress', 'decompress');
const FIELDS: Fields<SalvageOptions> = {
  directory: required(name),
  target: required(name),
  fileSystem: required(
    object<BasicFileSystem>('a FileSystem, such as nodeFileSystem(),', 'open', 'lock'),
  ),
  compression: CODEC,
  codecs: arrayOf(CODEC),
  signal,
};

/**
 * Copies the readable data of a damaged store into a new store, and lists the key ranges that were
 * lost. Keys outside those ranges are exact. A key inside one may be missing, have an older value,
 * or be present although it was deleted. Prefer restoring a backup or copying a replica.
 * @throws {StorageError} `STORAGE_NOT_FOUND` if `directory` holds no store, `STORAGE_EXISTS` if
 *   `target` holds one, `STORAGE_FORMAT` for an unknown codec, or any error of writing
 *
 * @example
 * ```ts
 * const { lost } = await salvageLsmStore({ directory: 'data', target: 'saved', fileSystem });
 * for (const { gte, lte, reason } of lost) console.log(gte, lte, reason);
 * ```
 */
export async function salvageLsmStore(options: SalvageOptions): Promise<SalvageReport> {
  const { target, signal: aborted, ...given } = checkOptions('salvageLsmStore', options, FIELDS);
  aborted?.throwIfAborted();
  const settings = resolveOptions(given);
  const { fileSystem } = settings;
  const source = { ...settings, directory: fileSystem.resolve(settings.directory) };
  const tables = new TableSet({ ...source, blockCacheBytes: 0, maxOpenTables: 64 });
  try {
    const remains = readRemains(source, tables);
    const directory = await openDirectory(fileSystem, target);
    assertNoForeignFiles(fileSystem, directory, 'STORAGE_EXISTS');
    const lock = takeLock(fileSystem, `${directory}/${LOCK_NAME}`);
    try {
      const written = await writeStore(
        remains,
        { ...settings, directory, storeId: lock.id },
        aborted,
      );
      return {
        entries: written.reduce((sum, { entries }) => sum + entries, 0),
        lost: remains.lost,
      };
    } finally {
      lock.release();
    }
  } finally {
    tables.closeAll();
  }
}

async function writeStore(
  { cursors, fragments }: Remains,
  options: ResolvedOptions,
  aborted: AbortSignal | undefined,
): Promise<readonly TableFacts[]> {
  const { fileSystem, directory, storeId, decisions } = options;
  let nextNumber = 1;
  const output = new TableOutput({
    fileSystem,
    directory,
    shape: options,
    tableBytes: options.tableBytes,
    sliceBytes: options.mergeSliceBytes,
    retention: new Retention({
      snapshots: [],
      decisions,
      fragments: mergeFragments(fragments),
      nothingBelow: () => true,
    }),
    newFileNumber: () => nextNumber++,
    onSlice: async () => !aborted?.aborted,
  });
  const written = await output.write(new MergeCursor(cursors, false));
  if (written === undefined) throw aborted!.reason;
  const { tables } = written;
  const sequence = tables.reduce((last, { maxSequence }) => Math.max(last, maxSequence), 0);
  const [logNumber, manifestNumber] = [nextNumber, nextNumber + 1];
  const log = fileSystem.open(`${directory}/${logName(logNumber)}`, { mode: 'create' });
  try {
    const header = { format: LOG_FORMAT, number: logNumber, firstSequence: sequence + 1, storeId };
    log.write(0, encodeFileHeader(header));
    await log.datasync();
  } finally {
    log.close();
  }
  const totalBytes = tables.reduce((sum, { bytes }) => sum + bytes, 0);
  let level = 1;
  while (level < LEVELS - 1 && levelCapacityBytes(level, options) <= totalBytes) level += 1;
  const manifest = await Manifest.create(options, manifestNumber, {
    added: tables.map((facts) => ({ level, facts })),
    logNumber,
    flushedSequence: sequence,
    syncedSequence: sequence,
    nextFileNumber: manifestNumber + 1,
  });
  manifest.close();
  return tables;
}
