/**
 * The rules of concurrency limits as a plain model. It is given the records of the histories in the
 * journal's order, and never sees a ticket.
 */
import type { JournalRecord } from '@ds/journal';

export interface Limit {
  readonly limit: number;
  readonly per?: string;
}

/** A run, from when it joins a queue until it ends or joins another. */
export interface ModelRun {
  readonly id: string;
  readonly saga: string;
  readonly version: number;
  /** Undefined if its version has no limit, or its input has no key. */
  readonly queue: ModelRun[] | undefined;
  readonly key: string | undefined;
  /** That of its current round. */
  limit: Limit | undefined;
  /** The round of its parent. */
  readonly parent: string | undefined;
  isAdmitted: boolean;
  hasBegun: boolean;
  isStopped: boolean;
  /** The event that stopped its parent before its turn had come, if any did. */
  forbiddenBy: string | undefined;
  /** Set if its parent was abandoned after its start. */
  mustBeCancelled: boolean;
}

type HistoryRecord = Pick<JournalRecord, 'type'> & { readonly data?: unknown };

export class LimitModel {
  /** The unfinished runs, by id. */
  readonly runs: Map<string, ModelRun> = new Map();
  readonly faults: string[] = [];
  readonly counts: Record<string, number> = {};
  /** By name and key, in the order of the starts. */
  readonly #queues = new Map<string, ModelRun[]>();
  /** The current round of each id, and the rounds that were stopped. */
  readonly #rounds = new Map<string, string>();
  readonly #stoppedRounds = new Map<string, string>();
  readonly #limitOf: (saga: string, version: number) => Limit | undefined;

  constructor(limitOf: (saga: string, version: number) => Limit | undefined) {
    this.#limitOf = limitOf;
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  observe(id: string, { type, data }: HistoryRecord): void {
    const fields = Object(data);
    if (type === 'started') return void this.#start(id, fields);
    const run = this.runs.get(id);
    if (run === undefined) return;

    if (type === 'admitted' && 'concurrencyKey' in fields) run.isAdmitted = true;
    if (type === 'resumed' && run.queue && !run.isAdmitted) this.count('moves');
    if (type === 'turn' && !run.hasBegun) this.#begin(run);
    if (type === 'cancel-requested') run.isStopped = true;

    const compensates = fields.end?.type === 'threw' || fields.verdict === 'compensate';
    if (compensates || type === 'cancelled' || type === 'abandoned') this.#stop(run, type);
    if (type === 'finished' || type === 'abandoned') {
      this.#leave(run);
      this.count(run.hasBegun ? type : 'ended while waiting');
    }
  }

  /** The runs that may begin, and have not. */
  get overdue(): ModelRun[] {
    const waits = ({ hasBegun, isStopped }: ModelRun) => !hasBegun && !isStopped;
    return [...this.#queues.values()].flat().filter((run) => waits(run) && hasTurn(run));
  }

  /** The children of abandoned parents that nobody has cancelled. */
  get uncancelled(): ModelRun[] {
    return [...this.runs.values()].filter((run) => run.mustBeCancelled && !run.isStopped);
  }

  #start(id: string, fields: ReturnType<typeof Object>): void {
    const { saga, version, input, firstInput, round = 1 } = fields;
    this.#rounds.set(id, `${id} ${round}`);
    const limit = this.#limitOf(saga, version);
    const key = limit && (limit.per === undefined ? '' : input[limit.per]);
    const before = this.runs.get(id);
    if (firstInput !== undefined && before) {
      this.count('rounds');
      if (limit ? before.limit && before.limit.per === limit.per : !before.limit) return;
      const lacksKey = limit && before.queue && key === undefined;
      if (lacksKey || key === before.key) {
        this.count(lacksKey ? 'rounds without a key' : 'rounds with their key in another field');
        before.limit = limit;
        return;
      }
      this.count('rounds in another queue');
      this.#leave(before);
    }

    const name = JSON.stringify([saga, key]);
    const queue = key === undefined ? undefined : (this.#queues.get(name) ?? []);
    if (queue?.some((other) => other.limit?.per !== limit?.per)) this.count('mixed queues');
    const parent = fields.parent && `${fields.parent.id} ${fields.parent.keyRound}`;
    const run: ModelRun = {
      ...{ id, saga, version, queue, key, limit, parent },
      ...{ isAdmitted: false, hasBegun: false, isStopped: false, mustBeCancelled: false },
      forbiddenBy: queue && this.#stoppedRounds.get(parent),
    };
    this.runs.set(id, run);
    queue?.push(run);
    if (queue) this.#queues.set(name, queue);
  }

  #begin(run: ModelRun): void {
    run.hasBegun = true;
    if (run.forbiddenBy)
      this.faults.push(`${run.id} began after its parent's '${run.forbiddenBy}'`);
    if (run.limit && !run.queue) this.faults.push(`${run.id} began without a key`);
    if (!hasTurn(run)) this.faults.push(`${run.id} began behind ${run.queue!.indexOf(run)} others`);
  }

  #stop(run: ModelRun, type: string): void {
    const round = this.#rounds.get(run.id)!;
    run.isStopped = true;
    this.#stoppedRounds.set(round, type);
    for (const child of this.runs.values()) {
      if (child.parent !== round) continue;
      child.mustBeCancelled = type === 'abandoned';
      if (hasTurn(child)) continue;
      child.forbiddenBy = type;
      this.count('waiting children stopped');
    }
  }

  #leave(run: ModelRun): void {
    run.queue?.splice(run.queue.indexOf(run), 1);
    this.runs.delete(run.id);
  }
}

function hasTurn(run: ModelRun): boolean {
  return run.queue === undefined || run.queue.indexOf(run) < run.limit!.limit;
}
