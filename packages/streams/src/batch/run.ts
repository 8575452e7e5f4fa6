/** Runs a job: on this machine's threads, or on workers that a transport reaches. */

import { systemClock } from '@ds/clock';
import {
  anyOf,
  arrayOf,
  byteStore,
  callable,
  checkOptions,
  type Fields,
  integer,
  name as nameKind,
  orAborted,
  positive,
  recordOf,
  required,
  signal as signalKind,
  TRANSPORT,
  validator,
} from '@ds/internal';
import { ENCODING } from '@ds/internal/records';
import type { WithTypedView } from '@ds/storage';
import type { Transport } from '@ds/transport';
import {
  type BatchResult,
  Coordinator,
  type CoordinatorOptions,
  type Pool,
  type Progress,
} from './coordinator.ts';
import { COLUMNS, FORMAT } from './dataset.ts';
import { type InputKeys, isSkipped, type PlacedSplit, planSplits } from './formats/input.ts';
import { type OutputOptions, outputEncoder } from './formats/output.ts';
import { localPool, newSessionId } from './host.ts';
import { canonicalKey, isFolder, localFiles } from './node/files.ts';
import { type LoadedJob, loadJob } from './node/job-file.ts';
import { MAX_PARTITIONS } from './protocol.ts';
import { RemotePool } from './remote-pool.ts';
import type { JobSpec } from './scheduler.ts';
import { StoreScratch } from './scratch.ts';
import { linesOf } from './segments.ts';
import { hostOf, WORKER_FIELDS, type WorkerOptions } from './worker-options.ts';

/** The options of {@link collectDataset} and {@link runDataset}. */
export interface CollectOptions<Row = unknown> extends WorkerOptions<Row> {
  /** For each input of the job: a file or key, a folder or prefix that ends in `/`, or a list. */
  readonly inputs: Readonly<Record<string, InputKeys>>;
  /** The encoding of the text files of each dataset that names none of its own. @default 'utf-8' */
  readonly encoding?: string | undefined;
  /** The export of the job file. @default 'default' */
  readonly exportName?: string | undefined;
  /**
   * The number of parallel tasks of each reduction, sort and shuffled join, up to 4,096. Raise it
   * if you have more than 16 threads in total.
   * @default 16
   */
  readonly partitions?: number | undefined;
  /** The heap that a shuffle or join of one task may fill before it spills. @default 32 MiB */
  readonly memoryBytes?: number | undefined;
  /**
   * How many bytes of input one task reads, if the file's format can be split. Small files are
   * combined up to this size, as long as at least `partitions` tasks remain.
   * @default 16 MiB
   */
  readonly splitBytes?: number | undefined;
  /**
   * The job fails when one task has failed this many times because of its thread, worker or store.
   * An error in one of your functions or in an input fails the job immediately.
   * @default 4
   */
  readonly maxAttempts?: number | undefined;
  /** Reaches the `workers`. Required with them. */
  readonly transport?: Transport | undefined;
  /**
   * The nodes that call `serveBatch`, which may include this one. The run proceeds with those that
   * respond, and the others join when they do.
   * @default this process alone
   */
  readonly workers?: readonly string[] | undefined;
  /** A worker that does not respond for this long counts as lost. @default 10,000 */
  readonly timeoutMs?: number | undefined;
  /** Receives the progress as tasks finish. */
  readonly onProgress?: ((progress: Progress) => void) | undefined;
  /** Cancels the run. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of {@link runDataset}. */
export interface RunDatasetOptions extends CollectOptions, OutputOptions {
  /** The file or key of the result. It is replaced atomically when the job has succeeded. */
  readonly output: string;
}

const NAMES = validator(
  'a non-empty array of non-empty strings',
  (value) => arrayOf(nameKind).accepts(value) && (value as string[]).length > 0,
);
export const COLLECT_FIELDS: Fields<CollectOptions> = {
  ...WORKER_FIELDS,
  inputs: required(recordOf(anyOf('a name or a list of names', nameKind, NAMES))),
  encoding: ENCODING,
  exportName: nameKind,
  partitions: integer(1, MAX_PARTITIONS),
  memoryBytes: integer(1_024),
  splitBytes: integer(1),
  maxAttempts: integer(1),
  transport: TRANSPORT,
  workers: NAMES,
  timeoutMs: positive,
  onProgress: callable,
  signal: signalKind,
};
export const OUTPUT_FIELDS: Fields<OutputOptions & { readonly output: string }> = {
  output: required(nameKind),
  outputFormat: FORMAT,
  outputColumns: COLUMNS,
};

/**
 * Runs a job, and writes its rows to one file or object.
 * @throws {StreamsError} and leaves the previous output, if any, unchanged
 *
 * @example
 * ```ts
 * await runDataset({ job: 'job.mjs', inputs: { sales: 'sales/' }, output: 'totals.jsonl' });
 * ```
 */
export async function runDataset(given: WithTypedView<RunDatasetOptions>): Promise<BatchResult> {
  const options = checkOptions('runDataset', given, { ...COLLECT_FIELDS, ...OUTPUT_FIELDS });
  const { output, objects = localFiles } = options;
  const encode = await outputEncoder(output, options);
  await checkOutput(output, options);
  return run(options, (lines) => objects.put(output, encode(lines)));
}

/**
 * Checks the output's name before the job starts. Rejects a name that the next run would read as
 * input, or one that would otherwise fail only after all the work is done.
 */
export async function checkOutput(
  output: string,
  options: WithTypedView<CollectOptions>,
): Promise<void> {
  const { inputs, objects = localFiles } = options;
  const isLocal = objects === localFiles;
  if (isLocal && (await isFolder(output))) {
    throw new RangeError(`output must be a file, but ${output} is a folder: choose another name`);
  }
  const target = isLocal ? await canonicalKey(output) : output;
  for (const input of Object.values(inputs).flat()) {
    if (!input.endsWith('/')) continue;
    const folder = isLocal ? `${await canonicalKey(input)}/` : input;
    if (!target.startsWith(folder) || isSkipped(target.slice(folder.length))) continue;
    throw new RangeError(
      `the output ${output} is inside the input ${input}, so the next run would read it: ` +
        'write it elsewhere, or start its name with _',
    );
  }
}

/**
 * Runs a job, and returns its rows, which must fit in memory.
 *
 * @example
 * ```ts
 * const job = dataset('sales', { columns: { shop: 'string', price: 'number' } }).sortBy('price');
 * const { rows } = await collectDataset({ job, inputs: { sales: 'sales.csv' } });
 * ```
 */
export async function collectDataset<Row = unknown>(
  given: WithTypedView<CollectOptions<Row>>,
): Promise<BatchResult & { readonly rows: Row[] }> {
  const options = checkOptions(
    'collectDataset',
    given as WithTypedView<CollectOptions>,
    COLLECT_FIELDS,
  );
  let rows: Row[] = [];
  const result = await run(options, async (bytes) => {
    rows = [];
    for await (const lines of linesOf(bytes)) {
      for (const row of JSON.parse(`[${lines.join(',')}]`) as Row[]) rows.push(row);
    }
  });
  return { ...result, rows };
}

async function run(
  options: WithTypedView<CollectOptions>,
  deliver: CoordinatorOptions['deliver'],
): Promise<BatchResult> {
  const { transport, workers, onProgress, signal } = options;
  if ((transport === undefined) !== (workers === undefined)) {
    throw new TypeError('transport and workers must be given together');
  }
  if (workers !== undefined && (options.threads !== undefined || options.scratch !== undefined)) {
    throw new TypeError('with workers, threads and scratch must be given to serveBatch');
  }
  signal?.throwIfAborted();
  const loaded = await loadJob(options.job);
  const job = await orAborted(specOf(loaded, options), signal);
  return new Coordinator({ job, pool: poolOf(loaded, options), deliver, onProgress, signal }).run();
}

/** Checks the inputs against the job, and divides them into splits. */
export async function specOf(
  { plans }: LoadedJob,
  options: WithTypedView<CollectOptions>,
): Promise<JobSpec> {
  const { inputs, objects = localFiles, exportName = 'default', maxAttempts = 4 } = options;
  const { partitions = 16, memoryBytes = 32 * 2 ** 20, splitBytes = 16 * 2 ** 20 } = options;
  const plan = plans.get(exportName);
  if (plan === undefined) {
    const known = [...plans.keys()].join(', ');
    throw new RangeError(
      `the job has no dataset '${exportName}': choose one of its exports, ${known}`,
    );
  }
  const names = new Set(
    plan.stages.flatMap(({ source }) => (source.kind === 'input' ? source.name : [])),
  );
  const given = Object.keys(inputs);
  if (![...names].every((name) => given.includes(name))) {
    const [expected, got] = [[...names].join(', '), given.join(', ') || 'none'];
    throw new TypeError(
      `inputs must name each dataset that the job reads (${expected}), got ${got}`,
    );
  }
  const settings = { splitBytes, minSplits: partitions, signal: options.signal };
  const splits = new Map<number, PlacedSplit[]>();
  for (const [index, { source }] of plan.stages.entries()) {
    if (source.kind !== 'input') continue;
    const input = { ...source.options, encoding: source.options.encoding ?? options.encoding };
    splits.set(index, await planSplits(objects, inputs[source.name]!, input, settings));
  }
  return { plan, exportName, splits, partitions, memoryBytes, maxAttempts };
}

function poolOf(job: LoadedJob, options: WithTypedView<CollectOptions>): Pool {
  const { transport, workers, name = 'batch', timeoutMs = 10_000 } = options;
  const { clock = systemClock, random = Math.random } = options;
  if (transport && workers) {
    return new RemotePool({ transport, name, clock, random }, workers, timeoutMs);
  }
  const scratch = options.scratch && new StoreScratch(byteStore(options.scratch), 'batch/local/');
  return localPool(hostOf(job, options, scratch), newSessionId(random));
}
