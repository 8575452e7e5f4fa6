/** Flushes a memtable to one level-0 table. */
import { type Memtable, MergeCursor } from '@ds/storage/engine';
import { memtableLoop } from '../compaction/loop-inputs.ts';
import { Retention } from '../compaction/retention.ts';
import { TableOutput } from '../compaction/table-output.ts';
import type { ResolvedOptions } from '../options.ts';
import type { TableFacts } from '../table/table-file.ts';
import type { TableScratch } from '../table/table-writer.ts';

export interface FlushContext {
  readonly options: ResolvedOptions;
  /** Sequence numbers of the open snapshots, ascending. */
  readonly snapshots: readonly number[];
  readonly scratch?: TableScratch;
  newFileNumber(): number;
  /** Called between slices. */
  onSlice?(): void;
}

/**
 * Resolves with the table's metadata once the file and its directory entry are durable, or with
 * `undefined` for an empty memtable.
 */
export async function flushMemtable(
  memtable: Memtable,
  { options, snapshots, scratch, newFileNumber, onSlice }: FlushContext,
): Promise<TableFacts | undefined> {
  const { fileSystem, directory, mergeSliceBytes, decisions } = options;
  const retention = new Retention({
    snapshots,
    decisions,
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
