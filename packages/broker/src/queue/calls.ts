/** The calls that wait for the dispatcher, and their grouping into batches. */
import type { Backlog, Instant } from './backlog.ts';
import type { PageRequest } from './inspection.ts';
import { BATCH_SIZE, type Decision } from './job-transitions.ts';
import type { Submission } from './records.ts';

export interface Operation<Result> {
  /** Runs once for each attempt to commit. */
  decide(decision: Decision, backlog: Backlog, now: Instant): Result;
  /** Whether the decision must see everything appended before the call. */
  readonly needsSync: boolean;
  /** Whether it finds jobs by id, reads the time of schedules, or changes nothing. */
  readonly needsIds?: boolean | undefined;
  readonly needsTime?: boolean | undefined;
  readonly isRead?: boolean | undefined;
  /**
   * The keys under which the stored index finds all jobs that this operation reads. If they are not
   * given, the operation needs the whole backlog.
   */
  readonly terms?: readonly string[] | undefined;
  /** The page that it lists, given the jobs with those terms. */
  pageIn?(backlog: Backlog): PageRequest | undefined;
  /** Whether it reads the number of jobs in each state. */
  readonly needsTally?: boolean | undefined;
  /** Whether an excerpt with those jobs gives the right answer. @default true */
  fitsExcerpt?(backlog: Backlog, now: Instant): boolean;
  /** How much it adds to the append, in the unit of `sizeOf`. */
  readonly size: number;
  /** Replaces `size` once the backlog is known. */
  sizeIn?(backlog: Backlog): number;
  /**
   * Set if the operation only adds jobs and need not read the backlog. The jobs can then simply be
   * appended to the inbox, and the caller gets `result`.
   */
  readonly blind?: { readonly jobs: readonly Submission[]; readonly result: Result } | undefined;
}

export interface Call {
  readonly operation: Operation<unknown>;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

export class Calls {
  #waiting: Call[] = [];

  get size(): number {
    return this.#waiting.length;
  }

  get waiting(): readonly Call[] {
    return this.#waiting;
  }

  add<Result>(operation: Operation<Result>): Promise<Result> {
    return new Promise(
      (resolve, reject) => void this.#waiting.push({ operation, resolve, reject }),
    );
  }

  /** Takes the oldest calls that fit into one append. */
  takeBatch(): Call[] {
    return this.#waiting.splice(0, fitting(this.#waiting, undefined));
  }

  /**
   * Shortens a batch to the calls that fit into one append, now that the backlog gives their exact
   * sizes. The others return to the front of the waiting calls.
   */
  shorten(batch: Call[], backlog: Backlog): void {
    const count = fitting(batch, backlog);
    if (count < batch.length) this.#waiting = [...batch.splice(count), ...this.#waiting];
  }

  rejectAll(error: unknown): void {
    for (const call of this.#waiting.splice(0)) call.reject(error);
  }
}

function fitting(calls: readonly Call[], backlog: Backlog | undefined): number {
  let count = 0;
  let size = 0;
  for (const { operation } of calls) {
    size += (backlog && operation.sizeIn?.(backlog)) ?? operation.size;
    if (count > 0 && size > BATCH_SIZE) break;
    count += 1;
  }
  return count;
}
