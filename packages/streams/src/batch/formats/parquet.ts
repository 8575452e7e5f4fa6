/**
 * Reads Parquet with hyparquet, one row group at a time. Only the declared columns are fetched.
 * 64-bit integers become numbers, and times become milliseconds since 1970.
 */
import { unescape as decodePercents } from 'node:querystring';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { isPlainObject, parseExactJson } from '@ds/internal';
import { InputError, isSameName } from '@ds/internal/records';
import type {
  AsyncBuffer,
  ColumnMetaData,
  Compressors,
  DecodedArray,
  FileMetaData,
  SchemaElement,
  SchemaTree,
} from 'hyparquet';
import { StreamsError } from '../../errors.ts';
import type { ColumnType, InputOptions } from '../dataset.ts';
import { type Convert, converter, emptyRow, exactNumber, indexOfColumn } from './columns.ts';
import type { FileSplit, SplitRange } from './input.ts';
import type { ObjectVersion, ReadObject } from './objects.ts';
import { verifyChunk } from './parquet-checksums.ts';
import { decimalScaler, hasDecimals, isNested, unscaledSchema } from './parquet-decimals.ts';

/** Parquet compresses well, so the rows of a split say more about its cost than the bytes. */
const SPLIT_ROWS = 100_000;
const ROWS_PER_BATCH = 1_024;
const DAY_MS = 86_400_000;

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const PARSERS = {
  timestampFromMilliseconds: Number,
  timestampFromMicroseconds: (micros: bigint) => Number(micros) / 1_000,
  timestampFromNanoseconds: (nanos: bigint) => Number(nanos / 1_000n) / 1_000,
  dateFromDays: (stored: number | bigint) =>
    typeof stored === 'bigint' ? narrowed(stored) : stored * DAY_MS,
  // By default, invalid bytes become U+FFFD, and so different binary keys become equal.
  stringFromBytes: (bytes: Uint8Array) => bytes && utf8.decode(bytes),
  jsonFromBytes: (bytes: Uint8Array) => bytes && exactJson(utf8.decode(bytes)),
};

function exactJson(text: string): unknown {
  try {
    return parseExactJson(text, { keepsNegativeZero: true });
  } catch (error) {
    throw new InputError(`${(error as Error).message}, or declare the column as 'string'`);
  }
}

/** The most specific type of a column. */
function annotationOf({ element }: SchemaTree): string {
  return element.converted_type ?? element.logical_type?.type ?? element.type ?? '';
}

/** The description under which hyparquet decodes a column that is declared as `type`. */
function decodedAs(node: SchemaTree, type: ColumnType | undefined): SchemaElement {
  const { element } = node;
  const stored = isNested(node) ? '' : annotationOf(node);
  // hyparquet has no parser for integers, and would hold a bigint for each row of a row group. The
  // parser of dates runs once per entry of the dictionary, and a real date is never a bigint.
  if (stored === 'INT64' || stored === 'INT_64') return { ...element, converted_type: 'DATE' };
  const isText = type === 'string' && (stored === 'JSON' || stored === 'FIXED_LEN_BYTE_ARRAY');
  return isText ? { ...element, converted_type: 'UTF8' } : element;
}

/** An integer that a number cannot hold stays a bigint, for the column's converter to judge. */
function narrowed(integer: bigint): number | bigint {
  const number = Number(integer);
  return Number.isSafeInteger(number) ? number : integer;
}

/** Awaits the import of an optional peer dependency. */
export function library<Module>(name: string, loading: Promise<Module>): Promise<Module> {
  return loading.catch((cause: unknown) => {
    const message = `this Parquet file needs the package ${name}: run \`npm install ${name}\``;
    throw new StreamsError('STREAMS_MISSING_LIBRARY', message, { cause });
  });
}

/** A failed read may succeed on another attempt, whereas a failure to decode would recur. */
class ParquetFile implements AsyncBuffer {
  readonly byteLength: number;
  readonly #object: ObjectVersion;
  readonly #read: ReadObject;
  #readError: unknown;

  constructor(object: ObjectVersion, read: ReadObject) {
    this.byteLength = object.size;
    this.#object = object;
    this.#read = read;
  }

  async slice(start: number, end: number = this.byteLength): Promise<ArrayBuffer> {
    if (!(start >= 0 && start <= end && end <= this.byteLength)) {
      throw new Error(`it refers to the bytes ${start} to ${end} of ${this.byteLength}`);
    }
    try {
      return (await this.#read(this.#object, start, end)).buffer as ArrayBuffer;
    } catch (error) {
      this.#readError = error;
      throw error;
    }
  }

  async decode<Result>(decode: () => Result | Promise<Result>, column = ''): Promise<Result> {
    try {
      return await decode();
    } catch (error) {
      if ((error as { code?: string }).code === 'ERR_ENCODING_INVALID_ENCODED_DATA') {
        throw new InputError(
          `the column '${column}' holds bytes that are not UTF-8: leave it out of columns, or ` +
            'export it as hexadecimal text',
        );
      }
      const { message } = error as Error;
      if (error instanceof InputError) throw new InputError(`the column '${column}': ${message}`);
      const problem = column
        ? `the column '${column}' is corrupt, or its type is not supported (${message})`
        : `it is corrupt, truncated or not Parquet (${message})`;
      throw this.#readError ?? new InputError(problem);
    }
  }
}

async function open(object: ObjectVersion, read: ReadObject) {
  const hyparquet = await library('hyparquet', import('hyparquet'));
  const file = new ParquetFile(object, read);
  const metadata = await file.decode(() => hyparquet.parquetMetadataAsync(file));
  return { hyparquet, file, metadata };
}

export async function parquetRanges(
  object: ObjectVersion,
  read: ReadObject,
  splitBytes: number,
): Promise<SplitRange[]> {
  const groups = (await open(object, read)).metadata.row_groups;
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
  const { hyparquet, file, metadata } = await open(split, read);
  const schema = await file.decode(() => hyparquet.parquetSchema(metadata));
  const stored = schema.children.map(({ element }) => element.name);
  const partition = partitionValues(split.key, stored);
  const names = options.columns ? Object.keys(options.columns) : [...stored, ...partition.keys()];
  const storedNames = names.filter((name) => !partition.has(name));
  const fields = storedNames.map((name) => {
    const node = schema.children[indexOfColumn(stored, name)]!;
    const convert = columnConverter(name, node, options);
    return { name, convert, node, column: node.element.name, isDecimal: hasDecimals(node) };
  });
  const decimals = fields.filter(({ isDecimal }) => isDecimal).map(({ node }) => node);
  const retyped = new Map(
    fields.map(({ name, node }) => [node.element, decodedAs(node, options.columns?.[name])]),
  );
  const elements = unscaledSchema(metadata.schema, decimals).map((it) => retyped.get(it) ?? it);
  const compressors = await compressorsOf(metadata);
  const thrift = await library('hyparquet', import('hyparquet/src/thrift.js'));
  /** Those of the column and row group that are being read. */
  let chunks: ColumnMetaData[] = [];
  const verified: AsyncBuffer = {
    byteLength: file.byteLength,
    async slice(start, end) {
      const bytes = new Uint8Array(await file.slice(start, end));
      for (const chunk of chunks)
        verifyChunk(chunk, bytes, start, thrift.deserializeTCompactProtocol);
      return bytes.buffer;
    },
  };
  const scanOf = (isText: boolean) =>
    file.decode(() =>
      hyparquet.parquetScan({
        ...{ file: verified, metadata: { ...metadata, schema: elements }, compressors },
        ...{ parsers: PARSERS, useOffsetIndex: false, utf8: isText },
      }),
    );
  const textScan = await scanOf(true);
  const decimalScan = decimals.length > 0 ? await scanOf(false) : textScan;
  const template = emptyRow(names);
  for (const [name, text] of partition) {
    if (!names.includes(name)) continue;
    template[name] = converter(name, options.columns?.[name] ?? 'string', options)(text);
  }
  const [firstGroup, endGroup] = split.rowGroups ?? [0, metadata.row_groups.length];
  let rowEnd = 0;
  for (const [index, group] of metadata.row_groups.slice(0, endGroup).entries()) {
    const rowStart = rowEnd;
    rowEnd += Number(group.num_rows);
    if (index < firstGroup) continue;
    const count = rowEnd - rowStart;
    const columns: DecodedArray[] = [];
    for (const { column, isDecimal } of fields) {
      const scan = isDecimal ? decimalScan : textScan;
      chunks = group.columns.flatMap(({ meta_data: chunk }) =>
        chunk?.path_in_schema[0] === column ? chunk : [],
      );
      const values = await file.decode(() => scan.readColumn({ column, rowStart, rowEnd }), column);
      if (values.length !== count) throw new InputError(`the column '${column}' is truncated`);
      columns.push(values);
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

function columnConverter(name: string, column: SchemaTree, options: InputOptions): Convert {
  const type = options.columns?.[name];
  let convert: Convert = type ? converter(name, type, options) : (value) => plain(name, value);
  if (type === 'string' && isNested(column)) convert = (value) => nestedText(name, value);
  else if (type === 'string' && annotationOf(column) === 'DATE') convert = dateText;
  else if (type === 'string' && /^TIMESTAMP|^INT96/.test(annotationOf(column))) {
    throw new InputError(`the column '${name}' holds times, not text: declare it as 'timestamp'`);
  }
  if (!hasDecimals(column)) return convert;
  const scale = decimalScaler(name, column, type);
  return (value) => convert(scale(value));
}

function dateText(ms: unknown): string | null {
  if (typeof ms !== 'number') return null;
  const date = new Date(ms);
  if (!Number.isNaN(date.getTime())) return date.toISOString().split('T')[0]!;
  throw new InputError(`the date ${ms} is out of range: declare its column as 'timestamp'`);
}

/** The JSON text of a list, struct or map. What a JSON number would alter is quoted. */
function nestedText(name: string, value: unknown): string | null {
  if (value === null || value === undefined) return null;
  return JSON.stringify(value, (_key, item: unknown) => {
    if (item instanceof Uint8Array) {
      throw new InputError(`the column '${name}' holds bytes: omit columns to read nested values`);
    }
    const isQuoted =
      typeof item === 'bigint' || (typeof item === 'number' && !Number.isFinite(item));
    return isQuoted ? String(item) : item;
  });
}

/** Converts the value of a column without a declared type. */
function plain(name: string, value: unknown): unknown {
  if (typeof value === 'bigint') return exactNumber(name, value);
  if (typeof value !== 'object') return value ?? null;
  if (Array.isArray(value)) return value.map((item) => plain(name, item));
  if (!isPlainObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, plain(name, item)]));
}

async function compressorsOf({ row_groups: groups }: FileMetaData): Promise<Compressors> {
  const codecs = new Set(groups.flatMap(({ columns }) => columns.map((it) => it.meta_data?.codec)));
  const compressors: Compressors = {
    GZIP: (bytes, length) => gunzipSync(bytes, { maxOutputLength: length || 1 }),
    BROTLI: (bytes, length) => brotliDecompressSync(bytes, { maxOutputLength: length || 1 }),
  };
  if (codecs.has('ZSTD')) {
    const { decompress } = await library('fzstd', import('fzstd'));
    compressors.ZSTD = (bytes, length) => {
      // fzstd tests `output == 1`, which would otherwise format every byte as text.
      const output = Object.assign(new Uint8Array(length), { valueOf: () => Number.NaN });
      return decompress(bytes, output).subarray();
    };
  }
  for (const codec of codecs) {
    if (!codec || codec === 'UNCOMPRESSED' || codec === 'SNAPPY' || codec in compressors) continue;
    throw new InputError(`${codec} compression is not supported: use Snappy, Zstandard or gzip`);
  }
  return compressors;
}
