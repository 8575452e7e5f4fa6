/**
 * Finds the expired records of one table in the index of their times, and has them deleted.
 *
 * A record whose handler throws stays at the front of that index. Trying it four times a second would
 * flood a Raft log, and remembering each such record would take unbounded memory. So only the last one
 * is remembered, and divides the index in two. One task expires the records after it. Another tries
 * those up to it again, and backs off for as long as any of them fails.
 */
import { messageOf } from '@ds/internal';
import type { Scalar, Table } from './definition.ts';
import { keyOf, type Row } from './fields.ts';
import type { Between } from './interfaces.ts';
import { areEqual } from './layout.ts';
import { SLICE, sliceTimer } from './steps.ts';
import type { Task, TaskParts } from './upkeep.ts';
import { TableView } from './view.ts';

/** The records of one step in a table without a handler. */
const BATCH = 64;

export class Expiry {
  readonly #parts: TaskParts;
  readonly #name: string;
  readonly #table: Table;
  readonly #batch: number;
  #lastFailed: Row | undefined;
  #hasCheckedTimes = false;

  constructor(parts: TaskParts, name: string, table: Table, hasHandler: boolean) {
    this.#parts = parts;
    this.#name = name;
    this.#table = table;
    // A handler that throws undoes its whole step.
    this.#batch = hasHandler ? 1 : BATCH;
  }

  *dueTasks(): Generator<Task> {
    const { expires, indexes } = this.#table;
    const byTime = indexes.find(({ fields }) => areEqual(fields, [expires]))!;
    if (!this.#view()?.isComplete(byTime)) return;
    if (!this.#hasCheckedTimes) this.#checkTimes();

    const now = this.#parts.clock.now();
    const failed = this.#lastFailed;
    const expireNew = async (): Promise<void> => {
      this.#lastFailed = (await this.#expire(failed, now))?.record ?? this.#lastFailed;
    };
    const retry = async (): Promise<void> => {
      const failure = await this.#expire(undefined, failed![expires!] as number);
      if (failure === undefined && this.#lastFailed === failed) this.#lastFailed = undefined;
      if (failure !== undefined)
        throw new Error(`${this.#show(failure.record)} cannot expire: ${messageOf(failure.error)}`);
    };
    const hasNew = this.#find({ gte: -Infinity, lte: now }, failed, 1).length > 0;
    if (hasNew) yield [`finding the expired records of the table '${this.#name}'`, expireNew];
    if (failed) yield [`the expiry of '${this.#name}'`, retry];
  }

  /** Expires the records after `start` that are due at `time`. Resolves with the last failure. */
  async #expire(
    start: Row | undefined,
    time: number,
  ): Promise<{ record: Row; error: unknown } | undefined> {
    const { run, mayContinue } = this.#parts;
    const identityOf = (record: Row): Row =>
      Object.fromEntries(this.#table.key.map((field) => [field, record[field]]));
    let lastFailure: { record: Row; error: unknown } | undefined;
    for (let after = start; await mayContinue();) {
      const due = this.#find({ gte: -Infinity, lte: time }, after, SLICE);
      if (due.length === 0) break;
      after = due.at(-1);

      const steps: Promise<typeof lastFailure>[] = [];
      for (let at = 0; at < due.length && (await mayContinue()); at += this.#batch) {
        const records = due.slice(at, at + this.#batch);
        const step = run(['expire', this.#name, records.map(identityOf)]);
        steps.push(
          step.then(
            () => undefined,
            (error) => ({ record: records.at(-1)!, error }),
          ),
        );
      }
      lastFailure = (await Promise.all(steps)).findLast(Boolean) ?? lastFailure;
    }
    return lastFailure;
  }

  /** A put refuses a date as text, but a record that is older than the option `expires` may have one. */
  #checkTimes(): void {
    this.#hasCheckedTimes = true;
    for (const record of this.#find({ gte: '' }, undefined, 1)) {
      this.#parts.report(
        `${this.#show(record)} has a string in ${this.#table.expires}, so it will never expire; put each such record again with a time in milliseconds`,
      );
    }
  }

  #find(bounds: Between<Scalar>, after: Row | undefined, limit: number): Row[] {
    const orderBy = this.#table.expires!;
    const options = { orderBy, after: after as never, limit };
    return this.#view()?.find({ [orderBy]: bounds }, options) ?? [];
  }

  /** A view that shows expired records, and finds as many as it can decode in one time slice. */
  #view(): TableView | undefined {
    const store = this.#parts.state();
    const hasTime = sliceTimer(this.#parts.clock);
    return store && new TableView(store, this.#name, this.#table, { hasTime });
  }

  #show(record: Row): string {
    return `the record ${JSON.stringify(keyOf(this.#name, record, this.#table.key))} of '${this.#name}'`;
  }
}
