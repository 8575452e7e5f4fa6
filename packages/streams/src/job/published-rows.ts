/**
 * Makes a stream-table join wait for the rows that were published before a record.
 *
 * A program publishes a customer, awaits that, and publishes the customer's first order. The two
 * reach the join through different tasks, so the order may arrive first. The table's input then
 * still says that it is drained, and an inner join would drop the order for good.
 *
 * So when records have arrived and only that flag lets them pass, the joining task checks:
 *  1. It finds where each partition of the table's sources ends now.
 *  2. It waits until the tasks on the way to the join, one stage after the other, have committed
 *     their input up to there.
 *  3. It finds where its own inputs from those tasks end, and consumes them first.
 *
 * One check covers all buffered records, and the tasks of a worker share steps 1 and 2. While a
 * table is quiet, a check costs one empty read for each of its partitions.
 */
import { type JobContext, retried, timed } from './context.ts';
import { type Commit, codeOf, MAX_TIME, shuffleStream } from './format.ts';
import { inputsOf, type Stage, stagesWithRows, type TaskId, taskName, tasksOf } from './plan.ts';
import { awaitCommit, type LastCommit, MAX_POLL_MS } from './progress.ts';

/** The checks of one task. */
interface Checks {
  /** The latest check, which may have ended. */
  latest: Promise<unknown>;
  /** The check that begins when the running one ends. */
  queued?: Promise<number> | undefined;
  /** The commit of a source's task, if the last check found no message after it. */
  quiet?: LastCommit | undefined;
}

export class PublishedRows {
  /** The stages through which rows reach a join. */
  readonly stages: ReadonlySet<Stage>;
  readonly #job: JobContext;
  readonly #signal: AbortSignal;
  readonly #checks = new Map<string, Checks>();

  constructor(job: JobContext, signal: AbortSignal) {
    this.stages = stagesWithRows(job.stages);
    this.#job = job;
    this.#signal = signal;
  }

  /**
   * Waits until the task has sent on everything that was published before this call. Resolves to
   * the version of a commit that includes it.
   */
  sentBy(task: TaskId): Promise<number> {
    const checks = this.#checks.getOrInsertComputed(taskName(...task), () => ({
      latest: Promise.resolve(),
    }));
    if (checks.queued !== undefined) return checks.queued;

    // A running check may have read the source before the caller's rows were published.
    const begin = (): Promise<number> => {
      checks.queued = undefined;
      return task[0].source ? this.#checkSource(task, checks) : this.#checkKeyed(task);
    };
    checks.queued = checks.latest.then(begin, begin);
    checks.latest = checks.queued;
    return checks.queued;
  }

  /**
   * The offset that the task of a table's source must reach before it sends a savepoint's barrier.
   * A join processes the records before the barrier without the rows after it. So the other sources
   * send theirs first, and the table includes all that was published by then.
   */
  async cutOffset(task: TaskId, savepointId: number, signal: AbortSignal): Promise<number> {
    const job = this.#job;
    // A stream whose aggregate is a join's table may also supply the records of another join.
    const turnOf = (stage: Stage): number =>
      this.stages.has(stage) ? 1 + Number(stage.source!.source!.table) : 0;
    const others = job.stages.filter((stage) => stage.source && turnOf(stage) < turnOf(task[0]));
    const hasCut = ({ barrier, time }: Commit): boolean =>
      time === MAX_TIME || (barrier?.id === savepointId && barrier.cut !== undefined);
    for (const other of tasksOf(others)) await awaitCommit(job, other, signal, hasCut);
    return (await this.#endOfSource(task, signal)).end;
  }

  async #checkSource(task: TaskId, checks: Checks): Promise<number> {
    const { quiet } = checks;
    checks.quiet = undefined;
    const isStillQuiet =
      quiet !== undefined &&
      (await this.#readOn(task, quiet, 'page', this.#signal)) === offsetOf(quiet);
    const { commit, end } = isStillQuiet
      ? { commit: quiet, end: offsetOf(quiet) }
      : await this.#endOfSource(task, this.#signal);
    if (end > offsetOf(commit)) return this.#awaitOffsets(task, [end]);
    checks.quiet = commit;
    return commit.version;
  }

  async #checkKeyed(task: TaskId): Promise<number> {
    const job = this.#job;
    const signal = this.#signal;
    const ends = inputsOf(task[0]).map(async ({ edge, partition }) => {
      await this.sentBy([edge.from, partition]);
      const stream = shuffleStream(job.name, edge.id, partition, taskName(...task));
      return retried(job, signal, () => timed(job, signal, () => job.journal.head(stream)));
    });
    return this.#awaitOffsets(task, await Promise.all(ends));
  }

  /** Waits for a commit that has consumed each input up to its end, and returns its version. */
  async #awaitOffsets(task: TaskId, ends: readonly number[]): Promise<number> {
    const hasConsumed = ({ cursors, consumed = 0, time }: Commit): boolean => {
      if (time === MAX_TIME) return true;
      if (cursors.length === 0) return consumed >= ends.reduce((sum, end) => sum + end, 0);
      return cursors.every(({ offset }, at) => offset >= ends[at]!);
    };
    return (await awaitCommit(this.#job, task, this.#signal, hasConsumed, MAX_POLL_MS)).version;
  }

  /** A recent commit of a source's task, and the offset of the partition's last message. */
  async #endOfSource(
    task: TaskId,
    signal: AbortSignal,
  ): Promise<{ commit: LastCommit; end: number }> {
    let end: number | undefined;
    const findEnd = async (commit: Commit): Promise<boolean> => {
      end = await this.#readOn(task, commit, 'all', signal);
      return end !== undefined;
    };
    const commit = await awaitCommit(this.#job, task, signal, findEnd, MAX_POLL_MS);
    return { commit, end: end! };
  }

  /**
   * Reads the messages after a commit, and returns the last offset. Returns undefined if retention
   * has removed some: the task has moved on since, or is about to fail with a better error.
   */
  #readOn(
    [stage, partition]: TaskId,
    commit: Commit,
    extent: 'page' | 'all',
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const source = this.#job.sources.get(stage.source!.source!.name)!;
    return retried(this.#job, signal, async () => {
      let end = offsetOf(commit);
      if (commit.time === MAX_TIME) return end;
      try {
        for await (const page of source.read(partition, { after: end || undefined, signal })) {
          end = page.at(-1)?.offset ?? end;
          if (extent === 'page' && page.length > 0) break;
        }
      } catch (error) {
        if (codeOf(error).endsWith('_REMOVED')) return undefined;
        throw error;
      }
      return end;
    });
  }
}

const offsetOf = ({ cursors }: Commit): number => cursors[0]!.offset;
