/** Reads Parquet one row group at a time. Only the declared columns are fetched. */
import { unescape as decodePercents } from 'node:querystring';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { type Decompressors, ParquetError, ParquetReader } from '@ds/internal/parquet';
import { InputError, isSameName } from '@ds/internal/records';
import type { DecodedArray } from 'hyparquet';
import { StreamsError } from '../../errors.ts';
import type { InputOptions } from '../dataset.ts';
import { converter, emptyRow, indexOfColumn } from './columns.ts';
import type { FileSplit, SplitRange } from './input.ts';
import type { ObjectVersion, ReadObject } from './objects.ts';
import { conversionOf } from './parquet-values.ts';

/**
 * A split ends once it has this many rows, even if it is smaller than `splitBytes`. Parquet
 * compresses well, so the number of rows predicts a task's work better than the bytes do.
 */
const SPLIT_ROWS = 100_000;
const ROWS_PER_BATCH = 1_024;

/** Faster than the portable ones. */
const NATIVE: Decompressors = {
  GZIP: (bytes, length) => gunzipSync(bytes, { maxOutputLength: length || 1 }),
  BROTLI: (bytes, length) => brotliDecompressSync(bytes, { maxOutputLength: length || 1 }),
};

/** Adds the remedy. A failed read stays unchanged, because another attempt may succeed. */
export function translated(error: unknown): unknown {
  if (!(error instanceof ParquetError)) return error;
  const { problem, message } = error;
  if (problem === 'missing-peer') {
    return new StreamsError('STREAMS_MISSING_LIBRARY', message, { cause: error });
  }
  if (problem === 'inexact') {
    const remedy =
      "declare the column as 'string' for exact text, or as 'number' or 'timestamp' to round a fraction";
    return new InputError(`${message}: ${remedy}`);
  }
  if (problem !== 'not-text') return new InputError(message);
  return new InputError(`${message}: leave it out of columns, or export it as hexadecimal text`);
}

function open(object: ObjectVersion, read: ReadObject): Promise<ParquetReader> {
  const source = {
    size: object.size,
    read: (start: number, end: number) => read(object, start, end),
  };
  return ParquetReader.open(source, { decompressors: NATIVE });
}

export async function parquetRanges(
  object: ObjectVersion,
  read: ReadObject,
  splitBytes: number,
): Promise<SplitRange[]> {
  const groups = (await open(object, read)).rowGroups;
  const ranges: SplitRange[] = [];
  let [first, start, end, rows] = [0, 0, 0, 0];
  for (const [index, group] of groups.entries()) {
    // Row groups are stored in order, so their sizes place them well enough for locality.
    for (const column of group.columns) end += Number(column.meta_data?.total_compressed_size ?? 0);
    rows += Number(group.num_rows);
    if (rows < SPLIT_ROWS && end - start < splitBytes && index < groups.length - 1) continue;
    ranges.push({ start, end, rowGroups: [first, index + 1] });
    [first, start, rows] = [index + 1, end, 0];
  }
  return ranges;
}

export async function* readParquet(
  split: FileSplit,
  options: InputOptions,
  read: ReadObject,
): AsyncGenerator<unknown[]> {
  const reader = await open(split, read);
  const stored = reader.columns.map(({ name }) => name);
  const partition = partitionValues(split.key, stored);
  const names = options.columns ? Object.keys(options.columns) : [...stored, ...partition.keys()];
  const storedNames = names.filter((name) => !partition.has(name));
  const fields = storedNames.map((name) => {
    const column = reader.columns[indexOfColumn(stored, name)]!;
    return { name, column, ...conversionOf(name, column, options) };
  });
  const template = emptyRow(names);
  for (const [name, text] of partition) {
    if (!names.includes(name)) continue;
    template[name] = converter(name, options.columns?.[name] ?? 'string', options)(text);
  }
  for (const group of reader.rowGroups.slice(...(split.rowGroups ?? []))) {
    const count = Number(group.num_rows);
    if (count === 0) continue;
    const columns: DecodedArray[] = [];
    for (const { column, format } of fields) {
      columns.push(await (await reader.fetch(group, column)).decode(format));
    }
    for (let start = 0; start < count; start += ROWS_PER_BATCH) {
      yield transpose(fields, columns, template, start, Math.min(count, start + ROWS_PER_BATCH));
    }
  }
}

/** Hive, Spark and DuckDB keep the columns that partition a table in folders named `NAME=VALUE`. */
function partitionValues(key: string, stored: readonly string[]): Map<string, string | null> {
  const values = new Map<string, string | null>();
  for (const [, escaped, text] of key.matchAll(/(?<=^|\/)([^/=]+)=([^/]*)\//g)) {
    const name = decodePercents(escaped!);
    if (stored.some((each) => isSameName(each, name))) continue;
    values.set(name, text === '__HIVE_DEFAULT_PARTITION__' ? null : decodePercents(text!));
  }
  return values;
}

function transpose(
  fields: readonly { readonly name: string; readonly convert: (value: unknown) => unknown }[],
  columns: readonly DecodedArray[],
  template: Record<string, unknown>,
  start: number,
  end: number,
): unknown[] {
  const rows: Record<string, unknown>[] = [];
  for (let at = start; at < end; at += 1) rows.push({ ...template });
  for (const [index, { name, convert }] of fields.entries()) {
    const values = columns[index]!;
    // With `values[at]`, V8 converts a column of doubles to one heap object per row.
    for (let at = start; at < end; at += 1) rows[at - start]![name] = convert(values.at(at));
  }
  return rows;
}
