/**
 * The rule of concurrency limits as a plain model. It is given the records of the histories in the
 * journal's order, and never sees a ticket.
 */
import type { JournalRecord } from '@ds/journal';

export interface ModelRun {
  readonly id: string;
  readonly saga: string;
  /** The saga's name and key. */
  readonly line: string;
  hasBegun: boolean;
}

type HistoryRecord = Pick<JournalRecord, 'type'> & { readonly data?: unknown };

export class LimitModel {
  /** The unfinished runs, by id. */
  readonly runs: Map<string, ModelRun> = new Map();
  readonly faults: string[] = [];
  readonly counts: Record<string, number> = {};
  /** The same runs by line, in the order of their starts. */
  readonly #lines = new Map<string, ModelRun[]>();
  readonly #limits: Readonly<Record<string, number>>;

  constructor(limits: Readonly<Record<string, number>>) {
    this.#limits = limits;
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  observe(id: string, { type, data }: HistoryRecord): void {
    const { saga, input, firstInput } = Object(data);
    const run = this.runs.get(id);
    if (type === 'started' && firstInput !== undefined) this.count('rounds');
    else if (type === 'started' && saga in this.#limits) {
      const started = { id, saga, line: `${saga}/${input.tenant}`, hasBegun: false };
      this.runs.set(id, started);
      this.#lines.set(started.line, [...(this.#lines.get(started.line) ?? []), started]);
    } else if (run && type === 'turn' && !run.hasBegun) {
      run.hasBegun = true;
      const ahead = this.#lines.get(run.line)!.indexOf(run);
      if (ahead >= this.#limits[run.saga]!) this.faults.push(`${id} began behind ${ahead} others`);
    } else if (run && (type === 'finished' || type === 'abandoned')) {
      const line = this.#lines.get(run.line)!;
      line.splice(line.indexOf(run), 1);
      this.runs.delete(id);
      this.count(run.hasBegun ? type : 'ended while waiting');
    }
  }

  /** The runs that may begin, and have not. */
  get overdue(): ModelRun[] {
    return [...this.#lines.values()].flatMap((line) =>
      line.filter((run, ahead) => !run.hasBegun && ahead < this.#limits[run.saga]!),
    );
  }
}
