/**
 * Tracks a job submitted to a {@link Compactor} until it succeeds, fails, is cancelled or times out
 * for lack of progress.
 *
 * Invariant: a job settles once. Later events, and events of other jobs, are ignored.
 */
import { type CompactionJob, jobEntries } from './compaction-job.ts';
import { isOfJob } from './compaction-result.ts';
import type { Compactor, CompactorEvent } from './compactor.ts';
import type { Written } from './table-output.ts';

export type JobOutcome =
  | { readonly type: 'done'; readonly written: Written }
  | { readonly type: 'failed'; readonly reason: string };

export interface RemoteJobOptions {
  readonly compactor: Compactor;
  readonly timeoutMs: number;
  onProgress(): void;
  /** Called once. */
  onSettled(outcome: JobOutcome): void;
}

export class RemoteJob {
  readonly #job: CompactionJob;
  readonly #options: RemoteJobOptions;
  #timer: { cancel(): void } | undefined;
  #entriesRead = 0;
  #isSettled = false;
  /** Number of input entries. */
  readonly entries: number;

  constructor(job: CompactionJob, options: RemoteJobOptions) {
    this.#job = job;
    this.entries = jobEntries(job);
    this.#options = options;
  }

  get entriesRead(): number {
    return this.#entriesRead;
  }

  start(): void {
    this.#resetTimeout();
    this.#options.compactor.run(this.#job);
  }

  /** Settles the job as failed and cancels it. The compactor may keep running for a while. */
  cancel(reason: string): void {
    if (this.#isSettled) return;
    this.#settle({ type: 'failed', reason });
    this.#options.compactor.cancel(this.#job.id);
  }

  onEvent(event: CompactorEvent): void {
    // A job that was cancelled earlier may still report, and its tables are not this job's result.
    if (this.#isSettled || !isOfJob(event.job, this.#job)) return;
    if (event.type === 'done') this.#settle({ type: 'done', written: event });
    else if (event.type === 'failed') this.#settle({ type: 'failed', reason: event.reason });
    else if (event.entriesRead > this.#entriesRead && event.entriesRead <= this.entries) {
      // Only real progress, bounded by the input size, resets the timeout, so every job terminates.
      this.#entriesRead = event.entriesRead;
      this.#options.onProgress();
      this.#resetTimeout();
    }
  }

  #resetTimeout(): void {
    const { compactor, timeoutMs } = this.#options;
    this.#timer?.cancel();
    this.#timer = compactor.clock.setTimer(timeoutMs, () => {
      this.cancel(`timed out: no progress for ${timeoutMs} ms`);
    });
  }

  #settle(outcome: JobOutcome): void {
    this.#isSettled = true;
    this.#timer?.cancel();
    this.#options.onSettled(outcome);
  }
}
