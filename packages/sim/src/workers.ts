/**
 * Parallel version of `explore` that uses worker threads.
 *
 * Each thread loads the scenario module and runs one seed at a time. Outcomes are processed in seed
 * order, and those after the last counted failure are discarded, so the result is independent of
 * the number of threads. A thread that exceeds `maxRunMs` is terminated, because an infinite loop
 * cannot be interrupted from inside.
 *
 * Cost: one request and response per seed.
 */
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { systemClock, type Timer } from '@ds/clock';
import { checkOptions, integer, number, required, validator } from '@ds/internal';
import { SimulationError } from './errors.ts';
import { type ExploreSettings, replayLine } from './runner/explore.ts';
import { type Exploration, emitArtifacts, type Failure, throwFailures } from './runner/failure.ts';
import { type SeedRange, seedRange } from './runner/seeds.ts';
import {
  failureOf,
  type Report,
  type Task,
  type ThreadSettings,
} from './runner/thread-messages.ts';
import { EXPLORE } from './validators.ts';

/** The options of {@link exploreInWorkers}. The result does not depend on the number of threads. */
export interface WorkerOptions<Result> extends ExploreSettings<Result> {
  /**
   * URL of a module that exports `scenario(seed, schedule)`. A worker thread imports it.
   * Its results must be structured-cloneable.
   */
  readonly scenario: URL | string;
  /** Number of worker threads. @default one per core */
  readonly workers?: number;
  /**
   * Wall-clock timeout for one run, after which it fails with `SIM_ENDLESS`. Starting a thread and
   * loading the scenario has a timeout of its own, which is the same but at least a minute.
   * @default 60000
   */
  readonly maxRunMs?: number;
}

const IN_WORKERS = {
  ...EXPLORE,
  scenario: required(validator('the URL of a module', isUrl, 'string')),
  workers: integer(1, 1_024),
  maxRunMs: number(1, 2 ** 31 - 1),
};

function isUrl(value: unknown): boolean {
  return value instanceof URL || (typeof value === 'string' && URL.canParse(value));
}

/** Maximum number of outcomes buffered behind a slow earlier seed. */
const MAX_AHEAD = 1_024;
/** The least timeout for starting a thread and loading the scenario. */
const MIN_START_MS = 60_000;

/**
 * Like `explore`, in worker threads.
 * @throws {SimulationError} `SIM_SCENARIO_FAILED`; its cause is `SIM_ENDLESS` if a run timed out
 */
export async function exploreInWorkers<Result>(
  options: WorkerOptions<Result>,
): Promise<Exploration> {
  return throwFailures(await collectFailuresInWorkers(options));
}

/** Like `collectFailures`, in worker threads. */
export async function collectFailuresInWorkers<Result>(
  options: WorkerOptions<Result>,
): Promise<Exploration> {
  const pool = new Pool(options);
  try {
    return await pool.run();
  } finally {
    await pool.close();
  }
}

type Outcome = { readonly failure: Failure } | { readonly result: unknown };

class Pool<Result> {
  readonly #options: WorkerOptions<Result>;
  readonly #settings: ThreadSettings;
  readonly #maxRunMs: number;
  readonly #threads: Thread[];
  readonly #range: SeedRange;
  readonly #outcomes = new Map<number, Outcome>();
  readonly #failures: Failure[] = [];
  /** Resolvers of the threads that are blocked by {@link MAX_AHEAD}. */
  readonly #waiting: (() => void)[] = [];
  #finish: (() => void) | undefined;
  #handedOut = 0;
  #done = 0;

  constructor(options: WorkerOptions<Result>) {
    checkOptions<object>('exploreInWorkers', options, IN_WORKERS);
    const { workers = availableParallelism(), maxRunMs = 60_000 } = options;
    this.#options = options;
    this.#range = seedRange(options);
    const { command } = options;
    this.#settings = { scenario: String(options.scenario), command };
    this.#maxRunMs = maxRunMs;
    const count = Math.min(workers, this.#range.count);
    this.#threads = Array.from({ length: count }, () => this.#thread());
  }

  async run(): Promise<Exploration> {
    const { signal } = this.#options;
    signal?.throwIfAborted();
    const abort = (): void => void this.close(signal?.reason);
    signal?.addEventListener('abort', abort, { once: true });
    try {
      await new Promise<void>((resolve, reject) => {
        this.#finish = resolve;
        const work = this.#threads.map((thread) => this.#work(thread));
        Promise.all(work).then(() => resolve(), reject);
      });
      await this.#shrinkFirst();
    } finally {
      signal?.removeEventListener('abort', abort);
    }
    return { runs: this.#done, failures: this.#failures };
  }

  async close(reason: unknown = new Error('the exploration is over')): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close(reason)));
  }

  get #over(): boolean {
    const { maxFailures = 1 } = this.#options;
    return this.#done >= this.#range.count || this.#failures.length >= maxFailures;
  }

  async #work(thread: Thread): Promise<void> {
    while (!this.#over && this.#handedOut < this.#range.count) {
      if (this.#handedOut - this.#done >= MAX_AHEAD) {
        await this.#roomAhead();
        continue;
      }
      const seed = this.#range.first + this.#handedOut;
      this.#handedOut += 1;
      this.#outcomes.set(seed, await thread.run({ seed, shrinkRuns: 0 }));
      this.#takeInOrder();
    }
  }

  #roomAhead(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #takeInOrder(): void {
    const { onRun, onProgress } = this.#options;
    while (!this.#over) {
      const seed = this.#range.first + this.#done;
      const outcome = this.#outcomes.get(seed);
      if (outcome === undefined) break;
      this.#outcomes.delete(seed);
      if ('failure' in outcome) this.#failures.push(outcome.failure);
      else onRun?.(seed, outcome.result as Result);
      this.#done += 1;
      onProgress?.({ done: this.#done, total: this.#range.count });
    }
    for (const go of this.#waiting.splice(0)) go();
    // Work on later seeds is not needed any more.
    if (this.#over) this.#finish?.();
  }

  /** Reruns the first failure to shrink it. A run that timed out cannot be shrunk. */
  async #shrinkFirst(): Promise<void> {
    const [first] = this.#failures;
    const { shrinkRuns = 1_000, onArtifact } = this.#options;
    if (first === undefined) return;
    if (shrinkRuns > 0 && first.traceHash !== undefined) {
      const thread = this.#thread();
      this.#threads.push(thread);
      const again = await thread.run({ seed: first.seed, shrinkRuns });
      // Keep the original failure if shrinking timed out.
      if ('failure' in again && again.failure.shrunk !== undefined) {
        this.#failures[0] = again.failure;
      }
    }
    if (onArtifact !== undefined) emitArtifacts(this.#failures[0] ?? first, onArtifact);
  }

  #thread(): Thread {
    return new Thread(this.#settings, this.#maxRunMs);
  }
}

/** One worker thread, which is replaced after a timeout or crash. */
class Thread {
  readonly #settings: ThreadSettings;
  readonly #maxRunMs: number;
  #worker: Worker | undefined;
  #abandon: ((reason: unknown) => void) | undefined;
  #closed: { readonly reason: unknown } | undefined;

  constructor(settings: ThreadSettings, maxRunMs: number) {
    this.#settings = settings;
    this.#maxRunMs = maxRunMs;
  }

  /** Runs a task. Rejects if the thread is closed; a run that kills its worker counts as failed. */
  async run(task: Task): Promise<Outcome> {
    const worker = this.#start();
    return new Promise((resolve, reject) => {
      let watchdog: Timer | undefined;
      const settle = (settled: () => void): void => {
        watchdog?.cancel();
        this.#abandon = undefined;
        worker.off('message', onMessage).off('error', onError).off('exit', onExit);
        settled();
      };
      const end = (outcome: Outcome): void => settle(() => resolve(outcome));
      const watch = (limitMs: number): void => {
        watchdog?.cancel();
        const giveUp = (): void => end({ failure: this.#endless(task, limitMs) });
        watchdog = systemClock.setTimer(limitMs, giveUp);
      };
      const onMessage = (report: Report): void => {
        if (report.kind === 'called') watch(this.#maxRunMs);
        else if (report.kind === 'passed') end({ result: report.result });
        else end({ failure: failureOf(report.failure) });
      };
      const onError = (error: unknown): void => end({ failure: this.#lost(task, error) });
      const onExit = (code: number): void => {
        onError(new Error(`the run ended its worker thread with code ${code}`));
      };
      this.#abandon = (reason) => settle(() => reject(reason));
      watch(Math.max(this.#maxRunMs, MIN_START_MS));
      worker.on('message', onMessage).on('error', onError).on('exit', onExit);
      worker.postMessage(task);
    });
  }

  async close(reason: unknown): Promise<void> {
    this.#closed ??= { reason };
    this.#abandon?.(reason);
    await this.#worker?.terminate();
  }

  #start(): Worker {
    if (this.#closed !== undefined) throw this.#closed.reason;
    this.#worker ??= new Worker(workerProgram(), { workerData: this.#settings });
    return this.#worker;
  }

  #endless(task: Task, limitMs: number): Failure {
    const { seed } = task;
    const message = `seed ${seed} has not ended within ${limitMs} ms of wall time`;
    return this.#lost(task, new SimulationError('SIM_ENDLESS', message, { seed }));
  }

  /** Discards the worker and reports the run as failed. The next seed starts a new worker. */
  #lost({ seed }: Task, error: unknown): Failure {
    void this.#worker?.terminate();
    this.#worker = undefined;
    const replay = replayLine(seed, this.#settings.command);
    return { seed, error, replay, traceHash: undefined, shrunk: undefined };
  }
}

/** Locates worker.js, which is built next to this module or the chunk that contains it. */
function workerProgram(): URL {
  if (import.meta.url.endsWith('.ts')) {
    throw new TypeError('worker threads cannot load TypeScript: build the package first');
  }
  return new URL('./worker.js', import.meta.url);
}
