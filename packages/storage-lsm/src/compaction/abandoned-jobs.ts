/**
 * Removes the output tables of compaction jobs that failed or were cancelled.
 *
 * A job's file numbers are never reused, so every table with one of them is garbage. A compactor
 * may keep writing after cancellation, so the directory is scanned twice: on cancellation, and when
 * the compactor reports that the job has ended.
 *
 * Cost: a directory listing per failed job.
 */
import { type FileSystem, StorageError } from '@ds/storage';
import { isKnownToBeMadeByStore } from '@ds/storage/internal';
import { parseFileName } from '../files/file-names.ts';
import type { CompactionJob } from './compaction-job.ts';
import { isOfJob } from './compaction-result.ts';
import type { CompactorEvent } from './compactor.ts';

/** Older jobs are no longer tracked; their tables are removed the next time the store opens. */
const MAX_JOBS = 64;

export interface AbandonedJobsOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly storeId: number;
}

export class AbandonedJobs {
  readonly #options: AbandonedJobsOptions;
  readonly #jobs: Pick<CompactionJob, 'id' | 'maxTables'>[] = [];
  #mayHaveTables = false;

  constructor(options: AbandonedJobsOptions) {
    this.#options = options;
  }

  /** Whether orphaned tables may exist. */
  get mayHaveTables(): boolean {
    return this.#mayHaveTables;
  }

  add({ id, maxTables }: CompactionJob): void {
    if (this.#jobs.push({ id, maxTables }) > MAX_JOBS) this.#jobs.shift();
    this.#mayHaveTables = true;
  }

  onEvent({ type, job }: CompactorEvent): void {
    if (type !== 'progress' && this.#jobs.some(({ id }) => id === job)) this.#mayHaveTables = true;
  }

  /** Removes the orphaned tables, yielding after each one. */
  async removeTables(): Promise<void> {
    if (!this.#mayHaveTables) return;
    const { fileSystem, directory } = this.#options;
    for (const name of fileSystem.list(directory)) {
      if (!this.#isOrphan(name)) continue;
      remove(fileSystem, `${directory}/${name}`);
      await fileSystem.syncDirectory(directory);
    }
    this.#mayHaveTables = false;
  }

  #isOrphan(name: string): boolean {
    const file = parseFileName(name);
    if (file?.kind !== 'table' || !this.#jobs.some((job) => isOfJob(file.number, job))) {
      return false;
    }
    const { fileSystem, directory, storeId } = this.#options;
    return isKnownToBeMadeByStore(fileSystem, `${directory}/${name}`, file.format, storeId);
  }
}

/** Ignores a missing file, which the compactor may have removed concurrently. */
function remove(fileSystem: FileSystem, path: string): void {
  try {
    fileSystem.remove(path);
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'STORAGE_NOT_FOUND')) throw error;
  }
}
