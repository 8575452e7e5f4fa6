/**
 * Drives one batch run: starts the task attempts that the scheduler assigns, and reads the final
 * tasks' outputs as the result.
 *
 * Invariant: the result never mixes outputs from before and after a recomputation. If an output is
 * lost while the result is being read, the result's stream throws, so that nothing is published.
 * Reading starts again from the beginning once the output has been recomputed.
 */
import { invokeSafely, offAbort, onAbort } from '@ds/internal';
import { StreamsError } from '../errors.ts';
import { type JobSpec, Scheduler, type SessionInfo } from './scheduler.ts';
import { LostSegment, type ReadBlocks, readSegment, type Segment } from './segments.ts';
import { failureOf, type Outcome, type Task } from './task.ts';
import { Warnings } from './warnings.ts';

export interface Session extends SessionInfo {
  /** `onRows` receives the input rows read so far. */
  run(task: Task, onRows: (rowsRead: number) => void): Promise<Outcome>;
  readonly read: ReadBlocks;
}

export interface PoolListener {
  join(sessions: readonly Session[]): void;
  leave(session: Session): void;
  fail(error: unknown): void;
}

/** The workers of a run. */
export interface Pool {
  start(listener: PoolListener): void;
  /** Cancels their tasks, and removes the run's intermediate data. */
  close(): Promise<void>;
}

/** The argument of `onProgress`. */
export interface Progress {
  /** The earliest stage that is unfinished. */
  readonly stage: string;
  /** Decreases when tasks must be recomputed. */
  readonly tasksDone: number;
  /** The number of tasks in all stages. */
  readonly tasks: number;
  /** Rows of the inputs so far. */
  readonly rowsRead: number;
  /** The workers that respond. */
  readonly workers: number;
}

/** The counters of a finished batch job. */
export interface BatchResult {
  /** Rows of the inputs. */
  readonly rowsRead: number;
  /** Titles and repeated headers in CSV and TSV inputs, which `rowsRead` does not include. */
  readonly rowsSkipped: number;
  /** Rows of the result. */
  readonly rowsWritten: number;
  /** The number of tasks in all stages. */
  readonly tasks: number;
  /** Attempts that ran on a node that stores their split. */
  readonly localTasks: number;
  /** Attempts that failed, or whose worker was lost. */
  readonly retries: number;
  /** Finished tasks that ran again because their output was lost. */
  readonly recomputed: number;
  /** How often `memoryBytes` forced data to the scratch store. */
  readonly spills: number;
  /** The size of the intermediate data. */
  readonly scratchBytes: number;
  /** Up to 20 warnings about the inputs, such as a row of totals, with the first of each kind. */
  readonly warnings: readonly string[];
}

export interface CoordinatorOptions {
  readonly job: JobSpec;
  readonly pool: Pool;
  /** Takes the result as JSON lines. It must have no effect if they throw. */
  readonly deliver: (lines: AsyncIterable<Uint8Array>) => Promise<unknown>;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

export class Coordinator {
  readonly #options: CoordinatorOptions;
  readonly #scheduler: Scheduler;
  readonly #sessions = new Map<string, Session>();
  /** The input rows that each running attempt has read. */
  readonly #rowsInFlight = new Map<number, number>();
  #failure: { readonly error: unknown } | undefined;
  #wake: () => void = () => {};

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    this.#scheduler = new Scheduler(options.job);
  }

  async run(): Promise<BatchResult> {
    const { pool, signal, job } = this.#options;
    const fail = (error: unknown): void => {
      this.#failure ??= { error };
      this.#wake();
    };
    const abort = (): void => fail(signal!.reason);
    onAbort(signal, abort);
    try {
      signal?.throwIfAborted();
      pool.start({
        join: (sessions) => this.#update(() => this.#join(sessions)),
        leave: ({ id }) => this.#update(() => this.#leave(id)),
        fail,
      });
      for (let attempts = 1; ; attempts += 1) {
        const segments = await this.#compute();
        const result = this.#result();
        const lost = await this.#deliver(segments);
        if (lost === undefined) return result;
        if (attempts >= job.maxAttempts) {
          const message = `reading the result failed ${attempts} times: ${lost.message}`;
          throw new StreamsError('STREAMS_TASK_FAILED', message);
        }
        this.#scheduler.dropOutputs(lost.session);
      }
    } finally {
      offAbort(signal, abort);
      await pool.close();
    }
  }

  async #compute(): Promise<Segment[]> {
    for (;;) {
      const changed = new Promise<void>((resolve) => (this.#wake = resolve));
      this.#throwIfFailed();
      this.#report();
      const result = this.#scheduler.result();
      if (result !== undefined) return result;
      for (const task of this.#scheduler.assign()) void this.#attempt(task);
      await changed;
    }
  }

  async #attempt(task: Task): Promise<void> {
    const outcome = await this.#sessions
      .get(task.session)!
      .run(task, (rows) => this.#update(() => this.#rowsInFlight.set(task.attempt, rows)))
      .catch(failureOf);
    this.#rowsInFlight.delete(task.attempt);
    this.#update(() => this.#scheduler.settle(task, outcome));
  }

  /** Returns the loss that interrupted the delivery, if any. */
  async #deliver(segments: readonly Segment[]): Promise<LostSegment | undefined> {
    const read: ReadBlocks = async (segment) => {
      const blocks = await this.#sessions.get(segment.session)?.read(segment);
      this.#throwIfFailed();
      return blocks ?? [];
    };
    // An object store may wrap the error of a body in its own.
    let interruption: unknown;
    async function* lines(): AsyncGenerator<Uint8Array> {
      try {
        for (const segment of segments) yield* readSegment(segment, read);
      } catch (error) {
        interruption = error;
        throw error;
      }
    }
    try {
      await this.#options.deliver(lines());
      return undefined;
    } catch (error) {
      if (interruption instanceof LostSegment) return interruption;
      throw interruption ?? error;
    }
  }

  #join(sessions: readonly Session[]): void {
    for (const session of sessions) {
      this.#sessions.set(session.id, session);
      this.#scheduler.join(session);
    }
  }

  #leave(id: string): void {
    this.#sessions.delete(id);
    this.#scheduler.leave(id);
  }

  #update(change: () => unknown): void {
    try {
      change();
    } catch (error) {
      this.#failure ??= { error };
    }
    this.#wake();
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #report(): void {
    const { onProgress } = this.#options;
    if (onProgress === undefined) return;
    const finished = this.#scheduler.outputs().flat();
    const rowsRead = sum([...finished.map((it) => it.rowsRead), ...this.#rowsInFlight.values()]);
    const progress = { ...this.#scheduler.status(), rowsRead };
    invokeSafely('@ds/streams: onProgress', onProgress, progress);
  }

  #result(): BatchResult {
    const { localTasks, retries, recomputed } = this.#scheduler;
    const byStage = this.#scheduler.outputs();
    const outputs = byStage.flat();
    const warnings = new Warnings();
    for (const text of outputs.flatMap((output) => output.warnings)) warnings.add(text);
    return {
      rowsRead: sum(outputs.map(({ rowsRead }) => rowsRead)),
      rowsSkipped: sum(outputs.map(({ rowsSkipped }) => rowsSkipped)),
      rowsWritten: sum(byStage.at(-1)!.map(({ rowsWritten }) => rowsWritten)),
      tasks: outputs.length,
      localTasks,
      retries,
      recomputed,
      spills: sum(outputs.map(({ spills }) => spills)),
      scratchBytes: sum(outputs.map(({ bytes }) => bytes)),
      warnings: warnings.list(),
    };
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
