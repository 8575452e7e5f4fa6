/**
 * Writes a new store from the merged entries of another: first one sorted run, then a log, and last
 * the manifest, so that an interruption leaves no store that opens.
 */
import {
  type Cursor,
  MergeCursor,
  mergeFragments,
  type Structure,
  structurePuts,
  type TombstoneFragment,
  WriteAheadLog,
} from '@ds/storage/internal';
import { levelCapacityBytes } from '../compaction/leveled.ts';
import { Retention } from '../compaction/retention.ts';
import { TableOutput } from '../compaction/table-output.ts';
import { LOG_FORMAT } from '../files/file-formats.ts';
import { tableName } from '../files/file-names.ts';
import { Manifest } from '../levels/manifest.ts';
import { LEVELS } from '../levels/version.ts';
import type { ResolvedOptions } from '../options.ts';
import type { TableFacts } from '../table/table-file.ts';

export interface StoreContents {
  /** Each at its first entry. */
  readonly cursors: readonly Cursor[];
  /** The range tombstones of each source. */
  readonly fragments: readonly (readonly TombstoneFragment[])[];
  /** MessagePack's shared structures, if the entries may lack them. */
  readonly structures: readonly Structure[];
}

/** Adds the path of each file that it has created to `created`. */
export async function writeStore(
  { cursors, fragments, structures }: StoreContents,
  options: ResolvedOptions,
  aborted: AbortSignal | undefined,
  created: string[],
): Promise<readonly TableFacts[]> {
  const { fileSystem, directory } = options;
  let nextNumber = 1;
  const output = new TableOutput({
    fileSystem,
    directory,
    shape: options,
    tableBytes: options.tableBytes,
    sliceBytes: options.mergeSliceBytes,
    retention: new Retention({
      snapshots: [],
      fragments: mergeFragments(fragments),
      nothingBelow: () => true,
    }),
    newFileNumber: () => nextNumber++,
    onSlice: async () => !aborted?.aborted,
  });

  const written = await output.write(new MergeCursor(cursors, false));
  if (written === undefined) throw aborted!.reason;
  const { tables } = written;
  for (const { number } of tables) created.push(`${directory}/${tableName(number)}`);

  const sequence = tables.reduce((last, { maxSequence }) => Math.max(last, maxSequence), 0);
  const logNumber = nextNumber;
  const manifestNumber = nextNumber + 1;
  const log = new WriteAheadLog({ ...options, format: LOG_FORMAT }, sequence);
  try {
    created.push(log.rotate(logNumber, sequence + 1).path);
    const puts = structurePuts(structures);
    if (puts.length > 0) log.append(puts, sequence + 1);
    log.flush();
    await log.sync();
  } finally {
    log.close();
  }

  // The first level that has room for all tables, so that no compaction is due.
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
