/**
 * The worker side of a {@link Compactor}: runs a job and reports its events, independently of the
 * transport.
 */

import { messageOf } from '@ds/internal';
import type { FileSystem } from '@ds/storage';
import { Memtable } from '@ds/storage/internal';
import { type BlockCodec, SNAPPY, STORED } from './block/block-codec.ts';
import { type CompactionJob, runCompactionJob } from './compaction/compaction-job.ts';
import type { CompactorEvent } from './compaction/compactor.ts';
import { fastestKernel } from './kernel/wasm-kernel.ts';
import { TableSet } from './table/table-cache.ts';
import { type FlushJob, flushMemtable } from './write/flush.ts';

/** Bytes read between progress reports. Large, because a worker does not block the main thread. */
const SLICE_BYTES = 4 * 1024 * 1024;

/** The options of {@link runJob}. */
export interface RunJobOptions {
  /** Must expose the store's directory under the same path as the store's own file system. */
  readonly fileSystem: FileSystem;
  /** Codecs other than Snappy, for reading and writing compressed tables. @default none */
  readonly codecs?: readonly BlockCodec[];
  /** Bytes to read before reporting progress and yielding. @default 4194304 (4 MiB) */
  readonly sliceBytes?: number;
  /** Delivers progress and the outcome to the compactor's listener. */
  report(event: CompactorEvent): void;
  /** Called after each slice; return `false` to cancel the job. @default never cancels */
  goesOn?(): boolean;
}

/** Runs a job, reporting its progress and outcome. Resolves afterwards and never rejects. */
export async function runJob(job: CompactionJob, options: RunJobOptions): Promise<void> {
  const { fileSystem, codecs = [], sliceBytes = SLICE_BYTES, report, goesOn } = options;
  const tables = new TableSet({
    fileSystem,
    directory: job.directory,
    storeId: job.shape.storeId,
    maxOpenTables: job.inputs.length + job.below.length + 1,
    blockCacheBytes: 0,
    compression: undefined,
    codecs,
  });
  let outcome: CompactorEvent;
  try {
    const written = await runCompactionJob(job, {
      fileSystem,
      tables,
      sliceBytes,
      codecs,
      fileOf: (facts) => ({ facts, versions: 0, open: undefined }),
      onSlice: async (entriesRead) => {
        report({ type: 'progress', job: job.id, entriesRead });
        return goesOn?.() ?? true;
      },
    });
    outcome = written
      ? { type: 'done', job: job.id, ...written }
      : { type: 'failed', job: job.id, reason: 'cancelled' };
  } catch (error) {
    outcome = { type: 'failed', job: job.id, reason: messageOf(error) };
  }
  // Before the final event, after which the store may remove the inputs.
  tables.closeAll();
  report(outcome);
}

/** Like {@link runJob}, for a flush. It reports each slice as progress, without a count. */
export async function runFlushJob(
  { id, directory, memtable, snapshots, shape, sliceBytes }: FlushJob,
  { fileSystem, report }: Pick<RunJobOptions, 'fileSystem' | 'report'>,
): Promise<void> {
  let outcome: CompactorEvent;
  try {
    const facts = await flushMemtable(Memtable.fromImage(memtable), {
      options: {
        ...shape,
        compression: shape.codec === STORED ? undefined : SNAPPY,
        kernel: fastestKernel(),
        fileSystem,
        directory,
        mergeSliceBytes: sliceBytes,
      },
      snapshots,
      newFileNumber: () => id,
      onSlice: () => report({ type: 'progress', job: id, entriesRead: 0 }),
    });
    const entriesDropped = memtable.entries - (facts?.entries ?? 0);
    outcome = { type: 'done', job: id, tables: facts ? [facts] : [], entriesDropped };
  } catch (error) {
    outcome = { type: 'failed', job: id, reason: messageOf(error) };
  }
  report(outcome);
}
