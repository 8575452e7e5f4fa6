/**
 * Interface of a remote compaction executor, such as a worker thread. It receives jobs and reports
 * events.
 *
 * The engine does not trust it: events may be late, lost, duplicated or wrong, and the compactor
 * may crash. Results are validated against the files before the manifest references them, a job
 * without progress times out, and a failed job is rerun on the engine's thread. A faulty compactor
 * therefore costs time and disk space, never data.
 */
import type { Clock } from '@ds/clock';
import type { FileSystem } from '@ds/storage';
import type { CompactionJob } from './compaction-job.ts';
import type { Written } from './table-output.ts';

/** A serializable event. `job` is the id of the job that it refers to. */
export type CompactorEvent =
  | {
      readonly type: 'progress';
      /** The id of the job. */
      readonly job: number;
      /** Number of input entries read so far. */
      readonly entriesRead: number;
    }
  | ({
      readonly type: 'done';
      /** The id of the job. */
      readonly job: number;
    } & Written)
  | {
      readonly type: 'failed';
      /** The id of the job. */
      readonly job: number;
      /** Why the job failed. The store then runs it itself. */
      readonly reason: string;
    };

/**
 * Runs a store's compactions elsewhere. To use another kind of worker than `workerCompactor`, such
 * as a browser's, implement it and call {@link runJob} in the worker.
 */
export interface Compactor {
  /** Registers the event listener. Called once, by the owning store. */
  listen(listener: (event: CompactorEvent) => void): void;
  /**
   * Whether to run this job of a store on `fileSystem`. The store runs a job that is declined
   * itself, and counts no failure.
   * @default every job is accepted
   */
  accepts?(job: CompactionJob, fileSystem: FileSystem): boolean;
  /**
   * Starts a job. Progress and completion must be reported asynchronously. If the worker dies, the
   * job must be reported as failed.
   */
  run(job: CompactionJob): void;
  /**
   * Cancels a job, on a best-effort basis. The job sends its final event once it no longer accesses
   * any file, and the store then removes its output.
   */
  cancel(jobId: number): void;
  /** The clock on which the engine measures `compactorTimeoutMs`. */
  readonly clock: Pick<Clock, 'setTimer'>;
  /**
   * Stops the compactor and resolves once it no longer accesses any file. Called by the closing
   * store.
   */
  close(): Promise<void>;
}
