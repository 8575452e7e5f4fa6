/** Replays the window queries of Arroyo's SQL tests, and Kafka Streams' sliding windows. */
import { describe, expect, it } from 'vitest';
import {
  hopping,
  Pipeline,
  runBatch,
  type Stream,
  session,
  sliding,
  TestDriver,
  tumbling,
  type Windowed,
} from '../../src/index.ts';
import { leftOut, readText, unordered } from './recorded.ts';

const SECOND = 1_000;
const MINUTE = 60_000;
const HOUR = 3_600_000;

interface Row {
  readonly timestamp: string;
  readonly counter: number;
  readonly driver_id: number;
  readonly event_type: string;
}

const rowsOf = (file: string): Row[] =>
  readText(`windows/${file}`)
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
const utc = (ms: number): string => new Date(ms).toISOString().replace(/(\.000)?Z$/, '');
const bounds = ({ start, end }: Windowed<unknown>) => ({ start: utc(start), end: utc(end) });
const all = () => 'all';

/** Runs a query over the input in its recorded order. `source` declares a copy of the input. */
function replays(
  input: 'cars.jsonl.gz' | 'impulse.jsonl',
  answer: string,
  query: (source: (maxOutOfOrderMs?: number) => Stream<Row>) => Stream<unknown>,
): void {
  it(answer, async () => {
    const p = new Pipeline();
    const records = rowsOf(input).map((value) => ({ value }));
    const inputs: Record<string, typeof records> = {};
    query((maxOutOfOrderMs = input === 'impulse.jsonl' ? 0 : HOUR) => {
      const name = `in${Object.keys(inputs).length}`;
      inputs[name] = records;
      return p.stream<Row>(name, {
        timestamp: (row) => Date.parse(row.timestamp),
        maxOutOfOrderMs,
      });
    }).to('out');
    const { out, late } = await runBatch(p, inputs);
    expect(late).toBeUndefined();
    expect(unordered(out!.map(({ value }) => value))).toEqual(unordered(rowsOf(answer)));
  });
}

describe.skipIf(leftOut)('the recorded windows', () => {
  replays('cars.jsonl.gz', 'hourly_by_event_type.jsonl', (source) =>
    source()
      .keyBy((row) => row.event_type)
      .window(tumbling(HOUR))
      .count()
      .map(({ start, value }, key) => ({ event_type: key, hour: utc(start), count: value })),
  );

  replays('cars.jsonl.gz', 'tight_watermark.jsonl', (source) =>
    source(0)
      .window(tumbling(HOUR))
      .count()
      .map(({ end, value }) => ({ timestamp: utc(end), count: value })),
  );

  replays('cars.jsonl.gz', 'most_active_driver_last_hour.jsonl.gz', (source) =>
    source()
      .keyBy((row) => row.driver_id)
      .window(hopping(HOUR, MINUTE))
      .count()
      .map(({ value }, key) => ({ count: value, driver_id: Number(key) }))
      .keyBy(all)
      .window(tumbling(MINUTE))
      .aggregate({
        initial: { count: 0, driver_id: 0 },
        add: (best, next) =>
          (next.count - best.count || next.driver_id - best.driver_id) > 0 ? next : best,
      })
      .map(({ end, value }) => ({
        ...value,
        start: utc(end - HOUR),
        end: utc(end),
        row_number: 1,
      })),
  );

  for (const type of ['inner', 'outer'] as const) {
    replays('cars.jsonl.gz', `windowed_${type}_join.jsonl`, (source) => {
      const cars = source().keyBy(all);
      const drivers = (event: string) =>
        cars
          .filter((row) => row.event_type === event)
          .window(tumbling(HOUR))
          .aggregate<number[]>({
            initial: [],
            add: (ids, { driver_id }) => (ids.includes(driver_id) ? ids : [...ids, driver_id]),
          });
      return drivers('dropoff').join(
        drivers('pickup'),
        { type, window: tumbling(HOUR) },
        (left, right) => ({
          hour: utc((left ?? right)!.start),
          drivers: left?.value.length ?? null,
          pickups: right?.value.length ?? null,
        }),
      );
    });
  }

  replays('impulse.jsonl', 'offset_impulse_join.jsonl', (source) => {
    const window = tumbling(SECOND);
    const counts = (lagMs: number) =>
      source(lagMs)
        .keyBy((row) => row.counter)
        .window(window)
        .count();
    return counts(0).join(counts(10 * MINUTE), { window }, (_, { start }, key) => ({
      start: utc(start),
      counter: Number(key),
    }));
  });

  replays('impulse.jsonl', 'global_session_window.jsonl', (source) =>
    source()
      .window(session(20 * SECOND))
      .count()
      .map((result) => ({ ...bounds(result), rows: result.value })),
  );

  replays('impulse.jsonl', 'session_window.jsonl', (source) =>
    source()
      .keyBy(({ counter }) => (counter % 10 === 0 ? 0 : counter))
      .window(session(20 * SECOND))
      .count()
      .map((result, key) => ({ ...bounds(result), rows: result.value, user_id: Number(key) })),
  );

  replays('impulse.jsonl', 'sliding_window_end.jsonl', (source) =>
    source()
      .window(hopping(10 * SECOND, 2 * SECOND))
      .aggregate<number[]>({
        initial: [],
        add: (seen, row) => [...seen, row.counter],
        merge: (a, b) => [...a, ...b],
      })
      .map(({ value, ...window }) => ({
        ...bounds({ ...window, value }),
        count: value.length,
        min: Math.min(...value),
        max: Math.max(...value),
      })),
  );

  if (leftOut) return;
  const { differenceMs, graceMs, cases } = JSON.parse(readText('windows/sliding.json')) as {
    differenceMs: number;
    graceMs: number;
    cases: { input: [string, number][]; onClose: object; onUpdate: object }[];
  };
  for (const [index, { input, onClose, onUpdate }] of cases.entries()) {
    it.each(['close', 'update'] as const)(`sliding.json, case ${index + 1}, on %s`, (emit) => {
      const p = new Pipeline();
      p.stream<string>('in')
        .window(sliding(differenceMs), { allowedLatenessMs: graceMs, emit })
        .aggregate({
          initial: '',
          add: (text, value) => (text === '' ? value : `${text}+${value}`),
        })
        .to('out');
      const driver = new TestDriver(p);
      for (const [value, timestamp] of input) driver.feed('in', { key: 'A', value, timestamp });
      const byStart: Record<number, string[]> = {};
      for (const { value } of driver.output<Windowed<string>>('out')) {
        byStart[value.start] = [...(byStart[value.start] ?? []), value.value];
      }
      const once = Object.entries(onClose).map(([start, value]) => [start, [value]]);
      expect(byStart).toEqual(emit === 'close' ? Object.fromEntries(once) : onUpdate);
    });
  }
});
