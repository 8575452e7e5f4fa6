/**
 * A compaction described as plain data, and the function that runs it. A job can run on the calling
 * thread, in a worker, or behind a simulated network.
 *
 * A job reads immutable tables and writes new ones under file numbers reserved for it alone.
 * Running it twice, late or after cancellation is therefore harmless: at worst it leaves orphaned
 * files (see abandoned-jobs.ts).
 */
import type { FileSystem } from '@ds/storage';
import { type Cursor, MergeCursor, mergeFragments } from '@ds/storage/engine';
import { type BlockCodec, STORED } from '../block/block-codec.ts';
import { type KeyExtent, unionOverlaps } from '../table/key-range.ts';
import { RunCursor } from '../table/run-cursor.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';
import type { TableSet } from '../table/table-set.ts';
import { Retention, type RetentionDecisions } from './retention.ts';
import { TableOutput, type Written } from './table-output.ts';

/** Layout of the output tables: a `TableShape` that refers to its codec by id. */
export interface JobShape {
  readonly storeId: number;
  readonly blockBytes: number;
  readonly bloomBitsPerKey: number;
  /** Codec id; 0 for no compression. */
  readonly codec: number;
}

/** Contains only numbers, strings, bytes and arrays, so it can be sent to a worker. */
export interface CompactionJob {
  /** The first file number reserved for the job. Never reused in this directory. */
  readonly id: number;
  readonly directory: string;
  /** `inputs` from `level` are merged with `below`, the overlapping tables of the next level. */
  readonly level: number;
  readonly inputs: readonly TableFacts[];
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
  readonly shape: JobShape;
  readonly tableBytes: number;
}

/** The non-serializable dependencies of a running job. */
export interface JobContext {
  readonly fileSystem: FileSystem;
  readonly tables: TableSet;
  readonly decisions: RetentionDecisions;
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
  const { fileSystem, tables, decisions, sliceBytes, fileOf, onSlice } = context;
  const { codec, ...shape } = job.shape;
  const compression = context.codecs.find(({ id }) => id === codec);
  if (codec !== STORED && compression === undefined) {
    throw new RangeError(`unknown codec ${codec}; add it to the compactor's codecs`);
  }
  const inputs = job.inputs.map(fileOf);
  const below = job.below.map(fileOf);
  const withRanges = [...inputs, ...below].filter(({ facts }) => facts.rangeTombstones > 0);
  let next = job.id;
  const output = new TableOutput({
    fileSystem,
    directory: job.directory,
    shape: { ...shape, compression },
    tableBytes: job.tableBytes,
    sliceBytes,
    retention: new Retention({
      snapshots: job.snapshots,
      decisions,
      fragments: mergeFragments(withRanges.map((table) => tables.reader(table).tombstones())),
      nothingBelow: (extent) => !unionOverlaps(job.beneath, extent),
    }),
    maxTables: job.maxTables,
    newFileNumber: () => next++,
    onSlice,
  });
  return output.write(mergedEntries(job.level, inputs, below, tables));
}

/** Counts the input entries of a job. */
export function jobEntries({ inputs, below }: CompactionJob): number {
  return [...inputs, ...below].reduce((sum, { entries }) => sum + entries, 0);
}

/** Returns a merging cursor over all input tables. */
function mergedEntries(
  level: number,
  inputs: readonly TableFile[],
  below: readonly TableFile[],
  tables: TableSet,
): MergeCursor {
  const scan = { scan: true };
  const sources: Cursor[] =
    level === 0
      ? inputs.map((table) => new RunCursor([table], tables, scan))
      : [new RunCursor(inputs, tables, scan)];
  sources.push(new RunCursor(below, tables, scan));
  for (const source of sources) source.first();
  return new MergeCursor(sources, false);
}
