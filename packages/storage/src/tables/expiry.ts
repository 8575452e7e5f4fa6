/**
 * Finds the expired records of one table in the index of their times, and has them deleted.
 *
 * A record whose handler throws stays at the front of that index. Trying it in every round would
 * flood a Raft log, and remembering each such record would take unbounded memory. So only the last
 * one is remembered, and divides the index in two. The records after it expire without delay. Those
 * up to it are tried in one pass for each period of the backoff, a slice at a time between the others.
 */
import { messageOf, type TimeSlice } from '@ds/internal';
import type { TypedReader } from '../typed/reader.ts';
import type { Table } from './definition.ts';
import { keyOf, type Row } from './fields.ts';
import { Retry } from './retry.ts';
import { SLICE, stepBudget } from './steps.ts';
import type { UpkeepParts } from './upkeep.ts';
import { TableView } from './view.ts';

interface Slice {
  /** Where the next slice begins, if there may be one. */
  readonly next: Row | undefined;
  /** The last record that could not expire. */
  readonly failure: { readonly record: Row; readonly problem: string } | undefined;
}

export class Expiry {
  readonly #parts: UpkeepParts;
  readonly #timeSlice: TimeSlice;
  readonly #name: string;
  readonly #table: Table;
  readonly #hasHandler: boolean;
  readonly #retry: Retry;
  #lastFailed: Row | undefined;
  /** The pass over the failed records, while one runs. */
  #pass: { after: Row | undefined; problem: string | undefined } | undefined;

  constructor(
    parts: UpkeepParts,
    timeSlice: TimeSlice,
    { name, table, hasHandler }: { name: string; table: Table; hasHandler: boolean },
  ) {
    this.#parts = parts;
    this.#timeSlice = timeSlice;
    this.#name = name;
    this.#table = table;
    this.#hasHandler = hasHandler;
    this.#retry = new Retry(parts);
  }

  /** Reports a record that is older than the option `expires`, and has a string in that field. */
  checkTimes(store: TypedReader): void {
    const { key, expires } = this.#table;
    const view = new TableView(store, this.#name, this.#table);
    const [record] = view.find({ [expires!]: { gte: '' } }, { limit: 1 });
    if (record === undefined) return;
    const shown = JSON.stringify(keyOf(this.#name, record, key));
    this.#parts.report(
      `records of '${this.#name}', such as ${shown}, have a string in ${expires}, and will never expire; put them again with a time in milliseconds`,
    );
  }

  /** Expires a slice of the due records, and returns whether there may be more. */
  async advance(): Promise<boolean> {
    const { next, failure } = await this.#expireSlice(this.#lastFailed, this.#parts.clock.now());
    if (failure !== undefined) {
      if (this.#lastFailed === undefined) this.#retry.onFailure(failure.problem);
      else if (this.#pass !== undefined) this.#pass.problem ??= failure.problem;
      this.#lastFailed = failure.record;
    }
    const isPassRunning = await this.#advancePass();
    return next !== undefined || isPassRunning;
  }

  /** Returns whether the pass has more to do. */
  async #advancePass(): Promise<boolean> {
    if (this.#lastFailed === undefined || !this.#retry.isDue) return false;
    const pass = (this.#pass ??= { after: undefined, problem: undefined });
    const lastTime = this.#lastFailed[this.#table.expires!] as number;
    const { next, failure } = await this.#expireSlice(pass.after, lastTime);
    pass.after = next;
    pass.problem ??= failure?.problem;
    if (next !== undefined) return true;

    this.#pass = undefined;
    if (pass.problem !== undefined) this.#retry.onFailure(pass.problem);
    else {
      this.#retry.onSuccess();
      this.#lastFailed = undefined;
    }
    return false;
  }

  async #expireSlice(after: Row | undefined, upToTime: number): Promise<Slice> {
    const name = this.#name;
    const store = this.#parts.state();
    const { due, isFull } = store ? this.#due(store, after, upToTime) : { due: [], isFull: false };

    // A handler that throws undoes its whole step, so each record that has one gets its own.
    const groups = this.#hasHandler || due.length === 0 ? due.map((record) => [record]) : [due];
    const steps: Promise<Slice['failure']>[] = [];
    for (const records of groups) {
      const turn = this.#timeSlice.due();
      if (turn !== undefined) await turn;
      const keys = records.map((record) => this.#identityOf(record));
      const record = records.at(-1)!;
      const failed = (error: unknown): Slice['failure'] => {
        const key = JSON.stringify(keyOf(name, record, this.#table.key));
        return {
          record,
          problem: `the record ${key} of '${name}' cannot expire: ${messageOf(error)}`,
        };
      };
      steps.push(this.#parts.run(['expire', name, keys]).then(() => undefined, failed));
    }
    const failure = (await Promise.all(steps)).findLast((each) => each !== undefined);
    return { next: isFull ? due.at(-1) : undefined, failure };
  }

  #due(
    store: TypedReader,
    after: Row | undefined,
    upToTime: number,
  ): { due: Row[]; isFull: boolean } {
    const { key, expires } = this.#table;
    const where = { [expires!]: { gte: Number.NEGATIVE_INFINITY, lte: upToTime } };
    const view = new TableView(store, this.#name, this.#table);
    const records = view.find(where, { limit: SLICE, after: after as never });
    const isFullWith = stepBudget();
    const last = records.findIndex((record) => isFullWith(keyOf(this.#name, record, key)));
    return last < 0
      ? { due: records, isFull: false }
      : { due: records.slice(0, last + 1), isFull: true };
  }

  #identityOf(record: Row): Row {
    return Object.fromEntries(this.#table.key.map((field) => [field, record[field]]));
  }
}
