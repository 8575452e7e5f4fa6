/**
 * A compaction described as plain data, and the function that runs it. A job can run on the calling
 * thread, in a worker, or behind a simulated network.
 *
 * A job reads immutable tables and writes new ones under file numbers reserved for it alone.
 * Running it twice, late or after cancellation is therefore harmless: at worst it leaves orphaned
 * files (see abandoned-jobs.ts).
 */
import type { FileSystem } from '@ds/storage';
import { MergeCursor, mergeFragments } from '@ds/storage/internal';
import { type BlockCodec, SNAPPY, STORED } from '../block/block-codec.ts';
import { endsBefore, type KeyExtent, unionOverlaps } from '../table/key-range.ts';
import { RunCursor } from '../table/run-cursor.ts';
import type { TableSet } from '../table/table-cache.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';
import { tablesLoop } from './loop-inputs.ts';
import { Retention } from './retention.ts';
import { TableOutput, type Written } from './table-output.ts';

/** Layout of the output tables: a `TableShape` that refers to its codec by id. */
export interface JobShape {
  /** The store's id, which the header of each table carries. */
  readonly storeId: number;
  /** Target size of a data block. */
  readonly blockBytes: number;
  /** Bloom filter bits per key; 0 for no filter. */
  readonly bloomBitsPerKey: number;
  /** Codec id; 0 for no compression. */
  readonly codec: number;
}

/** Contains only numbers, strings, bytes and arrays, so it can be sent to a worker. */
export interface CompactionJob {
  /** The first file number reserved for the job. Never reused in this directory. */
  readonly id: number;
  /** The store's data directory. */
  readonly directory: string;
  /**
   * The level that the inputs come from. In a tiered merge, they also come from the levels after
   * it.
   */
  readonly level: number;
  /** The tables to merge into the output level. */
  readonly inputs: readonly TableFacts[];
  /** The tables of the output level that overlap `inputs`. */
  readonly below: readonly TableFacts[];
  /**
   * Sorted key ranges occupied by levels below the output. Tombstones that overlap them must be
   * kept.
   */
  readonly beneath: readonly KeyExtent[];
  /** Sequence numbers of the open snapshots, ascending. */
  readonly snapshots: readonly number[];
  /**
   * Maximum number of output tables, numbered from `id`. The last one takes all remaining entries.
   */
  readonly maxTables: number;
  /** The layout of the output tables. */
  readonly shape: JobShape;
  /** The ids of the codecs, besides the built-in Snappy, that the inputs may use. */
  readonly codecIds?: readonly number[];
  /** Target size of an output table. */
  readonly tableBytes: number;
}

/** The non-serializable dependencies of a running job. */
export interface JobContext {
  readonly fileSystem: FileSystem;
  readonly tables: TableSet;
  readonly sliceBytes: number;
  /** Codecs available for compressing the output. */
  readonly codecs: readonly BlockCodec[];
  fileOf(facts: TableFacts): TableFile;
  /** Called between slices with the number of entries read so far; return `false` to cancel. */
  onSlice(entriesRead: number): Promise<boolean>;
}

/**
 * Runs a compaction. Resolves with the new tables once they are durable, or with `undefined` after
 * cancellation, leaving no files behind.
 * @throws {StorageError}
 */
export async function runCompactionJob(
  job: CompactionJob,
  context: JobContext,
): Promise<Written | undefined> {
  const { fileSystem, tables, sliceBytes, fileOf, onSlice } = context;
  const { codec, ...layout } = job.shape;
  const compression = [...context.codecs, SNAPPY].find(({ id }) => id === codec);
  if (codec !== STORED && compression === undefined) {
    throw new RangeError(`unknown codec ${codec}; add it to the compactor's codecs`);
  }

  const inputs = job.inputs.map(fileOf);
  const below = job.below.map(fileOf);
  const withRanges = [...inputs, ...below].filter(({ facts }) => facts.rangeTombstones > 0);
  const { directory, snapshots } = job;
  const shape = { ...layout, compression, kernel: tables.kernel };
  const retention = new Retention({
    snapshots,
    fragments: mergeFragments(withRanges.map((table) => tables.reader(table).tombstones())),
    nothingBelow: (extent) => !unionOverlaps(job.beneath, extent),
  });

  let next = job.id;
  const output = new TableOutput({
    fileSystem,
    directory,
    shape,
    tableBytes: job.tableBytes,
    sliceBytes,
    retention,
    maxTables: job.maxTables,
    newFileNumber: () => next++,
    onSlice,
  });

  // The kernel's loop is faster, but can decode no codec other than Snappy.
  const runs = [...sortedRuns(inputs), below];
  if (job.codecIds?.length === 0) {
    const pause = (): Promise<void> => fileSystem.syncDirectory(directory);
    const loop = await tablesLoop(runs, tables, pause, { shape, snapshots, retention });
    if (loop !== undefined) return output.writeLoop(loop);
  }

  const sources = runs.map((run) => new RunCursor(run, tables, { scan: true }));
  for (const source of sources) source.first();
  return output.write(new MergeCursor(sources, false));
}

/** Counts the input entries of a job. */
export function jobEntries({ inputs, below }: CompactionJob): number {
  return [...inputs, ...below].reduce((sum, { entries }) => sum + entries, 0);
}

/** Splits `tables` wherever one does not start after the end of its predecessor. */
function sortedRuns(tables: readonly TableFile[]): TableFile[][] {
  const runs: TableFile[][] = [];
  for (const [index, table] of tables.entries()) {
    const continues = index > 0 && endsBefore(tables[index - 1]!.facts, table.facts.smallest);
    if (continues) runs.at(-1)!.push(table);
    else runs.push([table]);
  }
  return runs;
}
