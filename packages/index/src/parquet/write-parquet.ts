/** Validates rows and writes them as Parquet. Memory holds one row group. */
import {
  argument,
  checkOptions,
  floorOf,
  integer,
  isDate,
  isPlainObject,
  nanosecondsOf,
  required,
  show,
  signal,
  validator,
} from '@ds/internal';
import { INFINITE_TICKS, ParquetEncoder } from '@ds/internal/parquet';
import { IndexError, invalidValue } from '../errors.ts';
import { checkRecord, fieldOf } from '../stored-index.ts';
import { translated } from './failures.ts';
import { FILE_LOCATION, type FileLocation } from './sources.ts';

/**
 * The type of a written column. Every column is nullable. A timestamp is a `Date`, a
 * {@link PreciseDate} or milliseconds. `'timestamp'` keeps whole milliseconds, and
 * `'timestamp-micros'` and `'timestamp-nanos'` keep finer units. `Infinity` and `-Infinity` are
 * written as DuckDB's `infinity` and `-infinity`.
 */
export type ColumnType =
  | 'string'
  | 'int32'
  | 'int64'
  | 'double'
  | 'boolean'
  | 'timestamp'
  | 'timestamp-micros'
  | 'timestamp-nanos'
  | 'bytes';
/** The rows to write, as objects. Memory holds one row group of them. */
export type ParquetRows = Iterable<object> | AsyncIterable<object>;

/** The options of {@link writeParquet} and {@link encodeParquet}. */
export interface WriteParquetOptions {
  /** The columns, in order. Other fields of a row are ignored. */
  readonly schema: Readonly<Record<string, ColumnType>>;
  /**
   * Rows per row group. Smaller groups let a scan skip more, and larger ones compress better. Sort
   * the rows by the column that you filter on, so that scans skip groups.
   * @default 100,000
   */
  readonly rowGroupRows?: number | undefined;
  /** Stops writing. */
  readonly signal?: AbortSignal | undefined;
}

interface Encoding {
  readonly words: string;
  /** Returns undefined for an invalid value. */
  convert(value: unknown): unknown;
}

const ENCODINGS: Readonly<Record<ColumnType, Encoding>> = {
  string: {
    words: 'a well-formed string',
    convert: (value) => (typeof value === 'string' && value.isWellFormed() ? value : undefined),
  },
  int32: {
    words: 'an integer of 32 bits',
    convert: (value) =>
      typeof value === 'number' && (value | 0) === value ? value | 0 : undefined,
  },
  int64: {
    words: 'a safe integer or a bigint of 64 bits',
    convert: (value) => {
      if (Number.isSafeInteger(value)) return BigInt(value as number);
      return typeof value === 'bigint' && BigInt.asIntN(64, value) === value ? value : undefined;
    },
  },
  double: {
    words: 'a number',
    convert: (value) => (typeof value === 'number' ? value : undefined),
  },
  boolean: {
    words: 'true or false',
    convert: (value) => (typeof value === 'boolean' ? value : undefined),
  },
  timestamp: timestamps(1_000_000n, ''),
  'timestamp-micros': timestamps(1_000n, ''),
  'timestamp-nanos': timestamps(1n, ', from the year 1678 to 2261'),
  bytes: {
    words: 'a Uint8Array',
    convert: (value) => (value instanceof Uint8Array ? new Uint8Array(value) : undefined),
  },
};

/** A finer time is stored as the unit that contains it. */
function timestamps(unitNs: bigint, range: string): Encoding {
  return {
    words: `a valid Date or integer milliseconds${range}, or ±Infinity`,
    convert: (value) => {
      if (value === Infinity) return INFINITE_TICKS;
      if (value === -Infinity) return -INFINITE_TICKS;
      const ms = isDate(value) ? value.getTime() : value;
      if (!Number.isInteger(ms) || Math.abs(ms as number) > 8.64e15) return undefined;
      if (unitNs === 1_000_000n) return BigInt(ms as number);
      const ns = nanosecondsOf(isDate(value) ? value : new Date(ms as number));
      const ticks = floorOf(ns, unitNs).value;
      return BigInt.asIntN(64, ticks) === ticks ? ticks : undefined;
    },
  };
}

const ROWS = validator<ParquetRows>(
  'an iterable or an async iterable of objects',
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    (Symbol.iterator in value || Symbol.asyncIterator in value),
);

/** Yields the bytes of a Parquet file, one piece per row group. Needs `hyparquet-writer`. */
export function encodeParquet(
  rows: ParquetRows,
  options: WriteParquetOptions,
): AsyncIterable<Uint8Array> {
  argument('the rows', rows, ROWS);
  const given = checkOptions('writing Parquet', options, {
    schema: required(validator('an object of column types', isPlainObject)),
    rowGroupRows: integer(1),
    signal,
  });
  const columns = Object.entries(given.schema).map(([name, type]) => {
    if (name === '' || !name.isWellFormed())
      throw invalidSchema(`the column name ${show(name)} is invalid`);
    if (typeof type === 'string' && Object.hasOwn(ENCODINGS, type))
      return { name, type, ...ENCODINGS[type] };
    throw invalidSchema(
      `column ${name} has the type ${show(type)}; use ${Object.keys(ENCODINGS).join(', ')}`,
    );
  });
  if (columns.length === 0) throw invalidSchema('the schema has no columns');
  return encode(rows, columns, given);
}

function invalidSchema(message: string): IndexError {
  return new IndexError('INDEX_INVALID_SCHEMA', message);
}

async function* encode(
  rows: ParquetRows,
  columns: readonly (Encoding & { readonly name: string; readonly type: ColumnType })[],
  { rowGroupRows = 100_000, signal }: WriteParquetOptions,
): AsyncGenerator<Uint8Array> {
  const start = await ParquetEncoder.load('@ds/index').catch((error: unknown) => {
    throw translated(error);
  });
  const encoder = start(columns);
  const values = columns.map((): unknown[] => []);
  const writeGroup = (): Promise<Uint8Array> => encoder.rowGroup(values.map((it) => it.splice(0)));
  let count = 0;
  for await (const row of rows) {
    signal?.throwIfAborted();
    const record = checkRecord(row, `row ${count}`);
    for (const [at, { name, words, convert }] of columns.entries()) {
      const value = fieldOf(record, name) ?? null;
      const converted = value === null ? null : convert(value);
      if (converted === undefined)
        throw invalidValue(`${name} of row ${count} must be ${words}, got ${show(value)}`);
      values[at]!.push(converted);
    }
    if (++count % rowGroupRows === 0) yield await writeGroup();
  }
  if (count % rowGroupRows > 0) yield await writeGroup();
  yield await encoder.finish();
}

/**
 * Writes a Parquet file durably and atomically, through `path.partial`: after a failure or a crash,
 * the path has its former content or the whole new file. The directory must exist.
 *
 * @example
 * ```ts
 * const schema = { origin: 'string', delay: 'int32' } as const;
 * await writeParquet({ fileSystem, path: 'flights.parquet' }, flights, { schema });
 * ```
 */
export async function writeParquet(
  target: FileLocation,
  rows: ParquetRows,
  options: WriteParquetOptions,
): Promise<void> {
  const { fileSystem, path } = argument('writeParquet: the target', target, FILE_LOCATION);
  const pieces = encodeParquet(rows, options);
  const partial = `${path}.partial`;
  const file = fileSystem.open(partial, { mode: 'write' });
  try {
    file.truncate(0);
    let position = 0;
    for await (const piece of pieces) {
      file.write(position, piece);
      position += piece.length;
    }
    await file.datasync();
  } catch (error) {
    file.close();
    try {
      fileSystem.remove(partial);
    } catch {
      // The first error is the cause. The next write to this path replaces the leftover.
    }
    throw error;
  }
  file.close();
  fileSystem.rename(partial, path);
  const separator = path.search(/[/\\][^/\\]*$/);
  await fileSystem.syncDirectory(separator < 0 ? '.' : path.slice(0, Math.max(separator, 1)));
}
