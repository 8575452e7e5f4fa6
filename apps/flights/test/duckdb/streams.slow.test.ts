/**
 * DuckDB computes windows and joins from a whole input, in which order means nothing. A pipeline
 * gets the same records out of order. Its results must be DuckDB's, apart from the records that it
 * reports as late.
 */
import { hopping, Pipeline, session, sliding, TestDriver, tumbling } from '@ds/streams';
import { beforeAll, describe, expect, it } from 'vitest';
import { type DuckDb, isAbsent, openDuckDb } from './duckdb.ts';
import { Random } from './random-types.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '1' } = process.env;
const SEED = Number(DS_SEED ?? DS_FIRST_SEED);
const RUNS = Math.ceil(2_000 * Number(DS_SEEDS));

/** A record, and the settings of its run. `side` is 1 for the right input of a join. */
interface Row {
  readonly run: number;
  readonly id: number;
  readonly side: number;
  readonly key: string;
  readonly t: number;
  readonly size: number;
  readonly step: number;
}

interface Operator {
  /** Sends `[start or 0, ids]` to the sink `out`. */
  build(p: Pipeline, settings: Row, maxOutOfOrderMs: number): void;
  /** Selects `run, key, start, ids` from the table `r`. */
  readonly sql: string;
  /** Whether a late record may lack from a result. Otherwise it must, and DuckDB does not get it. */
  readonly countsLate?: boolean;
}

const windowed =
  (windowOf: (settings: Row) => ReturnType<typeof tumbling>, merges = true): Operator['build'] =>
  (p, settings, maxOutOfOrderMs) => {
    const append = (ids: number[], more: number | number[]) => ids.concat(more);
    p.stream<number>('0', { maxOutOfOrderMs })
      .window(windowOf(settings))
      .aggregate<number[]>({ initial: [], add: append, merge: merges ? append : undefined })
      .map(({ start, value }) => [start, value])
      .to('out');
  };
const pair = (left: number, right: number) => [0, [left, right]];
const hops = ({ size, step }: Row) => hopping(size, step);

const STARTS = `(SELECT r.*, s FROM r, range(-100, 200) AS starts(s)
  WHERE s % step = 0 AND s <= t AND t < s + size)`;
const HOPPING = `SELECT run, key, s, list(id) FROM ${STARTS} GROUP BY ALL`;

const WINDOWS: Record<string, Operator> = {
  tumbling: {
    build: windowed(({ size }) => tumbling(size)),
    sql: 'SELECT run, key, t // size * size, list(id) FROM r GROUP BY ALL',
  },
  hopping: { build: windowed(hops, false), sql: HOPPING, countsLate: true },
  'sliced hopping': { build: windowed(hops), sql: HOPPING, countsLate: true },
  sliding: {
    build: windowed(({ size }) => sliding(size)),
    sql: `SELECT run, key, s, list(id) FROM r
      JOIN (SELECT run, key, t - size AS s FROM r UNION SELECT run, key, t + 1 FROM r) USING (run, key)
      WHERE t BETWEEN s AND s + size GROUP BY ALL`,
    countsLate: true,
  },
  session: {
    build: windowed(({ size }) => session(size)),
    sql: `SELECT run, key, min(t), list(id) FROM (
        SELECT *, sum(begins) OVER (PARTITION BY run, key ORDER BY t) AS n FROM (
          SELECT *, coalesce(t - lag(t) OVER (PARTITION BY run, key ORDER BY t) >= size, true)::INT AS begins
          FROM r))
      GROUP BY run, key, n`,
  },
};

const JOINS: Record<string, Operator> = {
  interval: {
    build: (p, { size }, maxOutOfOrderMs) =>
      p
        .stream('0', { maxOutOfOrderMs })
        .join(p.stream('1', { maxOutOfOrderMs }), { withinMs: size }, pair)
        .to('out'),
    sql: `SELECT run, key, 0, [a.id, b.id] FROM r a JOIN r b USING (run, key)
      WHERE a.side = 0 AND b.side = 1 AND abs(a.t - b.t) <= a.size`,
  },
  'hopping window': {
    build: (p, settings, maxOutOfOrderMs) =>
      p
        .stream('0', { maxOutOfOrderMs })
        .join(p.stream('1', { maxOutOfOrderMs }), { window: hops(settings) }, pair)
        .to('out'),
    sql: `SELECT run, key, 0, [a.id, b.id] FROM ${STARTS} a JOIN ${STARTS} b USING (run, key, s)
      WHERE a.side = 0 AND b.side = 1`,
    countsLate: true,
  },
};

const AS_OF = `SELECT a.run, a.key, 0, [a.id, b.id] FROM (FROM r WHERE side = 0) a
  ASOF JOIN (FROM r WHERE side = 1) b ON a.run = b.run AND a.key = b.key AND a.t >= b.t`;

let duck: DuckDb;

/** The records of one run, in order of arrival. Their disorder ranges from none to complete. */
function drawRun(random: Random, run: number, sides: number): Row[] {
  const size = 1 + random.below(12);
  const step = 1 + random.below(size);
  const disorder = [1, 3, 8, 20, 100][random.below(5)]!;
  const rows = Array.from({ length: 1 + random.below(25) }, (_, id) => {
    const [side, key, t] = [random.below(sides), 'ab'[random.below(2)]!, random.below(80)];
    return { row: { run, id, side, key, t, size, step }, arrival: t + random.below(disorder) };
  });
  return rows.sort((a, b) => a.arrival - b.arrival).map(({ row }) => row);
}

type Result = [key: string, start: number, ids: number[]];

/** The results of each run. */
async function ask(sql: string, rows: readonly Row[]): Promise<Map<number, Result[]>> {
  const values = rows.map(
    (r) => `(${r.run},${r.id},${r.side},'${r.key}',${r.t},${r.size},${r.step})`,
  );
  await duck.query(
    `CREATE OR REPLACE TABLE r AS FROM (VALUES ${values}) v(run, id, side, key, t, size, step)`,
  );
  const byRun = Map.groupBy(await duck.query(sql), ([run]) => Number(run));
  const resultOf = ([, key, start, ids]: unknown[]): Result => [
    key as string,
    Number(start),
    (ids as { items: number[] }).items,
  ];
  return new Map([...byRun].map(([run, found]) => [run, found.map(resultOf)]));
}

function runPipeline(build: Operator['build'], rows: readonly Row[], maxOutOfOrderMs: number) {
  const pipeline = new Pipeline();
  build(pipeline, rows[0]!, maxOutOfOrderMs);
  const driver = new TestDriver(pipeline);
  for (const { side, key, id, t } of rows) driver.feed(`${side}`, { key, value: id, timestamp: t });
  driver.advanceTo(1e9);
  const results = driver
    .output('out')
    .map(({ key, value }) => [key, ...value] as unknown as Result);
  return { results, late: new Set(driver.output<number>('late').map(({ value }) => value)) };
}

const linesOf = (results: readonly Result[] = []): string[] =>
  results.map(([key, start, ids]) => `${key} ${start}: ${ids.toSorted((a, b) => a - b)}`).sort();

describe.skipIf(isAbsent)(`records in any order, DS_SEED=${SEED}`, () => {
  beforeAll(async () => {
    duck = await openDuckDb();
    return () => duck.close();
  });

  it.each([
    ...Object.entries(WINDOWS).map(([name, each]) => [`${name} windows`, each, 1] as const),
    ...Object.entries(JOINS).map(([name, each]) => [`joins by ${name}`, each, 2] as const),
  ])('%s lack only records that are reported as late', async (_, operator, sides) => {
    const random = new Random(SEED);
    const runs = Array.from({ length: RUNS }, (_, run) => {
      const rows = drawRun(random, run, sides);
      return { rows, ...runPipeline(operator.build, rows, random.below(6)) };
    });
    const onTime = runs.flatMap(({ rows, late }) => rows.filter(({ id }) => !late.has(id)));
    const [ofAll, ofOnTime] = [
      await ask(
        operator.sql,
        runs.flatMap(({ rows }) => rows),
      ),
      await ask(operator.sql, onTime),
    ];

    for (const [run, { results, late }] of runs.entries()) {
      const lines = linesOf(results);
      if (!operator.countsLate || late.size === 0) {
        expect(lines, `run ${run}`).toEqual(linesOf(ofOnTime.get(run)));
        continue;
      }
      // A result without a late record is exact, and no result has a record that it should not.
      const idsOf = (all: readonly Result[] = []) =>
        all.flatMap(([key, start, ids]) =>
          ids.map((id) => ({ id, text: `${key} ${start} ${id}` })),
        );
      const found = idsOf(results).map(({ text }) => text);
      const allowed = new Set(idsOf(ofAll.get(run)).map(({ text }) => text));
      expect(
        found.filter((text) => !allowed.has(text)),
        `run ${run}`,
      ).toEqual([]);
      const needed = idsOf(ofOnTime.get(run)).map(({ text }) => text);
      expect(
        needed.filter((text) => !found.includes(text)),
        `run ${run}`,
      ).toEqual([]);
    }
    const withLate = runs.filter(({ late }) => late.size > 0).length;
    expect(Math.min(withLate, RUNS - withLate)).toBeGreaterThan(RUNS / 10);
  });

  it('a versioned join is wrong only where it reports the record or its row as late', async () => {
    const build: Operator['build'] = (p, { size }, maxOutOfOrderMs) =>
      p
        .stream('0', { maxOutOfOrderMs })
        .join(p.table('1', { versioned: true }), { historyMs: 4 * size }, pair)
        .to('out');
    const random = new Random(SEED);
    const runs = Array.from({ length: RUNS }, (_, run) => {
      const drawn = drawRun(random, run, 2);
      // SQL does not say which of two versions with one timestamp counts.
      const distinct = Map.groupBy(drawn, ({ side, key, t }) => `${side} ${key} ${t}`);
      const rows = [...distinct.values()].map(([first]) => first!);
      return { rows, ...runPipeline(build, rows, random.below(6)) };
    });
    const expected = await ask(
      AS_OF,
      runs.flatMap(({ rows }) => rows),
    );

    let corrections = 0;
    for (const [run, { rows, results, late }] of runs.entries()) {
      const rowOf = (all: readonly Result[] = [], id: number) =>
        all.find(([, , [record]]) => record === id)?.[2][1];
      for (const { id } of rows.filter(({ side }) => side === 0)) {
        const wanted = rowOf(expected.get(run), id);
        if (rowOf(results, id) === wanted) continue;
        corrections += 1;
        expect(late.has(id) || late.has(wanted!), `run ${run}, record ${id}`).toBe(true);
      }
    }
    expect(corrections).toBeGreaterThan(RUNS / 20);
  });
});
