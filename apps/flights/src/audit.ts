/** Checks a replay's output against plain loops that share no code with the pipeline. */
import { type Answers, DAY_MINUTES, type Dataset } from './dataset.ts';

/** The output of the workers. */
export interface Observed {
  /** [origin, start minute, flights, summed, least and greatest delay], one per closed window. */
  readonly hours: readonly (readonly [string, number, number, number, number, number])[];
  /** [state, start minute of the day, flights, summed delay]. */
  readonly states: readonly (readonly [string, number, number, number])[];
  /** The rows of the flights whose notice was sent, or is a dead letter. */
  readonly sent: readonly number[];
  readonly dead: readonly number[];
  /** The queue's count of acknowledged notices. */
  readonly completed: number;
}

/** Compares two multisets of rows, and describes their difference, if any. */
export function differences(
  name: string,
  actual: readonly unknown[],
  expected: readonly unknown[],
): string[] {
  const surplus = new Map<string, number>();
  const count = (rows: readonly unknown[], by: number): void => {
    for (const row of rows) {
      const text = JSON.stringify(row);
      surplus.set(text, (surplus.get(text) ?? 0) + by);
    }
  };
  count(actual, 1);
  count(expected, -1);
  return [1, -1].flatMap((sign) => {
    const rows = [...surplus].filter(([, by]) => Math.sign(by) === sign);
    const kind = sign > 0 ? 'unexpected' : 'missing';
    return rows.length > 0 ? [`${name}: ${rows.length} ${kind}, such as ${rows[0]![0]}`] : [];
  });
}

/** Sums [key, start, flights, sum, least, greatest] by key and start. */
class Totals {
  readonly #rows = new Map<string, [string, number, number, number, number, number]>();

  add(key: string, start: number, flights: number, sum: number, least = sum, most = sum): void {
    const row = this.#rows.get(`${key} ${start}`) ?? [key, start, 0, 0, least, most];
    row[2] += flights;
    row[3] += sum;
    row[4] = Math.min(row[4], least);
    row[5] = Math.max(row[5], most);
    this.#rows.set(`${key} ${start}`, row);
  }

  get rows(): (string | number)[][] {
    return [...this.#rows.values()];
  }
}

/** The discrepancies between the output and a plain computation over the same flights. */
export function audit({ flights, airports }: Dataset, observed: Observed): string[] {
  const stateOf = new Map(airports.map(({ code, state }) => [code, state]));
  const [hours, states] = [new Totals(), new Totals()];
  const [sent, dead]: [number[], number[]] = [[], []];
  for (const { row, minute, delay, origin } of flights) {
    hours.add(origin, minute - (minute % 60), 1, delay);
    const state = stateOf.get(origin);
    if (state === undefined) continue;
    states.add(state, minute - (minute % DAY_MINUTES), 1, delay);
    if (delay > 3 * 60) (delay > 10 * 60 ? dead : sent).push(row);
  }
  const stateRows = states.rows.map((row) => row.slice(0, 4));
  return [
    ...differences('delays by airport and hour', observed.hours, hours.rows),
    ...differences('delays by state and day', observed.states, stateRows),
    ...differences('sent notices', observed.sent, sent),
    ...differences('dead letters', observed.dead, dead),
    ...differences('acknowledged notices', [observed.completed], [sent.length]),
  ];
}

/** The discrepancies with those known answers that a replay of the first `days` days determines. */
export function auditAnswers(answers: Answers, days: number, observed: Observed): string[] {
  const [daily, byState] = [new Totals(), new Totals()];
  let fullest = 0;
  for (const [, start, flights, sum, least, most] of observed.hours) {
    daily.add('', start - (start % DAY_MINUTES), flights, sum, least, most);
    fullest = Math.max(fullest, flights);
  }
  const dayRows = daily.rows.map((row) => row.slice(1));
  const faults = differences('tumbling_1d', dayRows, answers.tumbling_1d!.slice(0, days));
  if (days < answers.tumbling_1d!.length) return faults;
  for (const [state, , flights, sum] of observed.states) byState.add(state, 0, flights, sum);
  const stateRows = byState.rows.map(([state, , flights, sum]) => [state, flights, sum]);
  const hourly = [[observed.hours.length, fullest]];
  return [
    ...faults,
    ...differences('tumbling_1h_by_origin_total', hourly, [answers.tumbling_1h_by_origin_total]),
    ...differences('stream_table_join_by_state', stateRows, answers.stream_table_join_by_state!),
  ];
}
