/** A {@link Compactor} that runs one store's jobs in the shared pool of worker threads. */
import { type Clock, systemClock } from '@ds/clock';
import { assertArgument, messageOf } from '@ds/internal';
import type { FileSystem } from '@ds/storage';
import { type HostAccess, hostAccessOf } from '@ds/storage/internal/node';
import type { CompactionJob } from './compaction-job.ts';
import type { Compactor, CompactorEvent } from './compactor.ts';
import { type PooledJob, type ThreadPool, threadPoolFor } from './thread-pool.ts';

/** Starting a thread takes about as much CPU time as merging this many bytes. */
export const MIN_JOB_BYTES: number = 2 * 1024 * 1024;
/** The one codec, besides Snappy, that compaction-worker.ts has. */
const DEFLATE_ID = 1;

/** The options of {@link workerCompactor}. */
export interface WorkerCompactorOptions {
  /**
   * URL of this package's built `compaction-worker.js`, for bundlers that move files.
   * @default the file next to this module
   */
  readonly program?: URL;
  /**
   * The source of the idle timer and the job timeout.
   * @default systemClock
   */
  readonly clock?: Pick<Clock, 'setTimer'> | undefined;
  /**
   * A compaction of tables with fewer bytes runs on the calling thread.
   * @default 2097152 (2 MiB)
   */
  readonly minJobBytes?: number;
}

/**
 * Creates a compactor for `openLsmStore`. Each store needs its own, and all of them share one pool
 * of worker threads, which start on demand and exit after 0.4 seconds without work.
 *
 * The store runs a compaction itself if it is small, if no thread can start, if it needs a custom
 * codec, or if its files are not those of `nodeFileSystem()` or `privateFileSystem()`. It also
 * validates the results of a thread, and reruns a failed job.
 *
 * @example
 * ```ts
 * const store = await openLsmStore({ directory, fileSystem, compactor: workerCompactor() });
 * ```
 */
export function workerCompactor(options: WorkerCompactorOptions = {}): Compactor {
  const { program, clock = systemClock, minJobBytes = MIN_JOB_BYTES } = options;
  assertArgument(minJobBytes >= 0, `minJobBytes must be a number from 0 up, got ${minJobBytes}`);
  const found = program ?? ownProgram();
  const pool = found ? threadPoolFor(found) : undefined;
  return new WorkerCompactor(pool, clock, minJobBytes, program === undefined);
}

/** The URL of compaction-worker.js, unless this module cannot know its own. */
export function ownProgram(): URL | undefined {
  try {
    return new URL('./compaction-worker.js', import.meta.url);
  } catch {
    // A bundle in CommonJS has no `import.meta.url`.
    return undefined;
  }
}

class WorkerCompactor implements Compactor {
  readonly clock: Compactor['clock'];
  readonly #pool: ThreadPool | undefined;
  readonly #minJobBytes: number;
  /** Another program may have further codecs. */
  readonly #isOwnProgram: boolean;
  #listener: (event: CompactorEvent) => void = () => {};
  #access: HostAccess | undefined;
  /** The jobs that a thread may still be working on, by id. */
  readonly #jobs = new Map<number, PooledJob>();
  #isClosed = false;

  constructor(
    pool: ThreadPool | undefined,
    clock: Compactor['clock'],
    minJobBytes: number,
    isOwnProgram: boolean,
  ) {
    this.#pool = pool;
    this.clock = clock;
    this.#minJobBytes = minJobBytes;
    this.#isOwnProgram = isOwnProgram;
  }

  listen(listener: (event: CompactorEvent) => void): void {
    this.#listener = listener;
  }

  accepts({ inputs, below, codecIds = [] }: CompactionJob, fileSystem: FileSystem): boolean {
    this.#access = hostAccessOf(fileSystem);
    const jobBytes = [...inputs, ...below].reduce((sum, { bytes }) => sum + bytes, 0);
    if (this.#access === undefined || jobBytes < this.#minJobBytes) return false;
    if (this.#isOwnProgram && codecIds.some((id) => id !== DEFLATE_ID)) return false;
    return this.#pool?.isWorthTrying() ?? false;
  }

  run(job: CompactionJob): void {
    if (this.#isClosed) return;
    const report = (event: CompactorEvent): void => {
      if (event.type !== 'progress') this.#jobs.delete(job.id);
      this.#listener(event);
    };
    try {
      if (this.#pool === undefined) throw new Error('compaction-worker.js cannot be located');
      // A wrapper of this compactor may not have passed `accepts` on.
      const { isPrivate = false, locate = (path: string) => path } = this.#access ?? {};
      const request = { ...job, directory: locate(job.directory), isPrivate };
      this.#jobs.set(
        job.id,
        this.#pool.run(() => request, this.clock, report),
      );
    } catch (error) {
      const failure = { type: 'failed', job: job.id, reason: messageOf(error) } as const;
      void Promise.resolve(failure).then(report);
    }
  }

  cancel(jobId: number): void {
    this.#jobs.get(jobId)?.cancel();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const jobs = [...this.#jobs.values()];
    for (const job of jobs) job.cancel();
    await Promise.all(jobs.map(({ ended }) => ended));
    await this.#pool?.endIdleThreads(this.clock);
  }
}
