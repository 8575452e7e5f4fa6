/** Runs the checks of published-rows.ts for one attempt of a task, and wakes it with the results. */
import { eitherSignal, orAborted } from '@ds/internal';
import { type JobContext, retried, timed } from './context.ts';
import type { TaskId } from './plan.ts';
import type { Wakeup } from './prefetch.ts';
import type { Inlet, Processor } from './processor.ts';
import type { PublishedRows } from './published-rows.ts';
import type { RepartitionReader } from './repartition.ts';
import type { SavepointRequest } from './savepoint.ts';

interface AttemptParts {
  readonly processor: Processor;
  readonly reader: RepartitionReader;
  readonly wakeup: Wakeup;
  readonly signal: AbortSignal;
}

/** The search for the offset at which a table's source may send the barrier of one savepoint. */
interface CutSearch {
  readonly savepointId: number;
  readonly stop: AbortController;
  /** Infinite until it is found. */
  offset: number;
}

export class RowWaits {
  readonly #job: JobContext;
  readonly #task: TaskId;
  readonly #published: PublishedRows;
  readonly #attempt: AttemptParts;
  /** For each input with rows, the commit of its sender that `rowsEnd` covers. */
  readonly #senderVersions = new Map<Inlet, number>();
  #isChecking = false;
  #cut: CutSearch | undefined;

  constructor(job: JobContext, task: TaskId, published: PublishedRows, attempt: AttemptParts) {
    this.#job = job;
    this.#task = task;
    this.#published = published;
    this.#attempt = attempt;
  }

  /** Starts to check the tables for the records that are buffered now, unless a check is running. */
  check(): void {
    if (this.#isChecking) return;
    this.#isChecking = true;
    const { inlets } = this.#attempt.processor;
    const buffered = inlets.map(({ buffer }) => buffer.end);
    const tables = inlets.filter(({ hasRows }) => hasRows);
    this.#whenDone(Promise.all(tables.map((inlet) => this.#findRowsEnd(inlet))), () => {
      for (const [at, inlet] of inlets.entries()) inlet.checkedTo = buffered[at]!;
      this.#isChecking = false;
    });
  }

  /**
   * The offset that this task must reach before it sends a barrier for lack of input.
   * @param savepoint the latest request, if this task is a source's and knows the time of its cut
   */
  cutOffset(savepoint: SavepointRequest | undefined): number {
    const savepointId = savepoint?.state === 'requested' ? savepoint.id : undefined;
    if (this.#cut?.savepointId !== savepointId) {
      this.#cut?.stop.abort();
      const isNeeded = savepointId !== undefined && this.#published.stages.has(this.#task[0]);
      this.#cut = isNeeded ? this.#searchCut(savepointId) : undefined;
    }
    return this.#cut?.offset ?? 0;
  }

  #searchCut(savepointId: number): CutSearch {
    const cut: CutSearch = { savepointId, stop: new AbortController(), offset: Infinity };
    const signal = eitherSignal(this.#attempt.signal, cut.stop.signal);
    const found = this.#published.cutOffset(this.#task, savepointId, signal);
    this.#whenDone(found, (offset) => (cut.offset = offset), signal);
    return cut;
  }

  async #findRowsEnd(inlet: Inlet): Promise<void> {
    const job = this.#job;
    const { reader, signal } = this.#attempt;
    const sent = this.#published.sentBy([inlet.edge!.from, inlet.partition]);
    const version = await orAborted(sent, signal);
    if (this.#senderVersions.get(inlet) === version) return;

    const head = () => job.journal.head(reader.streamOf(inlet));
    inlet.rowsEnd = await retried(job, signal, () => timed(job, signal, head));
    this.#senderVersions.set(inlet, version);
  }

  /** A failure ends the attempt, like that of a read. */
  #whenDone<T>(
    work: Promise<T>,
    apply: (result: T) => void,
    signal: AbortSignal = this.#attempt.signal,
  ): void {
    const { processor, wakeup } = this.#attempt;
    const fail = (error: unknown): void => {
      if (!signal.aborted) processor.inlets[0]!.buffer.failure ??= { error };
    };
    void work.then(apply, fail).then(wakeup.notify);
  }
}
