/** Flushes a memtable to one level-0 table. */
import { type Memtable, type MemtableImage, MergeCursor } from '@ds/storage/internal';
import type { JobShape } from '../compaction/compaction-job.ts';
import { memtableLoop } from '../compaction/loop-inputs.ts';
import { Retention } from '../compaction/retention.ts';
import { TableOutput } from '../compaction/table-output.ts';
import type { ResolvedOptions } from '../options.ts';
import type { TableFacts } from '../table/table-file.ts';
import type { TableScratch, TableShape } from '../table/table-writer.ts';

export interface FlushContext {
  readonly options: TableShape &
    Pick<ResolvedOptions, 'fileSystem' | 'directory' | 'mergeSliceBytes'>;
  /** Sequence numbers of the open snapshots, ascending. */
  readonly snapshots: readonly number[];
  readonly scratch?: TableScratch;
  newFileNumber(): number;
  /** Called between slices. */
  onSlice?(): void;
}

/** Runs flushes off the calling thread. */
export interface Flusher {
  /** Whether `flush` may be called now. */
  accepts(memtable: Memtable, shape: TableShape): boolean;
  /**
   * Like {@link flushMemtable}, to the table `number`. After a rejection nothing touches that file,
   * but it may exist.
   */
  flush(
    memtable: Memtable,
    number: number,
    context: Pick<FlushContext, 'snapshots' | 'onSlice'> & { readonly options: ResolvedOptions },
  ): Promise<TableFacts | undefined>;
}

/** A flush as plain data, for a thread. The memtable has no range tombstones. */
export interface FlushJob {
  /** The number of the table. */
  readonly id: number;
  readonly directory: string;
  readonly memtable: MemtableImage;
  readonly snapshots: readonly number[];
  /** Its codec is Snappy or none. */
  readonly shape: JobShape;
  readonly sliceBytes: number;
}

/**
 * Resolves with the table's metadata once the file and its directory entry are durable, or with
 * `undefined` for an empty memtable.
 */
export async function flushMemtable(
  memtable: Memtable,
  { options, snapshots, scratch, newFileNumber, onSlice }: FlushContext,
): Promise<TableFacts | undefined> {
  const { fileSystem, directory, mergeSliceBytes } = options;
  const retention = new Retention({
    snapshots,
    fragments: memtable.tombstones.view(),
    // Keep all tombstones, because any table may hold older data.
    nothingBelow: () => false,
  });
  const output = new TableOutput({
    fileSystem,
    directory,
    shape: options,
    sliceBytes: mergeSliceBytes,
    newFileNumber,
    ...(scratch && { scratch }),
    tableBytes: Number.POSITIVE_INFINITY,
    retention,
    onSlice: async () => {
      onSlice?.();
      return true;
    },
  });
  const cursor = memtable.cursor();
  cursor.first();
  const loop = memtableLoop(memtable, cursor, { shape: options, snapshots, retention });
  const written = await (loop
    ? output.writeLoop(loop)
    : output.write(new MergeCursor([cursor], false)));
  return written?.tables[0];
}
