/**
 * Encodes the result, which tasks write as JSON lines, in the format of the output.
 *
 * Invariant: a row is written completely or the output fails; no field is dropped or coerced.
 */
import { isPlainObject, show } from '@ds/internal';
import { INFINITE_TICKS, ParquetEncoder, type WrittenType } from '@ds/internal/parquet';
import { isMarkedAsData, isRepeatedHeader } from '@ds/internal/records';
import { StreamsError } from '../../errors.ts';
import type { ColumnType, ColumnTypes, Format } from '../dataset.ts';
import { linesOf } from '../segments.ts';
import { INFINITE_MS } from './columns.ts';
import { gzipped } from './compression.ts';
import { COMPRESSED, formatOf } from './input.ts';
import { translated } from './parquet.ts';

export interface OutputOptions {
  /**
   * The format of the result.
   * @default given by the extension of `output`
   */
  readonly outputFormat?: Format | undefined;
  /**
   * The columns of CSV, TSV or Parquet output. Rows that are arrays fill them in order. Required
   * for such rows, and for an empty Parquet file.
   * @default the fields of the first row
   */
  readonly outputColumns?: ColumnTypes | undefined;
}

type Bytes = AsyncIterable<Uint8Array>;

const ROW_GROUP_ROWS = 65_536;
const ROW_GROUP_CHARACTERS = 8 * 1024 * 1024;
const PARQUET_TYPES: Readonly<Record<ColumnType | 'json', WrittenType>> = {
  string: 'string',
  number: 'double',
  boolean: 'boolean',
  timestamp: 'timestamp-micros',
  json: 'json',
};

/** Checks the options before the job runs, and returns the encoder. */
export async function outputEncoder(
  output: string,
  options: OutputOptions,
): Promise<(lines: Bytes) => Bytes> {
  const encode = await formatEncoder(output, options);
  if (!COMPRESSED.test(output)) return encode;
  const isText = (options.outputFormat ?? formatOf(output)) !== 'parquet';
  if (isText && /\.gz(ip)?$/i.test(output)) return (lines) => gzipped(encode(lines));
  // The caller has chosen the format regardless of the name.
  if (options.outputFormat !== undefined) return encode;
  throw new RangeError(
    `only text output can be compressed, and only with gzip, got ${JSON.stringify(output)}: rename it`,
  );
}

async function formatEncoder(
  output: string,
  { outputFormat, outputColumns }: OutputOptions,
): Promise<(lines: Bytes) => Bytes> {
  const format = outputFormat ?? formatOf(output);
  if (format === undefined || output.endsWith('/')) {
    throw new RangeError(
      `output must name a .csv, .tsv, .jsonl, .json or .parquet file, got ${JSON.stringify(output)}: ` +
        'rename it, or pass outputFormat',
    );
  }
  if (format === 'jsonl' || format === 'json') {
    if (outputColumns !== undefined) {
      throw new RangeError(`outputColumns does not apply to ${format}: map the rows to objects`);
    }
    return format === 'json' ? encodeArray : (lines) => lines;
  }
  if (format !== 'parquet') {
    return (lines) => encodeCsv(lines, new Table(outputColumns), format === 'tsv' ? '\t' : ',');
  }
  const start = await ParquetEncoder.load('@ds/streams').catch((error: unknown) => {
    throw translated(error);
  });
  return (lines) => encodeParquet(lines, new Table(outputColumns), start);
}

function invalid(problem: string): StreamsError {
  return new StreamsError('STREAMS_INVALID_OUTPUT', problem);
}

/** Arranges rows in columns. */
class Table {
  names: string[] | undefined;
  readonly declared: readonly ColumnType[];
  #known: Set<string> | undefined;

  constructor(columns: ColumnTypes | undefined) {
    this.names = columns && Object.keys(columns);
    this.declared = Object.values(columns ?? {});
  }

  cellsOf(line: string): unknown[] {
    const row: unknown = JSON.parse(line);
    const cells = isPlainObject(row) ? this.#cellsOfObject(row) : Array.isArray(row) ? row : [row];
    if (cells.length !== this.names?.length || cells.length === 0) {
      throw invalid(
        `the row ${line.slice(0, 200)} does not fit the columns (${this.names?.join(', ') ?? 'none'}): ` +
          'map the rows to objects, or name each item in outputColumns',
      );
    }
    for (const [index, type] of this.declared.entries()) this.check(index, type, cells[index]);
    return cells;
  }

  check(index: number, type: ColumnType, cell: unknown): void {
    const isTime = typeof cell === 'number' && (Math.abs(cell) <= 8.64e15 || isInfinite(cell));
    if (cell === null || (type === 'timestamp' ? isTime : typeof cell === type)) return;
    throw invalid(
      `the output column '${this.names![index]}' is a ${type}, but a row has ${show(cell)}: ` +
        'convert the value, or correct outputColumns',
    );
  }

  #cellsOfObject(row: Readonly<Record<string, unknown>>): unknown[] {
    this.names ??= Object.keys(row);
    this.#known ??= new Set(this.names);
    for (const name in row) {
      if (this.#known.has(name)) continue;
      throw invalid(
        `a row has the field '${name}', but the columns are ${this.names.join(', ')}: ` +
          'list all columns in outputColumns',
      );
    }
    return this.names.map((name) => (Object.hasOwn(row, name) ? row[name] : null));
  }
}

async function* encodeArray(bytes: Bytes): Bytes {
  const encoder = new TextEncoder();
  let separator = '[\n';
  for await (const lines of linesOf(bytes)) {
    yield encoder.encode(separator + lines.join(',\n'));
    separator = ',\n';
  }
  yield encoder.encode(separator === ',\n' ? '\n]\n' : '[]\n');
}

function quoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}

/** RFC 4180 with line feeds. TSV has no quoting, so it cannot hold every row. */
async function* encodeCsv(bytes: Bytes, table: Table, delimiter: string): Bytes {
  const encoder = new TextEncoder();
  const textOf = (cell: unknown, type?: ColumnType): string => {
    if (cell === null) return '';
    if (type === 'timestamp') return timeText(cell as number);
    // As digits, it would claim a precision that it lacks, and `dataset` would reject it.
    if (typeof cell === 'number' && Math.abs(cell) >= 2 ** 53) return cell.toExponential();
    return typeof cell === 'string' ? cell : JSON.stringify(cell);
  };
  const field = (text: string): string => {
    if (delimiter === ',') return /[",\r\n]/.test(text) ? quoted(text) : text;
    if (!/[\t\r\n]/.test(text)) return text;
    throw invalid(`TSV cannot hold the tab or line break in ${show(text)}: write CSV`);
  };
  // Quote a column name that starts with a space. Otherwise the reader would take the delimiter to
  // be a comma and a space, and drop the space from the name.
  const heading = (name: string): string =>
    delimiter === ',' && name.startsWith(' ') ? quoted(name) : field(name);
  const header = (): string => `${table.names!.map(heading).join(delimiter)}\n`;
  // Readers skip a row that equals the header, unless it has one more quoted cell.
  const markedRecord = (texts: string[]): string => {
    const fields = texts.map(field);
    for (let at = 0; delimiter === ',' && at <= texts.length; at += 1) {
      const line = [...texts.slice(0, at).map(quoted), ...fields.slice(at)].join(',');
      if (isMarkedAsData(line, header())) return `${line}\n`;
    }
    throw invalid(
      `the row ${show(texts.join(delimiter))} would be read as a repeated header: ` +
        'rename a column, filter the row out, or write another format',
    );
  };
  const record = (texts: string[]): string => {
    if (isRepeatedHeader(texts, table.names!)) return markedRecord(texts);
    const line = texts.map(field).join(delimiter);
    // Many CSV readers skip an empty line, so a row of one empty cell is quoted.
    return line === '' && delimiter === ',' ? '""\n' : `${line}\n`;
  };
  let hasHeader = false;
  for await (const lines of linesOf(bytes)) {
    const rows = lines.map((line) =>
      table.cellsOf(line).map((cell, index) => textOf(cell, table.declared[index])),
    );
    const text = rows.map(record).join('');
    yield encoder.encode(hasHeader ? text : header() + text);
    hasHeader = true;
  }
  if (!hasHeader && table.names !== undefined) yield encoder.encode(header());
}

/** Without declared columns, the first row group decides the types. */
async function* encodeParquet(
  bytes: Bytes,
  table: Table,
  start: Awaited<ReturnType<typeof ParquetEncoder.load>>,
): Bytes {
  let encoder: ParquetEncoder | undefined;
  let types: (ColumnType | 'json')[] = [];
  let rows: unknown[][] = [];
  let characters = 0;
  const started = (): ParquetEncoder => {
    if (encoder !== undefined) return encoder;
    const { names } = table;
    if (names === undefined)
      throw invalid('an empty Parquet file needs a schema: pass outputColumns');
    types = names.map((_, index) => table.declared[index] ?? typeOf(rows, index));
    encoder = start(names.map((name, at) => ({ name, type: PARQUET_TYPES[types[at]!] })));
    return encoder;
  };
  const rowGroup = (): Promise<Uint8Array> => {
    const parquet = started();
    const values = types.map((type, index) =>
      rows.map(({ [index]: cell }) => {
        if (type !== 'json') table.check(index, type, cell);
        return type === 'timestamp' && cell !== null ? microsecondsOf(cell as number) : cell;
      }),
    );
    [rows, characters] = [[], 0];
    return parquet.rowGroup(values);
  };
  for await (const lines of linesOf(bytes)) {
    for (const line of lines) {
      rows.push(table.cellsOf(line));
      characters += line.length;
    }
    if (rows.length >= ROW_GROUP_ROWS || characters >= ROW_GROUP_CHARACTERS) yield await rowGroup();
  }
  if (rows.length > 0) yield await rowGroup();
  yield await started().finish();
}

function isInfinite(ms: number): boolean {
  return Math.abs(ms) === INFINITE_MS;
}

function timeText(ms: number): string {
  if (isInfinite(ms)) return ms > 0 ? 'infinity' : '-infinity';
  return new Date(ms).toISOString();
}

function microsecondsOf(ms: number): bigint {
  if (isInfinite(ms)) return ms > 0 ? INFINITE_TICKS : -INFINITE_TICKS;
  // Multiplying the whole number by 1,000 would round it.
  const whole = Math.floor(ms);
  return BigInt(whole) * 1_000n + BigInt(Math.round((ms - whole) * 1_000));
}

function typeOf(rows: readonly unknown[][], index: number): ColumnType | 'json' {
  const type = typeof (rows.find((row) => row[index] !== null)?.[index] ?? '');
  return type === 'object' ? 'json' : (type as ColumnType);
}
