/** Computes every known answer with `runBatch`, from the flights in landing order. */
import { setImmediate } from 'node:timers/promises';
import type { Terminal } from '@ds/demo';
import {
  hopping,
  type Output,
  Pipeline,
  runBatch,
  type Stream,
  session,
  type Table,
  tumbling,
  type Windowed,
} from '@ds/streams';
import { differences } from './audit.ts';
import { type Airport, type Answers, type Dataset, type Flight, MINUTE_MS } from './dataset.ts';
import { DAY_MS, DELAYS, HOUR_MS, MAX_OUT_OF_ORDER_MS } from './pipeline.ts';

/** One window over the whole data set. */
const ALL_TIME = tumbling(50 * 365 * DAY_MS);
const byOrigin = (flight: Flight): string => flight.origin;
const greatest = (values: number[]): number => values.reduce((a, b) => Math.max(a, b));

/** Runs one query. Returns its windows, and the number of late flights. */
async function query<A>(
  dataset: Dataset,
  build: (flights: Stream<Flight>, airports: Table<Airport>) => Stream<Windowed<A>>,
  maxOutOfOrderMs = MAX_OUT_OF_ORDER_MS,
): Promise<{ windows: (Windowed<A> & { key: string })[]; late: number }> {
  const pipeline = new Pipeline();
  const timestamp = ({ minute }: Flight): number => minute * MINUTE_MS;
  const stream = pipeline.stream('flights', { timestamp, maxOutOfOrderMs });
  build(stream, pipeline.table('airports')).to('windows');
  function* flights(): Iterable<{ value: Flight }> {
    for (const value of dataset.flights) yield { value };
  }
  const airports = dataset.airports.map((value) => ({ key: value.code, value }));
  const output = await runBatch(pipeline, { flights: flights(), airports });
  const windows = (output.windows as Output<Windowed<A>>[]).map(({ key, value }) => ({
    key,
    ...value,
  }));
  return { windows, late: output.late?.length ?? 0 };
}

/** `parameters` is the first column of the known answer, where that is part of the question. */
type Question = (dataset: Dataset, parameters: readonly unknown[]) => Promise<unknown[]>;

const QUESTIONS: Readonly<Record<string, Question>> = {
  async total(dataset) {
    const { windows } = await query(dataset, (flights) =>
      flights.window(ALL_TIME).aggregate<[number, number, number, number, number]>({
        initial: [0, 0, 0, Number.MAX_VALUE, 0],
        add: ([count, delays, miles, first, last], { delay, distance, minute }) => [
          count + 1,
          delays + delay,
          miles + distance,
          Math.min(first, minute),
          Math.max(last, minute),
        ],
      }),
    );
    return windows.flatMap(({ value }) => value);
  },

  async tumbling_1d(dataset) {
    const { windows } = await query(dataset, (flights) =>
      flights.window(tumbling(DAY_MS)).aggregate(DELAYS),
    );
    return windows.map(({ start, value }) => [start / MINUTE_MS, ...value]);
  },

  async tumbling_1h_by_origin_total(dataset) {
    const { windows } = await query(dataset, (flights) =>
      flights.keyBy(byOrigin).window(tumbling(HOUR_MS)).count(),
    );
    return [windows.length, greatest(windows.map(({ value }) => value))];
  },

  async hopping_24h_by_1h(dataset) {
    const { windows } = await query(dataset, (flights) =>
      flights.window(hopping(DAY_MS, HOUR_MS)).count(),
    );
    const counts = windows.map(({ value }) => value);
    return [counts.length, greatest(counts), Math.min(...counts), counts.reduce((a, b) => a + b)];
  },

  async session_60min_by_origin(dataset) {
    const { windows } = await query(dataset, (flights) =>
      flights.keyBy(byOrigin).window(session(HOUR_MS)).count(),
    );
    const rows = new Map<string, [number, number, number]>();
    for (const { key, start, end, value } of windows) {
      const [sessions, fullest, longest] = rows.get(key) ?? [0, 0, 0];
      const minutes = (end - start) / MINUTE_MS;
      rows.set(key, [sessions + 1, Math.max(fullest, value), Math.max(longest, minutes)]);
    }
    return [...rows].map(([origin, row]) => [origin, ...row]);
  },

  async stream_table_join_by_state(dataset) {
    const { windows } = await query(dataset, (flights, airports) =>
      flights
        .keyBy(byOrigin)
        .join(airports, { type: 'inner' }, ({ delay }, { state }) => ({ delay, state }))
        .keyBy(({ state }) => state)
        .window(ALL_TIME)
        .aggregate(DELAYS),
    );
    return windows.map(({ key, value }) => [key, value[0], value[1]]);
  },

  async stream_stream_join_return_within_120min(dataset, origins) {
    const { windows } = await query(dataset, (flights) => {
      const back = flights
        .filter(({ destination }) => origins.includes(destination))
        .keyBy(({ origin, destination }) => `${destination} ${origin}`);
      return flights
        .filter(({ origin }) => origins.includes(origin))
        .keyBy(({ origin, destination }) => `${origin} ${destination}`)
        .join(back, { beforeMs: 0, afterMs: 2 * HOUR_MS }, byOrigin)
        .keyBy((origin) => origin)
        .window(ALL_TIME)
        .count();
    });
    return windows.map(({ key, value }) => [key, value]);
  },

  async top_routes(dataset) {
    const { windows } = await query(dataset, (flights) =>
      flights
        .keyBy(({ origin, destination }) => `${origin} ${destination}`)
        .window(ALL_TIME)
        .aggregate(DELAYS),
    );
    const top = windows.sort((a, b) => b.value[0] - a.value[0]).slice(0, 20);
    return top.map(({ key, value }) => [...key.split(' '), value[0], value[1]]);
  },

  async late_for_1h_windows_by_lag_min(dataset, lags) {
    const hourly = (flights: Stream<Flight>) =>
      flights.window(tumbling(HOUR_MS), { late: 'late' }).count();
    const rows = [];
    for (const lag of lags as number[]) {
      rows.push([lag, (await query(dataset, hourly, lag * MINUTE_MS)).late]);
    }
    return rows;
  },
};

/** Prints one line per answer, and returns the discrepancies. */
export async function checkAnswers(
  dataset: Dataset,
  answers: Answers,
  { say, signal }: Terminal,
): Promise<string[]> {
  const faults: string[] = [];
  for (const [name, expected] of Object.entries(answers)) {
    // A batch run over an array never yields to the event loop, which delivers Ctrl-C.
    await setImmediate();
    signal.throwIfAborted();
    const startedAt = performance.now();
    const isTable = Array.isArray(expected[0]);
    const parameters = isTable ? expected.map((row) => (row as unknown[])[0]) : [];
    const actual = (await QUESTIONS[name]?.(dataset, parameters)) ?? [];
    const found = isTable
      ? differences(name, actual, expected)
      : differences(name, [actual], [expected]);
    const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
    say(found.length === 0 ? `${name}: exact (${seconds} s)` : found.join('\n'));
    faults.push(...found);
  }
  return faults;
}
