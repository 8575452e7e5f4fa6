/** Opens a durable job and runs the tasks that this worker owns. */
import { type Clock, deadline, sleep, systemClock } from '@ds/clock';
import {
  signal as abortSignal,
  argument,
  assertArgument,
  callable,
  checkOptions,
  eitherSignal,
  integer,
  invokeSafely,
  object,
  onAbort,
  oneOf,
  orAborted,
  required,
  runUntraced,
  text,
  validator,
  word,
} from '@ds/internal';
import type { Journal } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { StreamsError } from '../errors.ts';
import { sinksOf } from '../graph.ts';
import type { Pipeline, Untyped } from '../pipeline.ts';
import type { Input } from '../test-driver.ts';
import { MAX_KEY_BYTES, StateCache } from './cache.ts';
import { publish } from './diagnostics.ts';
import {
  type Commit,
  changelogStream,
  codeOf,
  commitOf,
  MAX_TIME,
  shuffleStream,
} from './format.ts';
import { claimName, lastRecord } from './manifest.ts';
import { partitionOf, type Stage, stagesOf, taskName } from './plan.ts';
import { arraySource, type Groups, type Sink, type Source } from './ports.ts';
import { inputsOf } from './processor.ts';
import { isPermanent, type JobContext, TaskRunner, type TaskStatus } from './task-runner.ts';

export interface JobOptions {
  /** Names the job's state in the journal: 1 to 100 bytes, without `/`. */
  readonly name: string;
  readonly pipeline: Pipeline;
  /** Holds the state, the repartition streams and the sinks. */
  readonly journal: Journal<Untyped>;
  /** One per source of the pipeline. An array is a bounded source with one partition. */
  readonly sources: Readonly<Record<string, Source | readonly Input[]>>;
  /** One per sink of the pipeline, side outputs included. */
  readonly sinks?: Readonly<Record<string, Sink>> | undefined;
  /** Shares the tasks with other workers. @default this worker runs all tasks */
  readonly groups?: Groups | undefined;
  /** Caches the state, in keys that start with the bytes `00 73`. @default a store in memory */
  readonly store?: KeyValueStore | undefined;
  /** Tasks per stateful stage, fixed for the job's life. @default the most of any source */
  readonly partitions?: number | undefined;
  /** The most items that a task consumes per commit. @default 4096 */
  readonly batchSize?: number | undefined;
  /** A commit with more state and output is split into several appends. @default 512 KiB */
  readonly maxAppendBytes?: number | undefined;
  /** A changelog is compacted at this size or at twice its live state, if larger. @default 1 MiB */
  readonly compactAfterBytes?: number | undefined;
  /** Limits opening, each query and each append. @default 30_000 */
  readonly timeoutMs?: number | undefined;
  /** Receives the error that stops the job and rejects `done`. @default logs a warning */
  readonly onError?: ((error: unknown) => unknown) | undefined;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
  /** @default Math.random */
  readonly random?: (() => number) | undefined;
}

export interface JobStatus {
  readonly state: 'running' | 'ended' | 'failed' | 'closed';
  /** Why the job failed. */
  readonly error: unknown;
  /** The tasks that this worker owns. */
  readonly tasks: readonly Readonly<TaskStatus>[];
}

export interface Job extends AsyncDisposable {
  /** Resolves after `close`, or when bounded sources are fully processed. Rejects on a failure. */
  readonly done: Promise<void>;
  /** The committed row of a named aggregate, whichever worker owns the key. */
  query<V = Untyped>(table: string, key: string, options?: WaitOptions): Promise<V | undefined>;
  /** Resolves once each task in turn, on any worker, has committed all of its input. */
  caughtUp(options?: WaitOptions): Promise<void>;
  status(): JobStatus;
  /** Stops this worker. Uncommitted work is repeated by the next owner. */
  close(): Promise<void>;
}

interface WaitOptions {
  readonly signal?: AbortSignal | undefined;
}

const POLL_MS = 20;
const ANY_OBJECT = validator<never>(
  'an object',
  (value) => typeof value === 'object' && value !== null,
);
const SOURCE = validator<Source | readonly Input[]>(
  'an array, or a source with partitions and read',
  (value) => {
    const { partitions, read } = (value ?? {}) as Source;
    return Array.isArray(value) || (integer(1).accepts(partitions) && typeof read === 'function');
  },
);

/**
 * @throws {StreamsError} `STREAMS_PIPELINE_CHANGED` if the name has the state of another pipeline
 */
export async function openJob(options: JobOptions): Promise<Job> {
  const given = checkOptions('openJob', options, {
    name: required(word(100)),
    pipeline: required(object<Pipeline>('a Pipeline', 'fingerprint')),
    journal: required(object<Journal<unknown>>('a Journal', 'append', 'read', 'head', 'retain')),
    sources: required(ANY_OBJECT),
    sinks: ANY_OBJECT,
    groups: object<Groups>('an object with assign, such as a broker', 'assign'),
    store: object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write'),
    partitions: integer(1, 256),
    batchSize: integer(1, 1_000_000),
    maxAppendBytes: integer(256),
    compactAfterBytes: integer(1),
    timeoutMs: integer(1, 2 ** 31 - 1),
    clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
    onError: callable,
    random: callable,
  });
  const { name, pipeline, journal, clock = systemClock, random = Math.random } = given;
  const { batchSize = 4_096, compactAfterBytes = 2 ** 20, timeoutMs = 30_000 } = given;
  const { maxAppendBytes = 2 ** 19, store = new MemoryStore() } = given;
  if (store.maxKeyBytes < MAX_KEY_BYTES) {
    throw new RangeError(
      `openJob: the store's maxKeyBytes must be at least ${MAX_KEY_BYTES}, got ${store.maxKeyBytes}`,
    );
  }
  assertArgument(!name.includes('/'), `openJob: name must not contain '/', got '${name}'`);
  const names = pipeline.nodes.flatMap(({ source }) => (source ? [source.name] : []));
  assertArgument(names.length > 0, 'openJob: the pipeline must have a source');
  const fields = (keys: string[], field: unknown) =>
    Object.fromEntries(keys.map((key) => [key, field])) as never;
  checkOptions('openJob: sources', given.sources, fields(names, required(SOURCE)));
  const sink = required(object<Sink>('a topic, a queue or another sink', 'writes'));
  checkOptions('openJob: sinks', given.sinks ?? {}, fields(sinksOf(pipeline.nodes), sink));
  const sinks = new Map(Object.entries(given.sinks ?? {}));
  for (const [label, output] of sinks) {
    if ((output.journal ?? journal) === journal) continue;
    throw new TypeError(
      `openJob: sink '${label}' is on another journal; open its broker on the job's journal`,
    );
  }
  const sources = new Map(
    Object.entries(given.sources).map(([key, it]) => [
      key,
      Array.isArray(it) ? arraySource(it) : (it as Source),
    ]),
  );
  const partitions =
    given.partitions ?? Math.max(...[...sources.values()].map((it) => it.partitions));
  const stages = stagesOf(pipeline.nodes, (node) =>
    node ? sources.get(node.source!.name)!.partitions : partitions,
  );
  const layout = {
    pipeline: pipeline.fingerprint(),
    partitions: stages.map((it) => it.partitions),
    sources: names.map((key) => sources.get(key)!.name ?? null),
  };
  const limit = deadline(clock, timeoutMs);
  const newId = `${clock.now()}-${Math.floor(random() * 2 ** 52).toString(36)}`;
  const claim = orAborted(claimName(journal, name, layout, newId, limit.signal), limit.signal);
  const id = await claim.finally(() => limit[Symbol.dispose]());
  const limits = { batchSize, maxAppendBytes, compactAfterBytes, timeoutMs };
  const context = { name, journal, sources, sinks, clock, ...limits };
  const job = new JobWorker(context, stages, id, store, given.groups);
  const warn = (error: unknown): void => console.warn(`@ds/streams: job '${name}' failed:`, error);
  job.done.catch((error) => invokeSafely('@ds/streams: onError', given.onError ?? warn, error));
  return job;
}

class JobWorker implements Job {
  readonly done: Promise<void>;
  readonly #job: JobContext;
  readonly #stages: readonly Stage[];
  readonly #caches = new Map<string, StateCache>();
  readonly #runners = new Map<TaskRunner, Promise<void>>();
  /** Stops the tasks. */
  readonly #stop = new AbortController();
  /** Rejects queries and waits. They outlive the tasks of a bounded job. */
  readonly #closed = new AbortController();
  #state: JobStatus['state'] = 'running';

  constructor(
    job: JobContext,
    stages: readonly Stage[],
    id: string,
    store: KeyValueStore,
    groups: Groups | undefined,
  ) {
    this.#job = job;
    this.#stages = stages;
    for (const [stage, partition] of this.#tasks()) {
      const task = taskName(stage, partition);
      this.#caches.set(
        task,
        new StateCache(job.journal, store, id, changelogStream(job.name, task)),
      );
    }
    this.done = runUntraced(() => this.#run(groups));
  }

  async query<V>(table: string, key: string, options?: WaitOptions): Promise<V | undefined> {
    const named = this.#stages.flatMap((stage) =>
      stage.nodes.flatMap((node) => (node.name ? [{ stage, node }] : [])),
    );
    assertArgument(
      named.length > 0,
      "query: the pipeline has no named aggregate; name one, as in count({ name: 'totals' })",
    );
    argument('query: table', table, oneOf(...named.map(({ node }) => node.name!)));
    argument('query: key', key, text);
    const limit = deadline(this.#job.clock, this.#job.timeoutMs, this.#signalOf('query', options));
    const { stage, node } = named.find((it) => it.node.name === table)!;
    const cache = this.#caches.get(taskName(stage, partitionOf(key, stage.partitions)))!;
    const row = cache.read(limit.signal, () => cache.get(`${node.id}/rows`, key) as V | undefined);
    return orAborted(row, limit.signal).finally(() => limit[Symbol.dispose]());
  }

  async caughtUp(options?: WaitOptions): Promise<void> {
    const signal = this.#signalOf('caughtUp', options);
    for (const [stage, partition] of this.#tasks()) {
      while (!(await orAborted(this.#isCaughtUp(stage, partition, signal), signal))) {
        await sleep(this.#job.clock, POLL_MS, signal);
      }
    }
  }

  status(): JobStatus {
    const tasks = [...this.#runners.keys()].map(({ status }) => ({ ...status }));
    const error = this.#state === 'failed' ? this.#closed.signal.reason : undefined;
    return { state: this.#state, error, tasks };
  }

  async close(): Promise<void> {
    if (this.#state !== 'failed') this.#state = 'closed';
    this.#closed.abort(
      new StreamsError('STREAMS_CLOSED', `job '${this.#job.name}' is closed; open it again`),
    );
    this.#stop.abort();
    await Promise.allSettled([this.done]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(groups: Groups | undefined): Promise<void> {
    const { signal } = this.#stop;
    const { name, sources } = this.#job;
    const partitions = Math.max(...this.#stages.map((stage) => stage.partitions));
    const own = (partition: number, revoked: AbortSignal) =>
      this.#own(partition, eitherSignal(revoked, signal));
    const work = async (): Promise<unknown> => {
      if (groups === undefined) {
        return Promise.all(Array.from({ length: partitions }, (_, at) => this.#own(at, signal)));
      }
      await groups.assign({ group: `ds-streams-${name}`, partitions, signal }, own);
      // `fail` ignores this error if the job has stopped first.
      const message = `the group of job '${name}' closed while the job was running; close the job before its broker`;
      throw new StreamsError('STREAMS_CLOSED', message);
    };
    const isBounded = [...sources.values()].every((source) => source.bounded);
    const waits = [work(), ...(isBounded ? [this.#awaitEnd(signal)] : [])];
    const fail = (error: unknown): void => (signal.aborted ? undefined : this.#fail(error));
    await Promise.all(waits.map((wait) => wait.catch(fail)));
    this.#stop.abort();
    await Promise.all(this.#runners.values());
    if (this.#state === 'failed') throw this.#closed.signal.reason;
    if (this.#state === 'running') this.#state = 'ended';
  }

  /** Runs the tasks with this partition number until they are revoked. */
  async #own(partition: number, signal: AbortSignal): Promise<void> {
    const stages = this.#stages.filter((stage) => partition < stage.partitions);
    const runners = stages.map((stage) => {
      const runner = new TaskRunner(
        this.#job,
        stage,
        partition,
        this.#caches.get(taskName(stage, partition))!,
      );
      this.#runners.set(
        runner,
        runner.run(signal).catch((error) => this.#fail(error)),
      );
      return runner;
    });
    await Promise.all(runners.map((runner) => this.#runners.get(runner)));
    if (!signal.aborted) await new Promise((resolve) => onAbort(signal, () => resolve(undefined)));
    // The tasks of a job that has stopped stay in its status.
    if (!this.#stop.signal.aborted) for (const runner of runners) this.#runners.delete(runner);
  }

  /** Stops this worker when every task has ended, on any worker. */
  async #awaitEnd(signal: AbortSignal): Promise<void> {
    for (const [stage, partition] of this.#tasks()) {
      while (
        (await orAborted(this.#lastCommit(stage, partition, signal), signal))?.time !== MAX_TIME
      ) {
        await sleep(this.#job.clock, POLL_MS, signal);
      }
    }
    this.#stop.abort();
  }

  async #isCaughtUp(stage: Stage, partition: number, signal: AbortSignal): Promise<boolean> {
    const { name, journal, sources } = this.#job;
    const commit = await this.#lastCommit(stage, partition, signal);
    if (commit === undefined || commit.time === MAX_TIME) return commit !== undefined;
    for (const [index, input] of inputsOf(stage, partition).entries()) {
      const { offset } = commit.cursors[index]!;
      if (stage.source) {
        const source = sources.get(stage.source.source!.name)!;
        if (source.bounded) return false;
        try {
          for await (const page of source.read(partition, { after: offset || undefined, signal })) {
            if (page.length > 0) return false;
          }
        } catch (error) {
          // The task has moved on since, or is about to fail with a better error.
          if (codeOf(error).endsWith('_REMOVED')) return false;
          throw error;
        }
      } else {
        const stream = shuffleStream(
          name,
          input.node.id,
          input.partition,
          taskName(stage, partition),
        );
        if (offset < (await journal.head(stream))) return false;
      }
    }
    return true;
  }

  /** Undefined while a staged commit is being written or delivered. */
  async #lastCommit(
    stage: Stage,
    partition: number,
    signal: AbortSignal,
  ): Promise<Commit | undefined> {
    const { journal, name } = this.#job;
    try {
      const record = await lastRecord(
        journal,
        changelogStream(name, taskName(stage, partition)),
        signal,
      );
      const commit = record && commitOf(record);
      return commit?.pending === 0 ? commit : undefined;
    } catch (error) {
      if (isPermanent(error) || signal.aborted) throw error;
      publish('retry', { job: name, task: taskName(stage, partition), error });
      return undefined;
    }
  }

  *#tasks(): Iterable<[Stage, number]> {
    for (const stage of this.#stages) {
      for (let partition = 0; partition < stage.partitions; partition += 1)
        yield [stage, partition];
    }
  }

  #signalOf(who: string, options: WaitOptions | undefined): AbortSignal {
    const signal = eitherSignal(
      checkOptions(who, options, { signal: abortSignal }).signal,
      this.#closed.signal,
    );
    signal.throwIfAborted();
    return signal;
  }

  #fail(error: unknown): void {
    if (this.#state !== 'running') return;
    this.#state = 'failed';
    this.#closed.abort(error);
    this.#stop.abort();
    publish('error', { job: this.#job.name, error });
  }
}
