/** DuckDB writes random tables, and judges our reads, filters, joins, aggregates and files. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  encodeParquet,
  type OpenParquetOptions,
  openParquet,
  PreciseDate,
  type Scalar,
  type ScanOptions,
} from '@ds/index/parquet';
import { MemoryStore } from '@ds/storage/memory';
import { collectDataset, type Dataset, dataset, runDataset } from '@ds/streams/batch';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type DuckDb, isAbsent, openDuckDb, quote } from './duckdb.ts';
import { drawNullable, literalOf, Random, randomType, type SqlType } from './random-types.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '1' } = process.env;
const SEEDS = DS_SEED
  ? [Number(DS_SEED)]
  : Array.from({ length: Math.ceil(6 * Number(DS_SEEDS)) }, (_, at) => Number(DS_FIRST_SEED) + at);
const CODECS = ['snappy', 'zstd', 'gzip', 'brotli', 'lz4', 'uncompressed'];
const OPERATORS = { eq: '=', ne: '<>', gt: '>', gte: '>=', lt: '<', lte: '<=' } as const;

let duck: DuckDb;
let folder: string;

async function scan(path: string, options: ScanOptions, opening?: OpenParquetOptions) {
  const rows: Record<string, unknown>[] = [];
  for await (const batch of (await openParquet(readFileSync(path), opening)).rows(options)) {
    for (const row of batch) rows.push(row);
  }
  return rows;
}

/** Writes `id` and `value`. Copies of the rows bring dictionaries and several row groups. */
async function writeColumn(random: Random, type: SqlType, path: string): Promise<number> {
  const count = 1 + random.below(12);
  const copies = random.pick([1, 1, 1, 400]);
  const values = random.list(count, (at) => `(${at}, ${drawNullable(type, random)})`);
  const version = random.pick(['V1', 'V2']);
  await duck.query(`
    COPY (
      SELECT (n * ${copies} + copy)::INTEGER AS id, value
      FROM (VALUES ${values}) t(n, value), range(${copies}) r(copy) ORDER BY id
    ) TO ${quote(path)} (COMPRESSION ${random.pick(CODECS)}, PARQUET_VERSION ${version}, ROW_GROUP_SIZE 2048)`);
  return count * copies;
}

async function expectValues(path: string, type: SqlType, values: unknown[], count: number) {
  expect(values).toHaveLength(count);
  const ids = new Map<string, number[]>();
  for (const [id, value] of values.entries()) {
    const literal = literalOf(type, value);
    ids
      .set(literal, ids.get(literal) ?? [])
      .get(literal)!
      .push(id);
  }
  const ours = [...ids].map(([literal, each]) => `([${each}], ${literal})`);
  const wrong = await duck.query(`
    SELECT value::VARCHAR, ours::VARCHAR FROM ${quote(path)}
    JOIN (SELECT unnest(ids) AS id, ours FROM (VALUES ${ours}) t(ids, ours)) USING (id)
    WHERE value IS DISTINCT FROM ours LIMIT 3`);
  expect(wrong, type.name).toEqual([]);
}

/** Returns the values in the default representation, unless they are refused by name. */
async function checkScan(path: string, type: SqlType, count: number) {
  const read = async (opening?: OpenParquetOptions) =>
    (await scan(path, {}, opening)).map(({ value }) => value);
  let values: unknown[];
  try {
    values = await read();
  } catch (error) {
    expect((error as Error).message).toMatch(/^the column 'value' has .*cannot hold exactly/);
    expect(type.name).toMatch(/^DECIMAL\((18|28|38)/);
    values = await read({ readAs: { value: 'string' } });
  }
  await expectValues(path, type, values, count);
  return values;
}

async function checkJob(path: string, type: SqlType, count: number): Promise<void> {
  const read = async (columns?: { value: 'string' }) => {
    // NaN could not pass through the result.
    const values: unknown[] = [];
    const job = dataset('in', { columns }).filter(({ value }) => values.push(value) < 0);
    const inputs = { in: path };
    const { warnings } = await collectDataset({ job, inputs, scratch: new MemoryStore() });
    if (warnings.length > 0) throw new Error(warnings[0]);
    return values;
  };
  const refusal = /the column 'value' (has .*cannot hold exactly|holds bytes that are not UTF-8)/;
  let values: unknown[];
  try {
    values = await read();
  } catch (error) {
    expect((error as Error).message).toMatch(refusal);
    const texts = await read({ value: 'string' }).catch((error: Error) => {
      expect(`${type.name} ${error.message}`).toMatch(/BLOB.*'value' holds bytes that are not/);
    });
    if (texts === undefined) return;
    const isNested = /^(STRUCT|MAP)|\]$/.test(type.name);
    values = isNested ? texts.map((text) => JSON.parse(text as string)) : texts;
  }
  await expectValues(path, type, values, count);
}

/** An operand, which may fall between the values of the column, and its SQL. */
function operandOf(random: Random, type: SqlType, value: unknown): [Scalar, string] {
  if (value instanceof Date && random.below(2) === 0 && type.name !== 'TIMESTAMP_NS') {
    const near = new PreciseDate(BigInt(value.getTime()) * 1_000_000n + 1_000n);
    const sqlType = type.name === 'TIMESTAMPTZ' ? type.name : 'TIMESTAMP';
    return [near, `CAST(${quote(near.toISOString())} AS ${sqlType})`];
  }
  if (type.operand === 'number' && !type.name.startsWith('DECIMAL(38') && random.below(2) === 0) {
    const text = random.pick([
      '4.7',
      '0.1',
      '-0.5',
      '2',
      `${random.below(99)}.${random.below(10)}`,
    ]);
    return [Number(text), text];
  }
  const isUpperCase = type.name === 'UUID' && random.below(2) === 0;
  return [(isUpperCase ? String(value).toUpperCase() : value) as Scalar, literalOf(type, value)];
}

async function checkFilters(random: Random, path: string, type: SqlType, values: unknown[]) {
  const comparable = values.filter(
    (value) =>
      value !== null && !Number.isNaN(value) && (type.operand !== 'time' || value instanceof Date),
  );
  const filters: [NonNullable<ScanOptions['where']>, string][] = [
    [{ value: null }, 'value IS NULL'],
    [{ value: { ne: null } }, 'value IS NOT NULL'],
  ];
  for (const [operator, sql] of Object.entries(OPERATORS)) {
    if (type.operand === undefined || comparable.length === 0) break;
    const [operand, literal] = operandOf(random, type, random.pick(comparable));
    filters.push([{ value: { [operator]: operand } }, `value ${sql} ${literal}`]);
  }
  for (const [where, sql] of filters) {
    const expected = await duck.query(`SELECT id FROM ${quote(path)} WHERE ${sql} ORDER BY id`);
    const found = (await scan(path, { columns: ['id'], where })).map(({ id }) => id);
    expect(found.join(), `${type.name}: ${sql}`).toBe(expected.join());
  }
}

interface Row {
  readonly k: number | null;
  readonly v: number | null;
}

const COLUMNS = { k: 'number', v: 'number' } as const;
const EXTENSIONS = ['parquet', 'parquet', 'csv', 'csv.gz', 'csv.zst', 'jsonl.gz', 'jsonl.zst'];

/** A table that may be empty, or have most of its rows under one key. */
async function writeTable(random: Random, name: string): Promise<string> {
  const skew = random.pick([0, 9]);
  const cell = (limit: number): string => (random.below(6) ? `${random.below(limit)}` : 'NULL');
  const rows = random.list(random.pick([0, 1, 20, 60, 60]), () => {
    return `(${random.below(10) < skew ? 1 : cell(12)}, ${cell(5)})`;
  });
  const path = join(folder, `${name}.${random.pick(EXTENSIONS)}`);
  await duck.query(`CREATE OR REPLACE TABLE ${name} (k BIGINT, v INTEGER)`);
  if (rows.length > 0) await duck.query(`INSERT INTO ${name} VALUES ${rows}`);
  await duck.query(`COPY ${name} TO ${quote(path)}`);
  return path;
}

function queries(): [Dataset, string][] {
  const [a, b] = ['a', 'b'].map((name) => dataset<Row>(name, { columns: COLUMNS })) as [
    Dataset<Row>,
    Dataset<Row>,
  ];
  const cells = ({ k, v }: Row) => [k, v];
  const joins = (['inner', 'left', 'right', 'full'] as const).flatMap((type) =>
    (['sort-merge', 'partitioned', 'broadcast'] as const)
      .filter((strategy) => strategy !== 'broadcast' || type === 'inner' || type === 'left')
      .map((strategy): [Dataset, string] => [
        a
          .join(b, { on: 'k', type, strategy })
          .map((sides) => sides.flatMap((side) => [side?.k ?? null, side?.v ?? null])),
        `SELECT a.*, b.* FROM a ${type} JOIN b ON a.k = b.k`,
      ]),
  );
  const totals = a
    .union(b)
    .map(({ k, v }): [Row['k'], number[]] => [k, [1, v ?? 0, v ?? -1]])
    .reduceByKey((x, y) => [x[0]! + y[0]!, x[1]! + y[1]!, Math.max(x[2]!, y[2]!)])
    .map(([k, total]) => [k, ...total]);
  const both = '(FROM a UNION ALL FROM b)';
  return [
    ...joins,
    [
      totals,
      `SELECT k, count(*), coalesce(sum(v), 0), coalesce(max(v), -1) FROM ${both} GROUP BY k`,
    ],
    [a.union(b).distinct().map(cells), 'FROM a UNION FROM b'],
    [
      a.union(b).sortBy(cells).limit(7).map(cells),
      `FROM ${both} ORDER BY k NULLS LAST, v NULLS LAST LIMIT 7`,
    ],
  ];
}

function sortedText(rows: readonly unknown[]): string[] {
  const numbers = (_: string, value: unknown) =>
    typeof value === 'bigint' ? Number(value) : value;
  return rows.map((row) => JSON.stringify(row, numbers)).sort();
}

/** The types that each writer has, by their SQL. */
const WRITTEN = {
  s: ['string', 'VARCHAR', ["''", "'é😀'", `'a,"\n'`, "' '"]],
  i: ['int32', 'INTEGER', ['-2147483648', '0', '7']],
  l: ['int64', 'BIGINT', ['-9223372036854775807', '9007199254740993', '1']],
  d: ['double', 'DOUBLE', ["'NaN'", "'-0.0'", '0', "'-Infinity'", '0.1', '1e300']],
  f: ['double', 'DOUBLE', ['-2.5', '0.1', '1e300', '5e-324']],
  b: ['boolean', 'BOOLEAN', ['true', 'false']],
  y: ['bytes', 'BLOB', ["''", "'\\xff\\x00'"]],
  ms: ['timestamp', 'TIMESTAMP', ["'0001-01-01'", "'1969-12-31 23:59:59.999'"]],
  us: [
    'timestamp-micros',
    'TIMESTAMP',
    ["'1969-12-31 23:59:59.999999'", "'2024-02-29 1:02:03.000004'", "'infinity'", "'-infinity'"],
  ],
  ns: ['timestamp-nanos', 'TIMESTAMP_NS', ["'1969-12-31 23:59:59.999999999'", "'2024-02-29'"]],
} as const;

async function expectCopy(
  original: string,
  copy: string,
  names: readonly (keyof typeof WRITTEN)[],
) {
  // As text, negative zero differs from zero.
  const texts = names.map((name) => `${name}::${WRITTEN[name][1]}::VARCHAR`);
  const select = (path: string) => duck.query(`SELECT ${texts} FROM ${quote(path)}`);
  expect(await select(copy)).toEqual(await select(original));
}

describe.skipIf(isAbsent)('DuckDB agrees', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    duck = await openDuckDb();
    await duck.query("SET TimeZone = 'UTC'");
    folder = mkdtempSync(join(tmpdir(), 'ds-duckdb-'));
  });
  afterAll(() => {
    duck.close();
    rmSync(folder, { recursive: true });
  });

  it.each(SEEDS)('with our reads and filters of random types (DS_SEED=%i)', async (seed) => {
    const random = new Random(seed);
    const path = join(folder, 'column.parquet');
    for (const type of random.list(8, () => randomType(random))) {
      const count = await writeColumn(random, type, path);
      await checkFilters(random, path, type, await checkScan(path, type, count));
      await checkJob(path, type, count);
    }
  });

  it.each(SEEDS)('with our joins, aggregates and sets (DS_SEED=%i)', async (seed) => {
    const random = new Random(seed);
    const inputs = { a: await writeTable(random, 'a'), b: await writeTable(random, 'b') };
    for (const [job, sql] of queries()) {
      const tuning = { partitions: random.pick([1, 3]), memoryBytes: random.pick([32_768, 1e6]) };
      const { rows } = await collectDataset({ job, inputs, scratch: new MemoryStore(), ...tuning });
      expect(sortedText(rows), sql).toEqual(sortedText(await duck.query(sql)));
    }
  });

  it.each(SEEDS)('that our copies of its files are unchanged (DS_SEED=%i)', async (seed) => {
    const random = new Random(seed);
    const [original, copy] = [join(folder, 'original.parquet'), join(folder, 'copy.parquet')];
    const names = Object.keys(WRITTEN) as (keyof typeof WRITTEN)[];
    const rows = random.list(random.pick([1, 5, 80]), () => {
      const cells = Object.values(WRITTEN).map(
        ([, sql, values]) => `CAST(${random.pick([...values, 'NULL'])} AS ${sql})`,
      );
      return `(${cells})`;
    });
    const limit = random.pick([0, 80, 80, 80]);
    await duck.query(
      `COPY (FROM (VALUES ${rows}) t(${names}) LIMIT ${limit}) TO ${quote(original)}`,
    );

    const schema = Object.fromEntries(names.map((name) => [name, WRITTEN[name][0]]));
    const options = { schema, rowGroupRows: random.pick([3, 100]) };
    const pieces: Uint8Array[] = [];
    for await (const piece of encodeParquet(await scan(original, {}), options)) pieces.push(piece);
    writeFileSync(copy, Buffer.concat(pieces));
    await expectCopy(original, copy, names);
    const above = await duck.query(`SELECT count(*) FROM ${quote(original)} WHERE d > 1e301`);
    expect(await scan(copy, { where: { d: { gt: 1e301 } } })).toHaveLength(Number(above[0]![0]));

    const columns = { s: 'string', f: 'number', b: 'boolean', us: 'timestamp' } as const;
    const job = dataset('in', { columns });
    const run = { job, inputs: { in: original }, scratch: new MemoryStore() };
    await runDataset({ ...run, output: copy, outputColumns: columns });
    await expectCopy(original, copy, ['s', 'f', 'b', 'us']);
  });

  it.each(['parquet', 'csv'])('that now() and infinity survive a sort into %s', async (format) => {
    const [original, copy] = [join(folder, 'times.parquet'), join(folder, `sorted.${format}`)];
    // CSV output has whole milliseconds.
    const now = format === 'csv' ? "date_trunc('millisecond', now())" : 'now()';
    const times = `VALUES ('infinity'::TIMESTAMPTZ), (${now}), ('-infinity'::TIMESTAMPTZ)`;
    await duck.query(`COPY (FROM (${times}) t(seen)) TO ${quote(original)}`);
    const outputColumns = { seen: 'timestamp' } as const;
    const job = dataset('in').sortBy('seen');
    const run = { job, inputs: { in: original }, scratch: new MemoryStore() };
    const { warnings } = await runDataset({ ...run, output: copy, outputColumns });
    expect(warnings).toEqual([]);
    const select = (from: string) => duck.query(`SELECT seen::TIMESTAMPTZ::VARCHAR FROM ${from}`);
    expect(await select(quote(copy))).toEqual(await select(`${quote(original)} ORDER BY seen`));
    const reread = dataset('in', { columns: outputColumns });
    const { rows } = await collectDataset({ ...run, job: reread, inputs: { in: copy } });
    expect(rows).toEqual((await collectDataset(run)).rows);
  });
});
