/** The options that a local run and a worker share, and the host that they describe. */
import { type Clock, systemClock } from '@ds/clock';
import {
  callable,
  type Fields,
  integer,
  MONOTONIC_CLOCK,
  object,
  required,
  validator,
  word,
} from '@ds/internal';
import type { KeyValueStore, WithTypedView } from '@ds/storage';
import { DATASET, type Dataset } from './dataset.ts';
import { type BatchObjects, OBJECTS } from './formats/objects.ts';
import { Host, inlineExecutor } from './host.ts';
import { localFiles } from './node/files.ts';
import type { LoadedJob } from './node/job-file.ts';
import { FileScratch } from './node/scratch-file.ts';
import { ThreadPool } from './node/threads.ts';
import { MAX_THREADS } from './protocol.ts';
import type { Scratch } from './scratch.ts';

export interface WorkerOptions<Row = unknown> {
  /**
   * The path or URL of a job file, or a dataset. A dataset cannot be passed to worker threads, so
   * it runs in the calling thread.
   */
  readonly job: string | URL | Dataset<Row>;
  /** Holds the inputs and the output. @default local files */
  readonly objects?: BatchObjects | undefined;
  /**
   * Holds the intermediate data between stages, under keys that start with `batch/`. The default is
   * a file in `TMPDIR`, which disappears even if the process is killed.
   * @default a temporary file
   */
  readonly scratch?: KeyValueStore | undefined;
  /**
   * The number of worker threads. With 0, or a dataset as `job`, tasks run in the calling thread
   * and block it for up to a row group or a spill at a time.
   * @default one per core for a job file
   */
  readonly threads?: number | undefined;
  /**
   * The transport channel of the workers. Use one per job file.
   * @default 'batch'
   */
  readonly name?: string | undefined;
  /**
   * The source of time.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
  /**
   * Returns a number in [0, 1). Replace it for simulation.
   * @default Math.random
   */
  readonly random?: (() => number) | undefined;
}

export const WORKER_FIELDS: Fields<WorkerOptions> = {
  job: required(
    validator(
      'the path or URL of a job file, or a dataset',
      (job) =>
        (typeof job === 'string' && job !== '') || job instanceof URL || DATASET.accepts(job),
    ),
  ),
  objects: OBJECTS,
  scratch: object<KeyValueStore>('a KeyValueStore', 'get', 'write'),
  threads: integer(0, MAX_THREADS),
  name: word(64),
  clock: MONOTONIC_CLOCK,
  random: callable,
};

export function hostOf(
  job: LoadedJob,
  options: WithTypedView<WorkerOptions>,
  scratch: Scratch | undefined,
): Host {
  const { objects = localFiles, threads, clock = systemClock } = options;
  if (job.url === undefined && threads) {
    throw new TypeError(
      'threads requires a job file, because functions cannot be sent to a thread: export the ' +
        'dataset from a module, and pass its path as job',
    );
  }
  const executor =
    job.url === undefined || threads === 0
      ? inlineExecutor(job.plans)
      : new ThreadPool(job.url, threads);
  return new Host({ objects, scratch: scratch ?? new FileScratch(), executor, clock });
}
